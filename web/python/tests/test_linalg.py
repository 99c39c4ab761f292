"""Pyodide's NumPy, which has no floating-point flags, against NumPy with them."""

import numpy as np

import lull

MATRICES = {
    "regular": np.array([[2.0, 1.0], [1.0, 3.0]]),
    "singular": np.ones((2, 2)),
    "singular integers": np.array([[1, 2], [2, 4]]),
    "singular complex": np.ones((2, 2), complex),
    "negative": -np.eye(2),
    "one of a stack singular": np.array([np.eye(2), np.zeros((2, 2))]),
    "empty": np.zeros((0, 0)),
}
CALLS = {
    "inv": np.linalg.inv,
    "solve": lambda a: np.linalg.solve(a, np.ones(a.shape[-1])),
    "solve for NaN": lambda a: np.linalg.solve(a, np.full(a.shape, np.nan)),
    "cholesky": np.linalg.cholesky,
    "upper cholesky": lambda a: np.linalg.cholesky(a, upper=True),
    "inverse power": lambda a: np.linalg.matrix_power(a, -2),
    "cond": lambda a: np.linalg.cond(a, 1),
    "det": np.linalg.det,
    "inv of NaN": lambda a: np.linalg.inv(a * np.nan),
    "pinv": np.linalg.pinv,
    "pinv of NaN": lambda a: np.linalg.pinv(a * np.nan),
}


def outcome(case):
    call, matrix = case
    try:
        return CALLS[call](MATRICES[matrix])
    except np.linalg.LinAlgError as error:
        return repr(error)


def test_linalg_raises_what_it_raises_with_flags(scientific):
    cases = [(call, matrix) for call in CALLS for matrix in MATRICES]
    for case, remote in zip(cases, lull.map(outcome, cases)):
        if isinstance(local := outcome(case), str):
            assert remote == local, case
        else:
            np.testing.assert_allclose(remote, local, atol=1e-12, err_msg=str(case))
