"""Reads the journals of earlier releases, and converts what it finds to today's records."""
