"""This package has the interfaces that scripts call."""
