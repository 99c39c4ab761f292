"""Observes the state that a call begins with, and what it leaves behind besides its result."""
