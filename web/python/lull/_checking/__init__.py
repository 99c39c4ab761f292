"""Compares the results of donors with those of the caller's own Python."""
