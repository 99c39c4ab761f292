"""Finds a gateway, and talks to it."""
