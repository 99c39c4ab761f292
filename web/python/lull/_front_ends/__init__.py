"""The interfaces that scripts call."""
