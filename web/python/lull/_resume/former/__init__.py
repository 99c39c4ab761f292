"""Reads the results that `resume=` saved in earlier releases, and converts their format."""
