"""Parses the options of `lull.map` and all pools, so no other code sees the raw dictionary."""

from __future__ import annotations

import functools
import inspect
import operator
import os
import re
from typing import Any

from lull._base.errors import LullError
from lull._base.local_time import UTC_RULES, local_rules
from lull._base.unknown_names import notice_near_misses, unknown_name_message
from lull._options.file_rules import FILE_OPTIONS, FileRules
from lull._options.front_ends import LOCAL_MAP, FrontEnd
from lull._options.generated import POOL_JOB_OPTIONS, SCHEDULING_OPTIONS, TABLE_OPTIONS

_RUN_OPTIONS = (
    *FILE_OPTIONS,
    "cross_check",
    "local",
    "processes",
    "progress",
    "resume",
    "unpickle",
)
POOL_OPTIONS = (*POOL_JOB_OPTIONS, *_RUN_OPTIONS, "streams")
# The gateway refuses all unknown options, but cannot suggest these, which it never sees.
_CLIENT_OPTIONS = (*TABLE_OPTIONS, *_RUN_OPTIONS, "return_exceptions")
# Local workers have no time limit. This is the most that a job allows.
_CALL_MS_DEFAULT = 24 * 3_600_000


class Options:
    """The validated options of one pool or map.

    `owner` is the class that received the options, such as `Pool`. The error for a misspelt option
    may suggest one of that class's parameters too.
    """

    is_launched = False
    """Whether the options come from the flags of `python -m lull`."""

    def __init__(self, front_end: FrontEnd, raw: dict[str, Any], owner: type | None = None) -> None:
        _refuse_unknown_names(front_end, raw, owner)
        self.front_end = front_end
        self.is_local: bool = raw.get("local", False)
        self.processes: int | None = raw.get("processes")
        files = {"outputs": (), **raw} if front_end.implies_outputs or self.is_local else raw
        # A call that would see other files on a donor can run here instead.
        self.files = FileRules({**files, "strict": True} if self.is_local else files)
        self.table = {name: raw[name] for name in TABLE_OPTIONS if name in raw}
        self.args: object = raw.get("args")
        self.packages, self.accepted_versions = _split_packages(raw.get("packages", ()))
        """The wheels in `packages=`, and its requirements, such as "pandas==3.*"."""
        self.resume: str | os.PathLike[str] | None = raw.get("resume")
        self.names_inputs = "shared" in raw
        """Whether `resume=` may take the shared files for all input that it cannot watch."""
        self.seed = None if raw.get("seed") is None else str(raw["seed"])
        self.has_streams: bool = raw.get("streams", True)
        """Whether Lull reseeds the random generators for each call. This is `streams=`."""
        self.has_chosen_streams = "streams" in raw or self.seed is not None
        """Whether a seeded generator with two readings may be used, as one in a `partial`."""
        self.unpickles = bool(raw.get("unpickle"))
        self.has_bar = bool(raw.get("progress"))
        self.shows_links = self.has_bar or raw.get("progress") is None
        # Unlike outputs=, this is not strict by default: the check runs the function on this
        # machine, so the user must ask for it.
        self.cross_checks: bool = raw.get("cross_check", bool(raw.get("strict")))
        self.verifies_donors: bool = raw.get("cross_check", True)
        """Whether a pool with `local=True` compares a sample of donors' results with its own.

        The check is on by default, because without donors this machine would run those calls too.
        """
        own = (*_CLIENT_OPTIONS, "args", "packages", "shared", "streams")
        self.forwarded = {name: value for name, value in raw.items() if name not in own}
        """The options of the job itself, which are passed on to Lull's JavaScript client.

        They are validated there.
        """
        self.limits: dict[str, int] = raw.get("limits") or {}
        if front_end.is_pool:
            self.forwarded["limits"] = {"itemMs": _CALL_MS_DEFAULT, **self.limits}
            # A job derives seeds from each item's index, which depends on how calls are batched.
            self.forwarded.pop("seed", None)
        self.semantics = sorted(p for p in self.forwarded.items() if p[0] not in SCHEDULING_OPTIONS)
        """The job's options that may change a result, as pairs of a name and a value."""
        if not self.has_streams:
            self.semantics.append(("streams", False))
        self.time_zone = local_rules()
        if self.time_zone != UTC_RULES:
            self.semantics.append(("time_zone", self.time_zone))
        self._validate()

    @property
    def is_explicit(self) -> bool:
        """Whether the user opted in to Lull's behavior for a local pool, rather than the standard.

        It is True for `local=True`, and for `python -m lull` with `--seed` or `--resume`. The pool
        then recovers from crashed workers, forwards their printed text, and cancels its calls on
        Ctrl-C.
        """
        return self.has_streams or not self.is_launched

    @functools.cached_property
    def donor_view(self) -> str:
        """A key that is equal for two pools if donors would run their calls the same way."""
        files = self.files.shared, self.files.outputs, self.files.mirrors
        wheels = list(self.packages) if isinstance(self.packages, dict) else self.packages
        return ascii(
            [files, self.semantics, self.limits, self.unpickles, wheels, self.accepted_versions]
        )

    def for_worker(self) -> Options:
        """Returns the options that a local worker process needs to prepare calls for donors."""
        # They name no shared or output files, so the worker need not read or list any.
        raw = {"local": True, "mirror": self.files.mirrors, "streams": self.has_streams}
        return Options(self.front_end, raw)

    def _validate(self) -> None:
        reduces, redundancy = "reduce" in self.forwarded, self.forwarded.get("redundancy", 1)
        if not isinstance(self.cross_checks, bool):
            raise LullError("cross_check= must be True or False.")
        self._validate_local()
        self._validate_streams()
        if self.resume == "" or not isinstance(self.resume, (str, os.PathLike, type(None))):
            raise LullError('resume= takes the path of a folder, such as resume="progress".')
        if self.resume and (reduces or self.forwarded.get("open")):
            raise LullError("A job with resume= cannot be open or have a reduce step.")
        if self.unpickles and (reduces or self.files.is_checked):
            raise LullError("Pickles cannot be compared or reduced: omit redundancy= and reduce=.")
        if self.front_end.is_pool and not isinstance(redundancy, int) and redundancy != "audited":
            # The other checks may hold results back until the job ends.
            raise LullError('Here, redundancy= must be a number or "audited".')

    def _validate_streams(self) -> None:
        if not isinstance(self.has_streams, bool):
            raise LullError("streams= must be True or False.")
        if not self.has_streams and self.seed is not None:
            raise LullError("seed= gives each call its own streams, so omit it or streams=False.")
        if not self.has_streams and self.is_local and self.resume:
            # A saved call is skipped, so a generator that went on from call to call would repeat.
            raise LullError("With local=True, resume= needs streams, so omit streams=False.")
        if not self.has_streams and not self.front_end.is_pool:
            raise LullError("streams=False is for pools, and for lull.map with local=True.")

    def _validate_local(self) -> None:
        if not isinstance(self.is_local, bool):
            raise LullError("local= must be True or False. processes= says how many.")
        if self.processes is not None and operator.index(self.processes) < 1:
            raise LullError("processes= must be at least 1.")
        if self.is_local and not self.front_end.is_pool:
            raise LullError("local=True is for lull.map and pools.")
        if self.is_local and isinstance(self.files.shared, dict):
            raise LullError("With local=True, shared= takes paths, since calls open them here too.")


def _split_packages(packages: Any) -> tuple[object, list[str]]:
    if isinstance(packages, dict):
        return packages, []
    entries: list[Any] = [packages] if isinstance(packages, (str, os.PathLike)) else [*packages]
    requirements = [*filter(is_requirement, entries)]
    return [one for one in entries if one not in requirements], requirements


def is_requirement(entry: object) -> bool:
    """Whether an entry of `packages=` accepts a version of the site's, instead of naming a file."""
    return isinstance(entry, str) and re.match(r"[\w.-]+ *[=~>]=", entry) is not None


def _refuse_unknown_names(front_end: FrontEnd, raw: dict[str, Any], owner: type | None) -> None:
    if not front_end.is_pool:
        return notice_near_misses(raw, _CLIENT_OPTIONS, "option", _CLIENT_OPTIONS)
    of_map = ("args", *TABLE_OPTIONS) if front_end is LOCAL_MAP else ()
    for name in raw.keys() - {*POOL_OPTIONS, *of_map}:
        parameters = inspect.signature(owner).parameters.values() if owner else ()
        own = [each.name for each in parameters if each.kind != each.VAR_KEYWORD]
        raise LullError(unknown_name_message(name, [*own, *POOL_OPTIONS]))
