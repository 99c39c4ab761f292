"""Code that never runs refuses nothing, and code that uses what was not sent fails."""

import pickle
import threading

import pytest
from compare import assert_like_loop

import lull
from lull._shipping.items import ItemEncoder
from lull._shipping.pickler import JobPickler


def test_unused_values_need_not_travel(network, script):
    main = script("""
        import argparse, concurrent.futures, ctypes, curses, dataclasses, functools, lull
        import multiprocessing, queue, sys, threading, weakref
        from lull import Pool
        exec("def hidden(): pass")
        lock = threading.Lock()
        class Point(ctypes.Structure): pass
        @dataclasses.dataclass
        class Model:
            guard: object = lock
            kind: Point = None
            helpers = staticmethod(hidden), property(hidden), functools.cache(hidden)
        tools = argparse.Namespace(scale=3, unused=[
            {lock}, lock.acquire, type(lock), queue.Queue().put, sys.__stdin__, iter(()), Point(),
            functools.partial(Pool().map), lull.Executor().submit, multiprocessing.Queue(),
            concurrent.futures.ThreadPoolExecutor(), weakref.WeakSet([Model]), Pool, curses])
        def fn(x, event=threading.Event()):
            return x * tools.scale, Model().guard is lock, callable(lock), callable(hidden)
    """)
    assert_like_loop(main.fn, [2, 3])


def test_any_use_fails_its_item_even_if_it_is_caught(network, script):
    main = script("""
        state = {"ids": iter([1])}
        def enter(v):
            with v: pass
        uses = [bool, list, next, str, hash, enter, lambda v: v, lambda v: v == 1, lambda v: 1 + v,
                lambda v: f"{v}", lambda v: hasattr(v, "a"), lambda v: isinstance(v, int)]
        def fn(use):
            try: return use(state["ids"])
            except: return "swallowed"
    """)
    *errors, last = lull.map(main.fn, [*main.uses, callable], return_exceptions=True)
    assert [e for e in errors if "state['ids'] was not sent" not in str(e)] == []
    assert last is False


def test_a_program_that_catches_the_refusal_of_earlier_releases_still_does(open_gateway, script):
    fn = script("import threading\nlock = threading.Lock()\nfn = lambda x: lock.locked()").fn
    with pytest.raises(lull.LullError, match="lock was not sent"):
        lull.map(fn, [1])
    with pytest.raises(lull.LullError, match="No item could be computed.* lock was not sent"):
        lull.map(fn, [1, 2], return_exceptions=True)
    with lull.Pool() as pool, pytest.raises(lull.LullError) as raised:
        pool.map(fn, [1])
    copy = pickle.loads(pickle.dumps(raised.value))
    assert isinstance(copy, lull.ItemError) and isinstance(copy, lull.LullError)
    assert (copy.code, copy.name) == ("bad-input", "UnsentValueError")


def test_no_part_of_a_connection_is_sent():
    client = threading.Event()
    client.password = "hunter2"
    data = ItemEncoder(JobPickler(()), bool).pickle_captured([1, [client]], ["n", "clients"])
    assert b"clients[0] was not sent" in data and b"hunter2" not in data


def test_donors_get_new_locks_for_a_module_that_is_not_shared(network, script):
    module = """
        import threading
        lock = threading.Lock()
        class Table:
            def __init__(self): self.lock, self.scale = threading.RLock(), 3
        table, alias = Table(), lock
        def fn(x):
            with lock, table.lock, table.lock: return x * table.scale, alias.locked()
    """
    assert_like_loop(script("import m", {"m.py": module}).m.fn, [1, 2])


def test_a_module_recreates_only_the_parts_that_its_import_made(network, script):
    module = """
        import ctypes, threading
        params = {"scale": 1, "lock": threading.Lock(), "rows": None}
        class Point(ctypes.Structure): _fields_ = [("x", ctypes.c_int)]
        def fn(x, lock=threading.RLock()):
            with lock, params["lock"]: return Point(x).x * params["scale"] or bool(params["rows"])
    """
    source = "import lull, m\nm.params.update(scale=5, rows=iter([]), pool=lull.Pool())"
    with pytest.warns(lull.LullWarning, match="cannot be sent"):
        value, error = lull.map(
            script(source, {"m.py": module}).m.fn, [2, 0], return_exceptions=True, shared=["m.py"]
        )
    assert value == 10 and "params['rows'] was not sent" in str(error)


def test_only_items_that_read_the_process_state_fail(network, script, monkeypatch):
    monkeypatch.setattr("sys.argv", ["main.py", "-v"])
    main = script(
        "import os, sys\nfn = lambda x: x and (os.getenv('PATH') if x > 1 else sys.argv[1:])"
    )
    value, argv, path = lull.map(main.fn, [0, 1, 2], return_exceptions=True)
    assert value == 0 and "reads sys.argv" in str(argv) and "variable PATH" in str(path)


def test_a_nested_joblib_loop_may_name_the_backend(scientific_gateway):
    def inner():
        import joblib

        with joblib.parallel_config(backend="lull", shared=["data"]):
            return joblib.Parallel(2)(joblib.delayed(abs)(n) for n in (-1, -2))

    with lull.Pool() as pool:
        assert pool.apply(inner) == [1, 2]


def test_an_object_may_keep_the_pool_that_runs_its_method(open_gateway, script):
    model = script("class Model:\n def run(self, x): return x * self.scale").Model()
    with lull.Pool() as model.pool:
        model.scale = 3
        assert model.pool.map(model.run, [2]) == [6]


def test_a_package_that_the_site_lacks_fails_only_the_calls_that_use_it(open_gateway, script):
    main = script("""
        import numpy
        from numpy import eye, zeros
        def work(n):
            if n == 2:
                import pandas
            return n and numpy.linalg.norm(eye(1) + zeros(1))
    """)
    with lull.Pool() as pool:
        assert pool.apply(main.work, [0]) == 0
        with pytest.raises(lull.ItemError, match="cannot import numpy"):
            pool.apply(main.work, [1])
