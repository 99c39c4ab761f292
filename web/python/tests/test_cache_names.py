"""Donors let an item fill a cache, but not collect values that a loop would keep."""

import pathlib
import runpy

import pytest

# Importing the donors' package would register its tags with the client of this process.
MODULE = pathlib.Path(__file__).parents[1] / "lull_worker" / "cache_names.py"
cache_names = runpy.run_path(str(MODULE))["cache_names"]


def is_cache(body):
    lines = ["def work(k, v):", "global c, flag", *body.split("\n")]
    return "c" in cache_names(["\n    ".join(lines)])


@pytest.mark.parametrize(
    "body",
    [
        "if k not in c: c[k] = v\nreturn c[k]",
        "if k < 2 or k in c: return c[k]\nc[k] = v",
        "if c is not None and k in c: return c[k]\nc[k] = v",
        "if k in c: v = c[k]\nelse: c[k] = v",
        "if (r := c.get(k)) is None: r = c[k] = v",
        "r = c.get(k)\nif r is None: r = c[k] = v",
        "return c.setdefault(k, v)",
        "try: return c[k]\nexcept KeyError: c[k] = v",
        "if c[k] is None: c[k] = v\nreturn c[k]",
        "if c[k][v] != -1: return c[k][v]\nc[k][v] = 1",
        "if c is None: c = {}\nc[k] = v",
        "if c is not None: return c\nc = v",
        "if not hasattr(k, 'c'): k.c = v",
        "if not c: c.update(v)",
        "if not flag: c = v; flag = True",
        "while len(c) <= k: c.append(c[-1] + v)\nreturn c[k]",
        "for _ in range(len(c), k + 1): c.append(v)\nreturn c[k]",
    ],
)
def test_a_cache_is_recognised(body):
    assert is_cache(body)


@pytest.mark.parametrize(
    "body",
    [
        "c[k] = v",
        "if k not in c: c[k] = v",
        "if c[k] is None: c[k] = v",
        "if c.get(k) is None: c[k] = v",
        "c.setdefault(k, v)",
        "if c is None: c = v\nelif v > c: c = v",
        "if c is None or v > c: c = v",
        "if c is not None: print(v - c)\nc = v",
        "if k not in c or v > c[k]: c[k] = v",
        "if k in c and c[k] >= v: return\nc[k] = v",
        "if k in c: print(v - c[k])\nc[k] = v",
        "if not flag: c = v",
        "if c is not None: c[k] = v",
        "if not c: return\nc[k] = v",
        "if c[k] == -1: c[k] = 0\nreturn c[k] * v",
        "if not flag and v: c = v; flag = True",
        "for _ in range(len(c)): c.append(c[k])",
    ],
)
def test_a_collection_is_no_cache(body):
    assert not is_cache(body)
