"""Defines the data formats and rules that this client shares with Lull's code on donors."""
