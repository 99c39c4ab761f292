"""Sends calls to donors, either as one complete job, or in batches added to a running job."""
