"""Encodes each call when it is made, and builds the code of the job that runs them."""

from __future__ import annotations

import functools
import pathlib
import types
from collections.abc import Sequence
from typing import Any, Callable, NamedTuple

from lull._base.digests import digest_of
from lull._base.errors import LullError, warn
from lull._base.function_names import function_name
from lull._files.file_session import FileSession
from lull._options.unpickling import PICKLING_CODE
from lull._protocol.revision import revision_check
from lull._receiving.outcomes import OutcomeDecoder
from lull._shipping.analysis import global_names
from lull._shipping.bundle import Bundle, interpreter_settings
from lull._shipping.items import ItemEncoder
from lull._shipping.logging_config import export_logging
from lull._shipping.ordering import DEFINITION_TYPES
from lull._shipping.pickler import JobPickler
from lull._shipping.steps import Step
from lull._values.registry import Reduced, UnsupportedValue

_CALLS_REVISION = 5
_INCREMENTS_REVISION = 9
_CALL_PARTS = {"[0]": "function", "[1]": "args", "[2]": "kwargs"}


class Invocation(NamedTuple):
    function: Callable[..., Any]
    args: tuple[Any, ...]
    kwargs: dict[str, Any] | None
    """None for a chunk, whose `args` has a tuple for each call and whose result is a list."""

    @property
    def name(self) -> str:
        return function_name(self.function, "").strip("<>") or "call"


class PathOrigins:
    """A path travels with its file, so a donor must not be able to choose one."""

    def __init__(self, is_in_workspace: Callable[[pathlib.Path], bool]) -> None:
        self._is_in_workspace = is_in_workspace
        self.received: dict[int, pathlib.PurePath] = {}
        self._given: set[pathlib.PurePath] = set()

    def may_send_file(self, path: pathlib.Path) -> bool:
        if id(path) not in self.received:
            self._given.add(path)
        return path in self._given and not path.is_dir() and not self._is_in_workspace(path)


class _CallEncoder(ItemEncoder):
    """Each call gets copies of its arguments, as in a process pool."""

    def encode(self, value: Any) -> bytes:
        self.objects_seen = 0
        """In the last call, besides built-in scalars and containers. Its function is one."""
        return super().encode(value)

    def reduce(self, value: Any) -> Reduced | None:
        self.objects_seen += 1
        return super().reduce(value)

    def has_identity(self, value: Any) -> bool:
        return isinstance(value, DEFINITION_TYPES) or type(value) is object

    def check_generator(self, value: Any) -> None:
        pass


class CallSettings(NamedTuple):
    """What all calls of a pool have in common."""

    initializer: Invocation | None
    wheels: Sequence[str]
    files: FileSession
    paths: PathOrigins
    trusts_donors: Callable[[], bool] | None
    watches_arguments: bool
    """The script may expect threads, which share their arguments with it."""
    shares_memory_maps: bool
    """joblib and Dask pass a memory map on, whereas a process pool copies it."""
    is_stable: bool

    def prelude(self, has_pieces: bool) -> str:
        """Precedes a bundle's code. With `has_pieces`, calls may share data and bring code."""
        code = revision_check(_INCREMENTS_REVISION if has_pieces else _CALLS_REVISION)
        if has_pieces:
            # Donors who view the code should know that there may be more.
            code += "# Items may bring further functions, which run in the same sandbox.\n"
            code += '__import__("lull_worker").take_increments()\n'
        if self.files.is_strict:
            code += '__import__("lull_worker").refuse_programs()\n'
        if self.trusts_donors:
            code += PICKLING_CODE
        if self.is_stable:
            code += self.files.use_tracking_code()
        settings = self.files.recorder_settings()
        recorder = f'__import__("lull_worker").record_effects(**{settings!a})'
        return f"{code}_effects = {None if settings is None else recorder}\n"


class CodeVersion(NamedTuple):
    """A bundle at a time when it had all that a call needs."""

    digest: str
    libraries: tuple[str, ...]


class CodeSnapshot(NamedTuple):
    """What a bundle's code is made of."""

    pickles: bytes
    sources: list[str]
    first_lines: list[int]
    declaration: str
    imports: frozenset[tuple[str, bool]]
    library_settings: frozenset[str]
    has_initializer: bool
    epilogue: str

    def continues(self, earlier: CodeSnapshot) -> bool:
        return (
            self.pickles.startswith(earlier.pickles)
            and self.sources[: len(earlier.sources)] == earlier.sources
            and self.first_lines[: len(earlier.first_lines)] == earlier.first_lines
        )


class CallBundle(Bundle):
    """A bundle that grows. Each function and global is pickled once, when a call first needs it."""

    def __init__(self, first: Invocation, settings: CallSettings) -> None:
        self._first, self._settings = first, settings
        self.name = first.name
        self.is_damaged = False
        super().__init__(
            "", [], wheels=settings.wheels, files=settings.files, is_stable=settings.is_stable
        )
        self.decoder = OutcomeDecoder(self, settings.paths.received, settings.trusts_donors)
        self._built_for = self._contents()
        self._versions: dict[object, CodeVersion] = {}
        del self._first

    def add(self, call: Invocation) -> bytes | None:
        """None if it needs a new bundle, which also finds out what is wrong with it."""
        if self.is_damaged:
            return None
        item = self._encode(call)
        size, sources = self._job.output.tell(), len(self._job.sources)
        try:
            self._define(call)
        except Exception:
            # Earlier calls may not have been sent yet, and need the stream as it was.
            self._job.output.seek(size)
            self._job.output.truncate()
            del self._job.sources[sources:]
            self.is_damaged = True
            return None
        self._warn_of_reassignments()
        return item

    def version_for(self, call: Invocation) -> CodeVersion:
        """For the call that was added last."""
        job, settings = self._job, self._settings
        # Plain arguments need only their function. Its first version keeps their keys independent
        # of other functions, which may come sooner or later in another run.
        is_plain = isinstance(call.function, types.FunctionType) and self._encoder.objects_seen == 1
        is_closed = is_plain and not (job.introspects or job.namespaces.dynamic)
        key = call.function if is_closed else (self._contents(), len(self.files))
        if key not in self._versions:
            uses_logging = (
                settings.files.rules.needs_layout and "logging" in job.requirements.modules
            )
            digest = digest_of(
                self.digest(),
                self.initializer_number,
                settings.trusts_donors is not None,
                export_logging() if uses_logging else None,
            )
            self._versions[key] = CodeVersion(digest, tuple(job.requirements.libraries))
        return self._versions[key]

    def update_code(self) -> None:
        if self._built_for != self._contents():
            self.code, self._built_for = self._module(self._job, ""), self._contents()
            self.libraries = self._job.requirements.libraries

    def _contents(self) -> tuple[int, str]:
        return self._job.output.tell(), self._job.requirements.declaration()

    def _pickle(self, job: JobPickler, function: Any, items: Sequence[Any], args: Any) -> None:
        self._job = job
        self._encoder = _CallEncoder(job, self._settings.paths.may_send_file)
        self._encoder.shares_memory_maps = self._settings.shares_memory_maps
        self._scanned, self._modules_seen = 0, -1
        self._globals: dict[tuple[int, str], tuple[dict[str, Any], Any]] = {}
        # Streams follow from the job's own seed. Drawing one here would advance the user's numbers.
        job.dump([interpreter_settings(), Step("randomness", {}, None)])
        self.initializer_number = None
        if (start := self._settings.initializer) is not None:
            self.initializer_number = job.number(functools.partial(start.function, *start.args))
            self._define(start)
        self.items = [self._encode(self._first)]
        self._define(self._first)

    def _module(self, job: JobPickler, function: Any) -> str:
        """Also takes the `snapshot` of that code."""
        arguments = f"{self.initializer_number}, _effects, {self._settings.watches_arguments}"
        runner = f'__import__("lull_worker").call_runner({arguments})'
        pickles, epilogue = job.output.getvalue(), ""
        if self._settings.files.rules.needs_layout and b"logging" in pickles:
            epilogue = f'__import__("logging.config").config.dictConfig({export_logging()!a})\n'
        epilogue += f"{self._filter_code()}run = {runner}\n"
        self.snapshot = CodeSnapshot(
            pickles,
            list(job.sources),
            list(job.first_lines),
            job.requirements.declaration(),
            job.requirements.imports,
            frozenset(self._library_settings),
            self.initializer_number is not None,
            epilogue,
        )
        return super()._module(job, function) + epilogue

    def _encode(self, call: Invocation) -> bytes:
        try:
            return self._encoder.encode(tuple(call))
        except UnsupportedValue as error:
            part = _CALL_PARTS.get(error.path.pop(), "") if error.path else "it"
            raise LullError(f"The call cannot be sent: {error.describe(part)}.") from None

    def _define(self, call: Invocation) -> None:
        job, function = self._job, call.function
        # One that another has brought along must not change the code.
        if isinstance(function, types.FunctionType) and id(function) not in job.visited:
            job.number(function)
            job.dump(job.entry_variable(function))
        job.finish([call])
        if self._modules_seen != len(job.requirements.modules):
            self._modules_seen = len(job.requirements.modules)
            self._add_library_settings(job)
        for number in range(self._scanned, len(job.objects)):
            if isinstance(defined := job.objects[number], types.FunctionType):
                self._watch_globals(defined)
        self._scanned = len(job.objects)

    def _watch_globals(self, function: types.FunctionType) -> None:
        variables = function.__globals__
        for name in global_names(function.__code__):
            if name in variables and self._job.namespaces.is_bound(variables, name):
                self._globals.setdefault((id(variables), name), (variables, variables[name]))

    def _warn_of_reassignments(self) -> None:
        for key, (variables, sent) in self._globals.items():
            now = variables.get(key[1], sent)
            if now is not sent:
                self._globals[key] = variables, now
                warn(
                    f"{key[1]} was reassigned, but donors keep the value that it had at the first "
                    "call, as a process pool does. Pass it as an argument, or use a new executor."
                )
