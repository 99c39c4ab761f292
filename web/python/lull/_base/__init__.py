"""Errors and small helpers that every stage uses."""
