"""Digests the variables, settings and arguments that a call can see, to detect changes to them.

Equal values have equal digests in every process.
"""

from __future__ import annotations

import collections
import itertools
import time
import types
from collections.abc import Collection, Hashable, Iterable, Mapping
from typing import Any, NamedTuple

from lull._base.generators import default_generators
from lull._traces.buffers import short_digest
from lull._traces.contents import InstanceLayout, qualified_name
from lull._traces.ownership import canonical_module_name
from lull._traces.settings import current_settings
from lull._traces.variables import ALL_NAMES, StateVariable, module_variable, own_modules
from lull._traces.walk import MutableIds, Reading, ValueWalk

UNREADABLE_SUFFIX = ", for all that Lull can see"
_unreadable_values = itertools.count()


class State(NamedTuple):
    """The digests of the variables, settings, function and arguments that a call can see.

    Compare `variables` or `settings` with `changed_name` rather than `==`, since filling a cache or
    importing a module adds keys to them.
    """

    variables: dict[str, bytes]
    """The digests of the globals, class attributes and functions that the call can reach."""
    settings: dict[str, bytes]
    function: bytes
    """The digest of the called function, including its closure, `partial` arguments or `self`."""
    arguments: bytes
    argument_ids: set[int]
    """The ids of the mutable objects in the arguments, to detect calls that share one."""
    definitions: list[object]
    """The user's functions, classes and `object()` sentinels that the call can reach.

    Their order is the same in every process that has this state.
    """
    function_generators: bytes
    """The digests of the random generators that the function holds, as in a closure or partial."""


class StateReader:
    """Digests the variables, settings and arguments of a call, without running the user's code.

    A value that cannot be read gets a new digest each time, so it always counts as changed.
    `ignored` has the ids of objects whose contents are left out.
    """

    def __init__(self, ignored: Collection[int] = ()) -> None:
        self._given = ignored
        self._update_ignored()
        self._readings: dict[tuple[str, Hashable], tuple[Reading, StateVariable]] = {}
        self._layouts: dict[int, InstanceLayout] = {}

    def read(self, function: object, arguments: object) -> State:
        self._update_ignored()
        argument_ids = MutableIds()
        roots = self._walk(function), self._walk(arguments, argument_ids)
        first = [variable for root in roots for variable in root.variables]
        # Another process has other entries in its caches, but must list the same definitions.
        uncached = [reading for reading, _ in self._read_variables(first, enters_caches=False)]
        return State(
            _variable_digests(self._read_variables(first)),
            self._read_settings(),
            _digest_of(roots[0]),
            _digest_of(roots[1]),
            argument_ids,
            _definitions_in([*uncached, *roots]),
            b"".join(roots[0].generators),
        )

    def digests(self, values: Iterable[object]) -> list[bytes]:
        return [_digest_of(self._walk(value)) for value in values]

    def read_all(self) -> dict[str, bytes]:
        """Returns the digests of the variables in all of the user's modules that are loaded."""
        self._update_ignored()
        return _variable_digests(self._read_variables(map(module_variable, own_modules())))

    def forget(self) -> None:
        """Clears the cached digests, so that the next `read` sees the variables' current values."""
        self._readings.clear()
        self._layouts.clear()

    def _update_ignored(self) -> None:
        """Also leaves out the global generators. NumPy's may have been imported just now."""
        self._ignored = {*self._given, *map(id, default_generators().values())}

    def _read_settings(self) -> dict[str, bytes]:
        return {name: _digest_of(self._walk(one)) for name, one in current_settings().items()}

    def _walk(self, value: object, mutable_ids: MutableIds | None = None) -> Reading:
        return ValueWalk(self._ignored, self._layouts, mutable_ids).read([value])

    def _read_variables(
        self, first: Iterable[StateVariable], enters_caches: bool = True
    ) -> list[tuple[Reading, StateVariable]]:
        """Digests the variables in `first`, and all variables that can be reached from them.

        Returns pairs of a `Reading` and its variable, sorted by name. Entries of caches are
        included only with `enters_caches`.
        """
        pending, found = list(first), {}
        for variable in pending:
            key = variable.name, variable.place
            if key not in found and (enters_caches or not variable.is_cache_entry):
                if key not in self._readings:
                    self._readings[key] = self._walk(variable.values), variable
                found[key] = self._readings[key]
                pending += found[key][0].variables
        return sorted(found.values(), key=lambda pair: (pair[1].name, pair[0].digest or b""))


def argument_parts(args: Iterable[object], kwargs: Mapping[str, object] | None) -> list[object]:
    """Returns the values of a call's positional and keyword arguments as one list."""
    # Without `kwargs`, `args` has the arguments of a whole chunk of calls, and is kept together.
    return [args] if kwargs is None else [*args, *kwargs.values()]


def changed_name(before: Mapping[str, bytes], after: Mapping[str, bytes]) -> str:
    """Returns the name of a variable or setting whose digest differs in two snapshots, or ""."""
    # A name may be missing from one snapshot merely because no code reached it. So an addition or a
    # deletion is detected by an entry such as `Model.*`, which digests all names in its owner.
    changed = [name for name, digest in before.items() if after.get(name, digest) != digest]
    name = min(changed, key=lambda one: one.endswith(ALL_NAMES), default="")
    if not name.endswith(ALL_NAMES):
        return name.partition(" #")[0]
    prefix = name.removesuffix(ALL_NAMES)
    members = (one for one in sorted(before.keys() ^ after.keys()) if one.startswith(prefix))
    names = (one for one in members if one.removeprefix(prefix).isidentifier())
    return next(names, prefix.rstrip(".") or "the script's globals")


def _digest_or_unique(reading: Reading) -> bytes:
    return reading.digest or short_digest(b"%d %d" % (next(_unreadable_values), time.time_ns()))


def _digest_of(reading: Reading) -> bytes:
    return short_digest(b"".join([_digest_or_unique(reading), *reading.generators]))


def _variable_digests(readings: list[tuple[Reading, StateVariable]]) -> dict[str, bytes]:
    """Maps each variable's name to the digest of its value.

    Variables with the same name share one combined digest. That happens if a class was defined
    twice, or a function was copied.
    """
    digests = collections.defaultdict(set)
    for reading, variable in readings:
        if reading.digest is None:
            # This comes first, so that `changed_name` returns it.
            digests[variable.name + UNREADABLE_SUFFIX].add(_digest_or_unique(reading))
        digests[variable.name].add(_digest_or_unique(reading))
        if reading.generators:
            digests[f"the random generator in {variable.name}"].add(b"".join(reading.generators))
    digests.update(_sentinel_sharing(readings))
    return {name: short_digest(b"".join(sorted(found))) for name, found in digests.items()}


def _sentinel_sharing(readings: list[tuple[Reading, StateVariable]]) -> dict[str, set[bytes]]:
    """Digests which variables hold the same sentinel, such as `MISSING = object()`.

    The variables' own digests cannot show that, since all such sentinels have the same digest.
    """
    holders = [
        (variable.name, id(one))
        for reading, variable in readings
        for one in reading.definitions
        if type(one) is object and not variable.is_cache_entry
    ]
    numbers: dict[int, int] = {}
    pattern = ascii([numbers.setdefault(key, len(numbers)) for _, key in holders]).encode()
    names = list(dict.fromkeys(name for name, _ in holders))
    key = short_digest(ascii(names).encode()).hex()
    return {f"one of {', '.join(names):.80} #{key}": {pattern}} if len(names) > 1 else {}


def _definitions_in(readings: list[Reading]) -> list[object]:
    found = {id(one): one for reading in readings for one in reading.definitions}
    # Definitions that were found in a set may come in any order.
    return sorted(found.values(), key=_definition_name)


def _definition_name(definition: Any) -> str:
    if type(definition) is types.FunctionType:
        return f"{canonical_module_name(definition.__module__)}.{definition.__qualname__}"
    return "" if type(definition) is object else qualified_name(definition)
