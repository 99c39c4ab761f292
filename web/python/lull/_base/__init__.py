"""This package holds the errors and the small helpers that every stage uses."""
