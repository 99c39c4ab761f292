"""Large arguments and further functions reach a pool's open job, and travel only once."""

import functools
import random

import dask
import joblib
import pytest
from open_gateway import sent

import lull
from lull._jobs import job_code, open_job, pieces

DATA = random.Random(0).randbytes(100_000)


@pytest.fixture
def sent_bytes(monkeypatch):
    """The size of each item that the gateway has been given."""
    sizes, encode = [], open_job.OpenJob._encode

    def measured(*arguments):
        items = encode(*arguments)
        sizes.extend(len(item["lull:python"]) for item in items)
        return items

    monkeypatch.setattr(open_job.OpenJob, "_encode", measured)
    return sizes


def with_executor(function, rows):
    with lull.Executor() as pool:
        # One at a time, so that the first has returned before the others are made.
        return [pool.submit(function, *row).result() for row in rows]


def with_pool(function, rows):
    with lull.Pool() as pool:
        return pool.starmap(function, rows)


def with_joblib(function, rows):
    return joblib.Parallel(2, backend="lull")(joblib.delayed(function)(*row) for row in rows)


def with_dask(function, rows):
    return list(dask.compute(*(dask.delayed(function)(*row) for row in rows), scheduler="lull"))


@pytest.mark.parametrize("run", [with_executor, with_pool, with_joblib])
def test_a_large_argument_travels_once_and_each_call_gets_a_copy(
    open_gateway, script, sent_bytes, run
):
    main = script("def spoil(n, data):\n    data[0] += 1\n    return n, data[0], len(data)")
    data = bytearray(b"\0" + DATA)
    assert run(main.spoil, [(n, data) for n in range(4)]) == [(n, 1, len(data)) for n in range(4)]
    assert sum(sent_bytes) < 1.1 * len(data)


@pytest.mark.parametrize(
    "wrapped",
    [
        lambda n: {"n" * n: [n, DATA]},
        lambda n: ("n" * n, [(at, "row") for at in range(10_000)]),
        lambda n: functools.partial(max, "n" * n, DATA, n),
    ],
)
def test_what_surrounds_the_data_may_change(manual, sent_bytes, wrapped):
    pool = lull.Executor()
    for n in range(1, 5):
        pool.submit(id, wrapped(n))
    sent(manual, 4)
    pool.shutdown(cancel_futures=True)
    assert sum(sent_bytes) < 1.1 * sent_bytes[0]


def test_an_argument_that_has_changed_is_sent_again(open_gateway):
    data = bytearray(DATA)
    with lull.Executor() as pool:
        futures = [data.reverse() or pool.submit(bytes, data) for _ in range(3)]
    assert [future.result() for future in futures] == [DATA[::-1], DATA, DATA[::-1]]


def test_data_stays_while_a_call_needs_it(manual, monkeypatch):
    monkeypatch.setattr(pieces, "_IDLE_CARRIERS_MAX", 1)
    with lull.Executor() as pool:
        for count, data in enumerate([DATA, DATA, DATA[1:], b""], 1):
            pool.submit(len, data)
            job = sent(manual, count)
        manual.deliver(job, *({"index": index, "value": 0} for index in (0, 2, 3)))
        manual.until(lambda: job.release.get("received") == [[3, 4]])
        manual.deliver(job, {"index": 1, "value": 0})
        # A later call may still want the most recent data.
        manual.until(lambda: job.release["received"] == [[0, 2], [3, 4]])
    manual.until(lambda: job.release["received"] == [[0, 4]])


def test_shared_data_counts_towards_the_limit_for_one_item(open_gateway):
    third = bytes(6 * 2**20)
    with lull.Executor(limits={"memoryMiB": 64}) as pool:
        refused = pool.submit(max, third, third, third)
    assert "limit for one item is 16 MiB" in str(refused.exception())


FUNCTIONS = """
    import dataclasses, random
    model, calls, rng = None, None, random.Random(1)
    @dataclasses.dataclass
    class Point:
        x: int
    def load():
        global model
        model = "loaded"
    def first(x):
        global calls
        calls = [x]
        return Point(x)
    def second(point): return model, calls, isinstance(point, Point), Point(point.x + 1)
    def point(x): return Point(x)
    def draw(_): return rng.random()
    def scaled(x): return x * SCALE
"""


def test_a_later_function_joins_the_job_and_sees_the_interpreters_state(open_gateway, script):
    main = script(FUNCTIONS)
    with lull.Pool(initializer=main.load) as pool:
        point = pool.apply(main.first, [1])
        assert pool.apply(main.second, [point]) == ("loaded", [1], True, main.Point(2))
        assert len(set(pool.map(main.draw, range(3)))) == 3
        assert pool.apply(main.first, [5]) == main.Point(5)
    assert len(open_gateway.jobs) == 1


@pytest.mark.parametrize("run", [with_joblib, with_dask])
def test_joblib_and_dask_reuse_the_job_with_current_globals(open_gateway, script, run):
    main = script(FUNCTIONS)
    for main.SCALE in (2, 3, 2):
        assert run(main.scaled, [(1,), (2,)]) == [main.SCALE, 2 * main.SCALE]
        assert run(main.point, [(1,), (2,)]) == [main.Point(1), main.Point(2)]
    assert len(open_gateway.jobs) == 1


def test_a_new_interpreter_gets_all_earlier_code_and_pages_see_the_calls(
    open_gateway, pyodide, script
):
    main = script(FUNCTIONS)
    open_gateway.donor = lambda **span: pyodide(**{**span, "interpreter": str(span["items"])})
    with lull.Executor(initializer=main.load) as pool:
        for function, argument in [(abs, 1), (main.draw, 1), (main.second, main.Point(1))]:
            result = pool.submit(function, argument).result()
        assert result == ("loaded", None, True, main.Point(2))
        [job] = open_gateway.jobs
        assert pyodide(show=job.items[2]) == ["<function second>", [{"x": 1}], {}]


def test_a_function_that_cannot_load_leaves_earlier_calls_alone(open_gateway, script):
    main = script("""
        class Fragile:
            def __reduce__(self): return int, ("no number",)
        fragile = Fragile()
        def broken(): return fragile
    """)
    with lull.Executor() as pool:
        assert pool.submit(abs, -1).result() == 1
        assert "no number" in str(pool.submit(main.broken).exception())
        assert pool.submit(abs, -2).result() == 2


def test_a_library_setting_does_not_outlive_its_calls(open_gateway, script):
    main = script("import csv\ndef limit(): return csv.field_size_limit()")
    default = main.csv.field_size_limit(1000)
    try:
        assert with_joblib(main.limit, [()] * 2) == [1000] * 2
    finally:
        main.csv.field_size_limit(default)
    other = script("def limit(): return __import__('cs' + 'v').field_size_limit()")
    assert with_joblib(other.limit, [()] * 2) == [default] * 2


@pytest.mark.parametrize("reason", ["package", "size", "time limit"])
def test_some_functions_need_a_new_job(manual, script, monkeypatch, reason):
    main = script("import six\ndef as_bytes(text): return six.b(text)\ndef plain(x): return x")
    if reason == "size":
        monkeypatch.setattr(job_code, "_COPIED_BYTES_MAX", 100)
    pool = lull.Executor(limits={"itemMs": 5000} if reason == "time limit" else {})
    pool.submit(len, DATA)
    sent(manual, 1)
    pool.submit(main.as_bytes if reason == "package" else main.plain, DATA)
    job = sent(manual, 1, job=1)
    manual.until(lambda: job.items)
    assert DATA in job.items[0]["lull:python"]
    pool.shutdown(cancel_futures=True)


def test_a_package_that_came_as_a_dependency_needs_no_new_job(manual, script):
    manual.call("addSitePackage", "scipy")
    main = script("def first(): import scipy\ndef second(): import numpy")
    pool = lull.Executor()
    for count, function in enumerate([main.first, main.second], 1):
        pool.submit(function)
        sent(manual, count)
    assert len(manual.jobs) == 1
    pool.shutdown(cancel_futures=True)
