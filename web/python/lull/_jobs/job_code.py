"""Decides whether a pool's running job can take calls that need new code, and what to send."""

from __future__ import annotations

import functools
from typing import Any, NamedTuple

from lull._base.errors import LullError
from lull._jobs.pieces import ItemPart, Piece
from lull._protocol.increments import OWN_CODE, CodeLoadError, Increment
from lull._protocol.revision import REVISION_CHECK
from lull._shipping.bundle import PICKLE_FILE
from lull._shipping.call_bundle import CallBundle, CodeSnapshot
from lull._shipping.local_packages import local_version
from lull._shipping.session import JobNeeds, Session
from lull._shipping.specifiers import canonical_name
from lull._transport.gateway import Gateway
from lull._values.msgpack import pack

# A donor copies all increments for each call. Beyond these limits, a new job costs less.
_INCREMENTS_MAX = 100
_INCREMENT_BYTES_MAX = 12 * 2**20
_COPIED_BYTES_MAX = 2**31
# Loading an increment, with its imports, counts towards the time of a call.
_CALL_MS_MIN = 5 * 60_000


class JobKey(NamedTuple):
    """The code and the settings that a job must have in order to run a batch of calls."""

    gateway: Gateway
    owner: object
    spec: dict[str, Any]
    code: CodeSnapshot
    context: object
    """Further values that must be equal for a pool to reuse a running job for new calls.

    They are the lines that Lull puts before the user's code, the `name` option, the time zone
    and the versions of the `shared=` files.
    """

    def setup(self) -> object:
        """Returns the settings that must be equal for a running job to accept new code.

        The packages are left out, because they are checked separately.
        """
        spec = {**self.spec, "code": None, "name": None, "packages": None}
        spec["shared"] = {
            path: file for path, file in spec["shared"].items() if path != PICKLE_FILE
        }
        return self.gateway, self.owner, spec, self.context, self.code.epilogue


class BundleCode(NamedTuple):
    """An immutable copy of the code and requirements collected so far for a pool's calls."""

    name: str
    text: str
    needs: JobNeeds
    snapshot: CodeSnapshot

    @staticmethod
    def of(bundle: CallBundle) -> BundleCode:
        return BundleCode(bundle.name, bundle.code, JobNeeds.of(bundle), bundle.snapshot)


def job_key(session: Session, prelude: str, code: BundleCode, owner: object) -> JobKey:
    """Returns the code and settings that a job needs in order to run a pool's next calls.

    The pool compares this key with a running job's to decide whether it can reuse that job. If it
    cannot, it submits a new job from the key's `spec`.

    This may download packages, so do not call it while holding a lock that calls need.
    """
    workspace = session.files.workspace
    text = REVISION_CHECK + prelude + code.text
    spec = session.spec(code.name, code.needs, text, workspace.files)
    # Enable checkpoints now, because a function that joins the job later cannot.
    if any(".checkpoint" in source for source in code.snapshot.sources):
        spec["checkpoints"] = True
    context = (
        prelude,
        session.options.forwarded.get("name"),
        session.options.time_zone,
        workspace.versions,
    )
    return JobKey(session.gateway, owner, spec, code.snapshot, context)


class JobCode:
    def __init__(self, key: JobKey, job_id: str) -> None:
        self._own = self._latest = key
        self._job_id = job_id
        self._increments: list[ItemPart] = [OWN_CODE]
        self._settings = key.code.library_settings
        self._copied_bytes = 0

    def is_current(self, key: JobKey) -> bool:
        return key == self._latest

    def can_run(self, key: JobKey, calls: int, is_idle: bool) -> bool:
        return self._increments_for(key, calls, is_idle) is not None

    def adopt(self, key: JobKey, calls: int, is_idle: bool) -> list[ItemPart] | None:
        """Updates a running job's code for new calls, and returns the code to send with each.

        Returns None, and changes nothing, if the calls need another job.
        """
        if (increments := self._increments_for(key, calls, is_idle)) is None:
            return None
        self._latest, self._increments = key, increments
        self._settings |= key.code.library_settings
        self._copied_bytes += calls * sum(len(one) for one in increments)
        return increments

    def _increments_for(self, key: JobKey, calls: int, is_idle: bool) -> list[ItemPart] | None:
        increments = self._increments if self.is_current(key) else self._changed_to(key, is_idle)
        if increments is None or increments == [OWN_CODE]:
            return increments
        size = sum(len(increment) for increment in increments)
        is_cheap = size <= _INCREMENT_BYTES_MAX and len(increments) <= _INCREMENTS_MAX
        is_cheap &= self._copied_bytes + calls * size <= _COPIED_BYTES_MAX
        return increments if is_cheap else None

    def _changed_to(self, key: JobKey, is_idle: bool) -> list[ItemPart] | None:
        own, latest, code = self._own.code, self._latest.code, key.code
        if not (self._takes_increments() and key.setup() == self._own.setup()):
            return None
        if not self._has_packages_for(key):
            return None
        if code.continues(latest):
            return [*self._increments, *_increment(code, latest)]
        # Donors discard the earlier functions and globals, but not what was done to libraries.
        if not is_idle or code.has_initializer or not self._settings <= code.library_settings:
            return None
        return [OWN_CODE, *_increment(code, own)] if code.continues(own) else _increment(code, None)

    def _takes_increments(self) -> bool:
        spec, gateway = self._own.spec, self._own.gateway
        # Results that donors must agree on cannot depend on what an interpreter has yet to load.
        is_checked = spec.get("redundancy", 2 if gateway.reports("hasStrangers") else 1) != 1
        return not is_checked and spec["limits"]["itemMs"] >= _CALL_MS_MIN

    def _has_packages_for(self, key: JobKey) -> bool:
        wheels, own = key.spec.get("packages", {}), self._own
        if not wheels.items() <= own.spec.get("packages", {}).items():
            return False
        try:
            # The job may have a library because another depends on it.
            return all(
                canonical_name((local_version(module) or (module,))[0]) in self._packages
                for module, _ in key.code.imports - own.code.imports
            )
        except LullError:
            return False

    @functools.cached_property
    def _packages(self) -> set[str]:
        source = self._own.gateway.request("GET", f"/jobs/{self._job_id}/source")
        return {canonical_name(wheel.partition("-")[0]) for wheel in source.get("packages", ())}


def is_load_failure(line: dict[str, Any]) -> bool:
    return bool(line.get("error", {}).get("name") == CodeLoadError.__name__)


def _increment(code: CodeSnapshot, earlier: CodeSnapshot | None) -> list[ItemPart]:
    """Serializes the code that a running job lacks, as a list of one element, or [] if none."""
    if code == earlier:
        return []
    # An increment is the code that has been added since `earlier`.
    increment = Increment(
        code.declaration,
        code.sources[len(earlier.sources) if earlier else 0 :],
        code.pickles[len(earlier.pickles) if earlier else 0 :],
        code.first_lines[len(earlier.first_lines) if earlier else 0 :],
    )
    return [Piece(pack(list(increment)))]
