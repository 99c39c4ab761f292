"""Finds the variables that a call can use, and which of them have changed since they were sent.

Each variable is sent with the job once, when a call first needs it. Each later call carries all the
variables that differ from those first values, so donors can run calls in any order.
"""

from __future__ import annotations

import copyreg
import dataclasses
import dis
import enum
import functools
import sys
import types
from collections.abc import (
    Iterable,
    Iterator,
    MutableMapping,
    MutableSequence,
    MutableSet,
    Sequence,
    Set,
)
from typing import Any, Callable, NamedTuple

from lull._base.errors import LullError
from lull._base.generators import generator_digest
from lull._base.modules import is_own_module
from lull._protocol.slots import UNSET, Slot, read_place
from lull._shipping.classes import (
    annotations_of,
    class_attributes,
    class_skeleton,
    dataclass_step,
    member_attributes,
    registration_steps,
)
from lull._shipping.fingerprint import Fingerprint, StableFingerprint
from lull._shipping.ordering import DEFINITION_TYPES, CachedFunction
from lull._shipping.pickler import JobPickler
from lull._shipping.written_names import written_names
from lull._values.instances import attributes_of, has_type

_Place = tuple[int, str]
_IMMUTABLE = (type(None), bool, int, float, complex, str, bytes, *DEFINITION_TYPES)
_RESET_BYTES_MAX = 4096

INITARGS = Slot(None, "cell", "initargs")
"""Stands for a pool's initializer and its arguments, which are no variable of the script."""


class CapturedVariable(NamedTuple):
    """A script's variable that a call can use, with digests of its current and its sent value.

    The sent value is the one that donors received with the job.
    """

    slot: Slot
    now: Fingerprint
    sent: Fingerprint | None
    is_kept: bool
    """Whether the call sees the value first sent to donors, even if the variable has changed."""

    @property
    def seen(self) -> Fingerprint:
        """The digest of the value that the call will see on a donor.

        That is the value first sent with the job if `is_kept`, and otherwise the current one.
        """
        return self.sent if self.is_kept and self.sent else self.now

    @property
    def differs(self) -> bool:
        """Whether the variable must be sent with the call, because the job's copy is outdated."""
        if self.sent is None or not self.seen.equals(self.sent):
            return True
        # Unlike the original, an equal copy is not shared with other variables.
        return self.seen.value is not self.sent.value and id(self.sent.value) in self.sent.parts

    def may_hold_cache(self, has_affected_methods: bool) -> bool:
        """Whether code on donors may use this variable, or one of its attributes, as a cache."""
        value, kind = self.now.value, type(self.now.value)
        if issubclass(kind, DEFINITION_TYPES) or self.slot.name.endswith("__"):
            return False
        attributes = attributes_of(value) if is_own_module(str(kind.__module__)) else {}
        return has_affected_methods or any(
            part is None or (issubclass(type(part), dict) and not dict.__len__(part))
            for part in (value, *attributes.values())
        )

    def is_cheap_to_reset(self, spared: Set[int]) -> bool:
        """Whether the value is a small container that can be resent even though it is unchanged.

        Resending discards whatever earlier calls have cached in a donor's copy. The answer is False
        if it holds a random generator, or an object whose id is in `spared`.
        """
        now = self.now
        is_container = issubclass(type(now.value), (MutableMapping, MutableSequence, MutableSet))
        is_small = is_container and now.size <= _RESET_BYTES_MAX and not now.generators
        # Resending would replace the objects in `spared`, which donors must keep.
        return is_small and spared.isdisjoint(now.parts)

    def written_parts(self, names: frozenset[str]) -> list[Any]:
        """Returns the objects in this variable that calls may have modified on a donor.

        For example, if code writes to `model.cache` and `names` has "cache", that object is
        returned.
        """
        value, parts = self.now.value, self.now.parts.values()
        if not names or issubclass(type(value), DEFINITION_TYPES):
            return []
        own = {kind for kind in {type(one) for one in parts} if is_own_module(str(kind.__module__))}
        scopes = [
            {self.slot.name: value},
            *(attributes_of(one) for one in parts if type(one) in own),
        ]
        if self.slot.name in names:
            scopes.append(value if type(value) is dict else attributes_of(value))
        return [scope[name] for scope in scopes for name in names if name in scope]


@dataclasses.dataclass(eq=False)
class Change:
    """The variables that a call carries because they have changed since the job was sent."""

    variables: list[CapturedVariable]
    caches: Sequence[object]
    """The cached functions whose entries may depend on the old values."""
    unchanged_arrays: set[int]
    """The ids of the large arrays in the variables that need not be sent again."""


@dataclasses.dataclass(eq=False)
class Capture:
    """The functions, classes and variables that a call can use, directly or indirectly.

    They are listed in an order that does not depend on earlier calls.
    """

    definitions: list[Any] = dataclasses.field(default_factory=list)
    variables: list[CapturedVariable] = dataclasses.field(default_factory=list)
    changes: list[bytes] = dataclasses.field(default_factory=list)
    """Pickles of the variables that have changed since the job was sent. Each call carries them."""
    visited: set[object] = dataclasses.field(default_factory=set)
    """Identifies the functions, classes and variables that a call is so far known to use.

    A function or class appears as its id, and a variable as its owner's id and its name.
    """
    is_outdated: bool = False
    """Whether the calls need a new job, because the code already sent to donors is outdated.

    This happens when a function's code or a library's setting changes, or a variable is deleted.
    """
    links: list[tuple[object, object]] = dataclasses.field(default_factory=list)
    """Pairs (a, b) in which the function, class or variable a refers to b.

    They show which code depends on a changed variable.
    """
    source_of: Callable[[types.FunctionType], str] = dataclasses.field(default=lambda _: "")
    initialized: frozenset[str] = frozenset()
    """The names of the variables and attributes that the pool's initializer may write to."""
    looked_up: int = 0
    """How many variables the job had found by computed names when this record was made."""
    change_sources: list[Change] = dataclasses.field(default_factory=list)
    """What each pickle in `changes` was made from."""

    @functools.cached_property
    def positions(self) -> dict[int, int]:
        return {id(definition): at for at, definition in enumerate(self.definitions)}

    def joined(self, other: Capture) -> Capture:
        lists = self.definitions + other.definitions, self.variables + other.variables
        joined = Capture(*lists, self.changes + other.changes, other.visited, other.is_outdated)
        joined.change_sources = self.change_sources + other.change_sources
        return joined

    @functools.cached_property
    def affected(self) -> set[object]:
        """The variables changed since the job was sent, and the code and variables that use them.

        Indirect uses count too. A function or class appears as its id, and a variable as its
        owner's id and its name.
        """
        affected: set[object] = {one.slot.key() for one in self.variables if one.differs}
        while readers := {source for source, target in self.links if target in affected} - affected:
            affected |= readers
        return affected

    @functools.cached_property
    def memo_names(self) -> frozenset[str]:
        """The names under which donors may have cached results of a since changed variable.

        These are the variables and attributes written to by any function that is in `affected`, or
        that takes positional arguments. Those that the pool's initializer writes to are left out.
        """
        names = self.written_by(lambda f: id(f) in self.affected or f.__code__.co_argcount > 0)
        return names - self.initialized

    def written_by(self, counts: Callable[[types.FunctionType], bool]) -> frozenset[str]:
        """Returns the names of the variables and attributes that a call's functions may write to.

        Only the writes of functions for which `counts(function)` is true are included.
        """
        functions = [one for one in self.definitions if type(one) is types.FunctionType]
        return written_names(*((f.__code__, self.source_of(f), counts(f)) for f in functions))

    def changed(self, sent: SentVariables) -> tuple[list[CapturedVariable], Sequence[object]]:
        """Returns the variables to resend with a call, and the cached functions to clear on donors.

        The variables are those changed since the job was sent, those in which donors may have
        cached results of the old values, and those that share objects with either. `sent` is the
        record of the job's variables, and tells which objects donors must keep.
        """
        changed = [variable for variable in self.variables if variable.differs]
        if not changed:
            return [], []
        affected, spared = self.affected, sent.irreplaceable
        read = {target for source, target in self.links if source in affected}
        others = {v.slot.key(): v for v in self.variables if not (v.differs or v.is_kept)}
        stale = [
            key
            for key, one in others.items()
            if (
                key in read
                and (one.may_hold_cache(key in affected) or one.is_cheap_to_reset(spared))
            )
            or one.written_parts(self.memo_names)
        ]
        changed += [others.pop(key) for key in stale]
        # An object that two variables share must stay shared.
        for variable in changed:
            parts = variable.now.parts.keys()
            keys = [key for key in others if not parts.isdisjoint(others[key].now.parts.keys())]
            changed += [others.pop(key) for key in keys]
        caches = [f for f in self.definitions if type(f) is CachedFunction and id(f) in affected]
        return changed, caches


class SentVariables:
    """Remembers digests of the variables that were sent with a job, to detect later changes."""

    def __init__(self, job: JobPickler) -> None:
        self._job, self.scratch = job, JobPickler((), is_passive=job.is_passive)
        self._kind = StableFingerprint if job.is_stable else Fingerprint
        self._sent: dict[_Place, Fingerprint | None] = {}
        """The digest of each variable's value at the time when it was sent with the job.

        An entry is None if donors may have got an outdated copy of an object inside the value.
        """
        self._first_holders: dict[int, Fingerprint] = {}
        self._code: dict[int, list[object]] = {}
        self._attributes: dict[int, list[str]] = {}
        self._outlines: dict[tuple[int, bool], Fingerprint] = {}
        self._recorded = 0
        self._initialized: frozenset[str] = frozenset()
        self._initializer_parts: dict[int, object] = {}
        self._arrays: dict[int, Fingerprint] = {}
        self.generator_states: dict[int, str] = {}
        """The digest of each random generator's state when it was sent with the job, by its id."""

    def record(self, known: dict[int, Fingerprint]) -> None:
        """Stores a digest of each variable just pickled for donors, to detect later changes to it.

        The digests are also added to the cache `known`, under the ids of the values.
        """
        job = self._job
        new = [job.objects[number] for number in range(self._recorded, len(job.objects))]
        self._recorded = len(job.objects)
        for generator in job.generators[len(self.generator_states) :]:
            self.generator_states.setdefault(id(generator), generator_digest(generator))
        for definition in (*new, None):
            if type(definition) is types.FunctionType:
                job.sent_cells.update(id(cell) for cell in definition.__closure__ or ())
            for place, slot, value in self._slots_of(definition):
                is_sent = slot.kind != "global" or job.namespaces.is_bound(*slot.place())
                if is_sent and value is not UNSET and place not in self._sent:
                    known[id(value)] = first = self.fingerprint(value)
                    self._sent[place] = first if self._is_as_sent(first) else None

    def capture_initializer(
        self, function: Callable[..., object], args: tuple[object, ...]
    ) -> Capture:
        """Returns the functions, classes and variables that a pool's initializer can use."""
        first = self.fingerprint((function, args))
        self._is_as_sent(first)
        capture = self.capture(first.references, {}, keeps_values=True)
        capture.variables.append(CapturedVariable(INITARGS, first, first, True))
        self._initialized = capture.written_by(lambda _: True)
        for variable in capture.variables:
            self._initializer_parts.update(variable.now.parts)
        # Calls must not overwrite what the initializer assigns with the script's values.
        capture.visited = {(id(function.__globals__), name) for name in assigned_globals(function)}
        return capture

    def capture(
        self,
        roots: list[object],
        known: dict[int, Fingerprint],
        keeps_values: bool = False,
        skipped: Iterable[object] = (),
    ) -> Capture:
        """Returns the code and variables that the functions and classes in `roots` can use.

        `known` caches the digests of current values by their ids. With `keeps_values`, calls see
        the values that were first sent to donors, as the workers of a forked pool would.
        """
        job = self._job
        capture = Capture(
            visited=set(skipped), source_of=job.text_of, initialized=self._initialized
        )
        # Code that introspects may find a class that nothing names.
        found = [c for c in job.objects.values() if has_type(c, type)] if job.introspects else []
        pending, visited = [*roots, None, *found], capture.visited

        def follow(source: object, value: Fingerprint) -> None:
            pending.extend(value.references)
            capture.links += [(source, id(target)) for target in value.references]

        for definition in pending:
            if id(definition) in visited:
                continue
            visited.add(id(definition))
            capture.definitions.append(definition)
            if type(definition) is types.FunctionType:
                is_dispatcher = definition.__globals__ is vars(functools)
                cases = vars(definition).get("registry", {}) if is_dispatcher else {}
                code = [definition.__code__, *cases.values()]
                capture.is_outdated |= self._code.setdefault(id(definition), code) != code
            follow(id(definition), self.outline(definition))
            for place, slot, value in self._slots_of(definition):
                capture.links.append((id(definition), place))
                if value is UNSET:
                    capture.is_outdated |= place in self._sent and not keeps_values
                elif place not in visited:
                    visited.add(place)
                    sent = self._sent.get(place)
                    if sent and sent.value is value and issubclass(type(value), _IMMUTABLE):
                        known[id(value)] = sent
                    elif id(value) not in known:
                        known[id(value)] = self.fingerprint(value)
                    variable = CapturedVariable(slot, known[id(value)], sent, keeps_values)
                    capture.variables.append(variable)
                    # Only the variables that the code names in the former module were sent.
                    capture.is_outdated |= type(value) is types.ModuleType and variable.differs
                    follow(place, variable.seen)
        return capture

    @property
    def irreplaceable(self) -> Set[int]:
        """The ids of the objects that must never be replaced on a donor by a fresh copy.

        Either the pool's initializer may have filled them on the donor, or they cannot be sent.
        """
        return self._initializer_parts.keys() | self._job.substitutes.keys()

    def unchanged_arrays(self, now: Fingerprint) -> list[int]:
        """Returns the ids of a variable's large arrays that need not be sent to donors again.

        `now` is the fingerprint of its current value. An array qualifies if it was sent with the
        job and has not changed since, even if the rest of the value has.
        """
        sent = [key for key in now.arrays if key in self._arrays and key in self._job.visited]
        return [key for key in sent if now.arrays[key].equals(self._arrays[key])]

    def fingerprint(self, value: object) -> Fingerprint:
        return self._kind(value, self.scratch)

    def outline(self, definition: object) -> Fingerprint:
        """Returns the digest of the code of a function or class, ignoring its variables' values.

        For a library's function or class, only the name is digested.
        """
        key = id(definition), self._job.has_copy_of(definition)
        if key not in self._outlines:
            is_code = issubclass(type(definition), DEFINITION_TYPES)
            parts = is_code and [definition, *self._describe(definition)]
            self._outlines[key] = self.fingerprint(parts)
        return self._outlines[key]

    def _describe(self, definition: Any) -> Iterator[object]:
        job = self._job
        yield [getattr(definition, name, "") for name in ("__qualname__", "__name__", "__module__")]
        if not job.has_copy_of(definition):
            if callable(definition) and job.namespaces.is_own(definition.__module__):
                # These attributes hold the functions that a cache or a single dispatch wraps.
                yield [vars(definition).get(name) for name in ("__wrapped__", "registry")]
            elif isinstance(definition, type) and type(definition) in copyreg.dispatch_table:
                yield copyreg.dispatch_table[type(definition)](definition)
        elif isinstance(definition, type):
            is_own = job.namespaces.is_own
            yield class_skeleton(definition, 0), dataclass_step(definition, is_own)
            yield annotations_of(definition, is_own), registration_steps(definition)
        else:
            yield job.text_of(definition)

    def _is_as_sent(self, first: Fingerprint) -> bool:
        """Whether donors will get the current contents of a variable that was just pickled.

        If it holds a list that was pickled before and has changed since, they get the old list,
        because pickle writes each object only once.
        """
        # The value's arrays and other parts are remembered, for comparison with later values.
        for key, array in first.arrays.items():
            self._arrays.setdefault(key, array)
        holders = {self._first_holders.setdefault(key, first) for key in first.parts} - {first}
        return all(self.fingerprint(holder.value).equals(holder) for holder in holders)

    def _slots_of(self, definition: Any) -> Iterator[tuple[_Place, Slot, object]]:
        """Yields a key, the location and the value of each variable that a function or class uses.

        If `definition` is None, it yields the globals that code may look up dynamically, as with
        `eval`.
        """
        if definition is not None and not self._job.has_copy_of(definition):
            return
        reached = self._job.namespaces.reached
        scopes = {} if isinstance(definition, type) else reached.get(definition, {})
        slots = [self._global_slot(definition, scope, name) for (_, name), scope in scopes.items()]
        if isinstance(definition, type):
            unsent = self._job.unsent_attributes
            names = [
                one for one in class_attributes(definition) if (id(definition), one) not in unsent
            ]
            slots += self._attribute_slots(definition, names)
            for member in definition if issubclass(definition, enum.Enum) else ():
                slots += self._attribute_slots(member, member_attributes(member))
        elif definition is not None:
            names = ["__defaults__", "__kwdefaults__", *vars(definition)]
            slots += self._attribute_slots(definition, names)
            slots += [Slot(definition, "cell", name) for name in definition.__code__.co_freevars]
        for slot in slots:
            if type(slot.holder) is str and slot.holder not in sys.modules:
                raise LullError(
                    f"The module {slot.holder} was loaded by its path. To send it, register it "
                    f'too, with sys.modules["{slot.holder}"] = module.'
                )
            owner, name = slot.place()
            yield (id(owner), name), slot, read_place(owner, name)

    def _attribute_slots(self, holder: object, names: Iterable[str]) -> list[Slot]:
        """Returns a `Slot`, such as `Slot(Model, "attribute", "rate")`, for each of `names`.

        If the script later changes `Model.rate`, a call carries the slot and the new value, and the
        donor assigns it before running the call.
        """
        # Attributes that were sent to donors earlier are included too, even if since deleted.
        names = dict.fromkeys([*names, *self._attributes.setdefault(id(holder), [*names])])
        return [Slot(holder, "attribute", name) for name in names if name != "__firstlineno__"]

    def _global_slot(self, reader: object, scope: dict[str, Any], name: str) -> Slot:
        readers = [reader] if reader else self._job.namespaces.reached
        holders = (one for one in readers if getattr(one, "__globals__", None) is scope)
        return Slot(next(holders, scope.get("__name__")), "global", name)


def assigned_globals(function: object) -> list[str]:
    """Returns the names of the globals that a function assigns to in its own body."""
    steps = dis.get_instructions(function) if type(function) is types.FunctionType else ()
    return [step.argval for step in steps if step.opname == "STORE_GLOBAL"]
