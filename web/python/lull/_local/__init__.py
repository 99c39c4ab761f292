"""This package runs `local=True`: local processes compute, and donors help where that pays."""
