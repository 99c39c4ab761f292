"""Tests which libraries a job lets donors import before it loads."""

import re
import sys
import warnings

import pandas as pd
import pytest
from open_gateway import sent

import lull
from lull._shipping.bundle import Bundle


@pytest.fixture(autouse=True)
def no_filters_that_raise():
    warnings.resetwarnings()


def preloads_of(code):
    return re.findall(r'(?m)^_preload = "(.*)"$', code)


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("import pandas as pd\ndef fn(x): return x and pd.Series(x)", "pandas"),
        ("from sklearn.svm import SVC\ndef fn(x): return SVC(x)", "sklearn"),
        ("def fn(x):\n 'Text.'\n import pandas\n from scipy import fft", "pandas scipy.fft"),
        ("def helper():\n import pandas\ndef fn(x): return helper()", "pandas"),
        # These functions may never import the library.
        ("def helper():\n import pandas\ndef fn(x): return x and helper()", None),
        ("def fn(x):\n if x: import pandas", None),
        ("def fn(x):\n if x: return\n import pandas", None),
        # This function prepares the import, which therefore must not come earlier.
        (
            "import os\ndef load():\n import pandas\ndef fn(x): os.putenv('A', '1'); load()",
            None,
        ),
        ("import numpy\ndef fn(x): return numpy.sum(x)", None),
    ],
)
def test_only_what_the_job_is_certain_to_import_is_preloaded(script, source, expected):
    assert preloads_of(Bundle(script(source).fn, []).code) == ([expected] if expected else [])


def test_the_users_own_modules_and_wheels_are_not_preloaded(script, monkeypatch):
    items = [pd.Series([1])]
    assert preloads_of(Bundle(len, items).code) == ["pandas"]
    assert not preloads_of(Bundle(len, items, wheels=["pandas-1-py3-none-any.whl"]).code)
    assert not preloads_of(Bundle("def run(item): pass", items).code)
    monkeypatch.delitem(sys.modules, "sklearn", raising=False)
    assert not preloads_of(
        Bundle(script("def fn(x):\n import sklearn", {"sklearn.py": ""}).fn, []).code
    )


def test_a_pool_declares_them_too(manual, script):
    manual.call("addSitePackage", "pandas")
    with lull.Pool() as pool:
        pool.apply_async(script("def fn():\n import pandas").fn)
        assert preloads_of(sent(manual, 1).spec["code"]) == ["pandas"]


def test_the_next_pool_starts_from_the_same_import(scientific_gateway, script):
    fn = script("""
        import os, tempfile
        import pandas as pd
        def fn():
            pd.options.display.max_rows += 1
            prepared_at = os.stat(tempfile.gettempdir()).st_ctime_ns
            return prepared_at, pd.options.display.max_rows, list(pd.Series(range(99)).sample(9))
    """).fn

    def in_new_pool():
        with lull.Pool() as pool:
            return pool.apply(fn)

    (*first, sample), (*second, other_sample) = in_new_pool(), in_new_pool()
    assert first == second and sample != other_sample
