"""Generated functions and values, against a plain loop in this Python."""

import os
import random

import generate
import pytest
from compare import assert_like_loop, assert_same

import lull
from lull._values.encoder import Encoder

seeds = pytest.mark.parametrize("seed", range(40 if "SOAK" in os.environ else 3))
# Each job takes seconds to load pandas.
fewer_seeds = pytest.mark.parametrize("seed", range(40 if "SOAK" in os.environ else 1))


@seeds
def test_functions(network, script, seed):
    r = random.Random(seed)
    functions = script(generate.program(r, 150), generate.SETTINGS).functions
    assert_like_loop(lambda x: [function(x) for function in functions], [3, 2.0, -(10**18)])
    assert_like_loop(r.choice(functions[100:]), [3, 2.0])


@seeds
def test_standard_values_as_items_results_and_variables(network, seed):
    r = random.Random(seed)
    values = [generate.value(r) for _ in range(300)]
    assert_like_loop(lambda item: item, values)
    assert_like_loop(lambda at: (values[at], type(values[at]).__name__), range(len(values)))


def scientific_values(seed):
    r = random.Random(seed)
    return [r.choice([generate.ndarray, generate.labelled])(r) for _ in range(300)]


@fewer_seeds
def test_numpy_and_pandas_values(scientific, seed):
    values = scientific_values(seed)
    assert_like_loop(lambda pair: (pair[1], values[pair[0]]), list(enumerate(values)))


def save_and_restore(item, task):
    """The test donors resume each item from the previous item's checkpoint."""
    task.checkpoint(item)
    return task.restored


@seeds
def test_checkpoints(network, seed):
    r = random.Random(seed)
    values = [generate.value(r) for _ in range(200)]
    assert_same(lull.map(save_and_restore, values)[1:], values[:-1])


@fewer_seeds
@pytest.mark.soak_only
def test_checkpoints_with_numpy_and_pandas(scientific, seed):
    values = scientific_values(seed)
    assert_same(lull.map(save_and_restore, values)[1:], values[:-1])


@seeds
def test_pages_can_show_every_value(pyodide, seed):
    r = random.Random(seed)
    values = [generate.value(r) for _ in range(300)] + scientific_values(seed)
    shown = pyodide(show=[{"lull:python": Encoder({}).encode(value)} for value in values])
    assert len(shown) == len(values)
    assert "'<" not in repr(shown)
