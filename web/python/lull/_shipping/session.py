"""Holds what all calls of one pool or map have in common, and describes the job to submit."""

from __future__ import annotations

import functools
import os
import pathlib
from typing import Any, NamedTuple

from lull._base.errors import LullError
from lull._files.file_session import FileSession
from lull._files.shared_files import expand_folders, files_by_name
from lull._options.options import Options
from lull._protocol.guard_rules import Counterpart, GuardRules
from lull._protocol.library_versions import withheld_files
from lull._protocol.revision import worker_call
from lull._shipping.bundle import LOCAL_REMEDY, Bundle
from lull._shipping.local_limits import LocalLimits
from lull._shipping.package_choice import (
    compiled_uses,
    is_unavailable,
    local_wheels,
    version_refusals,
)
from lull._shipping.requirements import without_libraries
from lull._shipping.site_index import SiteIndex
from lull._transport.gateway import Gateway


class JobNeeds(NamedTuple):
    """The libraries and the files that a job's code needs so far."""

    libraries: tuple[str, ...]
    certain: frozenset[str]
    """The libraries that the job's calls are sure to use."""
    uncertain: set[str]
    """The libraries that the job's code imports, but that its calls may never use."""
    files: dict[str, bytes]
    imported: tuple[str, ...]
    """The dotted names of the modules that the job imports, in its source or through pickles."""

    @staticmethod
    def of(bundle: Bundle) -> JobNeeds:
        found = bundle.job.requirements
        required = {library for library, is_optional in found.imports if not is_optional}
        libraries, uncertain = tuple(bundle.libraries), required - found.certain
        return JobNeeds(
            libraries,
            frozenset(found.certain),
            uncertain,
            dict(bundle.files),
            tuple(found.imported),
        )


class Session:
    """The options, files and packages of one pool or map, and its connection to Lull."""

    def __init__(self, options: Options, gateway: Gateway) -> None:
        self.options, self.gateway = options, gateway
        self.trusts_donors = gateway.is_private if options.unpickles else None
        """A function that tells whether the network is private. It is None unless `unpickle=True`.

        It is called again for each result, because the helper process that connects the script to
        the network may have been replaced by one on another network.
        """
        if not options.is_local:
            self.check_trust()
        self.local_limits: LocalLimits | None = None
        self.is_for_donors = not options.is_local
        """With `local=True`, the script prepares code for its workers, and they for donors."""
        self.packages = files_by_name(options.packages)
        if options.front_end.is_pool:
            # The contents of the packages decide whether an earlier job can be reused.
            self.packages = {
                name: file if isinstance(file, bytes) else pathlib.Path(file).read_bytes()
                for name, file in expand_folders(self.packages).items()
            }
        self.wheel_names = [os.path.basename(name) for name in self.packages]
        self._is_unavailable: dict[str, bool] = {}
        self._wheels: dict[object, dict[str, Any]] = {}
        self._refusals: dict[object, dict[str, str]] = {}

    @functools.cached_property
    def files(self) -> FileSession:
        """The `shared=` and `outputs=` files of the pool or map, which are listed on first use."""
        return FileSession(self.options.files)

    def check_trust(self) -> None:
        self.options.files.gateway = self.gateway
        if self.options.unpickles and not self.gateway.is_private():
            raise LullError(
                "unpickle=True lets donors run code on this machine, so it works only on your own "
                "cores or in a private network. Set LULL_URL to an invite link.",
                "refused",
            )

    def wheels_for(self, libraries: tuple[str, ...], code: str = "") -> dict[str, Any]:
        """Returns the wheels to send: those in `packages=`, and local ones for `libraries`."""
        uses = compiled_uses(libraries, code)
        if (key := (libraries, uses)) not in self._wheels:
            local = local_wheels(libraries, self.wheel_names, self._site, uses) if libraries else {}
            self._wheels[key] = {**self.packages, **local}
        return self._wheels[key]

    def result_code(self) -> str:
        """Returns the setup code that tells donors what to return besides each call's value.

        For example, `resume=` needs to know which random generators a call used. With
        `unpickle=True`, the code also tells donors to pickle their results.
        """
        code = worker_call("pickle_results") if self.trusts_donors else ""
        if self.options.resume:
            if self.files.workspace.outputs:
                code += worker_call("track_uses", self.options.files.is_checked)
            # An import may draw random numbers, so donors whose results are compared would differ.
            if not self.options.files.is_checked:
                code += worker_call("track_draws")
        return code

    def guard(self, counterpart: Counterpart, keeps_items: bool = True) -> str:
        """Returns the line that has donors refuse a call that would go otherwise here."""
        options = self.options
        if not options.files.is_strict:
            return ""
        has_folders = options.files.shared and not options.files.needs_layout
        layout = (
            self.files.workspace.layout if has_folders and not options.front_end.is_pool else None
        )
        rules = GuardRules(counterpart, keeps_items, LOCAL_REMEDY, layout)
        return f"\n{rules.declaration()}"

    def prelude(self, calls_max: int | None = None) -> str:
        """Returns the source that sets up a donor for a pool's job, before the user's code."""
        # Donors who view the code should know that there may be more.
        code = "# Items may bring further functions, which run in the same sandbox.\n"
        code += worker_call("take_contexts") + self.result_code()
        if calls_max is not None:
            code += f"_calls_max = {calls_max:d}\n"
        code += self.guard(
            "local worker" if self.options.is_local else self.options.front_end.counterpart
        )
        return code + worker_call("record_effects", **self.files.recorder_settings())

    def spec(self, name: str, needs: JobNeeds, code: str, shared: dict[str, Any]) -> dict[str, Any]:
        """Returns the description of a job to submit: code, packages and files, but no input."""
        names = " ".join((code, *needs.imported))
        refusals = self._version_refusals(needs.libraries, compiled_uses(needs.libraries, names))
        if used := refusals.keys() & needs.certain:
            raise LullError(refusals[min(used)], "refused")
        wheels, uncertain = self.wheels_for(needs.libraries, names), needs.uncertain
        for library in uncertain - self._is_unavailable.keys():
            self._is_unavailable[library] = is_unavailable(library, wheels, self._site)
        missing = sorted(filter(self._is_unavailable.get, uncertain))
        spec = {"name": name, "runtime": "python", **self.options.forwarded}
        spec["code"] = without_libraries(code, missing)
        spec["code"] += f"\n_lull_time_zone = {self.options.time_zone}\n"
        if wheels:
            spec["packages"] = wheels
        return {**spec, "shared": {**needs.files, **withheld_files(refusals), **shared}}

    def _version_refusals(self, libraries: tuple[str, ...], uses: frozenset[str]) -> dict[str, str]:
        if libraries and (libraries, uses) not in self._refusals:
            self._refusals[libraries, uses] = version_refusals(
                libraries, self.wheel_names, self._site, uses, self.options.accepted_versions
            )
        return self._refusals.get((libraries, uses), {})

    @functools.cached_property
    def _site(self) -> SiteIndex:
        (index := _site_index_of(self.gateway)).forget_missing()
        return index


@functools.cache
def _site_index_of(gateway: Gateway) -> SiteIndex:
    return SiteIndex(
        gateway.request("GET", "/python-packages"),
        lambda name: gateway.request("GET", f"/python-packages/{name}/requirements"),
    )
