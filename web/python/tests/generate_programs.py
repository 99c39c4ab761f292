"""Generates programs for a process pool, with state, files and random generators."""

import random
import textwrap
from typing import NamedTuple

ITEMS = 24


class Feature(NamedTuple):
    """One behaviour of a generated program, as the code that it adds to each part.

    In that code, `rare` is true for one item. The call returns `value`.
    """

    value: str = "None"
    module: str = ""
    initializer: str = ""
    call: str = ""


# Donors must help with a program that has only these features.
PURE = {
    "global": Feature("TABLE[n % 3]", "TABLE = [5, 'six', 7.5]"),
    "initialized global": Feature("offset + n", initializer="global offset; offset = given"),
    "initialized attribute": Feature(
        "Config.scale * n", "class Config: scale = 1", "Config.scale = given"
    ),
    "initialized closure": Feature(
        "shift(n)", initializer="global shift; shift = lambda m: m + given"
    ),
    "partial": Feature("cube(n)", "cube = functools.partial(pow, exp=3)"),
    "cached function": Feature("square(n % 4)", "square = functools.cache(lambda m: m * m)"),
    "custom pickling": Feature(
        "fragile.size",
        """
        class Fragile:
            def __getstate__(self): self.size = -1
        fragile = Fragile()
        fragile.size = 4
        """,
    ),
    "result class": Feature("Pair(n, -n)", "Pair = collections.namedtuple('Pair', 'a b')"),
    "print": Feature(call="print('item', n, flush=True)"),
    "output": Feature(call="pathlib.Path(f'out/{n}.bin').write_bytes(bytes([n, 255]))"),
    "append": Feature(call="with open('out/rows', 'a') as rows: print(n, file=rows)"),
    "own generator": Feature("random.Random(n).random()"),
    "seed in the call": Feature("random.seed(n) or random.random()"),
}
OTHERS = {
    "counter": Feature("count", "count = 0", call="global count; count += 1"),
    "setting": Feature("n * factor", "factor = 1", call="global factor\nif rare: factor = 100"),
    "class attribute": Feature("Seen.last", "class Seen: last = 0", call="if rare: Seen.last = n"),
    "closure": Feature(
        "advance(rare)",
        """
        def make_advance(total=0):
            def advance(step):
                nonlocal total
                total += step
                return total
            return advance
        advance = make_advance()
        """,
    ),
    "default": Feature(
        "keep(rare)", "def keep(one, kept=set()): return kept.add(one) or len(kept)"
    ),
    "bound list": Feature(
        "len(note.args[0])", "note = functools.partial(list.append, [])", call="if rare: note(n)"
    ),
    "memo": Feature("memo.setdefault(n % 5, n)", "memo = {}"),
    "iterator": Feature("next(tickets) if rare or n % 7 == 0 else 0", "tickets = iter(range(999))"),
    "environment": Feature(
        "rare and os.environ.get('GIVEN')", initializer="os.environ['GIVEN'] = str(given)"
    ),
    "changed environment": Feature(
        "os.environ.get('LATE')", call="if rare: os.environ['LATE'] = 'set'"
    ),
    "precision": Feature(
        "str(decimal.Decimal(1) / 7)", call="if rare: decimal.getcontext().prec = 5"
    ),
    "late import": Feature(
        "sys.modules['late'].uses if 'late' in sys.modules else 0",
        call="if rare:\n    import late\n    late.uses += 1",
    ),
    "undeclared file": Feature(call="if rare: pathlib.Path(f'item-{n}').write_text('kept')"),
    "temporary file": Feature(
        call="if rare: pathlib.Path(tempfile.gettempdir(), f'item-{n}').write_text('kept')"
    ),
    "file test": Feature("rare and os.path.exists('late.py')"),
    "open log": Feature(
        initializer="global log; log = open('out/log', 'a')",
        call="if rare: print(n, file=log, flush=True)",
    ),
    "logging": Feature(
        initializer="logging.basicConfig(filename='item-log', filemode='w')",
        call="if rare: logging.warning(n)",
    ),
    "generator of the script": Feature(
        "(rare or n % 2) and rng.random()", "rng = random.Random(1)"
    ),
    "copied generator": Feature("copy.deepcopy(model).random()", "model = random.Random(2)"),
    "seed in the initializer": Feature(
        "(rare or n % 3 == 0) and random.random()", initializer="random.seed(given)"
    ),
    "no seed": Feature("0 <= random.Random().random() < 1"),
    "caught difference": Feature(
        "rare and has_alarm()",
        """
        def has_alarm():
            try: return signal.alarm(0) == 0
            except Exception: return False
        """,
    ),
}
POOL_CALLS = [
    "pool.map(work, items)",
    "pool.map(work, items, 5)",
    "pool.starmap(work, zip(items), 1)",
    "list(pool.imap(work, iter(items)))",
    "list(pool.imap_unordered(work, items, 2))",
    "[one.get() for one in [pool.apply_async(work, [n]) for n in items]]",
]
EXECUTOR_CALLS = [
    "list(pool.map(work, items))",
    "list(pool.map(work, items, chunksize=3))",
    "[one.result() for one in [pool.submit(work, n) for n in items]]",
]
FILES = {"late.py": "uses = 10", "out/rows": "header\n"}
TEMPLATE = """\
import collections, concurrent.futures, copy, decimal, functools, logging, multiprocessing
import os, pathlib, random, signal, sys, tempfile
{module}

def initialize(given):
{initializer}

def work(n):
    rare = n == {rare}
{call}
    return [{values}]

if __name__ == "__main__":
    multiprocessing.set_start_method("{method}")
    create = {standard}
    if "explicit" in sys.argv:
        import lull
        create = functools.partial({explicit}, local=True, streams=False, outputs=["out"])
    with create(1, initializer=initialize, initargs=[7]) as pool:
        for items in range({items}), range({items}, {items} + 8):
            print(*{calls}, sep="\\n", flush=True)
"""


class Program(NamedTuple):
    """A generated program. It has one worker, so that the standard pool gives one answer."""

    source: str
    is_pure: bool


def generate_program(seed):
    rng = random.Random(seed)
    is_pure, is_pool = seed % 3 == 0, rng.random() < 0.6
    names = rng.sample(sorted(PURE), 4) + rng.sample(sorted(OTHERS), 0 if is_pure else 1 + seed % 2)
    features = [{**PURE, **OTHERS}[name] for name in names]

    def part(name, indent):
        texts = (textwrap.dedent(getattr(feature, name)).strip() for feature in features)
        return textwrap.indent("\n".join(filter(None, texts)) or "pass", indent)

    source = TEMPLATE.format(
        module=part("module", ""),
        initializer=part("initializer", "    "),
        call=part("call", "    "),
        values=", ".join(feature.value for feature in features),
        # Donors get the later items.
        rare=rng.randrange(ITEMS // 2, ITEMS),
        method=rng.choice(["fork", "forkserver", "spawn"]),
        standard="multiprocessing.Pool" if is_pool else "concurrent.futures.ProcessPoolExecutor",
        explicit="lull.Pool" if is_pool else "lull.Executor",
        items=ITEMS,
        calls=rng.choice(POOL_CALLS if is_pool else EXECUTOR_CALLS),
    )
    return Program(source, is_pure)
