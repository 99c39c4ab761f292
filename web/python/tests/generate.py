"""Seeded generators of values and programs."""

import array
import collections
import dataclasses
import datetime as dt
import decimal
import fractions
import struct
import uuid
import zoneinfo

import numpy as np
import pandas as pd

ZONES = [None, dt.timezone.utc, dt.timezone(dt.timedelta(minutes=330), "IST")]
ZONES += [zoneinfo.ZoneInfo("Europe/Berlin"), zoneinfo.ZoneInfo("America/St_Johns")]
TEXTS = ["", "1", "10", "0.5", "__proto__", "$date", "lull:python", "\ufeffé😀", "\ud800", "\0"]


def scalar(r):
    moment = dt.datetime(1900, 1, 1) + dt.timedelta(microseconds=r.getrandbits(52))
    return r.choice(
        [
            r.choice([None, True, False, 2.0, -0.0, float("inf"), 1e18, 10**18]),
            r.choice([-1, 1]) * 2 ** r.choice([5, 7, 31, 32, 53, 63, 64, 300]) + r.randint(-1, 1),
            struct.unpack("d", r.randbytes(8))[0],
            r.choice(TEXTS) * r.choice([1, 1, 40, 300]),
            r.randbytes(r.randrange(5)),
            complex(r.random(), -0.0),
            moment.replace(tzinfo=r.choice(ZONES), fold=r.randrange(2)),
            r.choice([moment.date(), moment.time(), moment - dt.datetime(2000, 1, 1)]),
            decimal.Decimal(f"{r.randrange(999)}.10"),
            fractions.Fraction(r.getrandbits(80), r.randint(1, 99)),
            uuid.UUID(int=r.getrandbits(128)),
            range(r.randrange(9), r.randrange(9), r.choice([-2, 1, 3])),
        ]
    )


def value(r, leaf=scalar, depth=3):
    if depth == 0 or r.random() < 0.3:
        return leaf(r)
    parts = [value(r, leaf, depth - 1) for _ in range(r.randrange(4))]
    keys = [r.choice([scalar(r), (scalar(r),), r.choice(TEXTS)]) for _ in parts]
    return r.choice(
        [
            parts,
            tuple(parts),
            r.choice([dict, collections.OrderedDict])(zip(keys, parts)),
            collections.defaultdict(list, zip(keys, parts)),
            collections.deque(parts, r.choice([None, 5])),
            r.choice([set, frozenset, collections.Counter])(keys),
            [r.random() for _ in range(r.randrange(40))],
            r.choice([bytearray(b"ab"), array.array(r.choice("bHilqfd"), [1, 2])]),
        ]
    )


@dataclasses.dataclass(eq=False)
class Node:
    parts: list


class Reduced(Node):
    def __reduce__(self):
        return Reduced, ([],), vars(self)

    def __hash__(self):
        return 0


def graph(r, holders=()):
    """Objects that are held several times, in cycles too. `holders` wrap a list in more types."""
    holders = [list, tuple, collections.deque, Node, lambda parts: dict(enumerate(parts)), *holders]
    objects = [[], [], bytearray(1), {1}, np.zeros(1)]
    for _ in range(r.randrange(8)):
        objects.append(r.choice(holders)(r.choices(objects, k=r.randint(1, 3))))
    # A cycle through a tuple or a deque is not kept.
    if r.random() < 0.5 and not any(type(one) in (tuple, collections.deque) for one in objects):
        objects[0].append(r.choice(objects))
    return r.choices(objects, k=4)


def views(r):
    """Some views of one buffer, with or without the array that owns it."""
    dtype = r.choice(["u1", "i8", ">f8", "c8", "O", "U2", "M8[s]", "i2,f8"])
    found = [np.arange(24).astype(dtype)]
    if dtype == "u1" and r.random() < 0.5:
        found = [np.frombuffer(bytearray(range(24)), dtype)]
    found.append(found[0].reshape(r.choice([(4, 6), (2, 3, 4)]), order=r.choice("CF")))
    for _ in range(4):
        one = r.choice(found)
        part = one[r.randrange(3) :: r.choice([1, 1, 2, -1])]
        found.append(r.choice([part, one.T, one[..., -1:], one.copy()]))
    return r.sample(found, r.randint(2, 4))


DTYPES = [
    "?",
    "i1",
    "u1",
    "i2",
    ">i4",
    "i8",
    "u8",
    "f2",
    "f4",
    "f8",
    ">f8",
    "c8",
    "c16",
    "U3",
    "S2",
    "O",
    "M8[D]",
    "M8[ns]",
    "m8[s]",
    "i4,f8",
]


def ndarray(r):
    shape = [r.randrange(4) for _ in range(r.randrange(4))]
    numbers = np.random.default_rng(r.getrandbits(32)).integers(0, 100, shape)
    data = np.asarray(numbers).astype(r.choice(DTYPES))
    options = [data, data.T, data[()], data.ravel()[::2]]
    return r.choice(options + ([np.ma.array(data, mask=numbers > 50)] if data.ndim else []))


FREQUENCIES = [
    pd.offsets.CustomBusinessDay(holidays=["2024-12-25", "2024-12-28"], weekmask="Mon Wed Sat"),
    pd.offsets.CustomBusinessDay(2, calendar=np.busdaycalendar("1110000", ["2024-12-24"])),
    pd.offsets.CustomBusinessHour(start=["08:00", "13:30"], end=["09:00", "15:30"]),
    *(pd.offsets.BusinessHour(start="16:00"), pd.offsets.CustomBusinessMonthEnd()),
    *(pd.offsets.BusinessDay(), pd.offsets.Week(weekday=2), pd.offsets.QuarterEnd(startingMonth=2)),
    *(pd.DateOffset(months=1, days=2), pd.offsets.SemiMonthEnd(day_of_month=9), pd.offsets.Day(2)),
]


def column(r, n):
    numbers = [r.randrange(4) for _ in range(n)]
    gaps = [number or None for number in numbers]
    return r.choice(
        [
            lambda: np.array(numbers, r.choice(["?", "i1", "i8", "u8", "f4", "f8", "O"])),
            lambda: pd.array(gaps, r.choice(["Int64", "UInt8", "Float64", "string"])),
            lambda: pd.Index([f"k{number}" for number in numbers]),
            lambda: pd.Categorical(gaps, [3, 1, 2], ordered=r.random() < 0.5),
            lambda: pd.date_range("2024-10-27", periods=n, freq="50min", tz=r.choice(ZONES)),
            lambda: pd.date_range("2024-12-20", periods=n, freq=r.choice(FREQUENCIES)),
            lambda: pd.to_datetime(gaps, unit="ns"),
            lambda: pd.to_timedelta(gaps, unit="s"),
            lambda: pd.period_range("2024-01", periods=n, freq="M"),
            lambda: pd.cut(np.array(numbers), [-1, 1, 5]),
        ]
    )()


def labelled(r):
    n = r.randrange(6)
    levels = pd.MultiIndex.from_arrays([column(r, n), column(r, n)], names=["a", None])
    index = r.choice([pd.RangeIndex(n), pd.Index(column(r, n), name="id"), levels])
    frame = pd.DataFrame({at: pd.Series(column(r, n)) for at in range(r.randint(1, 3))})
    frame.index, frame.columns = index, [r.choice(["x", "x", 1, ("a", "b")]) for _ in frame]
    frame.attrs = r.choice([{}, {"unit": "m"}])
    return r.choice([frame, frame.iloc[:, 0], index, frame.iat[0, 0] if n else pd.NA])


# Each defines the callable {f} in terms of an earlier one, {g}.
CONSTRUCTS = [
    "def {f}(x): return {g}(x) {op} {n}",
    "K = {n}\n{f} = lambda x, k=K: ({g}(x) {op} k) + K",
    "{f} = [lambda x: {g}(x) {op} {n}, lambda x: {g}(x) {op} {m}][{n} % 2]",
    "{f} = [lambda x: {g}(x) {op} i for i in range({n})][0]",
    "@plain({n})\n@wrapping({m})\ndef {f}(x): return {g}(x)",
    "{f} = wrapping({n})({g})",
    "{f} = functools.partial(lambda a, x, *, b: {g}(x) {op} a - b, {n}, b={m})",
    "@functools.lru_cache\ndef {f}(x, n=2): return {f}(x, n - 1) {op} {n} if n else {g}(x)",
    "def run(x): return {g}(x) {op} {n}\n{f} = run",
    "def make(k):\n def inner(x): return {g}(x) {op} k\n k += {m}\n return inner\n{f} = make({n})",
    "class C(Base):\n k = {n}\n def get(self, x): return super().get({g}(x)) {op} self.k\n"
    "C.k = {m}\n{f} = C({n}).get",
    "class C:\n k = {n}\n @classmethod\n def get(cls, x): return {g}(x) {op} cls.k\n{f} = C.get",
    "@dataclasses.dataclass(frozen=True)\nclass D:\n a: int\n b: float = {n}.0\n"
    " def __call__(self, x): return {g}(x) {op} dataclasses.replace(self, a=1).b - self.a\n"
    "{f} = D({m})",
    "T{f} = collections.namedtuple('T', 'a b', defaults=[{n}])\n"
    "def {f}(x): return T{f}({g}(x)).a {op} T{f}(0)[1]",
    "E{f} = enum.IntEnum('E', dict(A={n}, B={m}))\n{f} = lambda x: {g}(x) {op} E{f}.B + len(E{f})",
    "settings.{f} = {n}\ndef {f}(x): return {g}(x) {op} settings.scaled(settings.{f})",
    "def {f}(x): return {g}(x) {op} {f}.k\n{f}.k = settings.SCALE = {n}",
]

PRELUDE = """
import collections, dataclasses, enum, functools, settings
def plain(k): return lambda f: lambda x: f(x) * k
def wrapping(k): return lambda f: functools.wraps(f)(lambda x: k - f(x))
class Base:
    def __init__(self, k): self.__k = k
    def get(self, x): return x - self.__k
f0 = abs
"""
SETTINGS = {"settings.py": "SCALE = 1\ndef scaled(x): return x * SCALE"}


def program(r, count):
    """Defines `functions`."""
    parts = [PRELUDE]
    for i in range(1, count):
        names = {"f": f"f{i}", "g": f"f{r.randrange(i)}", "op": r.choice("+-*")}
        parts.append(r.choice(CONSTRUCTS).format(**names, n=r.randint(1, 9), m=r.randint(1, 9)))
    return "\n".join([*parts, f"functions = [{', '.join(f'f{i}' for i in range(count))}]\n"])
