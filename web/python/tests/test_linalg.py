"""NumPy without floating-point flags, as in WebAssembly, against NumPy with them."""

import types

import numpy as np
import pytest
from numpy.linalg import _linalg

from lull_worker.linalg_errors import raise_linalg_errors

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


def outcomes(call):
    found = {}
    for name, matrix in MATRICES.items():
        try:
            found[name] = repr(call(matrix))
        except np.linalg.LinAlgError as error:
            found[name] = repr(error)
    return found


@pytest.mark.parametrize("call", CALLS.values(), ids=CALLS)
def test_linalg_raises_what_it_raises_with_flags(call, monkeypatch):
    expected = outcomes(call)
    routines = vars(_linalg._umath_linalg).items()
    silent = {k: np.errstate(all="ignore")(v) for k, v in routines if isinstance(v, np.ufunc)}
    monkeypatch.setattr(_linalg, "_umath_linalg", types.SimpleNamespace(**silent))
    assert np.isnan(np.linalg.inv(MATRICES["singular"])).all()
    raise_linalg_errors()
    assert outcomes(call) == expected
