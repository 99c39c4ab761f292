"""Equality that also requires equal types, order, labels and time zones."""

import collections
import dataclasses

import numpy as np
import pandas as pd

import lull


def assert_same(got, expected):
    assert type(got) is type(expected), f"{got!r} instead of {expected!r}"
    if isinstance(expected, (pd.DataFrame, pd.Series)):
        assert got.attrs == expected.attrs
    if isinstance(expected, pd.DataFrame):
        exact = {"check_exact": True, "check_index_type": True, "check_column_type": True}
        pd.testing.assert_frame_equal(got, expected, **exact)
    elif isinstance(expected, pd.Series):
        pd.testing.assert_series_equal(got, expected, check_exact=True, check_index_type=True)
    elif isinstance(expected, pd.Index):
        pd.testing.assert_index_equal(got, expected, exact=True)
        assert getattr(got, "freq", None) == getattr(expected, "freq", None)
    elif isinstance(expected, np.ndarray):
        assert (got.dtype, got.shape) == (expected.dtype, expected.shape)
        assert_same(got.tolist(), expected.tolist())
    elif hasattr(type(expected), "toarray"):
        assert_same(got.toarray(), expected.toarray())
    elif isinstance(expected, dict):
        assert_same(list(got.items()), list(expected.items()))
    elif isinstance(expected, (list, tuple, collections.deque)):
        assert len(got) == len(expected)
        for pair in zip(got, expected):
            assert_same(*pair)
    elif isinstance(expected, (set, frozenset)):
        assert_same(sorted(got, key=repr), sorted(expected, key=repr))
    elif dataclasses.is_dataclass(expected) and not isinstance(expected, type):
        for field in dataclasses.fields(expected):
            assert_same(getattr(got, field.name), getattr(expected, field.name))
    else:
        assert repr(got) == repr(expected), f"{got!r} instead of {expected!r}"


def assert_like_loop(function, items):
    assert_same(list(lull.map(function, items)), [function(item) for item in items])
