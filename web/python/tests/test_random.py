"""Items draw independent numbers, and seeds make them repeatable on any number of workers."""

import random

import pytest
from compare import assert_like_loop

import lull

STANDARD = """
import random
from random import random as imported
random.seed(SEED)
class Model:
    def __init__(self): self.rng = random.Random(SEED and 1 + SEED)
rng, model = random.Random(SEED and 2 + SEED), Model()
def run(item, task, draw=random.Random(SEED and 3 + SEED).random):
    return [random.random(), imported(), rng.gauss(0, 1), model.rng.random(), draw()]
"""
NUMPY = """
import numpy as np
np.random.seed(SEED)
rng, legacy = np.random.default_rng(SEED), np.random.RandomState(SEED and 1 + SEED)
def run(item, task):
    return [np.random.rand(), rng.random(), rng.spawn(1)[0].random(), legacy.randn()]
"""


@pytest.fixture(params=["standard function", "standard text", "numpy function"])
def draw(request, network, script):
    if "numpy" in request.param:
        request.getfixturevalue("scientific")

    def draw(in_code, workers=1, **options):
        source = f"SEED = {in_code}" + (NUMPY if "numpy" in request.param else STANDARD)
        network.workers = workers
        function = source if "text" in request.param else script(source).run
        numbers = sum(lull.map(function, range(6), **options), [])
        assert len(set(numbers)) == len(numbers)
        return numbers

    return draw


def test_a_float_is_the_same_seed_as_here(network):
    seeds = [0.37, -0.37, 2.0, -1.0, 0.0, 1e300, 5e-324, float("-inf")]
    assert_like_loop(lambda seed: random.Random(seed).random(), seeds)


def test_unseeded_items_and_jobs_are_independent(draw):
    assert set(draw(None, workers=2)).isdisjoint(draw(None))


def test_a_seed_in_the_code(draw):
    first = draw(42)
    assert draw(42, workers=2) == first
    assert set(draw(7)).isdisjoint(first)


def test_the_seed_option(draw):
    first = draw(None, seed=1)
    assert draw(None, workers=2, seed=1) == first
    assert set(draw(None, seed=2)).isdisjoint(first)


def test_the_seed_option_overrides_a_seed_in_the_code(draw):
    first = draw(42, seed=1)
    assert draw(7, workers=2, seed=1) == first
    assert set(draw(42, seed=2)).isdisjoint(first)


def test_a_seed_gives_the_numbers_of_earlier_releases(network):
    code = "import random\nown = random.Random()\nrun = lambda _: [random.random(), own.random()]"
    assert lull.map(code, [0], seed=1) == [[0.4887344465541176, 0.24263743101559065]]


def test_consecutive_jobs_do_not_repeat_a_seeded_generator(network, script):
    run = script("SEED = 42" + STANDARD).run
    assert set(lull.map(run, [0])[0]).isdisjoint(lull.map(run, [0])[0])


def test_generators_of_single_items_draw_what_a_loop_draws(network):
    network.workers = 2
    generators = [random.Random(seed) for seed in range(100)]

    def draw(item):
        at, own = item
        random.seed(at)
        return generators[at].random(), own.random(), random.random()

    assert_like_loop(draw, [(at, random.Random(-at)) for at in range(100)])


def test_a_loop_variable_does_not_make_a_generator_shared(network):
    code = """
import random, types
agents = []
for seed in range(50):
    agent = types.SimpleNamespace(rng=random.Random(seed))
    agents.append(agent)
def run(item): return agents[item].rng.random() / item
"""
    _, *drawn = lull.map(code, [0, 1, 49], return_exceptions=True)
    assert drawn == [random.Random(seed).random() / seed for seed in (1, 49)]


def test_submitting_leaves_unused_generators_alone(network):
    state = random.getstate()
    lull.submit(lambda seed: random.Random(seed).random(), [1])
    assert random.getstate() == state


def test_generators_that_would_repeat_are_refused(network):
    pair = [random.Random(), random.Random()]
    with pytest.raises(lull.ItemError, match="Several items draw from one random generator"):
        lull.map(lambda _: pair[0].random(), range(2))
    with pytest.raises(lull.LullError, match=r"items\[1\]\[1\] is a random generator"):
        lull.map(len, [(0, pair[0]), (1, pair[0])])


@pytest.mark.parametrize(
    ("kind", "state", "resumes"),
    [
        ("default_rng", "1", False),
        ("default_rng", "rng", True),
        ("default_rng", "rng.bit_generator.state", True),
        ("RandomState", "rng", True),
        ("RandomState", "rng.get_state()", True),
    ],
)
def test_a_checkpoint_needs_the_local_numpy_generator(scientific, kind, state, resumes):
    code = f"""
import numpy as np
def run(item, task):
    rng = np.random.{kind}(1)
    for _ in range(3):
        task.checkpoint([rng.random(), {state}])
    return task.restored is not None
"""
    assert lull.map(code, range(2)) == [False, resumes]


KEPT = {
    "cache": "@functools.cache\ndef rng(): return create()",
    "bounded cache": "@functools.lru_cache(2)\ndef rng(): return create()",
    "global": "kept = None\ndef rng():\n global kept\n kept = kept or create()\n return kept",
    "attribute": "class M:\n @functools.cached_property\n def rng(self): return create()\n"
    "model = M()\ndef rng(): return model.rng",
}


def keeping(script, create, where="cache", body="return rng().random()"):
    imports = "import functools, random" + ", numpy" * ("numpy" in create)
    return script(f"{imports}\ndef create(): return {create}\n{KEPT[where]}\ndef fn(x): {body}").fn


def assert_later_items_are_refused(function, **options):
    _, *later = lull.map(function, range(6), return_exceptions=True, **options)
    assert all("generator that an earlier item created" in str(error) for error in later)


@pytest.mark.parametrize("where", KEPT)
def test_a_seeded_generator_that_items_keep_is_refused(network, script, where):
    assert_later_items_are_refused(keeping(script, "random.Random(42)", where))


def test_a_numpy_generator_that_items_keep(scientific, script):
    assert_later_items_are_refused(keeping(script, "numpy.random.default_rng(42)"))
    spawning = keeping(script, "numpy.random.default_rng(42)", body="rng().spawn(1)[0].random()")
    assert_later_items_are_refused(spawning)
    assert len(set(lull.map(keeping(script, "numpy.random.default_rng()"), range(6)))) == 6


def test_a_kept_random_state_is_refused_unless_items_reseed_it(scientific, script):
    create = "numpy.random.RandomState(42)"
    assert_later_items_are_refused(keeping(script, create))
    assert_like_loop(keeping(script, create, body="rng().seed(x); return rng().randn()"), range(6))


def test_kept_generators_in_a_collection_are_refused_from_their_second_use(network, script):
    create = "{name: random.Random(name) for name in 'ab'}"
    function = keeping(script, create, body="return rng()['a'].random()")
    *_, last = lull.map(function, range(4), return_exceptions=True)
    assert "generator that an earlier item created" in str(last)


def test_a_kept_generator_gets_a_notice_from_its_first_item(network, script, capsys):
    lull.map(keeping(script, "random.Random(42)"), [0])
    assert "outlives the item that created it" in capsys.readouterr().err


def test_an_unseeded_kept_generator_is_refused_only_with_a_seed(network, script):
    function = keeping(script, "random.Random()")
    assert len(set(lull.map(function, range(6)))) == 6
    assert_later_items_are_refused(function, seed=1)


@pytest.mark.parametrize(
    "create, body",
    [
        ("random.Random(42)", "rng().seed(x); return rng().random()"),
        ("[random.Random(at) for at in range(6)]", "return rng()[x].random()"),
        ("{}", "rng()['last'] = random.Random(x); return rng()['last'].random()"),
    ],
)
def test_a_kept_generator_for_each_item_draws_what_a_loop_draws(network, script, create, body):
    assert_like_loop(keeping(script, create, body=body), range(6))


SEEDED_ONCE = {
    "flag": "done = False\ndef setup():\n global done\n if not done: seed(42); done = True",
    "early return": "done = False\ndef setup():\n global done\n if done: return\n"
    " done = True\n seed(42)",
    "cache": "@functools.cache\ndef setup(): seed(42)",
    "attribute": "def setup():\n if not hasattr(setup, 'done'): setup.done = seed(42)",
    "class": "class S:\n done = False\ndef setup():\n if not S.done: S.done = True; seed(42)",
    "property": "class S:\n @functools.cached_property\n def done(self): seed(42)\n"
    "s = S()\ndef setup(): s.done",
}
GENERATORS = {
    "default": "from random import seed, random as draw",
    "own": "own = random.Random()\nseed, draw = own.seed, own.random",
    "numpy": "from numpy.random import seed, rand as draw",
}


@pytest.fixture(params=GENERATORS)
def seeding(request, network, script):
    if request.param == "numpy":
        request.getfixturevalue("scientific")
    return lambda code: script(f"import functools, random\n{GENERATORS[request.param]}\n{code}").fn


@pytest.mark.parametrize("how", SEEDED_ONCE)
def test_a_seed_that_is_set_once_is_refused(seeding, how, capfd):
    function = seeding(SEEDED_ONCE[how] + "\ndef fn(x): setup(); return draw()")
    _, *later = lull.map(function, range(4), return_exceptions=True)
    assert all("only an earlier item seeded" in str(error) for error in later)
    assert "seeded only on first use" in capfd.readouterr().err


def test_a_module_that_seeds_when_an_item_imports_it_is_refused(network, tmp_path):
    (tmp_path / "setup_rng.py").write_text("import random\nrandom.seed(42)")
    code = "import random\ndef run(x):\n import setup_rng\n return random.random()"
    with pytest.raises(lull.ItemError, match="only an earlier item seeded"):
        lull.map(code, range(3), shared=[tmp_path / "setup_rng.py"])


@pytest.mark.parametrize(
    "code",
    [
        "@functools.cache\ndef data(): seed(0); return draw()\ndef fn(x): return x + data()",
        "@functools.cache\ndef data(x): seed(x); return draw()\ndef fn(x): return data(x // 2)",
        SEEDED_ONCE["flag"] + "\ndef fn(x): setup(); seed(x); return draw()",
    ],
)
def test_a_seed_for_cached_data_draws_what_a_loop_draws(seeding, code):
    assert_like_loop(seeding(code), range(6))


@pytest.mark.parametrize(
    "code",
    [
        "def fn(x):\n if x % 2 == 0: seed(x)\n return draw()",
        "@functools.cache\ndef model(): return 1\ndef fn(x): seed(x); return model() * draw()",
        SEEDED_ONCE["flag"].replace("42", "") + "\ndef fn(x): setup(); return draw()",
    ],
)
def test_seeds_that_do_not_repeat_pass_without_a_notice(seeding, code, capfd):
    assert len(set(lull.map(seeding(code), range(6)))) == 6
    assert "first use" not in capfd.readouterr().err


def test_a_pool_does_not_take_its_own_bookkeeping_for_a_flag(open_gateway, script, capfd):
    main = script("import random\ndef fn(x):\n if x: random.seed(x)\n return random.random()")
    with lull.Pool(initializer=print) as pool:
        assert [*pool.map(main.fn, [1, 2, 3])] == [*map(main.fn, [1, 2, 3])]
    assert "first use" not in capfd.readouterr().err
