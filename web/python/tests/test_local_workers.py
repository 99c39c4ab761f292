"""A local pool's workers have the script's values, and each runs the initializer once."""

import pytest


def test_spawned_workers_get_what_only_the_script_has(start):
    source = """
        import multiprocessing, sys, threading, lull
        class Guarded:
            def __init__(self): self.lock, self.factor = threading.Lock(), 3
            def __getstate__(self): return {"factor": self.factor}
        offset = 1
        def named(n): return n + offset, "spawn" in sys.modules[__name__].__dict__
        def late(n): return n * guarded.factor
        spawn = multiprocessing.get_context("spawn")
        if __name__ == "__main__":
            with lull.Pool(1, context=spawn, local=True) as pool:
                guarded = Guarded()
                print(pool.apply(named, [1]), pool.apply(late, [2]), pool.apply(lambda: offset))
            offset = 2
            with lull.Executor(1, spawn, local=True) as pool:
                print(pool.submit(named, 1).result()[0])
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "(2, True) 6 1\n3\n", notices


def test_spawned_workers_are_not_sent_what_they_have_imported(start):
    source = """
        import functools, multiprocessing, lull
        class Model:
            def __getstate__(self): self.was_pickled = True
        model, tickets, cube = Model(), iter(range(9)), functools.partial(pow, exp=3)
        def work(n): return cube(n) + next(tickets) if model else 0
        if __name__ == "__main__":
            with lull.Pool(1, context=multiprocessing.get_context("spawn"), local=True) as pool:
                print(pool.apply(work, [1]), pool.apply(work, [2]), vars(model))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "1 9 {}\n", notices
    assert "was changed" not in notices


def test_spawned_workers_see_the_first_values_and_assignments_to_libraries(start):
    source = """
        import http.client, multiprocessing, lull
        scale = 1
        def first(n): return n * scale
        def second(n): return n * scale
        def limit(): return http.client._MAXHEADERS
        if __name__ == "__main__":
            http.client._MAXHEADERS = 1000
            with lull.Pool(1, context=multiprocessing.get_context("spawn"), local=True) as pool:
                for scale in (1, 2):
                    print(pool.apply(first, [10]))
                print(pool.apply(second, [10]), pool.apply(limit))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "10\n10\n10 1000\n", notices
    assert "scale was reassigned" in notices


def test_a_spawned_worker_is_initialized_once_and_has_one_set_of_globals(start):
    source = """
        import csv, multiprocessing, pickle, lull
        rows = []
        class Table:
            def add(self, row): rows.append(row)
        def begin(header): print(header), rows.append(header)
        def add(table, row): pickle.loads(table).add(row)
        def parse(): return list(csv.reader(rows))
        if __name__ == "__main__":
            spawn = multiprocessing.get_context("spawn")
            with lull.Pool(1, begin, ["a,b"], context=spawn, local=True) as pool:
                pool.apply(add, [pickle.dumps(Table()), "1,2"])
                print(pool.apply(parse))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "a,b\n[['a', 'b'], ['1', '2']]\n", notices


@pytest.mark.parametrize("initializer", ["set_up, [lambda: 7]", "late"])
def test_spawned_workers_never_skip_an_initializer_that_they_cannot_import(start, initializer):
    source = f"""
        import multiprocessing, lull
        state, tickets = {{}}, (n for n in range(9))
        def set_up(load): state["n"] = load()
        def work(draws): return next(tickets) if draws else state.get("n")
        if __name__ == "__main__":
            def late(): state["n"] = 7
            spawn = multiprocessing.get_context("spawn")
            with lull.Pool(1, {initializer}, context=spawn, local=True) as pool:
                print(pool.apply(work, [False]), pool.apply(work, [True]))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "7 0\n", notices


@pytest.mark.parametrize("kind", ["Pool", "Executor"])
def test_a_spawned_worker_keeps_one_set_of_globals_whatever_it_is_sent(start, tmp_path, kind):
    (tmp_path / "config.py").write_text("state = {'beta': 1}\ndef load(): state['table'] = 7")
    source = f"""
        import dataclasses, multiprocessing, sqlite3, urllib, config, lull
        from config import state
        class Store:
            def __init__(self): self.connection = sqlite3.connect(":memory:")
            def __getstate__(self): return {{"connection": None}}
        scale, models, store = 1, {{"a": []}}, Store()
        def begin():
            open("begun", "x").close(), config.load(), models["a"].append(scale)
        def work():
            [(one,)] = store.connection.execute("select 1")
            return one * scale, state, chosen, chosen is models["a"], urllib.robotparser.__name__
        if __name__ == "__main__":
            import urllib.robotparser
            scale, state["beta"], chosen = 2, 5, models["a"]
            @dataclasses.dataclass
            class Point: x: int
            multiprocessing.set_start_method("spawn")
            with lull.{kind}(1, initializer=begin, local=True) as pool:
                call = getattr(pool, "apply", lambda one: pool.submit(one).result())
                print(*call(work))
                for state["beta"] in (6, 7):
                    print(*call(lambda: (Point(scale), state)))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed.splitlines() == [
        "2 {'beta': 5, 'table': 7} [2] True urllib.robotparser",
        "Point(x=2) {'beta': 6, 'table': 7}",
        "Point(x=2) {'beta': 7, 'table': 7}",
    ], notices


def test_a_later_worker_gets_the_values_that_the_first_had_by_chance(start):
    source = """
        import multiprocessing, os, lull
        is_fresh = not os.path.exists("used")
        def work(_): return open("used", "w").close() or is_fresh
        if __name__ == "__main__":
            spawn = multiprocessing.get_context("spawn")
            with lull.Pool(1, maxtasksperchild=1, context=spawn, local=True) as pool:
                print(pool.map(work, range(2), 1))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "[True, True]\n", notices


def test_a_named_function_with_a_lock_keeps_the_standard_pools_values(start):
    source = """
        import multiprocessing, threading, lull
        lock, scale = threading.Lock(), 1
        def work():
            with lock: return scale
        if __name__ == "__main__":
            scale = 2
            with lull.Pool(1, context=multiprocessing.get_context("spawn"), local=True) as pool:
                print(pool.apply(work), pool.apply(lambda: work()))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "1 2\n", notices


@pytest.mark.parametrize("kind", ["Pool", "Executor"])
@pytest.mark.parametrize("set_up", ["take, [ids]", "lambda: take(ids)", "take, [None]"])
def test_forked_workers_that_have_run_the_initializer_get_lambdas(start, tmp_path, kind, set_up):
    source = f"""
        import multiprocessing, threading, lull
        multiprocessing.set_start_method("fork")
        lock, weights, state, name = threading.Lock(), [1], {{}}, None
        def take(ids):
            global name
            with open("begun", "a") as log: log.write("x")
            name = state["name"] = ids.get() if ids else "a"
        def weigh(x):
            with lock: return x * weights[0], name, state
        ids = multiprocessing.Queue()
        ids.put("a")
        with lull.{kind}(1, {"None, " * (kind == "Executor")}{set_up}, local=True) as pool:
            for weights[0], offset in (1, 0), (2, 10), (3, 20):
                print(*pool.map(lambda x: weigh(x + offset), [1]))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed.splitlines() == [str((n, "a", {"name": "a"})) for n in (1, 22, 63)], notices
    assert (tmp_path / "begun").read_text() == "x"


def test_forked_workers_refuse_a_value_that_their_initializer_should_have_seen(start):
    source = """
        import multiprocessing, lull
        scale = 1
        def begin(): global seen; seen = scale
        with lull.Pool(1, begin, context=multiprocessing.get_context("fork"), local=True) as pool:
            scale = 2
            pool.apply(lambda: seen * scale)
    """
    assert (
        "cannot get <lambda> or its values afterwards" in start(source).communicate(timeout=120)[1]
    )


@pytest.mark.parametrize(
    "opened, end",
    [
        ("Pool(1, block, local=True)", "pool.apply_async(abs, [1]); began.wait()"),
        (
            "Executor(1, None, block, local=True)",
            "pool.submit(abs, 1); began.wait(); pool.kill_workers()",
        ),
        (
            "Executor(1, None, block, local=True)",
            "pool.submit(abs, 1); began.wait(); raise KeyboardInterrupt",
        ),
    ],
)
def test_a_pool_ends_although_its_initializer_blocks(start, opened, end):
    source = f"""
        import contextlib, multiprocessing, threading, lull
        multiprocessing.set_start_method("fork")
        began = multiprocessing.Event()
        def block(): began.set(), threading.Event().wait()
        with contextlib.suppress(KeyboardInterrupt), lull.{opened} as pool:
            {end}
        print("ended")
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "ended\n", notices


def test_no_process_runs_the_initializer_twice_for_a_copy_of_the_code(start):
    source = """
        import multiprocessing, os, lull
        scale = 1
        def begin():
            global seen
            seen = open(str(os.getpid()), "x").close() or scale
        if __name__ == "__main__":
            context = multiprocessing.get_context("spawn")
            with lull.Pool(1, begin, (), 1, context, local=True) as pool:
                scale = 2
                first, second = pool.map(lambda _: (seen, os.getpid()), range(2), 1)
                print(first[0], second[0], first[1] != second[1])
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "2 2 True\n", notices


def test_what_a_spawned_worker_assigns_is_not_replaced_by_the_scripts_value(start):
    source = """
        import functools, multiprocessing, lull
        seed, mode, total = 0, "import", 0
        def set_seed(value): global seed; seed = value
        def begin(given=None):
            global mode
            set_seed(0), globals().update({"TAG".lower(): "worker"})
            if given: mode = given
        def reset(): global total; total = 0
        def read(): return seed, mode, total, tag
        if __name__ == "__main__":
            multiprocessing.set_start_method("spawn")
            seed, mode, total, tag = 42, "script", 100, "script"
            with lull.Pool(1, functools.partial(begin), local=True) as pool:
                print(pool.apply(reset), *pool.apply(read))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "None 0 script 0 worker\n", notices


def test_a_sent_value_still_shares_what_a_set_or_a_librarys_object_holds(start):
    source = """
        import multiprocessing, string, lull
        class Node:
            def __init__(self, name): self.name = name
        nodes, template = {Node(name) for name in "abc"}, string.Template([])
        def shares(): return chosen in nodes, chosen.name, inner is template.template
        if __name__ == "__main__":
            multiprocessing.set_start_method("spawn")
            chosen, inner = max(nodes, key=lambda node: node.name), template.template
            with lull.Pool(1, local=True) as pool: print(*pool.apply(shares))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "True c True\n", notices


@pytest.mark.parametrize(
    ("initializer", "function"),
    [
        ("functools.partial(keep, multiprocessing.Value('i', 7))", "read"),
        ("keep, [Store()]", "late"),
    ],
)
def test_an_initializer_gets_what_only_its_own_pickling_can_send(start, initializer, function):
    source = f"""
        import functools, multiprocessing, threading, lull
        class Store:
            def __init__(self): self.lock, self.value = threading.Lock(), 7
            def __reduce__(self): return Store, ()
        def keep(given): global kept; kept = given
        def read(): return kept.value
        if __name__ == "__main__":
            multiprocessing.set_start_method("spawn")
            late = lambda: read()
            with lull.Pool(1, {initializer}, local=True) as pool: print(pool.apply({function}))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "7\n", notices


def test_an_executor_finishes_copied_calls_when_the_script_exits(start):
    source = """
        import multiprocessing, lull
        pool = lull.Executor(1, multiprocessing.get_context("fork"), int, local=True)
        for n in range(3): pool.submit(lambda n: print(n), n)
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "0\n1\n2\n", notices


def test_classes_and_state_survive_in_a_module_that_the_script_imports_late(start, tmp_path):
    (tmp_path / "jobs.py").write_text(
        "import dataclasses, enum, os, threading\n"
        "Color, lock, table, scale = enum.Enum('Color', 'red'), threading.Lock(), {}, 1\n"
        "prices = {Color.red: 10}\n"
        "@dataclasses.dataclass\nclass Job: owner: int = os.getpid()\n"
        "class Big(Job): pass\n"
        "def warm():\n    with lock: table['k'] = 1\n"
        "def use(): return Color.red.name, table, scale, Job().owner\n"
        "def price():\n    with lock: return prices.get(Color.red), isinstance(Big(), Job)\n"
    )
    source = """
        import multiprocessing, os, lull
        if __name__ == "__main__":
            import jobs
            multiprocessing.set_start_method("spawn")
            jobs.scale = 2
            with lull.Pool(1, lambda: open("begun", "x").close(), local=True) as pool:
                pool.apply(jobs.warm)
                *values, owner = pool.apply(jobs.use)
                print(*values, owner == os.getpid(), *pool.apply(jobs.price))
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "red {'k': 1} 2 True 10 True\n", notices


def test_a_new_file_beside_the_script_does_not_outdate_saved_results(start, tmp_path):
    (tmp_path / "jobs.py").write_text("import os\ndef work(): return os.getpid()")
    source = """
        import multiprocessing, lull
        if __name__ == "__main__":
            import jobs
            multiprocessing.set_start_method("spawn")
            with lull.Pool(1, local=True, resume="saved") as pool: print(pool.apply(jobs.work))
    """
    first, _ = start(source).communicate(timeout=120)
    (tmp_path / "notes.txt").touch()
    second, notices = start(source).communicate(timeout=120)
    assert int(first) == int(second), notices
