"""The exact encoding of Python values (docs/protocol.md)."""
