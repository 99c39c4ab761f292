"""Sends a function object by value, as cloudpickle does, with source in place of bytecode."""
