"""Parses and validates the options of `lull.map`, the pools, and the backends."""
