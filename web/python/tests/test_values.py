"""What results may contain, what strangers cannot do with them, and how pages show them."""

import enum
import itertools
import math
import os
import pickle
import random
import subprocess
import sys

import generate
import numpy as np
import pandas as pd
import pytest
from compare import assert_like_loop

import lull
from lull._values.decoder import Decoder
from lull._values.encoder import Encoder
from lull._values.msgpack import pack
from lull._values.shapes import DICT, LIST, TUPLE


def test_aliases_and_cycles_survive(network):
    row = [0]
    graph = {"rows": [row, row]}
    graph["self"] = graph
    [result] = lull.map(lambda item: item, [graph])
    assert result["self"] is result
    assert result["rows"][0] is result["rows"][1]


def test_to_pandas_keeps_the_index_of_a_series(network):
    frame = pd.DataFrame({"x": [3, 1, 2]}).sort_values("x")
    frame["square"] = lull.map(lambda x: x * x, frame["x"]).to_pandas()["result"]
    assert list(frame["square"]) == [1, 4, 9]


def test_to_pandas_shows_the_items_as_they_were_submitted(network):
    items = [{"x": 3}, {"x": 1}]
    results = lull.map(lambda row: row["x"] * 10, items)
    items[0]["x"] = 0
    assert results.to_pandas().values.tolist() == [[3, 30], [1, 10]]
    results.sort()
    with pytest.raises(lull.LullError, match="reordered"):
        results.to_pandas()


def test_rows_of_a_data_frame_need_no_pandas_on_the_site(network):
    frame = pd.DataFrame({"kind": pd.Categorical(["a"]), "took": pd.to_timedelta([2], "s")})
    assert lull.map(lambda row: row.took.total_seconds(), frame.itertuples()) == [2.0]
    assert "\n    import " not in network.jobs[0]["code"]
    pd.testing.assert_frame_equal(lull.map(len, frame).to_pandas(), frame.assign(result=2))


@pytest.mark.parametrize("items", [itertools.count(), range(0, 10**12, 2), iter(int, 1)])
def test_endless_input_is_refused(network, items):
    with pytest.raises(lull.LullError, match="at most 10,000,000 items"):
        lull.map(abs, items)


def test_a_generator_that_reuses_its_item_is_refused(network):
    def sweep(parameters):
        for parameters["beta"] in range(3):
            yield len, parameters

    with pytest.raises(lull.LullError, match="modified after it was yielded"):
        lull.map(str, sweep({}))


def test_scalars_work_on_a_site_without_numpy_and_pandas(network, capsys):
    items = [np.float64(2), np.int64(3), pd.Timestamp("2024-03-01 00:30+01:00")]
    assert lull.map(str, items) == [str(item) for item in items]
    assert "NumPy is not available here" in capsys.readouterr().err


def test_a_class_defined_inside_the_function(network):
    def fn(item, task):
        import dataclasses

        fit = dataclasses.make_dataclass("Fit", ["slope"])(2.0)
        return task.checkpoint(fit) if item else fit

    with pytest.warns(lull.LullWarning, match="Fit is not available here"):
        fit, error = lull.map(fn, range(2), return_exceptions=True)
    assert repr(fit) == "Fit(slope=2.0)"
    assert "state is an instance of Fit, which another donor cannot restore" in str(error)


def test_an_unsupported_result_is_named(network):
    with pytest.raises(lull.ItemError, match=r"result\['f'\]\[1\] is a function"):
        lull.map(lambda x: {"f": [x, lambda: x]}, [1])


class Exploit:
    def __reduce__(self):
        return os.mkdir, ("exploited",)


def instance(module, name, kind, content=None, *attributes):
    return ["instance", ["class", None, module, name, kind, [TUPLE]], content, *attributes]


MT19937 = [
    DICT,
    "bit_generator",
    "MT19937",
    "state",
    [DICT, "key", [LIST] + [1] * 624, "pos", 9999],
]


@pytest.mark.parametrize(
    "tree",
    [
        ["pickle", pickle.dumps(Exploit()), ""],
        ["type", "eval"],
        ["bytearray", 10**12],
        ["deque", ["range", 0, 10**12, 1], None],
        ["Fraction", "1e999999999", 1],
        ["zone", "../../../etc/passwd"],
        ["instance", ["class", None, "m", "C", "dataclass", [TUPLE, "a=exit()"]], None],
        ["instance", ["reference", 0, ""], "exploited"],
        ["numpy.array", "|O", [TUPLE, 1], b"AAAAAAAA", "C"],
        ["numpy.array", "<U400000000", [TUPLE, 1], [LIST, ""], "C"],
        ["numpy.BitGenerator", MT19937, None],
        ["pandas.Index", ["range", 0, 10**12, 1], None, None],
    ],
    ids=lambda tree: tree[0],
)
def test_hostile_results_are_refused(tree, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with pytest.raises(ValueError, match="cannot be decoded"):
        Decoder({0: os.mkdir}).decode(pack(tree))
    assert os.listdir() == []


@pytest.mark.parametrize(
    "parts",
    [
        ("sparse matrix", "csr_array", (1, 1), np.ones(1), (np.array([9]), np.array([0, 1]))),
        ("sparse matrix", "csr_array", (2, 1), np.ones(0), (np.ones(0, int), np.array([0, 9, 0]))),
        ("sparse matrix", "load_npz", (1, 1), np.ones(1), ()),
        ("image", "L", (40_000, 40_000), b"", None, {}),
        ("numpy.array", "|V1000000000 0", (9,), {"a": np.ones(9)}, "C"),
    ],
)
def test_results_cannot_point_outside_their_data_or_claim_memory(parts):
    with pytest.raises(ValueError, match="malformed|indices must|expands to"):
        Decoder({}).decode(pack([Encoder({}).tree(part) for part in parts]))


@pytest.mark.filterwarnings("ignore")
def test_results_cannot_import_or_instantiate_other_classes():
    decode = Decoder({}).decode
    assert type(decode(pack(instance("subprocess", "Popen", "plain")))) is not subprocess.Popen
    assert type(decode(pack(instance(__name__, "Exploit", "plain")))) is not Exploit
    decode(pack(instance("this", "s", "plain")))
    assert "this" not in sys.modules


class Color(enum.Enum):
    RED = 1


def test_results_cannot_modify_enum_members():
    assert Decoder({}).decode(pack(instance(__name__, "Color", "enum", 1, "_value_", 2))).value == 1


@pytest.mark.filterwarnings("ignore")
def test_corrupt_results_raise_only_value_errors():
    r, refused = random.Random(1), 0
    for _ in range(1000):
        value = r.choice([generate.value, generate.ndarray, generate.labelled])(r)
        data = bytearray(Encoder({}).encode(value))
        data[r.randrange(len(data))] = r.randrange(256)
        try:
            Decoder({}).decode(bytes(data))
        except ValueError:
            refused += 1
    assert refused > 500


TABLE = pd.DataFrame({"kind": ["cat", "dog", "cat"], "x": [1, 2, 4]})
TOO_LARGE = "(too large to convert; read this value from Python)"


def doubling(levels):
    return [doubling(levels - 1)] * 2 if levels else []


@pytest.mark.parametrize(
    "value, shown",
    [
        (TABLE.groupby("kind").mean(), [{"kind": "cat", "x": 2.5}, {"kind": "dog", "x": 2}]),
        (TABLE.describe()[:1], [{"index": "count", "x": 3}]),
        (TABLE[TABLE.x > 2], [{"kind": "cat", "x": 4}]),
        (TABLE[["x", "x"]][:1], [{"x": 1, "x.1": 1}]),
        (TABLE.set_index("kind").x, [["cat", 1], ["dog", 2], ["cat", 4]]),
        (TABLE.kind.value_counts(), {"cat": 2, "dog": 1}),
        (TABLE.x, [1, 2, 4]),
        (np.arange(4.0).reshape(2, 2).T, [[0, 2], [1, 3]]),
        (np.array([0.5, -3], "f2"), [0.5, -3]),
        (np.array([1 + 2j]), [{"real": 1, "imag": 2}]),
        (np.ma.array([1, 2], mask=[False, True]), [1, None]),
        (np.array([(1, 2.5)], "i8,f8"), [[1, 2.5]]),
        (np.array(["2024-03", "NaT"], "M8[M]"), ["2024-03-01", None]),
        (range(10**12), TOO_LARGE),
        (np.empty((10**9, 0)), TOO_LARGE),
        (doubling(40), TOO_LARGE),
    ],
)
def test_javascript_sees_labels_and_all_rows(pyodide, value, shown):
    assert pyodide(show={"lull:python": Encoder({}).encode(value)}) == shown


@pytest.mark.parametrize("donor", ["network", "scientific"])
def test_nans_keep_their_identity(request, donor):
    request.getfixturevalue(donor)
    known = [math.nan, np.nan, float("nan")]

    def classify(x):
        return x in [math.nan], [x is one for one in known]

    items = [*known, float("nan")]
    assert lull.map(classify, items) == [classify(x) for x in items]
    assert lull.map(lambda at: known[at], range(3)) == known


def test_records_keep_their_padding(scientific):
    aligned = np.dtype([("flag", "u1"), ("mass", "f8")], align=True)
    table = np.array([(1, 2, 3)], "i1,i2,i4")
    items = [np.zeros(2, aligned), np.zeros(1, [("a", "u1"), ("b", aligned)]), table[["f2", "f0"]]]
    assert_like_loop(lambda records: (records, records.itemsize, repr(records.dtype)), items)


def test_numpys_nan_is_that_of_the_donor(scientific):
    assert lull.map(lambda x: x is np.nan, [np.nan, math.nan]) == [True, False]


class Params(dict):
    def __init__(self, entries):
        super().__init__(entries)
        self.__dict__ = self


def test_an_attribute_dict_keeps_its_alias(network, pyodide):
    [result] = lull.map(lambda item: item, [Params({"beta": 1, 2: 3})])
    assert vars(result) is result and result == {"beta": 1, 2: 3}
    assert pyodide(show={"lull:python": Encoder({}).encode(Params({"a": 1}))}) == {"a": 1}


@pytest.mark.parametrize("function", [len, "run = len"])
def test_a_job_fails_on_a_donor_with_an_older_worker(network, function):
    job = lull.submit(function, [[]])
    spec = network.jobs[0]
    spec["code"] = f"import lull_worker\nlull_worker.REVISION = 12\n{spec['code']}"
    with pytest.raises(lull.ItemError, match=r"needs revision \d+ .* this donor has 12. Upgrade"):
        job.results()


def test_adjacent_surrogates_stay_two_characters(network, pyodide):
    texts = ["\ud83d\ude00", "\U0001f600\ud83d", "\U0001f600"]
    assert lull.map(lambda text: (text, len(text)), texts) == [(text, len(text)) for text in texts]
    assert pyodide(show={"lull:python": Encoder({}).encode(texts[0])}) == "\U0001f600"


def test_a_returned_error_number_gets_a_warning(network, capsys):
    lull.map(lambda number: OSError(number, "no"), [2])
    assert "the donor's numbering" in capsys.readouterr().err


def test_values_that_need_a_package_say_so(network):
    lull.submit(str, np.ones(1, "f4"))
    assert "    import numpy  # for the job's values\n" in network.jobs[0]["code"]
