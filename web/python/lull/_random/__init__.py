"""Gives each call its own random numbers, in the same way on donors and in local processes."""
