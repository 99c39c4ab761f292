"""Calls of any function, behind the interfaces of concurrent.futures, joblib and Dask."""
