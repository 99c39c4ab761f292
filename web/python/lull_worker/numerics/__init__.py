"""Makes Pyodide's NumPy, which has 32-bit integers and no BLAS, compute as on other machines."""
