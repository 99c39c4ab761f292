"""The exact encoding of Python values (docs/internals/protocol.md)."""
