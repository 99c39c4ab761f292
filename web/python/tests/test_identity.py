"""What is one object, or one piece of memory, still is: as after a fork, or as with pickle."""

import argparse
import collections
import datetime as dt
import pickle
import random

import generate
import numpy as np
import pandas as pd
import pytest

import lull
from lull._front_ends.mapping import _exact_dates
from lull._shipping.bundle import Bundle
from lull._values.decoder import Decoder
from lull._values.encoder import Encoder
from lull._values.registry import UnsupportedValue


def structure(root):
    """Lists each object's type, and the positions of its parts in that list."""
    objects, positions, found = [root], {id(root): 0}, []
    for one in objects:
        parts = one.parts if hasattr(one, "parts") else one
        parts = [*parts.values()] if type(parts) is dict else parts
        parts = parts if type(parts) in (list, tuple, collections.deque) else ()
        for part in parts:
            if positions.setdefault(id(part), len(objects)) == len(objects):
                objects.append(part)
        found.append((type(one).__name__, [positions[id(part)] for part in parts]))
    return found


def write_through_each(arrays):
    """Overwrites the arrays in turn, and returns what all of them hold after each write."""
    seen = []
    for at, array in enumerate(arrays):
        before, array[...] = array.copy(), np.array(50 + at).astype(array.dtype)
        seen.append([one.tolist() for one in arrays])
        array[...] = before
    return seen


def test_generated_values_keep_their_structure_and_variables_their_memory(scientific):
    r = random.Random(1)
    pickled = [generate.Reduced, lambda parts: argparse.Namespace(parts=parts)]
    items = [generate.graph(r, pickled) for _ in range(150)]
    results = [generate.graph(r) for _ in items]
    groups = [generate.views(r) for _ in items]

    def run(item, task):
        return structure(item), results[task.index], write_through_each(groups[task.index])

    for at, (arrived, returned, written) in enumerate(lull.map(run, items)):
        assert arrived == structure(pickle.loads(pickle.dumps(items[at])))
        assert structure(returned) == structure(pickle.loads(pickle.dumps(results[at])))
        assert written == write_through_each(groups[at])


SHARING = """
    import numpy as np, pandas as pd
    data = np.zeros((3, 2))
    frame, raw = pd.DataFrame(data, copy=False), data[1].data
    mixed = pd.DataFrame({"x": [0.0, 2], "kind": ["a", "b"], "y": [3.0, 4], "at": pd.Timestamp(0)})
    xs = mixed["x"].to_numpy()
    table = pd.DataFrame({"a": [0, 2]})
    column = table["a"]
    masked = np.ma.array(data[:, 0], mask=[0, 1, 0])
    buffer = bytearray(8)
    word = memoryview(buffer)[4:].cast("i")

    def write(n):
        raw[1] = word[0] = masked[2] = frame.iloc[0, 0] = mixed.iloc[0, 0] = column.iloc[0] = n
        shown = data.tolist(), frame.values.tolist(), xs.tolist(), table.a.tolist(), bytes(buffer)
        return shown, xs.flags.writeable, str(mixed.dtypes)

    def write_and_undo(n):
        return write(n), write(0)
"""


def test_data_frames_and_memoryviews_share_what_they_did(scientific, script):
    main = script(SHARING)
    assert lull.map(main.write_and_undo, [7]) == [main.write_and_undo(7)]


@pytest.mark.parametrize("rows", [3, 3000])
def test_a_pools_later_calls_and_changed_variables_share_memory(scientific_gateway, script, rows):
    main = script(f"""
        import numpy as np
        data = np.zeros((3, {rows}))
        row = data[0]
        size = lambda: len(row)
        def write():
            row[0] = 1
            seen = data[:, :2].tolist()
            row[0] = 0
            return seen
    """)
    with lull.Executor() as pool:
        assert pool.submit(main.size).result() == rows
        for at in (0, 1, 2):
            main.row = main.data[at]
            main.data[0, 1] = at // 2
            assert pool.submit(lambda: main.write()).result() == main.write()


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_local_workers_share_memory(start, method):
    process = start(f"""
        import lull, multiprocessing, numpy as np
        rod = np.zeros(4)
        def heat(n):
            interior[:] = n
            return int(rod.sum())
        if __name__ == "__main__":
            interior = rod[1:-1]
            with lull.Pool(1, context=multiprocessing.get_context("{method}"), local=True) as pool:
                print(pool.map(heat, [1]), pool.map(lambda n: heat(n), [2]))
    """)
    assert process.communicate()[0] == "[2] [4]\n"


@pytest.mark.parametrize("size", [10**6, 10**8])
def test_a_view_is_sent_without_its_base(size):
    head = np.zeros(size, "u1")[:8]
    assert len(Bundle(lambda at: head[at], []).contents.data) < 2000


def test_views_of_huge_arrays_take_bounded_memory_and_lose_no_write(scientific):
    first, second = np.zeros(2**26, "u1"), np.zeros(2**26, "u1")
    views = [first[:4], first[2:6], second[:4], second[2:6], second[6:8]]
    writable = lull.map(lambda at: views[at].flags.writeable, range(5))
    assert writable == [True, True, False, False, True]


@pytest.mark.parametrize(
    "attribute, is_known, stored",
    [
        ("_instance = None", "cls._instance is not None", "cls._instance"),
        ("", "hasattr(cls, 'instance')", "cls.instance"),
        ("_all = {}", "cls in cls._all", "cls._all[cls]"),
        ("_it = None; __reduce__ = lambda self: (Settings, ())", "cls._it", "cls._it"),
    ],
)
def test_a_singleton_stays_the_only_instance(network, script, attribute, is_known, stored):
    main = script(f"""
        class Settings:
            {attribute}
            def __new__(cls):
                if not ({is_known}):
                    {stored} = super().__new__(cls)
                return {stored}
        Settings().gain = 3
        scale = lambda x: x * Settings().gain
    """)
    assert lull.map(main.scale, [1, 2]) == [3, 6]


def returned(value):
    return Decoder({}).decode(Encoder({}).encode(value))


@pytest.mark.parametrize(
    "value, read",
    [
        (np.zeros(1, np.dtype("f4", metadata={"unit": "m"})), lambda one: one.dtype.metadata),
        (np.array([None], np.dtypes.StringDType(na_object=None)), repr),
        (np.rec.array([(1, 2.5)], names="a,b")[0], lambda one: one.b),
        (np.ma.array(np.eye(2).view(np.matrix)), lambda one: type(one.data)),
        (pd.DataFrame([1]).set_flags(allows_duplicate_labels=False), lambda one: repr(one.flags)),
        *((one, lambda day: pd.Timestamp("2024-12-20") + 9 * day) for one in generate.FREQUENCIES),
    ],
)
def test_a_result_keeps_its_details(value, read):
    assert read(returned(value)) == read(value)


class Zone(dt.tzinfo):
    key = "UTC"


@pytest.mark.parametrize(
    "value, name", [(np.zeros(1, [(("Mass", "m"), "f8")]), "titles"), (Zone(), "a Zone")]
)
def test_a_result_that_would_change_is_refused(value, name):
    with pytest.raises(UnsupportedValue, match=name):
        returned(value)


def test_nested_tuples_do_not_explode():
    pair = ([],)
    for _ in range(60):
        pair = pair, pair
    left, right = returned(pair)
    assert left is right


def test_a_program_gets_microseconds():
    row = {"at": [dt.datetime(2024, 3, 5, microsecond=7)]}
    assert _exact_dates(row) == {"at": ["2024-03-05T00:00:00.000007Z"]}
