"""Maps over inputs that a test changes between runs, through settings.json.

It prints what its calls return and what a plain loop returns. It always ends as if it were killed.
"""

import bz2
import collections
import contextlib
import fractions
import functools
import gzip
import importlib.util
import json
import os
import pathlib
import sqlite3
import time

import lull

settings = json.loads(pathlib.Path("settings.json").read_text())
is_local, odd = settings["mode"] == "local", settings["argument"]
weights = collections.OrderedDict(scale=fractions.Fraction(settings["variable"], 3))


def of_variable(n):
    return n + int(3 * weights["scale"])


def of_loaded_file(n):
    spec = importlib.util.spec_from_file_location("plugin", "inputs/plugin.py")
    spec.loader.exec_module(plugin := importlib.util.module_from_spec(spec))
    return n + plugin.ALPHA


def of_environment(n):
    return n + int(os.environ["ALPHA"])


def of_database(n):
    with contextlib.closing(sqlite3.connect("data.db")) as connection:
        return n + connection.execute("SELECT alpha FROM settings").fetchone()[0]


def of_function(compress):
    return len(compress(b"ab" * 50))


def of_collection(values):
    return sum(value[0] if type(value) is tuple else value for value in values)


def stamped(function, item):
    return function(item), time.time_ns()


def logged(function, n):
    value = function(n)
    with open(f"out/{function.__name__}", "a") as log:
        print(n, file=log)
    return value, time.time_ns()


def stages():
    """Returns the items of each stage. Donors have no environment, and take no iterators."""
    numbers = range(settings["items"])
    readers = [of_variable, of_loaded_file, *([of_environment, of_database] if is_local else [])]
    codec = [gzip, bz2][settings["function"] % 2].compress
    sequences = [range(odd), frozenset([odd]), bytearray([odd])]
    iterators = [zip([odd], [0]), map(abs, [odd]), iter({odd: 0}), reversed([odd])]
    found = {
        (stamped, of_function): [codec, functools.partial(codec, compresslevel=1)],
        (stamped, of_collection): sequences + iterators * is_local,
        **{(stamped, reader): numbers for reader in readers},
    }
    return found | {(logged, reader): numbers for reader in readers[settings["logged"] :][:1]}


if __name__ == "__main__":
    options, results = {"local": True, "processes": 2} if is_local else {}, []
    with lull.Pool(resume="saved", shared=["inputs"], outputs=["out"], **options) as pool:
        for wrapper, function in stages():
            calls = [(function, item) for item in stages()[wrapper, function]]
            results += pool.starmap(wrapper, calls, 1)
    expected = [function(item) for (_, function), items in stages().items() for item in items]
    print(json.dumps([results, expected]), flush=True)
    os._exit(0)
