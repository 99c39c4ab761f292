"""`local=True`: processes on this machine compute, and donors help where that pays."""
