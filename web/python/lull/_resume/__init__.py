"""Implements `resume=`, with which a later run reuses the results that an earlier run saved."""
