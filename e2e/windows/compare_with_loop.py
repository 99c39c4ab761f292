"""Runs on Windows, beside windows_cases.py. Pools and lull.map must agree with a plain loop."""

import functools
import glob
import os
import pathlib
import sys

import lull
from windows_cases import ANSWERS, OUTPUTS, create_files, evaluate, take_outputs

HOME = pathlib.Path(__file__).resolve().parent
ON_OTHER_DRIVE = sys.argv[1]


def describe(path):
    print("read", os.path.basename(path))
    with open(path) as file:
        return repr(path), os.path.abspath(path), pathlib.Path(path).resolve(), file.read()


def copy(path):
    target = HOME / "out" / path.name
    target.write_text(path.read_text().upper())
    return target.relative_to(os.getcwd())


def check_rules(mapper):
    for source, answer in zip(ANSWERS, mapper(evaluate, ANSWERS)):
        assert answer == ANSWERS[source], (source, answer)
    assert take_outputs() == OUTPUTS


def check_like_loop(mapper, function, items):
    got = list(mapper(function, items)), take_outputs()
    expected = [function(item) for item in items], take_outputs()
    assert got == expected, (got, expected)


def check_refusal(pool, source, reason):
    try:
        pool.apply(evaluate, [source])
    except lull.LullError as error:
        assert reason in str(error), error
    else:
        raise AssertionError(source)


create_files()
files = {"shared": ["data", ON_OTHER_DRIVE], "outputs": ["out"]}
names = [*glob.glob("data/*.txt"), HOME / "data/a.txt", ON_OTHER_DRIVE]
check_rules(map)
check_rules(lambda function, items: lull.map(function, items, **files))
sharing_map = functools.partial(lull.map, shared=["data"])
check_like_loop(sharing_map, pathlib.Path.read_text, [HOME / "data/a.txt"])
with lull.Pool(**files, resume="progress") as pool:
    check_rules(pool.map)
with lull.Pool(**files) as pool:
    check_like_loop(pool.map, describe, names)
    check_like_loop(pool.map, copy, list(pathlib.Path("data").glob("*.txt")))
    check_refusal(pool, "open('elsewhere', 'w').close()", "Add it or its folder to outputs=")
    check_refusal(pool, "open('out/CON', 'w').close()", "not a plain file name")
    check_refusal(pool, "os.path.exists('C:/Windows')", "exists here but not on donors")
print("all agree")
