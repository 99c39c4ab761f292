"""Runs `python -m lull`."""

from lull._front_ends.launcher import launch

launch()
