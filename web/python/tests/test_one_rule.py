"""In every front end, a donor's result counts only if the user's own run would have given it."""

import contextlib
import os
import pathlib
import sys

import dask
import pytest
from front_ends import FRONT_ENDS, dask_graphs, lull_map

import lull

SCRIPT = """
import argparse, collections, configparser, contextlib, csv, dataclasses, fractions, functools, glob
import itertools, logging, os, pathlib, random, signal, struct, sys, tempfile
seen, table, counts, total, model, memo = [], {}, {}, 0, None, {}
large, rng, weights = list(range(5000)), random.Random(), collections.defaultdict(float)

@dataclasses.dataclass(frozen=True)
class Point:
    x: float

class Solver:
    calls = 0
    def __init__(self): self.known, self.log = {}, []
    def solve(self, n):
        try: return self.known[n]
        except KeyError: self.known[n] = n * n
        return self.known[n]
    @functools.cached_property
    def size(self): return 3
solver = Solver()

def fib(n, known={}):
    if n not in known: known[n] = n if n < 2 else fib(n - 1) + fib(n - 2)
    return known[n]
def square(n):
    if (value := memo.get(n)) is None: value = memo[n] = n * n
    return value
def loaded():
    global model
    if model is None: model = [1]
    return model
def add(n):
    global total
    total += n
def record(n): table[n] = n
def count(n): counts[n] = counts.get(n, 0) + 1
def tick(): Solver.calls += 1
@functools.cache
def has_settings(): return os.path.exists("run.ini")
@functools.cache
def scale(): return os.environ.get("SCALE", "1")
def optional(step):
    with contextlib.suppress(Exception): step()
def in_temporary_folder():
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "a").write_text("a")
        return os.listdir(folder), bool(tempfile.mkdtemp())
"""


@pytest.fixture
def case(script, monkeypatch):
    """Returns a function whose item is the index of the expression that it evaluates."""

    def case(*expressions):
        steps = ", ".join(f"lambda: ({one})" for one in expressions)
        files = dict.fromkeys(["run.ini", "a.csv", "data/a.txt", "data/b.dat", "data/.c.txt"], "")
        return script(f"{SCRIPT}\ndef work(at): return [{steps}][at]()", files).work

    monkeypatch.setenv("SCALE", "50")
    monkeypatch.setenv("COMPUTED_NAME", "1")
    monkeypatch.setattr(sys, "argv", ["main.py", "--fast"])
    return case


REFUSED = {
    "open('new.txt', 'w').close()": "new.txt.*outputs=",
    "os.path.exists('run.ini')": "run.ini.*shared=",
    "has_settings()": "run.ini.*shared=",
    "glob.glob('*.csv')": "a.csv",
    "glob.glob('*/*.dat')": "b.dat",
    "list(pathlib.Path('data').glob('*.txt'))": ".c.txt",
    "os.listdir('data')": "listed a folder",
    "tempfile.mkstemp()[1]": "temporary file",
    "scale()": "SCALE",
    "os.getenv('computed_name'.upper())": "COMPUTED_NAME",
    "os.path.expanduser('~')": "HOME",
    "dict(os.environ)": "lists the environment",
    "vars(argparse.ArgumentParser().parse_args())": "sys.argv",
    "optional(lambda: signal.alarm(0))": "signal.alarm.*local=True",
    "optional(lambda: os.system('true'))": "cannot start programs",
}
ORDINARY = [
    "fib(30), square(3), square(4), solver.solve(2), solver.size, loaded(), weights['a']",
    "min(sys.maxsize, 5 * 10**9), sys.maxsize",
    "[*itertools.islice('abc', sys.maxsize)], [*itertools.islice('abcd', 1, sys.maxsize, 2)]",
    "csv.field_size_limit(csv.field_size_limit(sys.maxsize)) > 0",
    "[hash(x) for x in (2**70, -1, 0.1, (1, (2.5,)), frozenset({3, 4}), fractions.Fraction(1, 3))]",
    "hash(Point(1.5)), hash('a') == hash('a'), Point(1) in {Point(1)}",
    "glob.glob('data/*.txt'), glob.glob('*.json'), list(pathlib.Path('data').glob('a*')) != []",
    "in_temporary_folder(), configparser.ConfigParser().read('absent.ini')",
    "os.environ.get('UNSET'), hasattr(sys, 'frozen'), rng.random() < 1",
    "logging.getLogger('work').warning('odd')",
]


@pytest.mark.parametrize("front_end", FRONT_ENDS)
def test_a_loss_is_refused_and_spoils_no_later_call(front_end, open_gateway, case):
    work = case(*REFUSED, *ORDINARY)
    # Each refusal costs an interpreter, so the front ends take turns.
    refused = [*enumerate(REFUSED.values())][FRONT_ENDS.index(front_end) :: len(FRONT_ENDS)]
    ordinary = range(len(REFUSED), len(REFUSED) + len(ORDINARY))
    with front_end(shared=["data/a.txt"]) as map:
        for at, cause in refused:
            with pytest.raises(lull.LullError, match=cause):
                map(work, [at])
        assert map(work, ordinary) == [work(at) for at in ordinary]


def test_a_cached_difference_fails_each_call_that_would_use_it(network, case):
    work = case("scale()", "has_settings()", "1")
    results = lull.map(work, [0, 2, 0, 1, 1], return_exceptions=True)
    assert [isinstance(one, lull.LullError) for one in results] == [True, False, True, True, True]


CHANGES = {
    "seen.append(1)": "seen",
    "add(1)": "total",
    "record(1)": "table",
    "count(1)": "counts",
    "tick()": "Solver.calls",
    "solver.log.append(1)": "solver.log",
    "large.reverse()": "large",
}


def test_a_map_refuses_a_change_that_a_loop_would_keep(network, case):
    work = case(*CHANGES, "1")
    *errors, last = lull.map(work, range(len(CHANGES) + 1), return_exceptions=True)
    assert [str(one).partition("changed ")[2].partition(",")[0] for one in errors] == [
        *CHANGES.values()
    ]
    assert last == 1


@pytest.mark.parametrize(
    ("expression", "cause"),
    [("record(1)", "changed table.*lull.Pool"), ("os.makedirs('new', exist_ok=True)", "folder")],
)
def test_a_second_attempt_does_not_hide_a_loss(open_gateway, case, expression, cause):
    with pytest.raises(lull.LullError, match=cause):
        lull.map(case(expression), [0])


@pytest.mark.parametrize("front_end", FRONT_ENDS)
def test_only_what_processes_lose_too_may_be_lost(front_end, open_gateway, case):
    is_kept = front_end in (lull_map, dask_graphs)
    refusal = pytest.raises(lull.LullError, match="total") if is_kept else contextlib.nullcontext()
    with front_end() as map, refusal:
        map(case("add(1)"), [0])


def test_a_changed_item_is_refused_unless_it_is_returned(network, script):
    fill = script("def fill(row):\n    row['y'] = 1\n    return row if row['x'] else 0").fill
    refused, returned = lull.map(fill, [{"x": 0}, {"x": 1}], return_exceptions=True)
    assert "changed its item" in str(refused) and returned == {"x": 1, "y": 1}


def test_a_dask_task_may_change_only_what_nothing_else_holds(open_gateway, script):
    main = script("def new(): return []\ndef fill(row): row.append(1)")
    row = dask.delayed(main.new)()
    filled = dask.delayed(main.fill)(row)
    assert filled.compute(scheduler="lull") is None
    with pytest.raises(lull.LullError, match="fill.. changed .* argument"):
        dask.compute(row, filled, scheduler="lull")


@pytest.mark.parametrize(
    ("expression", "cause"),
    [
        ("os.getcwd()", "mirror=True"),
        ("os.stat('a.csv').st_mtime", "other times"),
        ("struct.pack('l', 1)", "format l"),
        ("OSError().errno == 2", "error numbers"),
    ],
)
def test_what_donors_cannot_notice_is_refused_at_once(manual, case, expression, cause):
    with pytest.raises(lull.LullError, match=cause):
        lull.map(case(expression), [0])
    with lull.Executor() as pool, pytest.raises(lull.LullError, match=cause):
        pool.submit(case(expression), 0).result()


def test_a_log_file_is_an_output(network, case, monkeypatch):
    work = case("logging.error('lost')")
    with contextlib.closing(work.__globals__["logging"].FileHandler("run.log")) as handler:
        monkeypatch.setattr("logging.root.handlers", [handler])
        with pytest.raises(lull.LullError, match="FileHandler.*outputs="):
            lull.map(work, [0])
        lull.map(work, [0], outputs=["run.log"])
    assert pathlib.Path("run.log").read_text() == "lost\n"


def test_the_options_of_libraries_reach_donors(scientific, script):
    main = script("""
        import numpy as np, sklearn
        def settings(_): return sklearn.get_config()["assume_finite"], str(np.array([1 / 3]))
        def run(map):
            with sklearn.config_context(assume_finite=True), np.printoptions(precision=2):
                return list(map(settings, [0]))
    """)
    assert main.run(lull.map) == main.run(map)


def test_a_map_may_fit_an_estimator_afresh(scientific, script):
    main = script("""
        from sklearn.linear_model import Lasso
        X, y = [[0.0], [1.0], [2.0]], [0.0, 1.0, 3.0]
        new, tuned, warm, fitted = Lasso(), Lasso(), Lasso(warm_start=True), Lasso().fit(X, y)
        def work(at):
            model = [new, new, tuned, warm, fitted][at]
            model.set_params(alpha=0.5 if model is tuned else 1.0).fit(X, [5.0, 9.0, 30.0])
    """)
    results = lull.map(main.work, range(5), return_exceptions=True)
    assert [isinstance(one, lull.LullError) for one in results] == [False] * 2 + [True] * 3


def test_a_plot_that_stays_in_pyplot_is_refused(scientific, script):
    main = script("""
        import io, matplotlib.pyplot as plt
        def work(is_saved):
            plt.plot([0, 1])
            if is_saved: plt.savefig(io.BytesIO(), format="svg")
    """)
    refused, saved = lull.map(main.work, [False, True], return_exceptions=True)
    assert "pyplot's figure" in str(refused) and saved is None


def test_what_strict_false_has_saved_is_not_reused_without_it(open_gateway, case):
    work = case("os.path.exists('run.ini')")
    with pytest.raises(lull.ItemError):
        lull.map(work, [0, 1], strict=False, resume="saved")
    with pytest.raises(lull.LullError, match=r"Item 0.*run.ini"):
        lull.map(work, [0, 1], resume="saved")


def test_strict_false_accepts_what_donors_compute(network, case):
    work = case("os.path.exists('run.ini'), scale(), seen.append(1), open('new', 'w').close()")
    assert lull.map(work, [0], strict=False) == [(False, "1", None, None)]
    assert not os.path.exists("new")
