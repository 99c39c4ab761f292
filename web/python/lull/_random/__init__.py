"""Gives each call its random streams, in the same way on donors and in local processes."""
