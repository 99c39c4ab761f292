"""Written for a process pool, with NumPy."""

from concurrent.futures import ProcessPoolExecutor as Executor

import numpy as np


def analyse(matrix):
    return np.linalg.inv(matrix), matrix.astype(np.float32).T, matrix.sum(), matrix > 1


if __name__ == "__main__":
    with Executor() as pool:
        matrices = [np.diag([1, 2]), np.zeros((2, 2))]
        futures = [pool.submit(analyse, m) for m in matrices] + [pool.submit(np.sqrt, matrices[0])]
        print([future.exception() or future.result() for future in futures])
        print(type(futures[1].exception()) is np.linalg.LinAlgError)
