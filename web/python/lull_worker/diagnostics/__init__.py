"""Checks that notice, on a donor, where a job differs from a local run."""
