"""Encodes each of a pool's calls when it is made, and builds the job's code that runs the calls."""

from __future__ import annotations

import functools
import logging
import threading
import types
from collections.abc import Collection, Sequence
from typing import Any, Callable, NamedTuple

from lull._base.errors import LullError
from lull._base.function_names import function_name
from lull._protocol.revision import worker_call
from lull._shipping.bundle import Bundle, encode_input
from lull._shipping.call_seeds import inherited_states
from lull._shipping.captures import Capture, CapturedVariable, Change
from lull._shipping.fingerprint import Fingerprint, is_sendable
from lull._shipping.inheritance import Inheritance
from lull._shipping.items import ItemEncoder
from lull._shipping.logging_config import logging_code
from lull._shipping.ordering import DEFINITION_TYPES
from lull._shipping.pickler import JobPickler
from lull._shipping.session import Session
from lull._shipping.shared_memory import tied_to_others
from lull._shipping.source import without_comments
from lull._shipping.steps import Step
from lull._values.instances import has_type
from lull._values.registry import Reduced, UnsupportedValue

_CALL_PARTS = {"[0]": "function", "[1]": "args", "[2]": "kwargs"}
# A donor copies the changes for each call. Beyond these limits, a new job costs less.
_CHANGES_BYTES_MAX = 4 * 2**20
_CHANGES_COPIED_BYTES_MAX = 2**30


class Invocation(NamedTuple):
    """A function with the arguments of one call, or of a chunk of calls."""

    function: Callable[..., Any]
    args: tuple[Any, ...]
    kwargs: dict[str, Any] | None
    """The keyword arguments, or None for a chunk.

    A chunk's `args` has a tuple for each call, and its result is a list.
    """

    @property
    def name(self) -> str:
        return function_name(self.function, "").strip("<>") or "call"


class Moment:
    """Caches the digests of the script's variables during one `map` or `apply` of a pool.

    A large global is then hashed once for the whole map, rather than once for each call.
    """

    def __init__(self, expected_calls: int, is_map: bool) -> None:
        self.expected_calls = expected_calls
        self.fingerprints: dict[int, Fingerprint] = {}
        self.captures: dict[object, Capture] = {}
        self.changed_settings: dict[CallBundle, list[str]] = {}
        self.pinned: tuple[CallBundle, Capture] | None = None
        """The code and variables of a map's function, as recorded when the map began.

        A lazy map such as `imap` uses them for all its calls, although it reads its input later.
        """
        self.mapped_generators: dict[int, Any] | None = None if is_map else {}
        """`{id(rng): rng}` if the mapped function holds exactly one random generator, or else {}.

        An example is `pool.map(rng.normal, means)`. Copies of `rng` would all draw the same
        numbers, so calls refer to one generator, which is reseeded for each. This is None until the
        function has been inspected.
        """


class _ArgumentEncoder(ItemEncoder):
    """Encodes a call so that it gets copies of its arguments, as in a process pool.

    The objects whose ids are in `uncopied` are the exception. Donors already have them, so only a
    reference is sent.
    """

    def __init__(self, job: JobPickler, session: Session, uncopied: Collection[int]) -> None:
        super().__init__(job, session.files.attaches)
        self.shares_memory_maps = session.options.front_end.shares_memory_maps
        self._uncopied = uncopied
        self.roots: dict[int, object] = {}
        """The functions and classes that the encoded call refers to, by id."""
        self.objects_seen = 0

    def reduce(self, value: object) -> Reduced | None:
        self.objects_seen += 1
        if id(value) in self._uncopied:
            return "reference", self.job.number(value), type(value).__name__
        return super().reduce(value)

    def reference(self, value: object) -> int:
        return super().reference(self.roots.setdefault(id(value), value))

    def has_identity(self, value: object) -> bool:
        if has_type(value, DEFINITION_TYPES) or type(value) is object:
            self.roots[id(value)] = value
        return id(value) in self.roots or id(value) in self._uncopied

    def check_generator(self, value: object) -> None:
        pass


def pickle_change(change: Change, job: JobPickler, session: Session) -> bytes:
    """Pickles changed variables for a process that has loaded what `job` has pickled."""
    encoder = _ArgumentEncoder(job, session, change.unchanged_arrays)
    values = [variable.now.value for variable in change.variables]
    slots = [tuple(variable.slot) for variable in change.variables]
    arrays = (entry for variable in change.variables for entry in variable.now.arrays.items())
    sent = [array.value for key, array in arrays if key in change.unchanged_arrays]
    names = [name for *_, name in slots]
    return encoder.pickle_captured([*values, slots, change.caches], names, sent)


class CodeSnapshot(NamedTuple):
    """What a pool has prepared for donors so far: pickles, function sources and imports.

    Comparing two snapshots shows whether donors can be sent just the additions.
    """

    pickles: bytes
    sources: list[str]
    first_lines: list[int]
    declaration: str
    imports: frozenset[tuple[str, bool]]
    library_settings: frozenset[str]
    has_initializer: bool
    epilogue: str

    def continues(self, earlier: CodeSnapshot) -> bool:
        """Whether this snapshot only adds to the pickles and the sources of an earlier one."""
        return (
            self.pickles.startswith(earlier.pickles)
            and self.sources[: len(earlier.sources)] == earlier.sources
            and self.first_lines[: len(earlier.first_lines)] == earlier.first_lines
        )


class CallBundle(Bundle):
    """The code and variables that a pool sends to donors, which grow as calls need more.

    Each function and global is pickled once, when a call first needs it. With `is_passive`,
    pickling has no side effects: it imports no module, and runs no method of the user's classes.
    """

    def __init__(
        self,
        first: Invocation,
        session: Session,
        initializer: Invocation | None,
        is_passive: bool = False,
    ) -> None:
        self._first, self._session, self._initializer = first, session, initializer
        self.name = first.name
        self.warnings: list[str] = []
        """The warnings that are held back until this code is sent to donors."""
        self._is_damaged = False
        self._inherited_states = {} if session.options.has_streams else inherited_states()
        is_stable = session.options.resume is not None
        traits = is_stable, is_passive, session.is_for_donors
        super().__init__("", [], None, session.wheel_names, False, session.files, *traits)
        self._built_for = self.extent()
        self.initializer_capture = Capture()
        """The code and variables that the pool's initializer can use."""
        if initializer is not None:
            self.variables.record({})
            self.initializer_capture = self.variables.capture_initializer(*initializer[:2])
        del self._first

    def add(
        self, call: Invocation, moment: Moment, inheritance: Inheritance | None
    ) -> tuple[bytes, Capture] | None:
        """Adds the code and variables that a call needs to those that the pool sends to donors.

        Returns the call as bytes, and a record of the code and variables that it uses. Returns None
        if the call needs a new job, as when the script has changed a function's code.
        """
        if self._is_damaged:
            return None
        if moment.mapped_generators is None:
            found = self.variables.fingerprint(call.function).generators
            # If there are several generators, each may belong to one item.
            moment.mapped_generators = {id(rng): rng for rng, _ in found if len(found) == 1}
        is_first, job, uncopied = bool(self.items), self.job, moment.mapped_generators
        if self not in moment.changed_settings:
            # Lull's threads act for the script, but have decimal contexts of their own.
            is_current = is_first or threading.current_thread().name.startswith("lull-")
            moment.changed_settings[self] = [] if is_current else self.changed_settings()
        item = self.items[0] if is_first and not uncopied else self._encode(call, uncopied)
        self.items = []
        size, sources = job.output.tell(), len(job.sources)
        try:
            self._define(call)
            if uncopied:
                self.variables.record(moment.fingerprints)
            capture = self._capture([*self.encoder.roots.values()], moment, inheritance)
        except Exception as error:
            self._roll_back(size, sources)
            if is_first or isinstance(error, Warning):
                raise
            # A new bundle for this call will raise the error if it recurs.
            return None
        bytes_max = min(_CHANGES_BYTES_MAX, _CHANGES_COPIED_BYTES_MAX // moment.expected_calls)
        fits = not capture.is_outdated and sum(len(data) for data in capture.changes) <= bytes_max
        return (item, capture) if fits or is_first else None

    def can_send(self, capture: Capture) -> bool:
        """Whether a call's code and values can be sent, if their own pickling methods may run."""
        values = (one.now.value for one in capture.variables if one.now.placeholders)
        has_code = not any(id(one) in self.job.substitutes for one in capture.definitions)
        return has_code and all(map(is_sendable, values))

    def _roll_back(self, size: int, sources: int) -> None:
        """Removes the code and pickles left by a failed `add`, and closes the bundle to new calls.

        Earlier calls may still be waiting to be sent, and they need the pickled data as it was.
        """
        self.job.output.seek(size)
        self.job.output.truncate()
        del self.job.sources[sources:]
        self._is_damaged = True

    def prelude(self, calls_max: int | None) -> str:
        """Returns the setup code that a donor runs before the user's code.

        Only pools without `local=True` use it.
        """
        code = self._session.prelude(calls_max)
        if not self._session.options.has_streams:
            code += worker_call("keep_generators", self._inherited_states)
        return code

    def update_code(self) -> None:
        if self._built_for != self.extent():
            self.code, self._built_for = self._module(self.job, ""), self.extent()
            self.libraries = self.job.requirements.libraries

    def extent(self) -> tuple[int, str]:
        """Returns a value that changes whenever the job gains pickled data or required packages."""
        return self.job.output.tell(), self.job.requirements.declaration()

    def _capture(
        self, roots: list[object], moment: Moment, inheritance: Inheritance | None
    ) -> Capture:
        names = self.job.namespaces
        looked_up = len(names.reached.get(None, ())) + names.released
        if (key := (self, looked_up, *map(id, roots))) in moment.captures:
            return moment.captures[key]
        bundle, base = moment.pinned or (None, self.initializer_capture)
        # A call may name variables that the map's function had not reached when it began.
        if bundle is not self or base.looked_up != looked_up:
            base = self.initializer_capture

        def capture(keeps_values: bool) -> Capture:
            while True:
                self.variables.record(moment.fingerprints)
                found = self.variables.capture(
                    roots, moment.fingerprints, keeps_values, base.visited
                )
                count = len(self.job.objects)
                changed, caches = found.changed(self.variables)
                if changed:
                    change = self._change(changed, caches, found.memo_names)
                    found.changes = [pickle_change(change, self.job, self._session)]
                    found.change_sources = [change]
                    self._finish([variable.now.value for variable in changed])
                # A changed value may lead to new code, with variables of its own.
                if len(self.job.objects) == count:
                    return found

        kept = inheritance and inheritance.capture((key, base), roots, lambda: capture(True))
        joined = base.joined(kept or capture(False))
        joined.looked_up = looked_up
        for name in moment.changed_settings[self]:
            joined.is_outdated |= not kept
            if inheritance and kept and name:
                inheritance.report(name, "changed", "Set it in the function")
        return moment.captures.setdefault(key, joined)

    def _change(
        self, changed: list[CapturedVariable], caches: Sequence[object], memo_names: frozenset[str]
    ) -> Change:
        unchanged = {key for one in changed for key in self.variables.unchanged_arrays(one.now)}
        for memo in (part for one in changed for part in one.written_parts(memo_names)):
            is_list = unchanged and type(memo) in (list, tuple)
            unchanged -= {id(one) for one in (memo if is_list else [memo])}
        views = {key: found for one in changed for key, found in one.now.views.items()}
        return Change(changed, caches, unchanged - tied_to_others(unchanged, views))

    def _pickle(
        self, job: JobPickler, function: object, items: Sequence[object], args: object
    ) -> None:
        self._modules_seen, job.local_limits = -1, self._session.local_limits
        # Each call brings its own seeds.
        job.dump([self._interpreter, Step("randomness", {}, None)])
        self.initializer_number = None
        if (start := self._initializer) is not None:
            self.initializer_number = job.number(functools.partial(start.function, *start.args))
            try:
                self._define(start)
            except Exception:
                # Unlike the pickler, an encoder can say which argument is at fault.
                encode_input(_ArgumentEncoder(job, self._session, ()), start.args, "initargs")
                raise
        self.items = [self._encode(self._first)]
        self._define(self._first)

    def _module(self, job: JobPickler, function: object) -> str:
        """Returns the job's source code, and records in `snapshot` what it was built from."""
        options, pickles, epilogue = self._session.options, job.output.getvalue(), ""
        # A library may log to the root's handlers too.
        if b"logging" in pickles or (job.is_passive and logging.root.handlers):
            epilogue = logging_code(job.is_passive, options.files.needs_layout)
        runner = worker_call("call_runner", self.initializer_number)
        epilogue += f"{self._filter_code()}run = {runner}"
        self.snapshot = CodeSnapshot(
            pickles,
            [without_comments(source) for source in job.sources],
            list(job.first_lines),
            job.requirements.declaration(),
            job.requirements.imports,
            frozenset(self._library_settings.sent.values()),
            self.initializer_number is not None,
            epilogue,
        )
        return super()._module(job, function) + epilogue

    def _encode(self, call: Invocation, uncopied: Collection[int] = ()) -> bytes:
        self.encoder = _ArgumentEncoder(self.job, self._session, uncopied)
        try:
            return self.encoder.encode(tuple(call))
        except UnsupportedValue as error:
            part = _CALL_PARTS.get(error.path.pop(), "") if error.path else "it"
            raise LullError(f"The call cannot be sent: {error.describe(part)}.") from None

    def _define(self, call: Invocation) -> None:
        job, function = self.job, call.function
        # A function that was already sent along with another must not change the job's code.
        if type(function) is types.FunctionType and id(function) not in job.visited:
            job.number(function)
            job.dump(job.entry_variable(function))
        self._finish([call])

    def _finish(self, values: list[object]) -> None:
        self.job.finish(values)
        if self._modules_seen != len(self.job.requirements.modules):
            self._modules_seen = len(self.job.requirements.modules)
            self._add_library_settings(self.job)
