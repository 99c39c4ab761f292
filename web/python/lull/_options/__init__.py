"""Parses and validates the options that the user passes to a front end."""
