"""Detects the side effects of a call, such as changed variables, settings and files."""
