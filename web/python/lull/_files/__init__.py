"""The files that calls read and write."""
