"""Tells whether a call's result follows from its arguments alone.

Equal results of two runs prove little: a rare event is usually absent from both.
"""

from __future__ import annotations

import builtins
import gc
import numbers
import os
import pickle
import random
import re
import sys
from collections.abc import Collection
from typing import Any, Callable

from lull._base.generators import default_generators, is_generator

_ENTROPY_SOURCE = re.compile(r"<built-in method \w+\.(urandom|getrandom)>")
# Libraries use these for logs and timeouts, so they count only in the user's own code.
_MACHINE_BUILTIN = re.compile(
    r"<built-in method (time\.(?!sleep|mktime)\w+|builtins\.id|now|today|utcnow"
    r"|(posix|nt)\.(get\w+|cpu_count|sched_\w+|times|uname)|_socket\.\w+|_thread\.get_\w+"
    r"|resource\.\w+|sys\.get\w+)>"
)
_MACHINE_FILE = re.compile(
    r"[/\\]((getpass|platform|timeit|uuid)\.py$|(multiprocessing|psutil)[/\\])"
)
_GENERATOR_COPY = re.compile(r"random[/\\]_pickle\.py$")
_MACHINE_NAME = re.compile(r"__version__|current_thread|executable|platform|today|version_info")


class Repeatability:
    """Runs calls, and detects whether their results may vary between runs or machines.

    They may if a call draws unseeded random numbers, or reads the clock or a machine's properties.
    Create it after the job has loaded. `own_files` are the file names of the user's code.
    """

    def __init__(self, own_files: Collection[str], has_generators: bool) -> None:
        self.doubt: str | None = None
        """The reason why the results so far may differ from those of donors, or None."""
        self._states = b""
        self._own_files, self._has_generators = own_files, has_generators
        self._twisters: list[Any] = []
        if numpy := sys.modules.get("numpy"):
            self._watch_twisters(numpy.random.mtrand)
        self._watch_hashes()
        _reveal_entropy()
        self._generators = [one for one in gc.get_objects() if is_generator(one)]

    def run(self, call: Callable[[], Any], is_repeat: bool) -> Any:
        import cProfile

        self._twisters.clear()
        profile = cProfile.Profile()
        module_count, value = len(sys.modules), profile.runcall(call)
        entries, before = profile.getstats(), self._states
        self._states = pickle.dumps([*self._generators, *default_generators().values()])
        draws = sum(_entropy_draws(one) for one in entries)
        discarded = sum(one._seed_seq is None for one in self._twisters)
        if (
            # A call that seeds a generator leaves it in the same state each time.
            (is_repeat and self._states != before)
            # Imports draw entropy too, but the second run has none.
            or (draws > discarded and len(sys.modules) == module_count)
            # On donors, a copied generator draws from the item's own stream. Here, drawing from a
            # copy changes no state that is watched.
            or (self._has_generators and any(_copies_generator(one.code) for one in entries))
        ):
            self.doubt = "it draws random numbers that it has not seeded"
        elif any(self._asks_the_machine(one) for one in entries):
            self.doubt = "it reads the clock or a property of the machine"
        return value

    def _watch_twisters(self, mtrand: Any) -> None:
        """Tracks NumPy's new generators, so that `RandomState(0)` is not taken to be unseeded.

        That call, which scikit-learn makes, reads the system's entropy and then discards it.
        """
        twister, created = getattr(mtrand, "_MT19937", object), self._twisters

        class Watching(type):
            def __call__(cls, *arguments: Any) -> Any:
                created.append(twister(*arguments))
                return created[-1]

            def __instancecheck__(cls, value: Any) -> bool:
                return isinstance(value, twister)

        mtrand._MT19937 = Watching("MT19937", (), {})

    def _watch_hashes(self) -> None:
        """Patches `hash` to detect user code whose results vary by process, as with `hash("a")`."""
        original = hash

        def watched(value: Any, /) -> int:
            # A number's hash differs only on donors, which is a real mismatch to report.
            if self._is_own(sys._getframe(1).f_code) and not _has_only_numbers(value):
                self.doubt = "it uses a hash() that differs in every process"
            return original(value)

        vars(builtins)["hash"] = watched

    def _is_own(self, code: Any) -> bool:
        """Whether a code object is the user's, and so is watched for causes of varying results."""
        # `__hash__` methods are exempt because they affect only the order of sets.
        return getattr(code, "co_filename", None) in self._own_files and code.co_name != "__hash__"

    def _asks_the_machine(self, entry: Any) -> bool:
        if not self._is_own(entry.code):
            return False
        names = set(entry.code.co_names)
        return (
            any(_MACHINE_NAME.fullmatch(name) for name in names)
            or {"sys", "version"} <= names
            or any(
                _MACHINE_BUILTIN.match(callee.code)
                if isinstance(callee.code, str)
                else _MACHINE_FILE.search(callee.code.co_filename)
                for callee in entry.calls or ()
            )
        )


def _has_only_numbers(value: Any) -> bool:
    if isinstance(value, (tuple, frozenset)):
        return all(_has_only_numbers(part) for part in value)
    return isinstance(value, numbers.Number)


def _copies_generator(code: Any) -> bool:
    is_numpy = _GENERATOR_COPY.search(getattr(code, "co_filename", "")) is not None
    return is_numpy or code is random.Random.getstate.__code__


def _entropy_draws(entry: Any) -> int:
    # joblib names each loop with a UUID.
    if getattr(entry.code, "co_name", None) == "uuid4":
        return 0
    return sum(one.callcount for one in entry.calls or () if _ENTROPY_SOURCE.match(str(one.code)))


def _reveal_entropy() -> None:
    """Makes an unseeded `random.Random()` call `os.urandom`, so that Lull can detect it."""
    seed = random.Random.seed

    def seed_visibly(self: random.Random, a: Any = None, version: int = 2) -> None:
        # Given None, `seed` would draw entropy in compiled code, which the profiler cannot see.
        seed(self, os.urandom(16) if a is None else a, version)

    random.Random.seed = seed_visibly  # type: ignore[method-assign]
