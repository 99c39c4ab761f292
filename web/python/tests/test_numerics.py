"""Pyodide's 32-bit NumPy, with lull_worker/numerics, against the NumPy of this machine."""

import re

import numpy as np
import pytest
from compare import assert_same

import lull

OVERFLOWING = """
np.arange(100_000).sum()
np.arange(100_000).cumsum()[-1]
np.prod(range(1, 16))
np.lcm.reduce(np.arange(1, 30))
np.add.reduceat(np.full(4, 2 * 10**9), [0, 2])
np.full(3, 2 * 10**9, np.int32).sum()
np.full((70_000, 2), 65_000, np.uint16).sum(axis=0)
np.ones(60_000, bool).sum() * np.ones(60_000, bool).sum()
np.arange(2000)[-3:] ** 3
np.bincount(np.zeros(60_000, np.uint8)) ** 2
2_147_483_000 + np.arange(1000)[-2:]
np.diff([-2 * 10**9, 2 * 10**9])
abs(np.array([-(2**31)])), -np.array([-(2**31)])
np.full(3, -(2**31)) // -1, divmod(np.full(3, -(2**31)), -1), np.full(3, -(2**31)) % -1
np.floor_divide(-(2**31), -1), np.floor_divide.accumulate([-(2**31), 1, -1]), np.gcd(-(2**31), 0)
(low := np.array([-(2**31)])[0]) // -1, divmod(low, -1), divmod(low, 2**32), -low, abs(low)
1 << np.arange(30, 36)
(np.arange(9) // 2 % 3 & 7) * 2**30
(np.arange(5) * 1103515245 + 12345) & 0x7FFFFFFF
np.array([1, 2]) + 10**10
np.multiply([70_000], [70_000], out=np.zeros(1))
np.multiply.outer([70_000], [70_000])
np.arange(5)[3] ** 30, np.arange(5)[3] << 40, 10**10 - np.arange(5)[3], np.arange(5)[3] % 2**32
np.int32(2**30) * np.arange(5)[3]
np.dot(np.arange(3000), np.arange(3000)), np.arange(3000).dot(np.arange(3000))
np.einsum("i,i", np.arange(3000), np.arange(3000))
np.linalg.matrix_power(np.array([[1, 1], [1, 0]]), 60)
np.matvec([[70_000, 1], [2, 3]], [70_000, 5]), np.vecmat([70_000, 5], [[70_000, 1], [2, 3]])
np.vecdot([70_000], [70_000]), np.vdot([70_000], [70_000]), np.convolve([70_000, 1], [70_000, 1])
np.cross([70_000, 0, 0], [0, 70_000, 0])
np.array([1.7e12]).astype(int), np.array([4 * 10**9], np.uint32).astype(int)
np.array(["2024-05-01", "NaT"], "M8[ms]").astype(int), np.array(["2024"], "M8[ms]").view(int)
np.int32([2**30]).astype(int, copy=False) * 4
np.array([1], np.uint) << 40
np.random.RandomState(1).randint(0, 10**6, 3) ** 2
np.random.RandomState(1).randint(0, 2**32)
np.random.default_rng(1).integers(0, 2**40, 3, dtype=int)
np.iinfo(int).max, np.iinfo(np.arange(2).dtype).min, np.iinfo(np.int32).max
(a := np.append(np.full(2, np.iinfo(int).max), 5)), a[0], a.tolist(), np.iinfo(int).max
(low := np.iinfo(int).min), {0: np.full(2, low, float)}, np.full(1, low, "q"), np.int32([-(2**31)])
np.iinfo(int).max, np.array([2**31 - 1])
min(np.iinfo(int).max, 3 * 10**9), max(-3e9, np.iinfo(int).min)
np.iinfo(int).max // 2, np.arange(3).tobytes(), np.frombuffer(np.arange(3).tobytes(), int)
np.minimum(np.full(1, np.iinfo(int).max), 3 * 10**9)
np.array(np.arange(3), np.arange(3).dtype.name) * 2**30
np.full(2, 2**40, int), np.full_like(np.arange(2), 2**40), np.where([0, 1], np.arange(2), 2**40)
np.min(np.arange(2), initial=2**40), np.array(int32s, int) * 2**30
saved(np.arange(3)) * 2**30, pickle.loads(pickle.dumps(np.arange(3))) * 2**30
np.ones(1, np.zeros(1, [("a", int)]).dtype.descr)["a"] * 2**30 * 4
"""
WRAPPING = """
np.array([4 * 10**9], np.uint32) * np.uint32(2654435761) + np.uint32(4 * 10**9)
np.array([2 * 10**9], np.int32) * np.int32(31), np.array([2 * 10**9], "int32") * 31
np.full(2, 2 * 10**9, "i4") * 31, np.frombuffer(b"zzzz", "<i4") * 31, np.float32([3]).view("i4") * 9
np.int64([2**40 + 5]).astype(np.int32), np.int64([2**40 + 5]).astype("i4")
np.full(3, 2 * 10**9, np.int32).sum(dtype=np.int32), np.full(3, 4 * 10**9, "u4").sum(dtype="u4")
np.int32([2**30]).__imul__(np.array([5]))
np.int32(3) ** 40
int32s * 2**30, saved(int32s) * 2**30, pickle.loads(pickle.dumps(int32s)) * 2**30
np.array(np.arange(4), np.dtype("i4")) * 2**30, np.arange(4, dtype=">i4") * 2**30
np.full(1, 3, [("i4", "i4")])["i4"] * 2**30, np.full(1, 3, "f8,i4")["f1"] * 2**30
np.full(1, 3, {"names": ["a"], "formats": ["<i4"]})["a"] * 2**30, np.loadtxt(["3 4"], "i4") * 2**30
np.full_like(np.arange(2), 3, "i4") * 2**30, np.full(2, 70_000).prod(dtype="i4")
"""
# Their dtypes are compared too.
SMALL = """
np.bincount(int64s), np.arange(3).sum(), np.ma.array([1, 2], mask=[0, 1]), np.zeros(2, "i4,f8")
np.arange(24).reshape(2, 3, 4) @ np.arange(20).reshape(5, 4).T[::-1]
np.power(np.arange(5), 2, dtype=float), np.arange(5)[3] * np.timedelta64(1, "D")
divmod(np.arange(-3, 3), -1), divmod(-np.arange(9)[7], 2), np.gcd(np.arange(5), 6), -np.int32(3)
np.array([1.5, -2.5]).astype(int), np.array([5], "m8[D]").astype(int)
np.repeat([7, 8, 9], int64s), np.repeat([7, 8], np.random.default_rng(1).poisson(3, 2))
np.choose(int64s, [5, 6, 7]), np.add.reduceat(np.ones(5), int64s)
np.searchsorted(int64s, 1, sorter=int64s), (a := np.zeros(4), a.put(int64s, 1))
np.random.RandomState(1).binomial(int64s, 0.5), np.random.binomial(int64s, 1.0)
(a := np.zeros(2, int), np.add.at(a, [0, 0, -1], np.arange(3)))
int64s.dtype == int, int64s.dtype != "int", np.issubdtype(int64s.dtype, int), int64s.dtype == float
int64s.dtype > int32s.dtype, {np.dtype(np.int64): 1}[int64s.dtype], np.arange(2).dtype == int
np.random.RandomState(1).geometric(0.1, 3), np.fromstring("1 2", int, sep=" ")
np.ones(1, [("a", int), ("b", "i4"), ("c", [("d", int)])])
isinstance(np.arange(2)[0], (np.int32, np.int64))
pickle.loads(pickle.dumps([np.int_, np.int32, np.zeros])) == [np.int_, np.int32, np.zeros]
"""
EVALUATE = """
    import io, numpy as np, pickle
    int32s, int64s = np.arange(4, dtype=np.int32), np.arange(3, dtype=np.int64)
    def saved(array):
        np.save(file := io.BytesIO(), array)
        return np.load(io.BytesIO(file.getvalue()))
    def evaluate(text):
        return eval(text, dict(np=np, pickle=pickle, saved=saved, int32s=int32s, int64s=int64s))
"""


@pytest.fixture
def donor(network, with_wheels):
    network.donor = with_wheels
    return network


def assert_like_here(evaluate, cases, known=(), **options):
    """`known` has the values of further cases, which cannot be evaluated here."""
    expected = {text: evaluate(text) for text in cases.splitlines() if text} | dict(known)
    for text, got in zip(expected, lull.map(evaluate, list(expected), **options)):
        try:
            assert_same(got, expected[text])
        except AssertionError as error:
            raise AssertionError(text) from error


@pytest.mark.parametrize("options", [{}, {"strict": False}])
def test_an_overflow_gives_the_answer_of_64_bits(donor, script, capsys, options):
    assert_like_here(script(EVALUATE).evaluate, OVERFLOWING, **options)
    assert capsys.readouterr().err.count("line 1: NumPy's default integer exceeded 32 bits") == 1


def test_other_integers_are_as_here_without_a_notice(donor, script, capsys):
    assert_like_here(script(EVALUATE).evaluate, WRAPPING + SMALL)
    assert capsys.readouterr().err == ""


IN_PLACE = """
    import concurrent.futures, numpy as np
    def overflow(case):
        counts = np.full(2, 2**30)
        if case == 0: counts *= 4
        if case == 1: counts[[0]] = counts[:1] * 4
        if case == 2: np.add.at(counts, [0, 0], counts)
        if case == 3: counts *= 4; counts &= 0xFFFF
        if case == 4: np.repeat([1], np.int64([2**32 + 1]))
        if case == 5: counts[0] = 2**40
        if case == 6: counts[0] *= 4
        if case == 7: counts *= -2; counts //= -1
        if case == 8: counts *= -2; np.floor_divide.at(counts, [0], -1)
        if case == 9: counts[np.append(np.zeros(20_000, int), 2**32)] = 1
    def catch(case):
        try: overflow(case)
        except Exception: return "caught"
    def catch_in_library(case):
        future = concurrent.futures.Future()
        future.add_done_callback(lambda _: overflow(case))
        future.set_result(None)
    def generate(dtype):
        x = np.arange(5, 9, dtype=dtype)
        for _ in range(3):
            if dtype is int: x = (x * 1103515245 + 12345) & 0x7FFFFFFF
            else: x *= 1103515245; x += 12345; x &= 0x7FFFFFFF
        return x.tolist()
"""


def test_what_cannot_be_widened_is_refused_at_its_line(donor, script):
    errors = lull.map(script(IN_PLACE).overflow, range(10), return_exceptions=True)
    for case, error in enumerate(errors):
        assert "OverflowError" in str(error) and "dtype=np.int64" in str(error)
        assert re.search(rf'main.py"?, line {case + 5}\b', f"{error} {error.__cause__}")


@pytest.mark.parametrize("options", [{}, {"strict": False}])
def test_catching_an_overflow_gives_no_result(donor, script, options):
    main = script(IN_PLACE)
    calls = [(main.catch, case) for case in (0, 5, 9)]
    calls += [(main.catch_in_library, 0), (main.generate, int)]
    *errors, later = lull.map(
        lambda call: call[0](call[1]), calls, return_exceptions=True, **options
    )
    assert [error for error in errors if "dtype=np.int64" not in str(error)] == []
    assert later == main.generate(int)


def test_a_later_item_does_not_read_a_wrapped_array(donor, script):
    main = script("""
        import numpy as np
        kept = {}
        def scale(factor):
            counts = kept.setdefault("counts", np.full(2, 2**30))
            counts *= factor
            return counts.tolist()
    """)
    error, later = lull.map(main.scale, [4, 1], return_exceptions=True, strict=False)
    assert "dtype=np.int64" in str(error) and later == [2**30, 2**30]


def test_a_generator_works_with_new_values_or_a_declared_type(donor, script):
    generate, dtypes = script(IN_PLACE).generate, [int, np.int32, np.uint32, np.int64]
    assert lull.map(generate, dtypes) == [*map(generate, dtypes)]


REPORTED = {
    "np.random.geometric(1e-13, 3)": "geometric() does not fit",
    "np.random.negative_binomial(10, 1e-9)": "negative_binomial() does not fit",
    "np.fromstring('12345678901', int, sep=' ')": "fromstring() does not fit",
    "np.arange(3).put(0, np.iinfo(int).max)": "dtype=np.int64",
    "np.ones(9)[np.int64([2**32 + 1])]": "index 4294967297 is out of bounds",
    "np.eye(2)[np.append(np.zeros(20_000, int), 2**32 + 2), 0][-1]": "index 4294967298 is out of",
    "np.ma.ones(9)[[2**32 + 3]]": "index 4294967299 is out of bounds",
    "np.random.zipf(1.1)": "zipf() skips numbers",
    "np.arange(4).view(np.uint64)": "in view(), NumPy's default integer takes 4 bytes",
    "np.arange(4).dtype == 'int64'": "a comparison of dtypes went the other way",
}


def test_other_differences_of_32_bits_are_reported(donor, script, capsys):
    results = lull.map(script(EVALUATE).evaluate, list(REPORTED), return_exceptions=True)
    reported = " ".join([*map(str, results), capsys.readouterr().err])
    assert [message for message in REPORTED.values() if message not in reported] == []


def test_a_wrap_fails_only_its_own_call_in_a_pool(scientific_gateway, script):
    main = script(IN_PLACE)
    with lull.Executor() as pool:
        wrapped, later = pool.submit(main.overflow, 0), pool.submit(main.generate, int)
        with pytest.raises(OverflowError, match="line 5: a value does not fit"):
            wrapped.result()
        assert later.result() == main.generate(int)


def test_a_job_of_an_earlier_release_never_gets_other_limits(with_wheels):
    code = "import sys, numpy as np\ndef run(text): return eval(text)"
    texts = ["sys.maxsize", "np.iinfo(int).max", "np.arange(1).tobytes()"]
    texts += ["np.array([-2**31]) // -1", "-np.array([-2**31])[0]", "hash(2**31)"]
    semantics = {"version": 3, "seed": "0" * 64, "seeded": False}
    *refused, kept = with_wheels(
        code=code, args=None, shared=[], semantics=semantics, items=[*enumerate(texts)]
    )
    assert [line for line in refused if "0.6.0 or earlier" not in str(line)] == []
    assert kept["value"] == 1


def products(dtype):
    """Of small whole numbers, so that they are exact in any order of addition."""
    draw = np.random.default_rng(1).integers
    wrong = []
    shapes = [(5, 0, 5), (1, 1100, 1), (3, 7, 35), (35, 37, 1), (4, 4, 8), (9, 300, 261)]
    layouts = [np.asarray, np.asfortranarray, lambda x: np.repeat(x[::-1], 2, 1)[::-1, ::2]]
    for rows, depth, columns in shapes:
        a, b = draw(-9, 9, (rows, depth)), draw(-9, 9, (depth, columns))
        exact = a @ b
        for left, right in ((left, right) for left in layouts for right in layouts):
            x, y = left(a.astype(dtype)), right(b.astype(dtype))
            results = {
                "@": (x @ y, exact),
                "out": (np.matmul(x, y, left(np.ones(exact.shape, dtype))), exact),
                "stack": (np.stack([x, -x]) @ y, [exact, -exact]),
                "dot": (np.dot(x, y), exact),
                "dot into": (x.dot(y, np.ones(exact.shape, dtype)), exact),
                "row": (np.dot(x[0], y), exact[0]),
                "column": (x @ y[:, 0], exact[:, 0]),
                "inner": (np.inner(x, y.T), exact),
            }
            for name, (got, expected) in results.items():
                if got.dtype != dtype or not np.array_equal(got, expected):
                    wrong.append((name, x.shape, x.strides, y.shape, y.strides))
    # NumPy's own loops add up in sequence, which in float32 stops at 2**24.
    ones = np.ones((4, 1024), dtype)
    first = np.where(np.arange(1024) < 256, 2**16, ones).astype(dtype)
    return wrong, float((first @ ones.T)[0, 0]), float(np.dot(first, ones.T)[0, 0])


def test_matrix_products_in_all_layouts(donor):
    assert lull.map(products, ["f4", "f8"]) == [([], 2**24 + 768, 2**24 + 768)] * 2


def complex_products(dtype):
    """`inner` still has NumPy's own loop, with which stored jobs have computed."""
    draw = np.random.default_rng(1).normal
    wrong = []
    layouts = [np.asarray, np.asfortranarray, lambda x: np.repeat(x[::-1], 2, 1)[::-1, ::2]]
    for rows, depth, columns in [(5, 0, 5), (1, 40, 1), (3, 7, 35), (4, 4, 4), (9, 300, 21)]:
        a, b = (draw(size=(n, depth, 2)).dot([1, 1j]).astype(dtype) for n in (rows, columns))
        a[2:3, :1], b[2:3, :1], b[3:4, -1:] = np.inf, 1j, complex(1, np.nan)
        expected = np.inner(a, b)
        for left, right in ((left, right) for left in layouts for right in layouts):
            x, y = left(a), right(b.T)
            results = {
                "@": (x @ y, expected),
                "out": (np.matmul(x, y, left(np.ones_like(expected))), expected),
                "stack": ((np.stack([-x, x]) @ y)[1], expected),
                "dot into": (x.dot(y, np.ones_like(expected)), expected),
                "real": (np.dot(x.real, y), np.inner(a.real, b)),
                "column": (x @ y[:, 0], expected[:, 0]),
            }
            for name, pair in results.items():
                if not np.array_equal(*([z.real, z.imag] for z in pair), equal_nan=True):
                    wrong.append((name, x.shape, x.strides, y.shape, y.strides))
    return wrong


def test_complex_products_round_as_numpy_does(donor):
    assert lull.map(complex_products, ["c8", "c16"]) == [[], []]


IN_LIBRARIES = """
pd.Series([1.7e12]).astype(int)
(far := np.iinfo(int).max), pd.DataFrame({"d": np.array([far, 5])})
pd.Series(np.arange(70_000, 70_003)) ** 2, pd.Series(np.arange(100_000)).sum()
pd.DataFrame({"k": [0, 0, 1], "v": np.full(3, 2 * 10**9)}).groupby("k").v.sum()
pd.Series(np.array([2**30, 2**30])).unique() * 4, pd.Series([2**30]).astype("int32") * 4
pd.to_numeric(pd.Series([2**40, 1]), downcast="integer"), pd.util.hash_array(np.int32([1, 2]))
pd.Series(np.int32([2**30])).astype(int) * 4, pd.to_datetime(["2024"]).year.astype(int) * 10**8
pd.Series(np.array([-(2**30), 2**30])).diff(), pd.Series(np.array([10**5])).convert_dtypes() ** 2
sparse.csr_array(np.full((2, 2), 10**5)) @ np.full(2, 10**5)
(m := sparse.csr_array(np.full((3, 3), 2**30))).sum(0), (m * m).toarray(), (m + m).toarray()
sparse.coo_array((np.full(2, 2**30), ([0, 0], [0, 0]))).toarray()
sparse.csr_array(np.int32([[10**5]])) @ np.full(1, 10**5), sparse.eye_array(2, dtype=int).toarray()
np.repeat([7, 8], pd.Series([1, 2])), pd.cut(np.arange(6), 2, labels=False)
round(float(stats.kendalltau(np.arange(70_000) % 9, np.arange(70_000) % 8).pvalue), 6)
sparse.csr_array(np.eye(3)).indices, (sparse.csr_array(np.eye(3, dtype=int)) * 2).toarray()
optimize.minimize(lambda x: (x[0] - 2) ** 2, [0.0], method="L-BFGS-B").x.round(3)
pd.DataFrame({"k": [0], "v": np.arange(1), "w": ["a"]}).select_dtypes(["int64"])
pd.DataFrame({"w": np.int32([1]), "v": np.full(1, 2**30)}).v * 4
pd.util.hash_pandas_object(pd.Series(np.array([1, -2])))
sparse.coo_array(([1], ([99_999], [0]))).row * 10**5, sparse.csr_array(([1], ([1], [0]))).T @ [1, 2]
ndimage.convolve(np.full(3, 2**30), [1, 1, 1]), ndimage.median_filter(np.arange(5), 3)
signal.convolve2d([[2**30]], [[4]]), signal.convolve(np.full((2, 2), 10**5), [[10**5]])
pd.DataFrame([{"hits": np.arange(1000).sum()}]), pd.Series([np.arange(9)[8], np.float32(1)])
pd.Series([0]).groupby([0]).agg(lambda _: np.arange(1000).sum()) ** 2, pd.Index(np.arange(2))
pd.Series(pd.array(np.full(1, 10**5)) ** 2), pd.Series([2**40], dtype=int)
pd.Series(np.int32([10**5])).groupby([0]).max() ** 2, np.bincount(pd.Series(np.arange(3)))
(t := spatial.KDTree(np.arange(50_000.0)[:, None])).count_neighbors(t, 1e6)
ndimage.label(np.eye(3))[0], ndimage.distance_transform_cdt(np.eye(3))
"""


# Other tests may have left a figure open in this process.
@pytest.mark.filterwarnings("ignore:Donors import matplotlib afresh")
def test_libraries_compute_as_here_without_false_alarms(donor, script, capsys):
    main = script("""
        import numpy as np, pandas as pd
        from scipy import ndimage, optimize, signal, sparse, spatial, stats
        def evaluate(text):
            if text == "scikit-learn":
                from sklearn.metrics import rand_score
                from sklearn.utils.multiclass import type_of_target
                labels = np.arange(100_000) % 2
                return rand_score(labels, 1 - labels), type_of_target([1e12, 2.0, 3.0])
            if text == "Matplotlib":
                from matplotlib import colormaps
                return colormaps["gray"](np.array([0, 1e9, np.nan]))[:, 0].tolist()
            modules = dict(ndimage=ndimage, optimize=optimize, sparse=sparse, stats=stats)
            return eval(text, dict(modules, np=np, pd=pd, signal=signal, spatial=spatial))
    """)
    known = {"scikit-learn": (1.0, "multiclass"), "Matplotlib": [0.0, 1.0, 0.0]}
    assert_like_here(main.evaluate, IN_LIBRARIES, known)
    assert not re.search("does not fit|empty folder|of dtypes|4 bytes", capsys.readouterr().err)
