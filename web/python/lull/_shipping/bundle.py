"""Turns a function and its items into a job's code, shared files and encoded input."""

from __future__ import annotations

import base64
import decimal
import hashlib
import inspect
import sys
from collections.abc import Sequence
from typing import Any, Callable, NamedTuple

from lull._base.digests import digest_of, files_digest
from lull._base.errors import LullError
from lull._files.file_session import FileSession
from lull._protocol.caller_platform import PLATFORM_FILE, platform_files
from lull._protocol.warning_filters import export_filters
from lull._shipping.analysis import imported_modules
from lull._shipping.captures import SentVariables
from lull._shipping.items import ItemEncoder
from lull._shipping.library_settings import LibrarySettings
from lull._shipping.logging_config import export_logging, logging_code
from lull._shipping.map_seeds import MapSeeds
from lull._shipping.ordering import Variable
from lull._shipping.pickler import JobPickler
from lull._shipping.preloads import preload_declaration
from lull._shipping.source import without_comments
from lull._shipping.steps import Step
from lull._values.registry import UnsupportedValue

_INLINE_BYTES_MAX = 32 * 1024
LOCAL_REMEDY = "With local=True, lull.map and pools run such calls on your own machine."
PICKLE_FILE = ".lull/function.pickle"
WARNING_FILTERS = "A warning filter"


class JobContents(NamedTuple):
    """A job's pickled function (`data`), with the sources and module names needed to load it.

    A local subprocess loads the job from these, to recompute a sample of its items as a check.
    """

    data: bytes
    sources: list[str]
    first_lines: list[int]
    file_names: list[str]
    modules: list[str]


# Journals that `resume=` has already written have keys which include this text.
_KEY_SALT = """\
if getattr(__import__("lull_worker"), "REVISION", 1) < {}:
    raise RuntimeError("This donor's Lull is too old for this job. Update the site or reload it.")
"""


class Bundle:
    """A function and its items, converted into the code, files and input that donors receive.

    `function` may also be a module's source text. With `is_stable`, which `resume=` needs, the same
    code and values have the same `digest` in every run.
    """

    def __init__(
        self,
        function: Callable[..., Any] | str,
        items: Sequence[Any],
        args: Any = None,
        wheels: Sequence[str] = (),
        seeded: bool = False,
        files: FileSession | None = None,
        is_stable: bool = False,
        is_passive: bool = False,
        is_for_donors: bool = True,
    ) -> None:
        self._has_own_wheels = bool(wheels)
        self.may_send_file = lambda path: bool(files and files.attaches(path))
        self.filters = export_filters()
        self._interpreter = interpreter_settings()
        is_shared = files.workspace.shares if files else lambda _: False
        self.job = job = JobPickler(
            wheels, is_stable, is_passive, is_shared if is_for_donors else None
        )
        self._library_settings = LibrarySettings(job)
        self.variables = SentVariables(job)
        job.namespaces.mirrors_folders = files is not None and files.rules.mirrors
        job.requirements.files.update(platform_files(job.namespaces.mirrors_folders))
        try:
            self._pickle(job, function, items, args)
        except (LullError, Warning, OSError):
            raise
        except Exception as error:
            raise LullError(_refusal(job.order.trail, error)) from None
        self.seeds = MapSeeds(job)
        if not isinstance(function, str):
            job.dump([self._interpreter, self.seeds.draw(seeded)])
            self._add_library_settings(job)
        self.initial_digest = self.digest() if is_stable else ""
        if not (seeded or isinstance(function, str)):
            self.seeds.add_unnamed(function)
        self.uses_index = seeded or isinstance(function, str) or needs_task(function)
        """Whether a result may depend on its item's index, as when the function takes a `task`.

        Random numbers that come from `self.seeds` are not considered here.
        """
        self.files = job.requirements.files
        self.objects = job.objects
        self.file_aliases = job.file_aliases
        self.code = self._module(job, function)
        if function and "logging" in job.requirements.modules:
            self.code += logging_code(False, bool(files and files.rules.needs_layout))
        self.libraries = job.requirements.libraries
        if isinstance(function, str):
            names = imported_modules(function)
            self.libraries += ["tzdata" if name == "zoneinfo" else name for name in names]
        self.local_function, self.local_args = function, args

    @property
    def obstacle(self) -> str:
        """A sentence about why no call of this code can be trusted on donors, or ""."""
        return next(iter([*self.job.namespaces.obstacles, *self._library_settings.obstacles()]), "")

    def refuse_obstacle(self) -> None:
        if self.obstacle:
            raise LullError(f"{self.obstacle} {LOCAL_REMEDY}", "refused")

    def digest(self) -> str:
        """Returns a hash of the job's code and of the values that the code has captured so far."""
        job = self.job
        streams = job.output.getvalue(), "".join(ascii(text) for text in job.sources).encode()
        digests = [hashlib.sha256(stream).digest() for stream in streams]
        salt = _KEY_SALT.format(9 if PLATFORM_FILE in job.requirements.files else 7)
        declaration = job.requirements.declaration() + salt
        return digest_of(digest_of(*digests, declaration, self._files_digest()), self.filters)

    def settings_digest(self) -> str:
        """Returns a hash of the job's settings, so that `resume=` notices when they change.

        It includes the settings of Python and of libraries, and the modules and files sent whole.
        """
        job, (_, context, *limits) = self.job, self._interpreter.call
        (context := context.copy()).clear_flags()
        logs = job.namespaces.mirrors_folders and "logging" in job.requirements.modules
        libraries = sorted(set(self._library_settings.sent.values()))
        settings = context, limits, self.filters, libraries, logs and export_logging()
        return digest_of(
            self.variables.fingerprint(settings).digest, job.module_sources(), self._files_digest()
        )

    def sent_settings(self) -> dict[str, tuple[object, Step]]:
        """Maps the name of each setting that the job sends to its value, and the step that sets it.

        Only a local worker's loader knows the step for warning filters.
        """
        values = _settings_by_name(self._interpreter, self.filters)
        steps = dict.fromkeys(filter(None, values), self._interpreter)
        steps[WARNING_FILTERS] = Step("warning_filters", self.filters)
        libraries = self._library_settings.sent_steps.items()
        return {
            **{name: (values[name], step) for name, step in steps.items()},
            **{target: (repr(step.call), step) for target, step in libraries},
        }

    def unsent_settings(self) -> list[Any]:
        return self._library_settings.unsent()

    def changed_settings(self) -> list[str]:
        """Returns the names of Python's and libraries' settings that changed after being sent."""
        sent = _settings_by_name(self._interpreter, self.filters)
        now = _settings_by_name(interpreter_settings(), export_filters())
        libraries = [f"The setting of {target}" for target in self._library_settings.changed()]
        return [name for name in now if now[name] != sent[name]] + libraries

    def _files_digest(self) -> str:
        files = self.job.requirements.files
        return files_digest({name: files[name] for name in files if name != PICKLE_FILE})

    def _pickle(self, job: JobPickler, function: Any, items: Sequence[Any], args: Any) -> None:
        if not isinstance(function, str):
            job.dump(Step("entry", job.entry_variable(function), needs_task(function)))
        encoder = ItemEncoder(job, self.may_send_file)
        self.args = encode_input(encoder, args, "args")
        job.generators += encoder.generators.values()
        self.items = [encode_input(encoder, item, f"items[{at}]") for at, item in enumerate(items)]
        job.finish([items, args])

    def _add_library_settings(self, job: JobPickler) -> None:
        if steps := self._library_settings.steps():
            job.dump(steps)

    def _module(self, job: JobPickler, function: Any) -> str:
        """Returns the text of the module that donors run to load the job.

        The sources of functions stay readable, since donors may want to inspect what they run.
        """
        data = job.output.getvalue()
        text = function if isinstance(function, str) else ""
        modules = [*job.requirements.modules | imported_modules(text)]
        sources_and_places = [*job.sources], [*job.first_lines], [*job.file_aliases.values()]
        self.contents = JobContents(data, *sources_and_places, modules)
        if len(data) > _INLINE_BYTES_MAX:
            self.files[PICKLE_FILE] = data
            state = f'file="{PICKLE_FILE}"'
        else:
            state = f'data="""\n{base64.encodebytes(data).decode()}"""'
        if job.first_lines:
            state += f", lines={job.first_lines}"
        sources = "".join(
            f'"""\n{_escaped(without_comments(source))}\n""",\n' for source in job.sources
        )
        load = f'__import__("lull_worker").load([\n{sources}], {state})\n'
        declaration = job.requirements.declaration()
        # Preloading libraries is unsafe if a module's text must run before any import, if a wheel
        # may replace one of the site's packages, or if imports could add to the script's warning
        # filters.
        if not (text or self._has_own_wheels or self.filters):
            declaration += preload_declaration(job.requirements.imported, job.sources)
        if not isinstance(function, str):
            return f"{declaration}run = {load}{self._filter_code()}"
        return "\n".join(part for part in (function, declaration, load if data else "") if part)

    def _filter_code(self) -> str:
        code = f'__import__("lull_worker").import_filters({self.filters!a})\n'
        return code if self.filters else ""


def _escaped(source: str) -> str:
    return source.replace("\\", "\\\\").replace('"""', '\\"\\"\\"')


def encode_input(encoder: ItemEncoder, value: Any, name: str) -> bytes:
    try:
        return encoder.encode(value)
    except UnsupportedValue as error:
        raise LullError(f"The input cannot be sent: {error.describe(name)}.") from None


def _refusal(trail: list[Variable], error: Exception) -> str:
    path = " -> ".join(list(dict.fromkeys(variable.name for variable in trail))[-6:]) or "a value"
    if isinstance(error, UnsupportedValue):
        return f"The function cannot be sent: {path} {error.reason}."
    return f"The function cannot be sent: {path} cannot be serialized ({error})."


def needs_task(function: Callable[..., Any]) -> bool:
    """Whether the function must be called with the task as a second argument, after the item."""
    if not callable(function):
        raise LullError(f"Expected a function or a module's text, not {type(function).__name__}.")
    required = _required_parameters(function, follow_wrapped=False)
    if len(required) > 2:
        raise LullError(
            f"The function has {len(required)} required parameters, but is called with an item "
            "and optionally the task. Bind the others with functools.partial."
        )
    # Behind a wrapper that takes *args, a second parameter may be one that the wrapper supplies.
    wrapped = [] if required else _required_parameters(function, follow_wrapped=True)
    return len(required) == 2 or wrapped[1:] == ["task"]


def _required_parameters(function: Callable[..., Any], follow_wrapped: bool) -> list[str]:
    try:
        parameters = inspect.signature(function, follow_wrapped=follow_wrapped).parameters.values()
    except (ValueError, TypeError):
        return []
    return [p.name for p in parameters if p.default is p.empty and p.kind < p.VAR_POSITIONAL]


def interpreter_settings() -> Step:
    digits = getattr(sys, "get_int_max_str_digits", int)()
    return Step("interpreter", decimal.getcontext().copy(), sys.getrecursionlimit(), digits)


def _settings_by_name(interpreter: Step, filters: list[tuple[Any, ...]]) -> dict[str, object]:
    _, context, recursion_limit, digits = interpreter.call
    (context := context.copy()).clear_flags()
    return {
        "The decimal context": repr(context),
        "The recursion limit": recursion_limit,
        "The limit on an integer's digits": digits,
        WARNING_FILTERS: [one for one in filters if one[0] == "error"],
        # Imports often add other filters, so this entry has no name to show in a warning.
        "": filters,
    }
