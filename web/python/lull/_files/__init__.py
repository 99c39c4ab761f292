"""Shares the user's files with donors, and writes the files that their calls produce."""
