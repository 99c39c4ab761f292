"""Turns what donors send into values, printed text and files."""
