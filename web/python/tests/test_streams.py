"""A pool's calls get streams of their own, or keep the generators of a standard pool."""

import functools
import math
import multiprocessing
import os
import pathlib
import random
import subprocess
import sys
import textwrap

import pytest

import lull
from lull._local.worker_streams import donor_prelude
from lull._options.front_ends import POOL
from lull._options.options import Options
from lull._protocol.default_states import pack_default_state
from lull._protocol.effects import WITH_EFFECTS, split_effects
from lull._random.arithmetic import is_arithmetic
from lull._receiving.receiver import Receiver
from lull._shipping.call_bundle import CallBundle

pytestmark = pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")


@pytest.fixture
def run(tmp_path):
    """Returns a function that runs each script in its own process, since a worker's hooks stay."""

    def run(*sources, launcher=()):
        (tmp_path / "main.py").write_text("".join(map(textwrap.dedent, sources)))
        env = {**os.environ, "PYTHONPATH": str(pathlib.Path(__file__).parents[1])}
        command = [sys.executable, "-B", *launcher, "main.py"]
        done = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done

    return run


@pytest.mark.parametrize(
    ("source", "item", "is_skipped"),
    [
        ("f = abs", 1, True),
        (
            "N = 3\ndef g(x): return math.sin(x) * N\nf = lambda x: sum(g(n) for n in range(x))",
            1,
            True,
        ),
        ("def f(x, y=2): return x and f(x - 1) + y", 1, True),
        ("f = abs", random, False),
        ("f = lambda x: random.random()", 1, False),
        ("f = lambda x: [draw() for _ in range(x)]", 1, False),
        ("f = lambda x, g=draw: g()", 1, False),
        ("f = functools.partial(lambda g, x: g(), draw)", 1, False),
        ("f = (lambda g: lambda x: g())(draw)", 1, False),
        ("def f(x): from math import pi", 1, False),
        ("f = lambda x: eval('draw()')", 1, False),
        ("f = lambda x: f.__globals__['draw']()", 1, False),
        ("abs = draw\nf = lambda x: abs()", 1, False),
        ("f = lambda x: set_by_an_earlier_call()", 1, False),
    ],
)
def test_only_calls_that_cannot_draw_go_without_seeds(source, item, is_skipped):
    names = {"math": math, "random": random, "functools": functools, "draw": random.random}
    exec(source, names)
    assert is_arithmetic(names["f"], [(0,), (item,)]) == is_skipped


def test_calls_without_seeds_leave_the_numbers_of_later_ones_as_they_are(run):
    done = run("""
        import random, lull
        from lull._local import request
        proof, proven = request.is_arithmetic, []
        for is_on in (True, False):
            request.is_arithmetic = lambda *call: is_on and proof(*call) and not proven.append(1)
            random.seed(1)
            with lull.Pool(1, local=True) as pool:
                pool.map(lambda n: n + 1, range(3), 3)
                print(pool.map(lambda n: random.random(), range(4)), len(proven))
    """)
    skipping, seeding = done.stdout.splitlines()
    assert skipping == seeding and skipping.endswith("] 1")


def test_seeding_again_restarts_the_streams_whatever_the_script_then_draws(run):
    run("""
        import random, lull
        def numbers(draws):
            random.seed(1)
            for _ in range(draws): random.gauss(0, 1)
            return [pool.apply(lambda: random.random()) for _ in range(2)]
        with lull.Pool(1, local=True) as pool:
            for draws in range(3):
                first = numbers(draws)
                assert first == numbers(draws) and first[0] != first[1], draws
    """)


def test_local_streams_have_the_numbers_of_0_5_0(run):
    done = run("""
        import functools, random, lull, numpy as np
        def draw(bound, n):
            return [round(one.random(), 4) for one in (random, np.random, rng, own[n], bound)]
        def fresh(n):
            values = random.Random().random(), np.random.default_rng().random(), made.random()
            return [round(value, 4) for value in values]
        def start():
            global made
            made = random.Random(4)
        random.seed(1), np.random.seed(2)
        rng, own = np.random.default_rng(3), [random.Random(n) for n in range(2)]
        if __name__ == "__main__":
            with lull.Pool(1, local=True, streams=True) as pool:
                print(*pool.map(functools.partial(draw, random.Random(9)), range(2)), sep="\\n")
            with lull.Pool(1, start, local=True, seed=1) as pool:
                print(*pool.map(fresh, range(2)), sep="\\n")
    """)
    assert done.stdout.splitlines() == [
        "[0.5804, 0.1277, 0.6893, 0.8444, 0.4516]",
        "[0.2868, 0.47, 0.4105, 0.1344, 0.4968]",
        "[0.1149, 0.1324, 0.5893]",
        "[0.3293, 0.6204, 0.3534]",
    ]


def test_an_import_does_not_shift_the_numbers_of_the_call_that_makes_it(run):
    done = run("""
        import lull
        def draw(_):
            import numpy as np
            return np.random.rand(), np.random.default_rng().random()
        if __name__ == "__main__":
            for items in ([0, 1], [1]):
                with lull.Pool(1, local=True, seed=1) as pool:
                    print(pool.map(draw, items)[-1])
    """)
    assert len(set(done.stdout.splitlines())) == 1


def test_later_maps_draw_new_numbers_from_each_items_generator(open_gateway, script):
    source = """
        import random
        generators = [random.Random(n) for n in range(40)]
        def burn_in(n): return generators[n].random()
        def sample(n): return generators[n].random()
        def step(pair): return generators[pair[1]].random()
    """

    def numbers(processes, size, **options):
        main = script(source)
        with lull.Pool(processes, seed=1, **options) as pool:
            maps = [(main.burn_in, range(20)), (main.burn_in, range(20, 40))]
            maps += [(main.sample, range(40)), (main.sample, range(7))]
            maps += [(main.step, [(turn, n) for n in range(5)]) for turn in range(2)]
            return [one for function, items in maps for one in pool.imap(function, items, size)]

    expected = numbers(1, 1)
    assert expected[:40] == [random.Random(n).random() for n in range(40)]
    assert len(set(expected)) == 97
    assert numbers(1, 5) == numbers(1, 3, local=True) == numbers(3, 1, local=True) == expected


@pytest.mark.parametrize("local", [False, True])
def test_a_seeded_generator_with_two_readings_needs_a_choice(open_gateway, script, local):
    main = script("""
        import copy, random
        rng = random.Random(1)
        def draw(bound, n): return bound.random()
        def ignore(bound, n): return n
        def reseed(bound, n): return bound.seed(n) or bound.random()
        def from_copy(n): return copy.deepcopy(rng).random()
        def look_ahead(n): return copy.copy(rng).random() == rng.random()
    """)

    def bound(function, seed=7):
        return functools.partial(function, random.Random(seed))

    with lull.Pool(1, local=local) as pool:
        for function in (bound(main.draw), main.from_copy):
            with pytest.raises(
                (lull.LullError, lull.ItemError), match="streams=True .* streams=False"
            ):
                list(pool.imap(function, range(4), 2))
        for function in (bound(main.ignore), bound(main.reseed), main.look_ahead):
            assert pool.map(function, range(3)) == [*map(function, range(3))]
        assert len(set(pool.map(bound(main.draw, None), range(3)))) == 3
    with lull.Pool(1, local=local, streams=True) as pool:
        assert len(set(pool.map(bound(main.draw), range(3)))) == 3
    with pytest.raises(lull.ItemError, match="seeded random generator"):
        lull.map(main.from_copy, range(2), local=local, processes=1)


def test_the_streams_derive_from_the_initializers_seed(open_gateway, script):
    main = script("""
        import random
        def start(seed):
            global rng
            random.seed(seed)
            rng = random.Random(seed)
        def draw(_): return random.random(), rng.random()
    """)

    def numbers(seed, size=1, **options):
        with lull.Pool(2, main.start, [seed], **options) as pool:
            maps = (pool.imap(main.draw, range(4), size) for _ in range(2))
            return [number for results in maps for pair in results for number in pair]

    first = numbers(1)
    assert len(set(first)) == 16 and first == numbers(1, 3) == numbers(1, 2, local=True)
    assert {*first}.isdisjoint(numbers(2)) and {*numbers(None)}.isdisjoint(numbers(None))


def test_without_streams_donors_give_a_standard_pools_numbers(open_gateway, script, capsys):
    main = script("""
        import random
        rng = random.Random(2)
        def noisy(bound, n): return n + bound.random()
        def draw(_): return rng.random(), random.random()
    """)
    noisy = functools.partial(main.noisy, random.Random(1))
    with lull.Executor(streams=False) as pool:
        assert [*pool.map(noisy, range(3))] == [n + random.Random(1).random() for n in range(3)]
        assert len({number for _, number in pool.map(main.draw, range(3))}) == 3
    with lull.Pool(1, streams=False) as pool, multiprocessing.Pool(1) as standard:
        assert pool.map(noisy, range(7)) == standard.map(noisy, range(7))
    with lull.Executor(initializer=random.seed, initargs=[3], streams=False) as pool:
        drawn = list(pool.map(main.draw, range(3)))
    random.seed(3)
    assert drawn == [*map(main.draw, range(3))] and "seed" not in capsys.readouterr().err


def test_without_streams_donors_inherit_numpys_seed(scientific_gateway):
    import numpy

    numpy.random.seed(1)
    with lull.Executor(streams=False) as pool:
        drawn = list(pool.map(lambda _: numpy.random.rand(), range(3)))
    assert drawn == [*numpy.random.rand(3)]


def test_the_option_excludes_a_seed_and_counts_only_if_it_is_off():
    with pytest.raises(lull.LullError, match="omit it or streams=False"):
        lull.Pool(seed=1, streams=False)
    default, on, off = (Options(POOL, raw) for raw in ({}, {"streams": True}, {"streams": False}))
    assert default.semantics == on.semantics != off.semantics


@pytest.fixture
def donated(scientific_gateway, script, monkeypatch):
    """Returns the effects of a statement on a donor that works for local workers."""
    effects, prelude, write = [], CallBundle.prelude, Receiver.write
    lines = donor_prelude(False, False)
    monkeypatch.setattr(CallBundle, "prelude", lambda *args: prelude(*args) + lines)
    monkeypatch.setattr(Receiver, "write", lambda *a: effects.append(a[2].effects) or write(*a))
    imports = "import os, random, secrets, numpy as np"

    def donated(statement):
        with lull.Executor() as pool:
            pool.submit(script(f"{imports}\ndef work(): {statement}").work).result()
        return effects.pop()

    return donated


def test_a_donor_reports_its_use_of_the_default_generators(donated):
    drawing = donated("random.random(); np.random.rand(); np.random.seed()")
    assert (drawing.drawn, dict(drawing.seeded)) == (
        ["random", "numpy.random"],
        {"numpy.random": b""},
    )
    seeding = donated("random.seed(1); random.gauss(0, 1)")
    (expected := random.Random(1)).gauss(0, 1)
    assert dict(seeding.seeded) == {"random": pack_default_state(expected.getstate())}
    restoring = "old = random.getstate(); random.seed(1); random.random(); random.setstate(old)"
    assert not (seeding.drawn or donated(restoring).drawn or donated(restoring).seeded)
    assert donated(f"{restoring}; random.random()").drawn == ["random"]
    assert donated("np.random.get_state()").drawn == ["numpy.random"]


def test_a_donor_uses_entropy_only_to_seed_generators(donated):
    donated("random.Random(), random.seed(), np.random.default_rng(); import multiprocessing")
    with pytest.raises(lull.ItemError, match="no donor should know"):
        donated("secrets.token_hex()")


@pytest.mark.parametrize(
    "seeded",
    [
        [("os", b"")],
        [("random", b"")] * 3,
        [("random", b"short")],
        [("random", pack_default_state((3, [0] * 625, None)))],
        [("random", pack_default_state((3, [*range(624), 625], None)))],
        [("random", pack_default_state((3, range(625), math.nan)))],
    ],
)
def test_a_forged_state_is_refused(seeded):
    with pytest.raises(ValueError, match="malformed"):
        split_effects({WITH_EFFECTS: (0, {"seeded": seeded})})


WORKER = """
    import os, random, numpy as np
    from random import seed
    from lull._local.worker_streams import LocalStreams
    from lull._protocol.default_states import pack_default_state
    from lull._protocol.effects import Effects
    def start(): return LocalStreams(False)
    def refused(worker):
        worker.begin_call(None, False)
        reasons = {one: worker.refusal(Effects(drawn=[one])) for one in ("random", "numpy.random")}
        return [one for one, reason in reasons.items() if "random generator" in reason]
"""


def test_a_worker_knows_who_has_seeded_its_generators(run):
    run(
        WORKER,
        """
        worker = start()
        random.gauss(0, 1), np.random.rand(10_000)
        assert refused(worker) == []
        seed(1), np.random.seed(1)
        assert refused(worker) == ["random", "numpy.random"]
        assert random.random() == random.Random(1).random()
        seed(), np.random.seed()
        assert refused(worker) == []
        random.setstate(random.Random(1).getstate()), np.random.mtrand._rand.seed(1)
        assert refused(worker) == ["random", "numpy.random"]
        worker.adopt(Effects(seeded=[("random", b""), ("numpy.random", b"")]))
        assert refused(worker) == []
        state = np.random.RandomState(2).get_state(legacy=False)
        worker.adopt(Effects(seeded=[("numpy.random", pack_default_state(state))]))
        assert refused(worker) == ["numpy.random"]
        assert np.random.rand() == np.random.RandomState(2).rand()
        assert repr(os.urandom) == "<built-in function urandom>"
        """,
    )


@pytest.mark.parametrize(
    ("before", "expected"),
    [
        ("np.random.rand(10_000)", []),
        ("seed(), np.random.seed()", []),
        ("seed(1), np.random.seed(2**31)", ["random", "numpy.random"]),
        ("np.random.set_state(np.random.RandomState(1).get_state())", ["numpy.random"]),
    ],
)
def test_a_worker_sees_a_seed_from_before_its_start(run, before, expected):
    run(WORKER, f"{before}\nassert refused(start()) == {expected}")


def test_a_check_starts_from_the_donors_seeds_and_forgets_them(run):
    run(
        WORKER,
        """
        worker = start()
        context = worker.donor_context(None, 0)
        def draw():
            own = random.Random().random(), np.random.default_rng().random()
            return random.random(), np.random.rand(), *own
        def check():
            worker.begin_call(None, False)
            with worker.checking(context):
                inside = draw()
            return inside, draw()
        first, second = check(), check()
        assert first[0] == second[0] and {*first[1]}.isdisjoint(second[1]) and not refused(worker)
        """,
    )


@pytest.mark.parametrize(
    ("call", "line"),
    [
        ("random.seed(n)", "donors took"),
        ("n or random.seed(1)", "the random generator of `random`"),
    ],
)
def test_donors_change_no_number_of_an_unchanged_program(open_gateway, run, call, line):
    source = f"""
        import multiprocessing, random
        def work(n): return {call}, random.gauss(0, 1)
        def draw(): return random.gauss(0, 1), random.random()
        if __name__ == "__main__":
            with multiprocessing.Pool(1) as pool:
                print(pool.map(work, range(12), 1), pool.apply(draw))
    """
    helped = run(source, launcher=[pathlib.Path(__file__).with_name("eager_donors.py"), "12"])
    assert helped.stdout == run(source).stdout and line in helped.stderr
