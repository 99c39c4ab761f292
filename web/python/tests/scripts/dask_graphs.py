"""Written for dask.delayed. Tests change its scheduler, and compare what it prints."""

import collections
import dataclasses

import dask
from dask.callbacks import Callback

dask.config.set(scheduler="threads")

Pair = collections.namedtuple("Pair", "left right")


@dataclasses.dataclass
class Summary:
    total: int


@dask.delayed
def load(n):
    return list(range(n))


@dask.delayed(nout=2)
def split(numbers):
    return tuple(numbers[::2]), {*numbers[1::2]}


@dask.delayed
def echo(*args, **kwargs):
    return args, kwargs


@dask.delayed
def check(n):
    raise LookupError("no such sample", n)


parts = [load(n) for n in range(2, 30)]
even, odd = split(parts[3])
total = dask.delayed(sum)([dask.delayed(len)(part) for part in parts])
nested = echo([total, (even, 2.0)], {"odd": odd}, Summary(total), Pair(total, 1), key=slice(total))
operators = (1000 - total, total / 4, -total, parts[5][1:3], parts[5].index(4), total.real)
finished = []
with Callback(posttask=lambda key, *_: finished.append(key)):
    print(dask.compute(nested, operators, dask.delayed((total, [5])), dask.delayed(7)))
print(len(finished))
try:
    echo(check(3)).compute()
except LookupError as error:
    print(repr(error))
