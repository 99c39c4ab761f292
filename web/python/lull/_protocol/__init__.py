"""Defines the formats and rules that the client and the worker on donors must agree on."""
