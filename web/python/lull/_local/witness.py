"""A fork that runs no calls, and so keeps the variables that a pool's processes started with.

Donors get a variable only when a call first needs it. The script may have changed it by then.
"""

from __future__ import annotations

import functools
import pickle
from typing import Any

from lull._base.digests import digest_of
from lull._base.errors import LullError, held_warnings
from lull._jobs.request import Prepared
from lull._local.messages import Assignment, Scope
from lull._local.pickles import dump_local
from lull._local.processes import Crew, start_child
from lull._shipping.call_bundle import Invocation
from lull._shipping.captures import Capture, SentVariables
from lull._shipping.pickler import JobPickler


class Witness:
    def __init__(self, context: Any, initializer: Invocation | None) -> None:
        self._initializer = initializer
        self.crew = Crew(functools.partial(start_child, context, None, {0: initializer}, True), 1)
        self._originals: dict[bytes, dict[str, set[str]]] = {}

    def verify(self, scope: Scope, roots: list[Any], prepared: Prepared) -> None:
        if scope.roots not in self._originals:
            arguments = roots, self._initializer, prepared.bundle.job.is_stable
            numbers = {id(self._initializer): 0}
            call = dump_local((_original_digests, arguments, {}), numbers)
            process = self.crew.take()
            try:
                reply = process.run(Assignment(call, None, scope), lambda _: None)
            finally:
                self.crew.give_back(process)
            if reply.traceback:
                raise LullError("The variables of the pool's processes cannot be read.")
            self._originals[scope.roots] = pickle.loads(reply.outcome)
        for name, digests in _digests_by_name(prepared.capture).items():
            if not digests <= self._originals[scope.roots].get(name, digests):
                raise LullError(f"{name} has changed since the pool's processes started.")


def _original_digests(
    roots: list[Any], initializer: Invocation | None, is_stable: bool
) -> dict[str, set[str]]:
    variables = SentVariables(job := JobPickler((), is_stable))
    roots = variables.fingerprint([roots, initializer and initializer[:2]]).references
    with held_warnings([]):
        for root in roots:
            job.number(root)
        job.finish([])
    return _digests_by_name(variables.capture(roots, {}, keeps_values=True))


def _digests_by_name(capture: Capture) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {}
    for variable in capture.variables:
        names = [getattr(one, "__name__", "") for one in variable.seen.references]
        found.setdefault(variable.slot.name, set()).add(digest_of(variable.seen.digest, names))
    return found
