"""Tracks what the patched workers of a pool with `local=True` have, and prepares their start."""

from __future__ import annotations

import contextlib
import threading
import types
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.errors import held_warnings
from lull._jobs.call_encoder import CallEncoder
from lull._local.code_updates import NOTHING_LOADED, Loaded, code_update
from lull._local.messages import CodeUpdate
from lull._local.origin import OriginDigests, OriginMatcher
from lull._local.origin_probe import probe_origin
from lull._local.patch import Patch
from lull._local.worker_start import WorkerStart
from lull._shipping.call_bundle import CallBundle, Invocation
from lull._shipping.captures import assigned_globals
from lull._shipping.session import Session
from lull._traces.variables import global_variable

_ORIGIN_POLL_SECONDS = 0.1


class PatchedWorkers:
    """Knows the variables that a pool's workers have started with, and what they were sent.

    Each worker reports its variables when it starts. In return it gets what the initializer needs,
    so that the initializer runs once, at once, and with the script's values.
    """

    def __init__(self, encoder: CallEncoder, session: Session) -> None:
        self._encoder, self._session = encoder, session
        self._digests: OriginDigests = set()
        self._has_digests, self._has_started = threading.Event(), threading.Event()
        self.has_failed_start: Callable[[], bool | None] = bool
        self._known: tuple[OriginMatcher, Patch] | None = None
        self._start: tuple[CodeUpdate | None, Loaded] = None, NOTHING_LOADED
        self.lack_initializer = False
        """Whether the initializer could not be sent, so that workers need a copy of the code."""

    @property
    def has_started(self) -> bool:
        return self._has_started.is_set()

    @property
    def patch(self) -> Patch:
        return self._wait_for_origin()[1]

    @contextlib.contextmanager
    def starting(self, start: WorkerStart, has_name: bool, pickler: Any) -> Iterator[WorkerStart]:
        """Wraps the start of the first workers, and then sends them what the initializer needs.

        The `with` statement's value is `start`, adapted to how workers get the initializer.
        `has_name` says that the pool's `pickler` can name it.
        """
        try:
            bundle = self._bundle_initializer() if self._encoder.initializer else None
            is_named = bool(start.origin) or (
                has_name and not (bundle and not bundle.job.substitutes)
            )
            self.lack_initializer = bool(self._encoder.initializer) and not is_named
            if not is_named:
                start = start._replace(initializer=None, initargs=())
            elif not start.origin and (bundle or type(start.initializer) is types.FunctionType):
                # Other callables may hold a queue, which can only be pickled with the process.
                start = start._replace(initializer=bytes(pickler.dumps(start.initializer)))
            yield start
            if bundle:
                number = (patch := self.patch).add_initializer(bundle, sends_call=not is_named)
                update, loaded = code_update(patch, NOTHING_LOADED)
                self._start = update._replace(initializer=number), loaded
                self.lack_initializer &= number is None
        finally:
            self._has_started.set()

    def greet(self, digests: OriginDigests) -> tuple[CodeUpdate | None, Loaded]:
        """Takes a new worker's report, and returns what it must load before the initializer."""
        if not self._has_digests.is_set():
            self._digests = digests
            self._has_digests.set()
        self._has_started.wait()
        return self._start

    def have_imported(self, roots: list[Any]) -> bool:
        """Whether the import has given workers this code and all of its variables' values."""
        initializer = self._encoder.initializer
        code = [*roots, initializer.function] if initializer else roots
        lacking = self._wait_for_origin()[0].lacking_names([one for one in code if callable(one)])
        function: Any = initializer and initializer.function
        assigned = (global_variable(function.__globals__, k) for k in assigned_globals(function))
        return not self.lack_initializer and lacking <= {variable.name for variable in assigned}

    def _wait_for_origin(self) -> tuple[OriginMatcher, Patch]:
        if self._known is None:
            # If no worker can start, the pool fails its calls.
            while not (self._has_digests.wait(_ORIGIN_POLL_SECONDS) or self.has_failed_start()):
                pass
            origin = OriginMatcher(self._digests, probe_origin)
            self._known = origin, Patch(origin, self._session, self._encoder.initializer)
        return self._known

    def _bundle_initializer(self) -> CallBundle | None:
        """Finds the code and variables that the initializer uses, or returns None if that fails."""
        arguments = Invocation(len, (), {}), self._session, self._encoder.initializer
        try:
            with held_warnings([]):
                bundle = CallBundle(*arguments, is_passive=self._encoder.is_passive)
                # An object's own `__getstate__` may leave out the part that cannot travel.
                needs_hooks = bundle.job.substitutes and bundle.can_send(bundle.initializer_capture)
                return CallBundle(*arguments) if needs_hooks else bundle
        except Exception:
            return self._bundle_initializer() if self._encoder.ease_initializer() else None
