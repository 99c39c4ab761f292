"""Checks that guess, before submission, where a job would differ from a local run."""
