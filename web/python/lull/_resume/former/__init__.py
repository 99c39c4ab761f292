"""Reads the results that `resume=` saved in earlier releases, and converts them to today's form."""
