"""Whatever a donor sends, decoding calls none of the job's code, and its cost is bounded."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import datetime as dt
import enum
import os
import random
import sys
import tracemalloc
import types
import zoneinfo
from collections.abc import Iterator
from typing import Any

import forgeries
import numpy as np
import pandas as pd
import pytest
import tripwires
from forgeries import (
    Tree,
    decision_tree,
    disguised,
    doubled,
    estimator,
    instance,
    missing_instance,
    object_array,
    places,
    reference,
    replaced,
    tree_of,
)

from lull._checking.comparison import Comparison
from lull._checking.cross_check import mismatches
from lull._jobs.results import Results
from lull._protocol.report import RAISED
from lull._receiving.outcomes import OutcomeDecoder
from lull._receiving.result_decoder import ResultDecoder
from lull._values.decoder import ENCODED_VALUE, Decoder
from lull._values.msgpack import pack
from lull._values.registry import SIGNATURES
from lull._values.shapes import DICT, LIST, TUPLE
from lull._values.validation import CONTAINER_TAGS

pytestmark = pytest.mark.filterwarnings("ignore")

IS_SOAK = "SOAK" in os.environ
SEED = int(os.environ.get("SEED", random.randrange(2**32) if IS_SOAK else 1))
BUNDLE: Any = types.SimpleNamespace(objects=tripwires.OBJECTS, file_aliases={})
HONEST, TRAPS, BOMBS = forgeries.honest_trees(), forgeries.traps(), forgeries.bombs()
CALL = reference(tripwires.function)


def decode(tree: Tree) -> Any:
    return Decoder(tripwires.OBJECTS).decode(pack(tree))


def outcome(tree: Tree) -> Any:
    line = {"value": {ENCODED_VALUE: pack(tree)}}
    return OutcomeDecoder(BUNDLE, None).outcome("", line, "call", None)[2:]


def tags_in(tree: Tree) -> set[Any]:
    return {node[0] for _, node in places(tree) if type(node) is list}


def assert_inert(tree: Tree) -> None:
    data = pack(tree)
    tripwires.calls.clear()
    tracemalloc.clear_traces()
    with contextlib.suppress(ValueError):
        ResultDecoder(BUNDLE, None).result({ENCODED_VALUE: data})
        outcome(tree)
    called = tripwires.calls.keys() - tripwires.PERMITTED
    if called and has_numpy_key(tree):
        called -= tripwires.PERMITTED_BESIDE_NUMPY_KEYS
    assert not called, f"SEED={SEED}: {tree}"
    assert tracemalloc.get_traced_memory()[1] < 2**26 + 2**16 * len(data), f"SEED={SEED}: {tree}"


def has_numpy_key(tree: Tree) -> bool:
    hashing = ("set", "frozenset", DICT, "pandas.Categorical", "pandas.MultiIndex")
    nodes = (node for _, node in places(tree) if type(node) is list and node[0] in hashing)
    return any("numpy.scalar" in tags_in(node) for node in nodes)


@pytest.fixture
def traced_memory() -> Iterator[None]:
    # Libraries are imported first.
    for tree in HONEST:
        decode(tree)
    tracemalloc.start()
    yield
    tracemalloc.stop()


def test_every_tag_has_an_example_that_decodes() -> None:
    covered = {tag for tree in HONEST for tag in tags_in(tree)}
    assert covered == {*SIGNATURES, *CONTAINER_TAGS, "shared", "alias", "instance"} - {"pickle"}
    for tree in HONEST:
        decode(tree)
        assert_inert(tree)


def test_no_part_of_any_tag_springs_a_trap() -> None:
    for tree in HONEST:
        for place, node in places(tree):
            for trap in (disguised(node), *TRAPS):
                assert_inert(replaced(tree, place, trap))


@pytest.mark.soak_only
def test_no_part_of_any_tag_expands_a_bomb(traced_memory: None) -> None:
    for tree in HONEST:
        for place, _ in places(tree):
            for bomb in BOMBS:
                assert_inert(replaced(tree, place, bomb))


def test_random_compositions_are_inert_and_bounded(traced_memory: None) -> None:
    r = random.Random(SEED)
    parts = [node for tree in HONEST for _, node in places(tree)]
    # Forgeries that decode are built upon, since most others fail at their first check.
    accepted = list(HONEST)
    for _ in range(40_000 if IS_SOAK else 400):
        tree = r.choice(r.choice([HONEST, accepted]))
        place, node = r.choice(list(places(tree)))
        source = r.choice([TRAPS, BOMBS, parts, accepted, [disguised(node)]])
        tree = replaced(tree, place, r.choice(source))
        assert_inert(tree)
        if len(pack(tree)) < 1000:
            with contextlib.suppress(ValueError):
                decode(tree)
                accepted.append(tree)
    assert len(accepted) > 1.5 * len(HONEST)


def records(left: Tree, right: Tree) -> Tree:
    return ["numpy.array", "|V0", [TUPLE, 0], [DICT, "a", left, "b", right], "C"]


def chain(link: Any) -> Tree:
    links = (["shared", at + 1, link(["alias", at])] for at in range(2100))
    return [LIST, ["shared", 0, named_tuple()], *links]


def named_tuple(*parts: Tree) -> Tree:
    return missing_instance("namedtuple", [TUPLE, *parts])


LONG_RANGE = ["range", 0, 10**7, 1]
ROW, KNOTS = tree_of(np.ones((1, 3))), tree_of(np.arange(4.0))
REFUSED = {
    "nothing but data": [
        estimator("Pipeline", steps=[("a", tripwires.function)]),
        estimator("Ridge", coef_=tripwires.Pair(1, 2)),
        [
            LIST,
            ["shared", 0, [LIST, CALL]],
            replaced(estimator("Ridge", a=0), (3, 2), ["alias", 0]),
        ],
        ["shared", 0, [LIST, replaced(estimator("Ridge", a=0), (3, 2), ["alias", 0]), CALL]],
    ],
    "cannot have its own": [estimator("Ridge", predict=1), estimator("Ridge", __reduce_ex__=1)],
    "with this value of": [
        estimator("Pipeline", memory="/any/folder"),
        estimator("Lasso", warm_start=True),
        estimator("Lasso", precompute=np.ones((1, 1))),
        estimator("PolynomialFeatures", interaction_only=5),
        estimator("RandomForestRegressor", n_jobs=10**6),
    ],
    "have scikit-learn 1.8": [replaced(estimator("Ridge"), (2,), "1.7")],
    "KeyError": [estimator("SVC"), ["scipy.record", "LowLevelCallable", [DICT]]],
    "malformed tree": [
        decision_tree(left_child=[3, -1, -1]),
        decision_tree(left_child=[0, -1, -1]),
        decision_tree(left_child=[2, -1, -1]),
        decision_tree(left_child=[-1, 1, -1], right_child=[-1, 2, -1], feature=[0, 0, 0]),
        decision_tree(right_child=[2, 9, -1]),
        decision_tree(feature=[1, -2, -2]),
        decision_tree(feature=[-1, -2, -2]),
        decision_tree(n_classes=[0]),
        replaced(decision_tree(), (1,), "Pipeline"),
    ],
    "Wrong shape for value": [decision_tree(n_classes=[9])],
    "malformed centres": [
        estimator("KMeans", cluster_centers_=np.ones(shape), n_features_in_=2)
        for shape in [(1, 1), (0, 2)]
    ],
    "number of coefficients": [
        ["scipy.PPoly", "CubicSpline", ROW, tree_of(np.arange(2.0)), True, 0]
    ],
    "knots": [
        ["scipy.BSpline", KNOTS, KNOTS, 3, True, 0],
        ["scipy.UnivariateSpline", "UnivariateSpline", KNOTS, KNOTS, 3, 0, 0.0],
    ],
    "unknown distribution": [["scipy.distribution", "test", [TUPLE], [DICT], None]],
    "expands": [
        [
            "scipy.distribution",
            "norm",
            [TUPLE, *(tree_of(np.ones(s, "?")) for s in [(1, 10**4), (10**4, 1)])],
            [DICT],
            None,
        ],
        ["scipy.gaussian_kde", tree_of(np.ones((10**5, 0))), KNOTS, None],
        ["numpy.poly1d", tree_of(np.ones((0, 10**8))), "x"],
        ["set", doubled(["date", 1, 1, 1], named_tuple)],
        ["set", tree_of(np.int64(1)), LONG_RANGE],
        doubled(tree_of(np.ones(0)), records),
        [LIST, *[["numpy.scalar", "<U4000000", ""]] * 9],
        [LIST, *[["image", "L", [TUPLE, 0, 2**20], b"", None, [DICT]]] * 9],
        ["numpy.SeedSequence", ["range", 0, 10**5, 1], [TUPLE], 4, 0],
        [
            "pandas.Categorical",
            tree_of(np.zeros(1, "i1")),
            ["pandas.RangeIndex", LONG_RANGE, None],
            False,
        ],
    ],
    "nested too deeply": [
        chain(object_array),
        [*chain(named_tuple), ["set", *(["alias", at] for at in range(100, 2101, 100))]],
    ],
    "is not a method": [["method", CALL, "data"], ["method", CALL, named_tuple(1, 2)]],
    "its own __array": [
        ["set", tree_of(np.int64(hash((1, 2)))), [*named_tuple(1, 2), "__array__", CALL]],
        ["namespace", [DICT, "__array_interface__", [DICT]]],
        missing_instance("container", [DICT, "__array__", CALL]),
        instance(tripwires.Pair, None, [DICT, "__array__", CALL]),
    ],
    "malformed": [
        ["defaultdict", [DICT], ["method", reference(tripwires.method), "data"]],
        ["pandas.array", [LIST], "interval[datetime64[ns, dateutil//any/file], right]"],
        [LIST, ["shared", 0, [LIST]], ["shared", 0, [LIST]]],
    ],
}


@pytest.mark.parametrize("reason, tree", [(why, one) for why in REFUSED for one in REFUSED[why]])
def test_forgeries_of_several_parts_are_refused(reason: str, tree: Tree) -> None:
    with pytest.raises(ValueError, match=reason):
        decode(tree)


@pytest.mark.parametrize("tag", ["set", "frozenset", DICT])
def test_colliding_keys_run_out_of_time(tag: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lull._values.decoder.cpu_seconds_max", lambda _: 0.05)
    keys = [tree_of(at * sys.hash_info.modulus) for at in range(20_000)]
    with pytest.raises(ValueError, match="too long to hash"):
        decode([tag, *keys])


def test_colliding_labels_run_out_of_time(monkeypatch: pytest.MonkeyPatch) -> None:
    honest = pd.Categorical(np.arange(20_000))
    assert decode(tree_of(honest)).equals(honest)
    monkeypatch.setattr("lull._values.decoder.cpu_seconds_max", lambda _: 0.05)
    # pandas hashes an integer as x >> 33 ^ x ^ x << 11.
    low = np.arange(100_000)
    colliding = pd.Index((low ^ low << 11) << 33 | low)
    levels = pd.MultiIndex([colliding], [[0]], verify_integrity=False)
    with pytest.raises(ValueError, match="too long to hash"):
        decode(tree_of(levels))


def test_nothing_is_built_before_the_whole_tree_is_valid() -> None:
    tripwires.calls.clear()
    with pytest.raises(ValueError, match="malformed date"):
        decode([LIST, ["set", instance(tripwires.WIRED[object], None)], ["date"]])
    assert not tripwires.calls


def test_an_exception_keeps_the_methods_that_raise_it_again() -> None:
    attributes = {"with_traceback": tripwires.function}
    report = [(None, "builtins", "KeyError")], (), attributes, None, "", False
    assert outcome(tree_of({RAISED: report}))[1].code == "unreadable"


@pytest.mark.parametrize("name", ["Row", "Series"])
@pytest.mark.parametrize("content", [None, [DICT, "a", 1]])
def test_lulls_own_uses_of_a_result_call_none_of_its_attributes(name: str, content: Tree) -> None:
    methods = [part for one in ("get", "keys", "tolist", "to_dict") for part in (one, CALL)]
    cls, index = ["class", None, "gone", name, "plain", [TUPLE]], tree_of(pd.Index(["a"]))
    value = decode(["instance", cls, content, "index", index, *methods])
    tripwires.calls.clear()
    assert mismatches(lambda *_: {"a": 2}, None, {0: (0, value)})
    Comparison(value, {"a": 2})
    assert len(Results([value], types.SimpleNamespace(inputs=lambda: [0])).to_pandas()) == 1
    assert not tripwires.calls


class City(str, enum.Enum):
    BERLIN = "Europe/Berlin"


class Level(enum.IntFlag):
    LOW, HIGH = 1, 2


class Grid(enum.Enum):
    SMALL = [1, Level.LOW]


@dataclasses.dataclass(frozen=True)
class Step:
    action: Any
    earlier: Any = dataclasses.field(default=None, compare=False, repr=False)


def unusual_values() -> list[Any]:
    step = Step(tripwires.function)
    history = [step := Step(at, (step, step)) for at in range(50)]
    labels = pd.Index([Step(1), tripwires.function, (1, 2)], name=Level.LOW, tupleize_cols=False)
    frame = pd.DataFrame({Level.LOW: labels, "kind": pd.Categorical(labels)}, labels)
    return [
        *(dict.fromkeys(history), {Step(tripwires.function)}, Level.LOW | Level.HIGH, Grid.SMALL),
        *({range(2**40): np.float64(1)}, collections.defaultdict(tripwires.function)),
        *(collections.deque([0.5] * 9), np.array([0.5] * 9, object), pd.array([0.5] * 9)),
        *(np.array(["", "a" * 3000] + [""] * 3000), np.zeros(1, "i1,(2,3)f8")),
        *(frame, frame.kind, pd.Series([City.BERLIN, None])),
        pd.DataFrame(index=range(10**12)),
        pd.arrays.SparseArray(["a", None, Level.LOW, (1, 2)], dtype=object),
        dt.timezone(pd.Timedelta(hours=1), "A"),
    ]


def test_honest_values_that_resemble_forgeries_are_accepted() -> None:
    for value in unusual_values():
        assert pack(tree_of(decode(tree_of(value)))) == pack(tree_of(value))
    assert decode(tree_of(np.zeros(1, [(np.str_("a"), "f8")]))).dtype.names == ("a",)
    seeds = np.random.SeedSequence([np.int64(1), 2**70]).spawn(2)
    assert repr(decode(tree_of(seeds))) == repr(seeds)
    assert decode(["zone", tree_of(City.BERLIN)]) == zoneinfo.ZoneInfo("Europe/Berlin")
    assert decode(["method", CALL, tree_of(tripwires.Pair(1, 2))]).__self__.left == 1
