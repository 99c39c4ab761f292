"""Makes calls see globals as they were at a pool's first call, as forked workers would."""

from __future__ import annotations

import inspect
import sys
import time
from typing import Any, Callable

from lull._base.errors import held_warnings, warn
from lull._protocol.slots import read_place
from lull._shipping.captures import Capture
from lull._shipping.fingerprint import Fingerprint
from lull._shipping.ordering import DEFINITION_TYPES

# Calls that keep the old globals are fingerprinted only to warn of changes. After a first
# allowance, that may take this share of the time.
_LOOK_TIME_SHARE = 0.05


class Inheritance:
    """Tracks what the workers of a process pool would have inherited from the script.

    It is created at the point where such a pool would fork.
    """

    def __init__(self, free_seconds: float) -> None:
        main = vars(sys.modules["__main__"]).copy()
        self._names = {k: one for k, one in main.items() if issubclass(type(one), DEFINITION_TYPES)}
        self._defined = {id(one) for one in self._names.values()}
        self._called: dict[tuple[str, str], object] = {}
        self._has_ended = False
        self._reported: dict[str, str] = {}
        self._recent: dict[object, Capture] = {}
        self._next_look_at = time.monotonic() - free_seconds / _LOOK_TIME_SHARE

    def has_code(self, roots: list[object]) -> bool:
        """Whether a forked worker would find all of these functions and classes by their names."""
        return not self._has_ended and all(self._has_name(root) for root in roots if callable(root))

    def note_redefinitions(self) -> None:
        """Checks whether the script has redefined a top-level function or class since the fork.

        If so, later calls see the current globals instead of those that forked workers would have
        inherited. Unlike `capture`, this reads no other variables.
        """
        main = vars(sys.modules["__main__"])
        changed = ((main.get(name, old), old) for name, old in self._names.items())
        self._has_ended |= any(new is not old and _redefines(new, old) for new, old in changed)

    def capture(
        self, key: object, roots: list[object], take: Callable[[], Capture]
    ) -> Capture | None:
        """Returns the code and the globals that a call would see in a forked worker.

        Returns None if the script has redefined code since the pool's first call, or if such a
        worker could not find the functions and classes in `roots` by name, as with a lambda.
        """
        if not self.has_code(roots):
            return None
        # Collecting the globals with `take` is slow, so a recent result is reused.
        if (began := time.monotonic()) > self._next_look_at:
            self._recent.clear()
        elif (recent := self._recent.get(key)) and not recent.changes and _is_still_bound(recent):
            return recent
        capture = self._recent[key] = take()
        self._next_look_at += (time.monotonic() - began) / _LOOK_TIME_SHARE
        return capture if self._survives(capture) else None

    def report(self, name: str, verb: str, advice: str, version: str = "") -> None:
        """Warns that the script has changed a variable, but donors keep its first value.

        `version` identifies the new value, so that the same change is not reported twice in a row.
        """
        if self._reported.get(name) != version:
            self._reported[name] = version
            # The warning applies to local forks too, so it is not held back.
            with held_warnings(None):
                warn(
                    f"{name} was {verb}, but donors keep the value that it had at the first call, "
                    f"as a process pool does. {advice}, or use a new pool."
                )

    def _survives(self, capture: Capture) -> bool:
        """Returns whether calls should still see the globals as a forked worker inherited them.

        They should not once the script has redefined a function or class, as happens in a notebook.
        Otherwise this warns of each changed variable whose new value donors will not see.
        """
        compared = [(slot, now, sent) for slot, now, sent, _ in capture.variables if sent]
        stale = [(slot, now, sent) for slot, now, sent in compared if _is_stale(now, sent)]
        self._has_ended = any(_redefines(now.value, sent.value) for _, now, sent in stale)
        for slot, now, sent in () if self._has_ended else stale:
            verb = "changed" if now.value is sent.value else "reassigned"
            self.report(slot.name, verb, "Pass it as an argument", now.digest)
        return not self._has_ended

    def _has_name(self, definition: Any) -> bool:
        outer, *inner = getattr(definition, "__qualname__", "").split(".")
        found: Any = getattr(sys.modules.get(definition.__module__), outer, None)
        if definition.__module__ == "__main__" and id(found) not in self._defined:
            return False
        for name in inner:
            found = getattr(found, name, None)
        if getattr(found, "__func__", found) is not definition:
            return bool(definition.__module__ == "builtins")
        # After `importlib.reload`, the name stands for other code than a fork would have.
        key = definition.__module__, definition.__qualname__
        self._has_ended |= self._called.setdefault(key, definition) is not definition
        return not self._has_ended


def _is_still_bound(capture: Capture) -> bool:
    return all(read_place(*slot.place()) is now.value for slot, now, *_ in capture.variables)


def _is_stale(now: Fingerprint, sent: Fingerprint) -> bool:
    """Whether a variable has changed since it was sent to donors, so that their copy is outdated.

    The state of a single random generator is ignored, because it reaches donors through each call's
    seed. Replacing a list of generators does count as a change.
    """
    is_replaced = now.value is not sent.value and len(now.generators) > 1
    return is_replaced or not now.has_data_of(sent)


def _redefines(new: Any, old: Any) -> bool:
    """Whether `new` is a new definition of the function or class `old`.

    Assigning a different function to the name does not count, nor does another closure of the same
    function.
    """
    if not all(issubclass(type(one), DEFINITION_TYPES) and callable(one) for one in (new, old)):
        return False
    codes = {id(getattr(inspect.unwrap(one), "__code__", one)) for one in (new, old)}
    return getattr(new, "__qualname__", 0) == getattr(old, "__qualname__", 1) and len(codes) == 2
