"""This package implements `local=True`: local processes compute, and donors help if worthwhile."""
