"""The comparison with the caller's own Python."""

import os
import random
import time
from unittest import mock

import numpy as np
import pandas as pd
import pytest

import lull
from lull._checking import sample_check
from lull._checking.comparison import Comparison
from lull._checking.plain_forms import plain_copy
from lull._checking.recomputation import CheckRequest
from lull._checking.sample_check import CrossCheck, function_key
from lull._checking.sampling import sample
from lull._shipping.bundle import Bundle
from lull._values.decoder import ENCODED_VALUE

# Wraps on donors, whose pointers have 32 bits.
OVERFLOW = """
    import struct
    def wrap(n):
        size = struct.calcsize("P")
        return int.from_bytes(n.to_bytes(8, "little")[:size], "little", signed=True)
    def total(n): return {"n": n, "sum": wrap(sum(range(n)))}
"""
MISMATCH = "result['sum'] is 704982704 on donors, but 4999950000 here."


@pytest.fixture
def notices(monkeypatch):
    """Returns the lines so far, and then starts afresh."""
    lines = []
    monkeypatch.setattr(sample_check, "notify", lines.append)

    def take():
        taken = [*lines]
        lines.clear()
        sample_check._check_histories.clear()
        return taken

    return take


def test_a_difference_fails_its_item_and_the_other_results_arrive(network, script, monkeypatch):
    monkeypatch.setattr(os, "posix_spawn", mock.Mock(wraps=os.posix_spawn))
    with pytest.raises(lull.ItemError) as raised:
        lull.map(script(OVERFLOW).total, [10, 100_000, 20], cross_check=True)
    assert "serve_check" in str(os.posix_spawn.call_args_list)
    assert [one["sum"] for one in raised.value.results[::2]] == [45, 190]
    assert str(raised.value).endswith(f"item 1 (100000): {MISMATCH}")


def test_each_kind_of_pool_is_checked(open_gateway, script):
    # The oldest Python has neither.
    import dask
    import joblib

    def with_pool(fn):
        with lull.Pool(cross_check=True) as pool:
            return list(pool.imap(fn, [1, 100_000]))

    def with_executor(fn):
        with lull.Executor(cross_check=True) as pool:
            return pool.submit(fn, 100_000).result()

    def with_joblib(fn):
        with joblib.parallel_config("lull", cross_check=True):
            return joblib.Parallel(2)(joblib.delayed(fn)(n) for n in [100_000, 1])

    def with_dask(fn):
        return dask.compute(dask.delayed(fn)(100_000), scheduler="lull", cross_check=True)

    for run in (with_pool, with_executor, with_joblib, with_dask):
        # The pools would share the function's first four batches, and timing decides their number.
        sample_check._check_histories.clear()
        with pytest.raises(lull.LullError) as raised:
            run(script(OVERFLOW).total)
        assert str(raised.value) == f"total(100000): {MISMATCH}", run.__name__


def test_a_generator_rules_out_only_the_functions_that_use_it(open_gateway, script, capsys):
    main = script(f"""{OVERFLOW}
    import copy, random
    rng = random.Random(1)
    def draw(_): return rng.random() > 1 or wrap(2**31)
    def draw_from_copy(_): return copy.deepcopy(rng).random()
    """)
    with lull.Executor(strict=True, streams=True) as pool:
        assert pool.submit(main.draw, 0).result() == -(2**31)
        assert 0 <= pool.submit(main.draw_from_copy, 0).result() < 1
        capsys.readouterr()
        assert pool.submit(main.total, 100_000).exception().code == "mismatch"
    assert "random generator" not in capsys.readouterr().err


def test_a_table_and_a_modules_text_are_checked(open_gateway, script):
    script("", {"rows.csv": "n\n3\n100000\n"})
    text = f"if True:\n{OVERFLOW}\ndef run(row, task): return total(row['n'] * task.args)"
    _, wrong = lull.map(text, table="rows.csv", args=1, cross_check=True, return_exceptions=True)
    assert str(wrong).endswith(f"item 1 ({{'n': 100000}}): {MISMATCH}")


def test_strict_fails_only_the_item_that_differs(open_gateway, script):
    total = script(OVERFLOW).total
    right, wrong = lull.map(total, [10, 100_000], strict=True, return_exceptions=True)
    assert right == total(10) and str(wrong) == f"Item 1: Mismatch: item 1 (100000): {MISMATCH}"
    with lull.Pool(strict=True, resume="saved") as pool, pytest.raises(lull.LullError) as raised:
        pool.map(total, [100_000])
    assert (raised.value.code, str(raised.value)) == ("mismatch", f"total(100000): {MISMATCH}")


def test_it_runs_only_when_asked(open_gateway, script, notices):
    total = script(OVERFLOW).total
    for options in ({}, {"outputs": ["out"]}, {"strict": True, "cross_check": False}):
        lull.map(total, [100_000], **options)
        with lull.Pool(**options) as pool:
            pool.map(total, [100_000])
    assert notices() == []
    with pytest.raises(lull.LullError, match="True or False"):
        lull.map(abs, [1], cross_check=3)


def test_the_time_budget_ends_a_strict_wait(network, script, notices, monkeypatch):
    monkeypatch.setattr(sample_check, "CHECK_SECONDS_MAX", 0.05)
    fn = script(f"{OVERFLOW}\n    def fn(n):\n        while wrap(n) > 0: pass\n        return n").fn
    assert lull.map(fn, [2**31], strict=True) == [2**31]
    assert notices() == ["the cross-check did not compare calls of fn(): the time ran out."]


def recomputed(function, item=0):
    """What the check makes of one call, or None if it says that it has passed over it."""
    bundle = Bundle(function, [item])
    request = CheckRequest(bundle.contents, [(0, {ENCODED_VALUE: bundle.items[0]})])
    checks = CrossCheck(None).sample(function_key(function), 1, lambda _: request)
    with mock.patch.object(sample_check, "notify") as notify:
        mismatch = checks[0]("wrong")
    assert mismatch or "did not compare" in notify.call_args[0][0]
    return mismatch and str(mismatch).partition("on donors, but ")[2].removesuffix(" here.")


EFFECTS = """
    import logging, os, pathlib, shutil, socket, sqlite3, subprocess, sys, tempfile
    def fn(_):
        {}
        return 1
"""


@pytest.mark.parametrize(
    ("effect", "is_checked"),
    [
        ("print('out'); os.write(2, b'err'); logging.warning('logged')", True),
        ("open('new.txt', 'w').write('x'); open('log.txt', 'a').write('x')", True),
        ("os.makedirs('.', exist_ok=True); pathlib.Path('log.txt').write_bytes(b'')", True),
        ("open('log.txt', 'w+b').write(b'x')", True),
        ("open('log.txt', 'w').close(); os.path.getsize('log.txt')", False),
        ("open('log.txt', 'r+').write('x')", False),
        ("os.open('new.txt', os.O_CREAT)", False),
        ("try: open('missing/new.txt', 'w')\n        except OSError: pass", False),
        ("os.mkdir('new')", False),
        ("shutil.rmtree('.', ignore_errors=True)", False),
        ("os.rename('log.txt', 'new.txt')", False),
        ("os.mkfifo('new')", False),
        ("tempfile.mkstemp(dir='.')", False),
        ("sqlite3.connect(':memory:').execute('attach ? as kept', ['new.db'])", False),
        ("os._exit(1)", False),
        ("subprocess.run(['touch', 'new.txt'])", False),
        ("os.system('touch new.txt')", False),
        ("socket.socket(socket.AF_UNIX).bind('new')", False),
        ("import ctypes; ctypes.CDLL(None).creat(b'new.txt', 0)", False),
        # A compiled library that is not known to leave its files to Python.
        ("import zmq", False),
    ],
)
def test_it_leaves_no_trace(script, tmp_path, capfd, effect, is_checked):
    fn = script(EFFECTS.format(effect), {"log.txt": "before"}).fn
    state = random.getstate()
    assert recomputed(fn) == ("1" if is_checked else None)
    assert sorted(os.listdir(tmp_path)) == ["log.txt", "main.py"]
    assert (tmp_path / "log.txt").read_text() == "before" and random.getstate() == state
    out, err = capfd.readouterr()
    assert out == "" and "err" not in err.replace("error", "") and "logged" not in err


def test_a_file_that_has_changed_since_the_call_is_not_used(script, tmp_path):
    fn = script("def fn(_): return open('data.txt').read()", {"data.txt": "old"}).fn
    assert recomputed(fn) == "'old'"
    os.utime(tmp_path / "data.txt", (0, time.time() + 60))
    assert recomputed(fn) is None


@pytest.mark.parametrize(
    ("expression", "is_checked"),
    [
        ("random.random() > 1", False),
        ("random.Random().random() > 1", False),
        ("np.random.rand() > 1", False),
        ("np.random.default_rng().random() > 1", False),
        ("np.random.RandomState().rand() > 1", False),
        ("copy.deepcopy(rng).random()", False),
        ("uuid.uuid4()", False),
        ("timer() < 0", False),
        ("datetime.datetime.now()", False),
        ("os.getpid()", False),
        ("hash('a')", False),
        ("hash((1, 2.5)) == 0", True),
        ("random.seed(1) or random.random() > 1", True),
        ("np.random.seed(1) or np.random.rand() > 1", True),
        ("np.random.default_rng(1).random() > 1", True),
        ("np.random.RandomState(1).rand() > 1", True),
        ("joblib.Parallel(1)([]) is None", True),
    ],
)
def test_only_repeatable_calls_are_compared(script, expression, is_checked):
    fn = script(f"""
        import copy, datetime, joblib, os, random, uuid
        from timeit import default_timer as timer
        import numpy as np
        rng = random.Random(1)
        def fn(_): return {expression}
    """).fn
    assert recomputed(fn) == ("False" if is_checked else None)


def test_what_depends_on_earlier_calls_is_not_compared(script):
    source = "seen = set()\ndef fn(x):\n    was = x in seen; _ = seen.add(x)\n    return was"
    assert recomputed(script(source).fn) is None


def workdays(*holidays, weekmask="Mon Tue"):
    return pd.bdate_range("2024-01-01", periods=1, freq="C", holidays=holidays, weekmask=weekmask)


@pytest.mark.parametrize(
    ("remote", "local", "path"),
    [
        (np.arange(3, dtype="i4"), np.arange(3), None),
        (np.array([[1, -2]]), np.array([[1, 2**32 - 2]]), "[0][1]"),
        (np.array([1e3, 1e-5]), np.array([1e3, -1e-5]), None),
        (np.array([1.0, np.inf]), np.array([1.0, 2.0]), "[1]"),
        (np.zeros(2), np.zeros(3), ".shape"),
        ([0.1 + 0.2, np.nan, 1e-17, None], (0.3, float("nan"), 0.0, None), None),
        ([3.0, 1.0, 0.4, 0.2, 0.1], [3.0, 1.0, 0.4, 0.2, 0.1001, 0.1], "len()"),
        ([1, 2, 3, 4, 6], [1, 2, 3, 4, 5, 6], "len()"),
        (2**60, 2**60 + 1, ""),
        ({np.int32(1): 1.0}, {np.int64(1): 1.01}, "[1]"),
        (["b", ("a", 1)], [("a", 1), "b"], "[0]"),
        ([1] * 50_000, [1] * 49_999 + [2], "[49999]"),
        ("mean 0.30000000000000004 at 0x10", "mean 0.3 at 0x7f10", None),
        ("sum -5", "sum 5", ""),
        (b"one", b"another", ""),
        ("0x10", "0x11", ""),
        (1e-8, 1e-20, ""),
        ({"b", np.int32(1)}, {1, "b"}, None),
        (pd.date_range("2024", periods=2, unit="s"), pd.date_range("2024", periods=2), None),
        (pd.DatetimeIndex(["2024"]), pd.date_range("2024", periods=1), "['freq']"),
        (workdays("2024-12-25"), workdays("2024-12-25"), None),
        (workdays(), workdays("2024-12-25"), "len(['freq']['holidays'])"),
        (
            pd.Series([0], workdays()),
            pd.Series([0], workdays(weekmask="Mon")),
            "['index']['freq']['weekmask']",
        ),
        (pd.Categorical(["a"]), pd.Categorical(["a"], ordered=True), "['ordered']"),
        ([pd.NA, pd.NaT, pd.Timestamp(0)], [pd.NA, pd.NaT, pd.Timestamp(1)], "[2]"),
        (np.ma.array([1], mask=[0]), np.ma.array([1], mask=[1]), "['values'][0]"),
        (pd.DataFrame({"a": [1]}, dtype="i4"), pd.DataFrame({"a": [1]}), None),
        (pd.DataFrame({"a": [1], "b": ["x"]}), pd.DataFrame({"a": [1], "b": ["y"]}), "['b'][0]"),
        (pd.Series([1], ["x"]), pd.Series([1], ["y"]), "['index']['values'][0]"),
    ],
)
def test_only_differences_beyond_rounding_count(remote, local, path):
    # The local value may have been copied in another process.
    for value in (local, plain_copy(local)):
        difference = Comparison(remote, value).difference
        assert (
            difference.partition(" is ")[0].replace("result", "") if difference else None
        ) == path


def test_values_may_contain_themselves():
    remote, local = {}, {}
    remote.update(self=remote, n=1)
    local.update(self=local, n=2)
    assert "['n'] is 1" in Comparison(remote, plain_copy(local)).difference


def test_it_names_the_parts_that_it_did_not_compare_once(network, script, notices):
    fn = script("import os, random\ndef fn(n): return random.Random(n), os.getpid()").fn
    lull.map(fn, [1] * 2, strict=True)
    assert [line.removeprefix("the cross-check did not compare ") for line in notices()] == [
        "result[0] of fn(): it has the type Random.",
        "result[1] of fn(): it changes from run to run.",
    ]


def test_an_obstacle_is_reported_once(notices):
    check = CrossCheck("the job has packages=")
    assert check.sample("f", 1, None) == check.sample("g", 1, None) == {}
    assert notices() == ["the cross-check compares nothing: the job has packages=."]


def test_of_a_solvers_record_only_the_solution_counts():
    from scipy.optimize import OptimizeResult

    first, slower, other = (OptimizeResult(x=x, nfev=n) for x, n in [(1, 7), (1, 9), (2, 7)])
    assert Comparison(first, slower).difference == ""
    assert Comparison(first, other).difference.startswith("result['x'] is 1")


def test_a_value_that_only_looks_large_is_not_expanded():
    values = [np.empty((10**12, 0), object), pd.RangeIndex(10**12), np.empty((10**12, 0))]
    for value in (*values, pd.DataFrame(index=values[1]), range(10**30)):
        for local in ([1], np.zeros((1, 0)), pd.RangeIndex(1), pd.DataFrame(), "text"):
            assert Comparison(value, local).difference


def test_a_sample_begins_with_the_ends():
    assert [sample(10, 3), sample(10, 1), sample(2, 5), sample(0, 3)] == [
        [9, 0, 5],
        [9],
        [1, 0],
        [],
    ]


def test_a_function_is_checked_ever_more_rarely(notices, monkeypatch):
    monkeypatch.setattr(sample_check, "CHECK_SECONDS_MAX", 0)
    request = CheckRequest(None, [None] * 16)
    samples = {n: CrossCheck(None).sample("f", 101, lambda _: request) for n in range(1, 40)}
    assert [n for n in samples if samples[n]] == [1, 2, 3, 4, 8, 16, 32]
    assert list(samples[1])[:3] == [100, 0, 54] and len(samples[1]) == 16
    assert [line.partition(": ")[2][:13] for line in notices()] == ["after batch 4"]
