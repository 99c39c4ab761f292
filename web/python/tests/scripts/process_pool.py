"""Written for a process pool. Tests change its import, and compare what it prints."""

import collections
import dataclasses
import datetime
import decimal
import functools
import json
import math
import random
import re
import traceback
from concurrent.futures import FIRST_EXCEPTION, BrokenExecutor, as_completed, wait
from concurrent.futures import ProcessPoolExecutor as Executor

Point = collections.namedtuple("Point", "x y")
OFFSET = None


@dataclasses.dataclass(frozen=True)
class Model:
    slope: float

    def predict(self, x, *, intercept=0):
        return self.slope * x + intercept


class OutOfRange(ValueError):
    pass


def values(n):
    day = datetime.date(2024, 2, 29)
    return (n, 2.0), {n}, Model(n), Point(n, 10**30), {1: b"x"}, day, decimal.Decimal("1.10"), None


def grow(numbers):
    numbers.append(len(numbers))
    return numbers


def fail(kind):
    if kind == "own":
        error = OutOfRange("too far", (1, 2))
        error.limit = 3
        raise error
    actions = {
        "key": lambda: {}[1, 2],
        "json": lambda: json.loads("{"),
        "regex": lambda: re.compile("("),
        "file": lambda: open("/no/such/file"),  # noqa: SIM115
        "decimal": lambda: decimal.Decimal(1) / 0,
    }
    return actions[kind]()


def set_offset(offset):
    global OFFSET
    OFFSET = offset + 1


def shift(n):
    return n + OFFSET


def draw(generator):
    return generator.random()


def seeded(seed):
    random.seed(seed)
    return random.random()


def main():
    random.seed(7)
    with Executor(max_workers=2) as pool:
        model, shared, generator = Model(1.5), [], random.Random(1)
        futures = [
            pool.submit(values, 3),
            pool.submit(model.predict, 2, intercept=1),
            pool.submit(functools.partial(model.predict, intercept=2), 4),
            pool.submit(Model, slope=2),
            pool.submit(math.factorial, 25),
            pool.submit(dict, fn=1, self=2),
            *(pool.submit(grow, shared) for _ in range(2)),
            *(pool.submit(draw, generator) for _ in range(2)),
            pool.submit(seeded, 5),
            pool.submit(OutOfRange, "returned, not raised"),
        ]
        failures = [
            pool.submit(fail, k) for k in ("own", "key", "json", "regex", "file", "decimal")
        ]
        powers = pool.map(pow, range(5), [2, 0.5, -1, 3], chunksize=2)
        print([future.result() for future in futures], list(powers), shared, random.random())
        print(set(as_completed(futures)) == set(futures))
        print(len(wait(failures, return_when=FIRST_EXCEPTION).done) > 0)
        for error in [future.exception() for future in failures]:
            print(type(error), error, error.args, getattr(error, "errno", None))
        own = failures[0].exception()
        shown = "".join(traceback.format_exception(type(own), own, None))
        print(own.limit, failures[2].exception().pos, "in fail\n    raise error" in shown)
        print(f'File "{__file__}"' in shown)

    try:
        pool.submit(abs, 1)
    except RuntimeError as error:
        print(error)

    seen = []
    with Executor(initializer=set_offset, initargs=(9,)) as pool:
        for n in range(3):
            pool.submit(shift, n).add_done_callback(lambda future: seen.append(future.result()))
    print(sorted(seen), OFFSET)

    with Executor(1, initializer=set_offset, initargs=("text",)) as pool:
        print(isinstance(pool.submit(shift, 1).exception(), BrokenExecutor))

    # The program waits for this when it exits.
    Executor().submit(abs, -4).add_done_callback(lambda future: print(future.result()))


if __name__ == "__main__":
    main()
