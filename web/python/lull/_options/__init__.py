"""Parses what the user asks for."""
