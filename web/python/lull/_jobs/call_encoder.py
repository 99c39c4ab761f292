"""Encodes the calls of one pool for donors, and collects the code that they need."""

from __future__ import annotations

import sys
import threading
from collections.abc import Iterable
from typing import Any, Callable, NamedTuple

from lull._base.interruptible import is_interrupted
from lull._jobs.pieces import ItemSplitter
from lull._options.options import Options
from lull._receiving.receiver import Receiver
from lull._shipping.call_bundle import CallBundle, Invocation, Moment
from lull._shipping.call_seeds import Seed
from lull._shipping.captures import Capture
from lull._shipping.fingerprint import Fingerprint, is_sendable
from lull._shipping.inheritance import Inheritance
from lull._shipping.pickler import JobPickler
from lull._shipping.session import Session
from lull._transport.gateway import current_gateway


class WorkerSetup(NamedTuple):
    """The parameters with which a process pool starts its workers."""

    initializer: Callable[..., Any] | None = None
    initargs: Iterable[object] = ()
    calls_max: int | None = None
    """How many calls or chunks a donor runs before it restarts Python, like `maxtasksperchild`."""
    processes: int | None = None
    context: Any = None
    """The `multiprocessing` context that starts local workers, if the user has chosen one."""


NO_SETUP = WorkerSetup()


class CallEncoder:
    """Encodes a pool's calls for donors, and collects the code and variables that they need."""

    def __init__(self, options: Options, setup: WorkerSetup) -> None:
        if (start := setup.initializer) is not None and not callable(start):
            raise TypeError("initializer must be a callable")
        self.initializer = None if start is None else Invocation(start, tuple(setup.initargs), {})
        self.options, self._session = options, Session(options, current_gateway())
        self.receiver = Receiver(self._session)
        self.seed = None if options.seed is None else Seed(options.seed)
        self.initializer_seed, self.calls_made = Seed("initializer"), 0
        """What tells the calls apart whose streams derive from a seed of the initializer."""

        self.encoding = threading.RLock()
        """The lock to hold while encoding calls, or reading the code collected for them."""
        self._bundle: CallBundle | None = None
        # The key of a saved result covers the modules that only calls import.
        self.is_passive = options.is_local and not options.resume
        self._inheritance: Inheritance | None = None
        self.splitter = ItemSplitter()

    def inherit(self) -> Inheritance | None:
        """Records the script's globals on first use, which must be when a standard pool would fork.

        Returns that record, or None for interfaces that do not imitate forked workers, like
        joblib's.
        """
        if self._inheritance is None and self.options.front_end.inherits_globals:
            # With local processes, time spent on warnings delays calls that could already run.
            self._inheritance = Inheritance(0.1 if self.options.is_local else 1)
        return self._inheritance

    def encode(self, invocation: Invocation, moment: Moment) -> tuple[CallBundle, bytes, Capture]:
        bundle = moment.pinned[0] if moment.pinned else self._bundle
        while bundle is None or (added := bundle.add(invocation, moment, self.inherit())) is None:
            bundle = CallBundle(invocation, self._session, self.initializer, self.is_passive)
            self._bundle = bundle
            moment.pinned = None
        return bundle, *added

    def ease_initializer(self) -> bool:
        """Stops pickling passively if only their own pickling methods can send `initargs`.

        Returns whether it has stopped.
        """
        if not (self.is_passive and self.initializer):
            return False
        passive = Fingerprint(call := self.initializer[:2], JobPickler((), is_passive=True))
        self.is_passive = not (passive.placeholders and is_sendable(call))
        return not self.is_passive

    def leave(self) -> None:
        """Marks the pool's calls as abandoned, if the script exits it on Ctrl-C or a failed call.

        With `resume=`, if this same process then repeats the calls, as when a notebook cell is
        rerun, they get the saved results instead of being treated as additional calls.
        """
        has_error = isinstance(sys.exc_info()[1], Exception) and self.receiver.has_failure
        if is_interrupted() or has_error:
            self.receiver.abandon()

    def renew(self) -> None:
        """Forgets the collected code and variables, so that later calls get current values."""
        with self.encoding:
            self._bundle = None
