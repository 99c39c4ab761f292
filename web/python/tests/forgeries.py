"""Encoded trees: honest ones of every tag, and what a hostile donor can make of them."""

from __future__ import annotations

import array
import collections
import datetime as dt
import decimal
import fractions
import itertools
import math
import pathlib
import pickle
import random
import time
import types
import uuid
import zoneinfo
from collections.abc import Iterator
from typing import Any, Callable

import numpy as np
import pandas as pd
from scipy import interpolate, optimize, stats
from sklearn import tree as trees
from tripwires import NUMBERS, OBJECTS, WIRED, OpenEnum, Pair, function, method

import lull
from lull._protocol.effects import WITH_EFFECTS
from lull._protocol.report import RAISED
from lull._values.data_objects import reduce_data_object
from lull._values.encoder import Encoder
from lull._values.msgpack import unpack
from lull._values.scipy_values import reduce_function_object
from lull._values.shapes import DICT, LIST, TUPLE

Tree = Any
Place = tuple[int, ...]

# Clear of the encoder's own.
_alias_numbers = itertools.count(100)


class _DonorEncoder(Encoder):
    def reduce(self, value: Any) -> Any:
        return reduce_function_object(value) or reduce_data_object(value) or super().reduce(value)


def tree_of(value: Any) -> Tree:
    return unpack(_DonorEncoder(NUMBERS).encode(value))


def estimator(name: str, nodes: Any = None, **attributes: Any) -> Tree:
    return ["sklearn.estimator", name, "1.8", tree_of(attributes), tree_of(nodes)]


def decision_tree(**changes: Any) -> Tree:
    """A root with two leaves, and one feature."""
    nodes = reduce_data_object(trees.DecisionTreeRegressor().fit([[0], [1]], [0, 1]))[-1]
    nodes.update({name: np.array(column) for name, column in changes.items()})
    return estimator("DecisionTreeRegressor", nodes, n_features_in_=1, n_outputs_=1)


def reference(value: Any) -> Tree:
    return ["reference", NUMBERS[id(value)], ""]


def instance(cls: type, *parts: Tree) -> Tree:
    return ["instance", tree_of(cls), *parts]


def missing_instance(kind: str, *parts: Tree) -> Tree:
    return ["instance", ["class", None, "gone", "Gone", kind, [TUPLE, "a", "b"]], *parts]


def object_array(*elements: Tree) -> Tree:
    return ["numpy.array", "|O", [TUPLE, len(elements)], [LIST, *elements], "C"]


def doubled(leaf: Tree, pair: Callable[[Tree, Tree], Tree]) -> Tree:
    """Has 2**30 leaves."""
    for number in itertools.islice(_alias_numbers, 30):
        leaf = pair(["shared", number, leaf], ["alias", number])
    return leaf


def honest_trees() -> list[Tree]:
    zone, row = zoneinfo.ZoneInfo("Europe/Berlin"), [1]
    moment = dt.datetime(2024, 3, 1, tzinfo=zone)
    labels = pd.Index(["a", np.int64(1)], object, name="n")
    records = np.array([(1, None)], [("a", "i1"), ("b", "O")])
    classes = [(None, "builtins", "Gone"), (NUMBERS[id(WIRED[OSError])], "m", "C")]
    x = np.arange(2.0)
    values = [
        *(np.poly1d(x), np.polynomial.Legendre(x), interpolate.PPoly([[1.0]], x)),
        *(interpolate.BSpline(x, x, 0), interpolate.UnivariateSpline(x, x, k=1)),
        *(interpolate.interp1d(x, x), optimize.LbfgsInvHessProduct(x[None], x[None])),
        *(stats.gaussian_kde(x), stats.poisson(1, loc=0), stats.binomtest(1, 2)),
        *([row, row], {1: 2}, {np.int64(1), 2}, frozenset([1]), [0.5] * 9, math.nan, 2**70, 1j),
        *("\ud800", "\ud83d\ude00", bytearray(1), memoryview(b"a"), range(2), slice(1)),
        *(array.array("l", [1]), collections.Counter("a"), collections.OrderedDict(a=1)),
        *(collections.defaultdict(list, a=1), collections.deque([1]), types.SimpleNamespace(a=1)),
        *(moment, moment.date(), moment.timetz(), moment.isocalendar(), time.gmtime(0)),
        *(dt.timezone(dt.timedelta(0), "Z"), decimal.Decimal(1), fractions.Fraction(1, 2)),
        *(uuid.UUID(int=1), random.Random(1), lull.File("a", b""), pathlib.Path("a")),
        *(Pair(1, 2), OpenEnum.ONE, BlockingIOError(11, "a", 1), SyntaxError("a", ("f", 1, 1, ""))),
        UnicodeDecodeError("a", b"a", 0, 1, "a"),
        *(np.array(["a"]), np.str_("a"), np.dtype("f8"), records[0], np.ma.masked),
        *(np.ma.array([1.0], mask=[True]), np.ma.array(records)),
        *(np.random.default_rng([1]), np.random.RandomState(np.random.SFC64(1))),
        *(pd.DataFrame({"a": [None]}), pd.Series([1, 2], labels), pd.array([1, None])),
        pd.Series(pd.Categorical.from_codes([0], labels)),
        *(pd.MultiIndex([labels], [[0]]), pd.date_range(moment, periods=1), pd.array(["a"])),
        *(pd.arrays.SparseArray(["a", 1]), pd.arrays.IntervalArray.from_breaks([0, 1])),
        *(pd.Timestamp(moment), pd.Timedelta(1), pd.Period("2024")),
        *(pd.offsets.CustomBusinessHour(holidays=[moment.date()]), pd.DateOffset(months=1)),
        *(
            np.array([None], np.dtypes.StringDType(na_object=None)),
            np.dtype(int, metadata={"a": 1}),
        ),
        pd.Series([1], labels[:1]).set_flags(allows_duplicate_labels=False),
        {RAISED: (classes, (2, "a"), {"a": 1}, "ENOENT", "", False)},
        {WITH_EFFECTS: (1, {"stdout": b"a", "written": [(0, "a", b"", False)], "read": ["a"]})},
    ]
    indices = tree_of((np.array([0]), np.array([0, 1])))
    return [
        *(tree_of(value) for value in values),
        ["method", reference(method), tree_of(Pair(1, 2))],
        ["reference", len(OBJECTS), "causes a warning"],
        missing_instance("dataclass", None, "a", 1, [DICT, "a", 1]),
        ["sparse matrix", "csr_array", [TUPLE, 1, 1], tree_of(np.ones(1)), indices],
        ["image", "P", [TUPLE, 1, 1], b"a", [TUPLE, "RGB", [LIST, 0, 0, 0]], [DICT]],
        decision_tree(),
        estimator("KMeans", cluster_centers_=x[None], n_features_in_=2, _n_threads=1),
        ["file-path", "a/b", b""],
        ["javascript", b""],
        ["json", "[1]", ""],
    ]


class _CallsWhenLoaded:
    def __reduce__(self) -> tuple[Any, ...]:
        return function, ()


def traps() -> list[Tree]:
    """Each calls a tripwire if it is used as what it resembles."""
    call, wired = reference(function), instance(WIRED[object], None)
    names = "get keys items tolist view copy startswith utcoffset dtype __deepcopy__"
    methods = [part for name in names.split() for part in (name, call)]
    return [
        *(call, wired, tree_of(WIRED[object]), reference(OBJECTS[2]), ["nan", 2]),
        instance(WIRED[int], 1),
        ["class", 2, "", "", "plain", [TUPLE]],
        ["defaultdict", [DICT], call],
        ["defaultdict", [DICT], ["method", call, "the donor's argument"]],
        ["namespace", [DICT, *methods]],
        missing_instance("container", 1, *methods),
        missing_instance("enum", wired),
        object_array(wired),
        ["numpy.view", ["numpy.array", "|O", [TUPLE], [LIST, wired], "C"], "void"],
        ["pickle", pickle.dumps(_CallsWhenLoaded()), ""],
    ]


def bombs() -> list[Tree]:
    """Each takes hundreds of megabytes, or a billion steps, if it is expanded."""
    leaf, numbers = instance(WIRED[object], None), ["range", 0, 5 * 10**7, 1]
    return [
        *(5 * 10**8, "<U100000000", "|V500000000 0", "Sparse[U100000000]", numbers),
        ["pandas.RangeIndex", numbers, None],
        doubled(leaf, lambda *both: [LIST, *both]),
        doubled(leaf, lambda *both: missing_instance("namedtuple", [TUPLE, *both])),
        doubled(leaf, lambda left, right: instance(Pair, None, "left", left, "right", right)),
    ]


def disguised(node: Tree) -> Tree:
    """The same content in a subclass, which passes `isinstance`."""
    containers = {LIST: list, TUPLE: tuple, DICT: dict}
    base = containers.get(node[0]) if type(node) is list else type(node)
    return instance(WIRED[base], node) if base in WIRED else [TUPLE, node]


def places(tree: Tree, place: Place = ()) -> Iterator[tuple[Place, Tree]]:
    yield place, tree
    if type(tree) is list:
        # The rest of a generator's state is more of the same.
        for at, part in enumerate(tree[1 : 2 if len(tree) > 100 else None], 1):
            yield from places(part, (*place, at))


def replaced(tree: Tree, place: Place, node: Tree) -> Tree:
    if not place:
        return node
    at = place[0]
    return [*tree[:at], replaced(tree[at], place[1:], node), *tree[at + 1 :]]
