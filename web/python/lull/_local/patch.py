"""Sends a pool's spawned workers what they lack of the script's code, variables and settings.

A spawned worker imports the script, so it misses whatever happens below the `__main__` guard. The
patch assigns just those things in the worker's own modules. So the initializer and all calls share
one set of globals, and an open connection that the import has made stays usable.
"""

from __future__ import annotations

import functools
import sys
import types
import weakref
from collections.abc import Sequence
from typing import Any, NamedTuple

from lull._base.errors import LullError, held_warnings
from lull._base.modules import SCRIPT_MODULES, finished_modules
from lull._local.origin import DATACLASS_FIELDS, OriginMatcher
from lull._local.patch_pickler import PatchPickler
from lull._local.patch_settings import PatchSettings
from lull._protocol.slots import UNSET, Slot, read_place
from lull._shipping.call_bundle import CallBundle, Invocation, pickle_change
from lull._shipping.captures import INITARGS, Capture, CapturedVariable, Change, assigned_globals
from lull._shipping.fingerprint import Fingerprint
from lull._shipping.ordering import DEFINITION_TYPES, CachedFunction
from lull._shipping.session import Session
from lull._shipping.shared_memory import owner_ids, views_in
from lull._shipping.steps import Step
from lull._traces.ownership import is_own_module_object, is_own_namespace
from lull._traces.variables import class_variable, global_variable, own_modules
from lull._traces.walk import may_be_mutable

_SPARE_VALUE_BYTES_MAX = 4096

_Key = tuple[int, str]


class _Lack(NamedTuple):
    """What workers lack of some new code and variables."""

    variables: list[CapturedVariable]
    definitions: list[Any]
    """The functions and classes that workers cannot find under their names."""
    spares: list[Step]
    """Instructions that assign a constant only in a worker whose import has given another value."""


class Patch:
    """The code, variables and settings that a pool's spawned workers lack, as a growing pickle.

    A `CallBundle` says what a call needs. The patch serves any bundle that agrees with the values
    that workers have so far. `job` holds the pickle.
    """

    def __init__(
        self, origin: OriginMatcher, session: Session, initializer: Invocation | None
    ) -> None:
        self._origin, self._session, self._initializer = origin, session, initializer
        self.job = PatchPickler(origin, session.wheel_names)
        self._held: dict[_Key, Fingerprint] = {}
        """The value that workers have for each variable so far, whether imported or sent."""
        self._holders: dict[int, Fingerprint] = {}
        self._definitions: dict[int, object] = {}
        self._modules: set[str] = set()
        self._settings = PatchSettings(origin)
        self._changes = weakref.WeakKeyDictionary[Change, bytes]()
        self._assigned: set[_Key] = set()
        """The globals that the code sent so far may assign."""
        self._initialized: set[_Key] = set()
        """The globals that the initializer may assign. Later values of the script do not count."""
        self._is_damaged = False

    def add_initializer(self, bundle: CallBundle, sends_call: bool) -> int | None:
        """Adds what the pool's initializer needs. Variables that cannot be sent are left out.

        With `sends_call`, the initializer and its arguments are added too. It then returns their
        number in the pickle, or None if they cannot be sent.
        """
        assert self._initializer
        function, args, _ = self._initializer
        capture, job = bundle.initializer_capture, self.job
        self._import_modules(bundle)
        variables = [one for one in capture.variables if one.sent]
        definitions = self._new_definitions(capture.definitions)
        lack = self._find_lack(variables, definitions)
        self._add_assigned(lack, variables, definitions, bundle)
        unsendable = [one for one in lack.variables if one.now.placeholders]
        lack.variables[:] = [one for one in lack.variables if one not in unsendable]
        self._initialized = set(_assigned_by(capture.definitions))
        if not self._send(bundle, definitions, lack):
            return None
        self._hold([one for one in variables if one not in unsendable])
        if not sends_call:
            return None
        # As in a standard pool, the arguments' own pickling methods run.
        job.is_passive, number = False, job.number(functools.partial(function, *args))
        return number if self._dump([]) else None

    def add(self, roots: list[Any], bundle: CallBundle, capture: Capture) -> list[bytes] | None:
        """Adds what workers lack for calls of the functions and classes in `roots`.

        Returns pickles of the variables that those calls carry because they have changed. Returns
        None if something cannot be sent, or if workers already have another value for it.
        """
        variables = self._new_variables(capture)
        if self._is_damaged or variables is None or not self._settings.agree_with(bundle):
            return None
        self._import_modules(bundle)
        definitions = self._new_definitions([*roots, *capture.definitions])
        lack = self._find_lack(variables, definitions)
        if not self._can_send(lack, definitions, bundle):
            return None
        self._add_assigned(lack, variables, definitions, bundle)
        for root in roots:
            # A random generator that only the mapped function holds travels with each map.
            if _is_definition(root) or self.job.has(root):
                self.job.number(root)
        if not self._send(bundle, definitions, lack):
            return None
        self._hold(variables)
        changes = [self._pickle_change(change) for change in capture.change_sources]
        return changes if self._dump([]) else None

    def _import_modules(self, bundle: CallBundle) -> None:
        """Has workers import the user's modules that the script imports only below its guard."""
        names = [one for one in bundle.job.namespaces.own_modules if one not in self._modules]
        self._modules.update(names)
        importable = finished_modules() - {*SCRIPT_MODULES} if names else set()
        if late := self._origin.add_modules([name for name in names if name in importable]):
            self._dump([Step("import_modules", late, [*map(str, sys.path)])])

    def _new_variables(self, capture: Capture) -> list[CapturedVariable] | None:
        """Returns the variables that no earlier call has used, or None if one has another value."""
        new = []
        for variable in capture.variables:
            key, sent = _key_of(variable.slot), variable.sent
            held = self._held.get(key)
            # A variable without a first value is among the changes that each call carries.
            if sent is None or sent is held or key in self._initialized:
                continue
            # Workers got this variable before the code that assigns it, and keep it as forks do.
            if not held and key in self._assigned and variable.is_kept:
                continue
            if not variable.now.equals(sent) or (held and not held.matches(variable.now.value)):
                return None
            if held:
                self._held[key] = sent
            else:
                new.append(variable)
        return new

    def _new_definitions(self, definitions: Sequence[object]) -> list[Any]:
        new = (one for one in definitions if id(one) not in self._definitions)
        return list(filter(_is_definition, new))

    def _find_lack(self, variables: list[CapturedVariable], definitions: list[Any]) -> _Lack:
        origin, job, lack = self._origin, self.job, _Lack([], [], [])
        for definition in definitions:
            place = None if job.has(definition) else _place_of(definition)
            if place and not origin.locate(global_variable(*place), job.is_copied):
                lack.definitions.append(definition)
        for variable in variables:
            (owner, name), now = _place_of_slot(variable.slot), variable.now
            if variable.slot.kind == "global":
                own = global_variable(owner, name)._replace(values=(now.value,))
            elif isinstance(owner, type):
                own = class_variable(owner, name)
            else:
                # The state of a function or an enum's member stays or travels with it.
                own = None
            if own and (digest := origin.locate(own, job.is_copied)):
                if variable.slot.kind == "global" and _is_small_constant(now):
                    namespace = job.namespaces.namespace(owner)
                    lack.spares.append(Step("spare", namespace, name, now.value, own.name, digest))
            else:
                lack.variables.append(variable)
        # Only now is it known which functions workers have.
        lack.variables[:] = [one for one in lack.variables if not self._is_covered(one.slot)]
        return lack

    def _add_assigned(
        self, lack: _Lack, known: list[CapturedVariable], definitions: list[Any], bundle: CallBundle
    ) -> None:
        """Adds to `lack` the globals that new functions assign without reading them.

        If they were sent only once a call reads them, they could overwrite such an assignment.
        """
        keys = {_key_of(variable.slot) for variable in known}
        for key, slot in _assigned_by(definitions).items():
            value = read_place(*slot.place())
            if not (key in keys or key in self._held or key in self._assigned or value is UNSET):
                now = bundle.variables.fingerprint(value)
                found = self._find_lack([CapturedVariable(slot, now, now, True)], [])
                if found.variables and not now.placeholders:
                    lack.variables.extend(found.variables)
            self._assigned.add(key)

    def _is_covered(self, slot: Slot) -> bool:
        """Whether a variable belongs to something that workers have, such as a function."""
        if slot.kind == "global" or isinstance(slot.holder, type):
            return False
        holder = slot.holder if type(slot.holder) is types.FunctionType else type(slot.holder)
        return slot is INITARGS or id(holder) in self._origin.addresses

    def _can_send(self, lack: _Lack, definitions: list[Any], bundle: CallBundle) -> bool:
        substitutes, addresses = bundle.job.substitutes, self._origin.addresses
        if any(id(one) in substitutes and id(one) not in addresses for one in definitions):
            return False
        # What a worker's import has made from its own class would not fit a replacement.
        places = (_place_of(one) for one in lack.definitions if isinstance(one, type))
        if any(place and self._origin.defines(global_variable(*place)) for place in places):
            return False
        # It is too late for a value that the initializer should have seen.
        early = _variables_of(bundle.initializer_capture) if lack.variables else ()
        if any(one.now.placeholders or _key_of(one.slot) in early for one in lack.variables):
            return False
        # An array that is sent would not share the memory of one that workers have imported.
        found = (entry for one in lack.variables for entry in one.now.views.items())
        sent = owner_ids(view for key, views in found if key not in addresses for view in views)
        if sent and sent & owner_ids(v for _, one in addresses.values() for v in views_in(one)):
            return False
        # A pickle refers to an object that workers already have, even if it has changed since.
        parts = (key for one in lack.variables for key in one.now.parts)
        holders = {self._holders[key] for key in parts if key in self._holders}
        return all(holder.matches(holder.value) for holder in holders)

    def _send(self, bundle: CallBundle, definitions: list[Any], lack: _Lack) -> bool:
        job, steps = self.job, list[object]()
        job.is_passive = bundle.job.is_passive
        # A function that workers have may use a submodule that only the script has imported.
        steps += [v for k, v in bundle.job.library_steps.items() if k not in job.library_steps]
        places = [one for one in map(_place_of, lack.definitions) if one]
        for slot, now, *_ in lack.variables:
            if slot.kind == "global":
                places += [slot.place(), *_aliases_of(now.value)]
            elif isinstance(slot.holder, type) and id(slot.holder) in self._origin.addresses:
                steps += job.assign_attribute(slot.holder, slot.name, now.value)
        steps += job.assign_globals(places) + lack.spares + self._settings.take_steps(bundle)
        for definition in definitions:
            if bundle.job.has_copy_of(definition):
                job.number(definition)
            if self._has_other_defaults(definition):
                defaults = definition.__init__.__defaults__, definition.__init__.__kwdefaults__
                steps.append(Step("defaults", definition, *defaults))
            if type(definition) is CachedFunction and lack.variables:
                # The import may have filled the cache from other values.
                steps.append(Step("clear_cache", definition))
        self._definitions.update((id(one), one) for one in definitions)
        return self._dump(steps)

    def _has_other_defaults(self, cls: Any) -> bool:
        """Whether workers have this dataclass, but with other defaults, such as a timestamp."""
        if not (isinstance(cls, type) and id(cls) in self._origin.addresses):
            return False
        fields = class_variable(cls, DATACLASS_FIELDS)
        return bool(fields.values) and "__init__" in vars(cls) and not self._origin.has(fields)

    def _hold(self, variables: list[CapturedVariable]) -> None:
        for slot, _, sent, _ in variables:
            assert sent
            self._held[_key_of(slot)] = sent
            self._holders.update(dict.fromkeys(sent.parts.keys() - self._holders.keys(), sent))

    def _pickle_change(self, change: Change) -> bytes:
        if change not in self._changes:
            with held_warnings([]):
                self._changes[change] = pickle_change(change, self.job, self._session)
        return self._changes[change]

    def _dump(self, steps: Sequence[object]) -> bool:
        """Pickles the steps and all newly numbered objects, and returns whether that has worked."""
        try:
            self.job.append(steps)
        except LullError:
            self._is_damaged = True
        return not self._is_damaged


def _is_definition(value: object) -> bool:
    """Whether a value is a function, class, module or sentinel, and so is known by identity."""
    return issubclass(type(value), DEFINITION_TYPES) or type(value) is object


def _place_of_slot(slot: Slot) -> tuple[Any, str]:
    return (None, slot.name) if slot is INITARGS else slot.place()


def _key_of(slot: Slot) -> _Key:
    owner, name = _place_of_slot(slot)
    return id(owner), name


def _assigned_by(definitions: Sequence[object]) -> dict[_Key, Slot]:
    """Returns the globals that the user's functions among `definitions` assign."""
    functions = (one for one in definitions if type(one) is types.FunctionType)
    own = (one for one in functions if is_own_namespace(one.__globals__))
    slots = (Slot(one, "global", name) for one in own for name in assigned_globals(one))
    return {slot.key(): slot for slot in slots}


def _variables_of(capture: Capture) -> set[_Key]:
    return {*(_key_of(one.slot) for one in capture.variables), *_assigned_by(capture.definitions)}


def _place_of(definition: Any) -> tuple[dict[str, Any], str] | None:
    """Returns the namespace and the name under which the user's module defines this, or None."""
    module = sys.modules.get(str(getattr(definition, "__module__", None)))
    name = getattr(definition, "__qualname__", "")
    is_defined = is_own_module_object(module) and vars(module).get(name) is definition
    return (vars(module), name) if is_defined else None


def _aliases_of(value: object) -> list[tuple[dict[str, Any], str]]:
    """Returns the user's globals that hold this object, as after `from config import STATE`."""
    scopes = [vars(module) for module in own_modules()] if may_be_mutable(type(value)) else []
    return [(scope, name) for scope in scopes for name, one in list(scope.items()) if one is value]


def _is_small_constant(value: Fingerprint) -> bool:
    has_parts = value.references or value.placeholders or may_be_mutable(type(value.value))
    return not has_parts and value.size <= _SPARE_VALUE_BYTES_MAX
