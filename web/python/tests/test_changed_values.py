"""An open pool follows the script's variables, except where a forked one would not."""

import decimal
import fractions
import importlib
import multiprocessing
import random
import threading
import warnings

import pytest

import lull
from lull._front_ends import pool as pool_module
from lull._shipping import call_bundle


@pytest.fixture
def pool(open_gateway):
    with lull.Pool() as opened:
        yield opened


def test_calls_keep_their_values_in_any_order(pool, open_gateway, pyodide):
    open_gateway.donor = lambda items, **job: pyodide(items=items[::-1], **job)[::-1]
    history, results = [], []
    with pool._dispatcher.batching():
        for step in range(12):
            history.append(step)
            results.append(pool.apply_async(lambda kept=history: (step, len(kept))))  # noqa: B023
    assert [result.get() for result in results] == [(n, n + 1) for n in range(12)]


def test_imap_keeps_the_values_with_which_it_began(pool):
    factors, may_continue = [0], threading.Event()

    def scaled(x):
        return x * factors[0]

    pool.map(scaled, [1])
    factors[0] = 1
    results = pool.imap(scaled, (fractions.Fraction(n) for n in (1, 2) if may_continue.wait()))
    factors[0] = 2
    may_continue.set()
    assert list(results) == [1, 2]


def test_changed_variables_still_share_their_objects(pool, script):
    main = script("""
        class Node: pass
        nodes = [Node(), Node()]
        find = lambda: nodes.index(current)
    """)
    for index in range(2):
        main.current = main.nodes[index]
        assert pool.apply(main.find) == index


def test_a_forked_pools_function_keeps_a_changed_global_until_code_is_redefined(
    open_gateway, script, tmp_path
):
    main = script("params = [1]\ndef helper(): return 1\ndef work(): return helper(), params[0]")
    with lull.Pool() as pool:
        assert pool.apply(main.work) == (1, 1)
        main.params[0] = 2
        with pytest.warns(lull.LullWarning, match="params was changed"):
            assert pool.apply(main.work) == (1, 1)
        (cell := tmp_path / "cell.py").write_text("def helper(): return 2")
        exec(compile(cell.read_text(), cell, "exec"), vars(main))
        assert pool.apply(main.work) == (2, 2)
    assert len(open_gateway.jobs) == 1


def test_what_the_initializer_has_set_stays(open_gateway, script, capsys):
    main = script("""
        state, model, count = {"beta": 1}, None, 0
        def load():
            global model
            model = state["table"] = "loaded"
        def start():
            global count
            count = 0
            print(load())
        seen = lambda: (state, model, count)
    """)
    with lull.Pool(initializer=main.start) as pool:
        pool.apply(main.seen)
        main.state["beta"] = main.model = main.count = 2
        assert pool.apply(main.seen) == ({"beta": 2, "table": "loaded"}, "loaded", 0)
    assert capsys.readouterr().out == "None\n"


def test_a_change_spares_a_list_that_the_initializer_has_filled(open_gateway, script):
    main = script("""
        import operator
        table = [0]
        def start(): operator.methodcaller("__setitem__", 0, 7)(table)
        seen = lambda: table[0] * rate
    """)
    with lull.Pool(initializer=main.start) as pool:
        assert [pool.apply(main.seen) for main.rate in (1, 2)] == [7, 14]


def test_a_decorators_object_that_pickles_by_name_travels_with_its_cache(pool, script):
    main = script("""
        import functools
        class Cached:
            def __init__(self, function):
                functools.update_wrapper(self, function).results = {}
            def __call__(self): return self.results.setdefault(0, self.__wrapped__())
            def __reduce__(self): return self.__qualname__
        @Cached
        def current(): return rate
        seen = lambda: current()
    """)
    assert [pool.apply(main.seen) for main.rate in (1, 2)] == [1, 2]


def test_only_what_has_changed_is_sent(pool, scientific_gateway):
    import numpy

    table, model = list(range(10_000)), {"data": numpy.ones(10_000)}
    for model["beta"] in (1, 2):
        total = pool.apply(lambda: model["data"].sum() * model["beta"] + len(table))
        assert total == 10_000 * (model["beta"] + 1)
    assert len(scientific_gateway.jobs[0].items[1]["lull:python"]) < 2000
    model["data"][5000] = 7
    assert pool.apply(lambda: model["data"].max()) == 7
    memo = numpy.zeros(3000)
    for model["beta"] in (3, 2):
        assert pool.apply(lambda: memo.fill(memo[0] or model["beta"]) or memo[0]) == model["beta"]
    memos = [numpy.zeros(3000)]
    for model["beta"] in (3, 2, 1):
        seen = pool.apply(lambda: memos[0].fill(memos[0][0] or model["beta"]) or memos[0][0])
        assert seen == model["beta"]
    rules = numpy.array([lambda: 1] * 3000)
    for rules[:] in (lambda: 2, lambda: 3):
        assert pool.apply(lambda: rules[0]()) == rules[0]()


def test_large_changes_and_replaced_code_get_a_new_bundle(pool, monkeypatch):
    monkeypatch.setattr(call_bundle, "_CHANGES_BYTES_MAX", 10)

    def seen():
        return value

    for value in (1, 2):
        assert pool.apply(seen) == value
    seen.__code__ = (lambda: -value).__code__
    assert pool.apply(seen) == -2


def test_a_calls_numbers_depend_on_neither_chunks_nor_other_calls(pool, script, monkeypatch):
    draw = script("import random\ndef draw(_): return random.random()").draw

    def seeded(run):
        random.seed(1)
        before, numbers = random.getstate(), list(run())
        assert random.getstate() == before
        return numbers

    expected = seeded(lambda: pool.map(draw, range(5)))
    monkeypatch.setattr(pool_module, "CALLS_PER_MAP_MAX", 2)
    assert seeded(lambda: pool.map(draw, range(5))) == expected
    assert seeded(lambda: pool.imap(draw, range(1, 5), 2)) == expected[1:]
    assert seeded(lambda: [pool.apply(draw, [3])]) == [expected[3]]


def test_numpys_seeds_repeat_a_pool_and_keep_the_scripts_numbers(pool, scientific_gateway):
    import numpy

    def run(seed):
        numpy.random.seed(seed)
        rng = numpy.random.default_rng(seed)
        maps = [pool.map(lambda _: (numpy.random.rand(), rng.random()), [0]) for _ in range(2)]
        assert numpy.random.rand() == numpy.random.RandomState(seed).rand()
        return [number for [pair] in maps for number in pair]

    first = run(1)
    assert run(1) == first and len({*first, *run(2)}) == 8


def test_a_call_sees_deletions_registrations_and_attributes_of_members(pool, script):
    main = script("""
        import enum, functools
        class Base: size = 1
        class Model(Base): size = 2
        class Kind(enum.Enum): A = 1
        Kind.A.weight = 1
        show = functools.singledispatch(lambda x: "any")
        seen = lambda: (Kind.A.weight, Model.size, show(0))
    """)
    for change in ("", "Kind.A.weight = 2", "del Model.size", "show.register(int, str)"):
        exec(change, vars(main))
        assert pool.apply(main.seen) == main.seen()


def test_a_change_resets_only_the_caches_that_depend_on_it(pool, script, capsys):
    main = script("""
        import functools
        memo = {}
        load = functools.cache(lambda: print("loaded"))
        cached = functools.cache(lambda: rate)
        seen = lambda: load() or (cached(), memo.setdefault("rate", rate))
    """)
    for main.rate in (1, 2, 3, 1):
        assert pool.apply(main.seen) == (main.rate, main.rate)
    assert capsys.readouterr().out == "loaded\n"


def test_a_reloaded_function_gets_its_modules_new_globals(pool, script, tmp_path):
    model = script("import model", {"model.py": "N = 1\ndef size(): return N"}).model
    assert pool.apply(model.size) == 1
    (tmp_path / "model.py").write_text("N = 20\ndef size(): return -N")
    assert pool.apply(importlib.reload(model).size) == -20


def test_each_item_has_its_own_stream_from_the_mapped_objects_generator(open_gateway, script):
    main = script("""
        import random
        class Model:
            def __init__(self): self.rng = random.Random(1)
            def run(self, _): return self.rng.random()
    """)
    model = main.Model()
    with lull.Pool(streams=True) as pool:
        numbers = pool.map(model.run, range(2))
        assert len({*numbers, *pool.map(model.run, range(2))}) == 4
        assert list(pool.imap(main.Model().run, range(2), 2)) == numbers
        assert pool.apply(model.run, [0]) == model.run(0)


def test_a_repeated_map_draws_new_numbers_from_each_items_own_generator(pool, script):
    main = script("""
        import random
        generators = [random.Random(seed) for seed in range(3)]
        draw = lambda item: generators[first + item].random()
        first = 0
    """)
    numbers = pool.map(main.draw, range(2))
    assert len({*numbers, *pool.map(main.draw, range(2))}) == 4
    main.first = 2
    numbers += pool.map(main.draw, [0])
    assert numbers == [random.Random(seed).random() for seed in range(3)]
    main.first = 1
    with pytest.raises(lull.ItemError, match="Several items draw"):
        pool.map(main.draw, [1])


def test_a_call_sees_a_modules_new_variable_and_an_equal_copy(pool, script):
    source = "import config\na = b = []\nseen = lambda: (getattr(config, 'x', 0), a is b)"
    main = script(source, {"config.py": ""})
    assert pool.apply(main.seen) == (0, True)
    main.config.x, main.b = 1, []
    assert pool.apply(main.seen) == (1, False)


def test_calls_on_different_donors_that_share_a_generator_fail(pool, open_gateway, pyodide):
    open_gateway.donor = lambda **span: pyodide(**{**span, "interpreter": str(span["items"])})
    generators = [random.Random(seed) for seed in range(2)]
    with pytest.raises(lull.LullError, match="Several items draw"):
        for step in range(2):
            pool.apply(lambda _: generators[0].random(), [step])


def test_listed_generators_may_have_the_same_seed(pool):
    generators = [random.Random(1) for _ in range(3)]
    assert pool.map(lambda n: generators[n].random(), range(3)) == [random.Random(1).random()] * 3


def test_a_change_resets_what_an_object_has_cached(pool, script):
    main = script("""
        import functools
        class Model:
            @functools.cached_property
            def doubled(self): return 2 * rate
        class Box:
            def __init__(self): self.kept = None
        model, box = Model(), Box()
        def seen():
            box.kept = box.kept or rate
            return model.doubled, box.kept
    """)
    for main.rate in (1, 2, 3):
        assert pool.apply(main.seen) == (2 * main.rate, main.rate)


def test_a_queue_in_initargs_is_refused_by_name(open_gateway):
    refusal = pytest.raises(lull.LullError, match=r"initargs\[1\] is a queue")
    with refusal, lull.Pool(1, lambda *_: None, (0, multiprocessing.Queue())) as pool:
        pool.apply(abs, [0])


def test_a_call_sees_the_settings_of_its_moment(pool, script):
    main = script("""
        import csv, decimal, tarfile, warnings
        def configure(level): tarfile.TarFile.errorlevel = level
        seen = lambda: (
            decimal.Decimal(1) / 3, tarfile.TarFile.errorlevel, "piped" in csv.list_dialects()
        )
    """)
    with decimal.localcontext() as main.context:
        for change in (
            *("", "context.prec = 5", "configure(2)", "csv.register_dialect('piped')"),
            "configure(1); csv.unregister_dialect('piped'); context.prec = 28",
        ):
            exec(change, vars(main))
            assert pool.apply(main.seen) == main.seen()
    warnings.simplefilter("error", BytesWarning)
    with pytest.raises(BytesWarning):
        pool.apply(lambda: warnings.warn("", BytesWarning, stacklevel=1))


def test_a_forked_pools_function_keeps_its_settings(open_gateway, script):
    main = script("import decimal\ndef third(): return decimal.Decimal(1) / 3")
    with lull.Pool() as pool, decimal.localcontext() as context:
        first, context.prec = pool.apply(main.third), 5
        with pytest.warns(lull.LullWarning, match="decimal context was changed"):
            assert pool.apply(main.third) == first


@pytest.mark.parametrize(
    "memo, body",
    [
        ("memo = {0: 1}", "return memo.setdefault(1, rate)"),
        ("memo = [[1, 0]]", "row = memo[0]; row[1] = row[1] or rate; return row[1]"),
        ("memo = [1]\ndef put(to, x): to.append(x)", "put(memo, rate); return memo[1]"),
        ("memo = {0: 1}", "put = memo.setdefault; return put(1, rate)"),
        (
            "import collections\nmemo = {0: 1}",
            "return collections.ChainMap(memo).setdefault(1, rate)",
        ),
        ("memo = 0", "global memo; memo = memo or rate; return memo"),
        ("def put(x, memo={0: 1}): return memo.setdefault(1, x)", "return put(rate)"),
        ("class Box: memo = {0: 1}", "return Box.memo.setdefault(1, rate)"),
        (
            "class Box:\n def put(self, x): return self.memo.setdefault(1, x)\n"
            "boxes = [Box()]; boxes[0].memo = {0: 1}",
            "return boxes[0].put(rate)",
        ),
    ],
)
def test_a_change_resets_a_filled_memo_but_no_table(pool, open_gateway, script, memo, body):
    main = script(f"{memo}\nbig = [*range(3000)]\ndef seen(): global big; assert big[1]; {body}")
    for main.rate in (1, 2, 3):
        assert pool.apply(main.seen) == main.rate
    assert len(open_gateway.jobs[0].items[1]["lull:python"]) < 2000
