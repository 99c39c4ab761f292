"""In a job that refuses traces, a call fails if it leaves one or meets a limit of the platform."""

import json

import pytest

from lull._local.worker_streams import donor_prelude
from lull._options.front_ends import POOL
from lull._options.options import Options
from lull._protocol.effects import WITH_EFFECTS, split_effects
from lull._receiving.result_decoder import ResultDecoder
from lull._shipping.call_bundle import CallBundle, Invocation, Moment
from lull._shipping.session import Session
from lull._transport.typed_json import load_typed
from lull._values.msgpack import pack

pytestmark = pytest.mark.filterwarnings("ignore::lull.LullWarning")

KEYS = [[b"", b"", bytes(8), b""], 0]
SCRIPT = """
import atexit, contextlib, ctypes, functools, hashlib, logging.handlers, math, multiprocessing, os
import random, signal, sys, tempfile, threading, warnings
from pathlib import Path
from time import sleep
rows, rng = [], random.Random(1)
@functools.cache
def table(n): return [n]
def recurse(): recurse()
{setup}
def work(is_rare, argument):
    sleep(0), table(0)
    if is_rare:
        with contextlib.suppress(Exception):
            {statement}
    return len(rows) + 1
"""


def context_with(code):
    return pack(["with-code", pack([code, [], [], KEYS]), None])[:-1]


@pytest.fixture
def run(script):
    """Makes an ordinary call, one that runs the statement, and another ordinary one."""

    def run(donor, statement, setup="", last_context=None):
        work = script(SCRIPT.format(statement=statement, setup=setup)).work
        calls = [Invocation(work, (is_rare, []), {}) for is_rare in (False, True, False)]
        bundle = CallBundle(
            calls[0], Session(Options(POOL, {"local": True}), None), None, is_passive=True
        )
        contexts = [context_with(b""), context_with(b""), last_context or context_with(b"")]
        encoded = [bundle.add(call, Moment(1, is_map=True), None)[0] for call in calls]
        items = [{"lull:python": context + call} for context, call in zip(contexts, encoded)]
        bundle.update_code()
        code = bundle.prelude(None) + donor_prelude(False, False) + bundle.code
        semantics = {"version": 5, "seed": "0" * 64, "seeded": False}
        lines = donor(
            code=code, args=None, shared=[], semantics=semantics, items=[*enumerate(items)]
        )
        return [load_typed(json.dumps(line)) for line in lines]

    return run


def assert_fails_from_the_second_call(lines, reason):
    messages = [line.get("error", {}).get("message", "") for line in lines]
    assert lines[1]["error"]["name"] == "TraceError"
    assert not messages[0] and reason in messages[1] and reason in messages[2], messages


@pytest.mark.parametrize(
    ("statement", "reason"),
    [
        ("rows.append(1)", "A call changed rows."),
        ("table(0).append(1)", "a cached result of table()"),
        ("rng.random()", "random generator"),
        ("sys.setrecursionlimit(23456)", "the recursion limit"),
        ("Path(tempfile.gettempdir(), 'part').touch()", "left part in a temporary"),
        ("Path('/dev/shm/part').write_text('')", "left part in a temporary"),
        ("Path(tempfile.gettempdir(), 'part').exists()", "looked for part"),
        ("argument.append(open('log', 'a')); table(argument[0])", "left log open"),
        ("atexit.register(print)", "atexit"),
        ("logging.handlers.BufferingHandler(1).handle(logging.makeLogRecord({}))", "log record"),
        ("signal.alarm(1)", "signal.alarm"),
        ("hasattr(os, 'sched_getaffinity')", "sched_getaffinity"),
        ("threading.Thread().start()", "thread"),
        ("multiprocessing.Lock()", "multiprocessing"),
        ("ctypes.CDLL('libm.so.6')", "OSError"),
        ("import resource; resource.getrlimit(resource.RLIMIT_AS)", "resource"),
        ("os.path.exists('/etc/hostname')", "FileNotFoundError"),
        ("recurse()", "RecursionError"),
        ("[0] * 2**31", "OverflowError"),
        ("hash((1, 2))", "hash()"),
    ],
)
def test_a_trace_or_a_caught_limit_fails_the_call(run, pyodide, statement, reason):
    assert_fails_from_the_second_call(run(pyodide, statement), reason)


@pytest.mark.parametrize(
    ("statement", "reason"),
    [
        ("np.errstate(all='raise')(np.log)(0)", "floating-point errors"),
        (
            "with warnings.catch_warnings(): warnings.simplefilter('error'); np.log(0)",
            "floating-point errors",
        ),
        ("with warnings.catch_warnings(action='error'): np.log(0)", "floating-point errors"),
        ("hasattr(np, 'float96')", "float96"),
        ("x = np.full(2, 2**30); x *= 4", "dtype=np.int64"),
    ],
)
def test_what_numpy_lacks_on_donors_fails_the_call(run, with_wheels, statement, reason):
    assert_fails_from_the_second_call(run(with_wheels, statement, "import numpy as np"), reason)


def test_ordinary_calls_pass(run, with_wheels):
    setup = """
import numpy as np, pandas as pd
from numpy import arange
from numpy.random import seed
from scipy import optimize
frame = pd.DataFrame({"a": [1, 2], "b": ["x", "y"]})
class Key:
    def __hash__(self): return hash((1, 2))
def fail(): raise RuntimeError
def ordinary():
    from sklearn.cluster import KMeans
    seed(1), random.random(), table(1), frame.groupby("b").a.sum(), {Key()}, warnings.warn("odd")
    KMeans(2).fit(np.random.rand(9, 2) + arange(2))
    with np.errstate(all="ignore"): tempfile.TemporaryFile().close()
    with tempfile.TemporaryDirectory() as folder:
        frame.to_csv(f"{folder}/a.csv")
    diverge = lambda: optimize.newton(np.exp, 1, maxiter=1)
    for step in fail, diverge, lambda: math.exp(999), lambda: open("a"):
        with contextlib.suppress(Exception): step()
    try: import nowhere_installed
    except ImportError: print("done", file=sys.stderr)
"""
    lines = run(with_wheels, "ordinary(); argument.append(1)", setup)
    assert not any("error" in line for line in lines) and "done" in str(lines[1]["logs"]), lines
    changed = [
        ResultDecoder(None, False).result(line["value"])[1].changed_arguments for line in lines
    ]
    assert [bool(positions) for positions in changed] == [False, True, False]


def test_a_malformed_report_of_changed_arguments_is_refused():
    with pytest.raises(ValueError, match="malformed"):
        split_effects({WITH_EFFECTS: [1, {"changed_arguments": ["yes"]}]})


def test_a_changed_variable_is_restored_when_other_code_is_loaded(run, pyodide):
    lines = run(pyodide, "rows.append(1)", last_context=context_with(pack([None])))
    assert "error" in lines[1] and lines[2].get("value") == 1
