"""Holds the exception classes and the small helpers that the rest of the client shares."""
