"""Sends calls to donors: all at once, or one batch after another to a job that stays open."""
