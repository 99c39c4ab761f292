"""Decodes, checks and saves each result, new or reused by `resume=`, and writes its files."""

from __future__ import annotations

import contextlib
import dataclasses
import os
from collections.abc import Iterator, Sequence
from typing import Any, Callable

from lull._checking.sample_check import CrossCheck
from lull._files.job_outputs import JobOutputs
from lull._files.workspace import Workspace
from lull._options.options import Options
from lull._receiving.result_decoder import Outcome, ResultDecoder
from lull._receiving.saved_call import SavedCall
from lull._resume.identity import CallIdentity
from lull._resume.reuse import ReusedResults
from lull._resume.saved_results import SavedResults
from lull._shipping.session import Session


@dataclasses.dataclass(eq=False)
class Expected:
    """A call or an item whose result has yet to be received."""

    name: str
    decoder: ResultDecoder
    chunk_size: int | None = None
    identity: CallIdentity | None = None
    saved: SavedCall | None = None
    compare: Callable[[object], Exception | None] | None = None
    """The function that checks a donor's value, if this machine computes the call too."""
    workspace: Workspace = dataclasses.field(init=False)
    """The snapshot of the `shared=` files that donors were given for this call."""

    @property
    def is_saved(self) -> bool:
        return bool(self.saved and self.saved.is_saved)

    def compared(self, outcome: Outcome) -> Outcome:
        """Returns a donor's outcome, with an error if `cross_check=` got another value locally.

        In a chunk of calls, only the last call is recomputed and compared.
        """
        # The files that a saved call has read may be its own outputs by now.
        is_unrepeatable = self.is_saved and outcome.effects.read and outcome.effects.written
        if self.compare is None or outcome.error is not None or is_unrepeatable:
            return outcome
        value = outcome.value if self.chunk_size is None else outcome.value[-1]
        return outcome._replace(error=self.compare(value))


class Receiver:
    """Handles the results of one pool or map: decodes them and writes their files.

    It also checks them for `cross_check=`, and saves and reuses them for `resume=`.
    """

    def __init__(self, session: Session) -> None:
        self.session, options = session, session.options
        # The folder of `resume=` must exist before files are listed, as it will in the next run.
        self.saved = SavedResults(options.resume, session) if options.resume else None
        self.reused = ReusedResults()
        self.has_failure = False
        self.outputs = None if options.front_end.is_pool else JobOutputs(session.files)
        self.check = CrossCheck(_obstacle(options)) if options.cross_checks else None

    def look_up(self, calls: Sequence[Expected], workspace: Workspace) -> None:
        """Finds out which calls have a result that `resume=` has saved.

        Reusing a result may write its output files. So all calls are looked up first, and no file
        has changed if Lull must refuse to resume.
        """
        for call in calls:
            call.workspace = workspace
            if self.saved and call.identity:
                call.saved = SavedCall(
                    self.saved, call.identity, call.decoder, call.chunk_size, workspace=workspace
                )
                call.saved.look_up()

    def receive(self, call: Expected, job: str, line: dict[str, Any]) -> Outcome:
        outcome = call.compared(call.decoder.outcome(job, line, call.name, call.chunk_size))
        if call.saved:
            is_valid = self.session.files.effects.accepts(outcome.effects, call.workspace)
            call.saved.receive(outcome, line, is_valid)
        return outcome

    def replay_order(self, call: Expected) -> tuple[object, ...]:
        """Returns a sort key that puts the results saved by `resume=` in their order of arrival.

        Their output files are restored in that order, since one call may have updated a file that
        another wrote.
        """
        return (0, call.saved.position) if call.saved and call.is_saved else (1,)

    def replay(self, call: Expected) -> Outcome | None:
        """Returns the outcome that `resume=` has saved for a call, or None if the call must run."""
        if not call.is_saved:
            return None
        outcome, files = self.reload(call), self.session.files
        used = outcome.effects, call.workspace
        # After a conflict, a pool looks the call up again with the new files.
        if outcome.error is None and (files.effects.accepts(*used) or files.detect_conflict(*used)):
            self.reused.add(outcome.job, self.replay_order(call))
            return outcome
        return None

    def reload(self, call: Expected) -> Outcome:
        assert call.saved
        outcome = call.saved.load()
        streams = {"stdout": b"", "stderr": b""}
        for stream, data in call.saved.printed:
            streams[stream] += data
        # These logs are from a local process, whereas a donor's logs are in the result's line.
        logs = {"index": 0, "logs": streams["stderr"].decode(errors="replace").splitlines()}
        effects = outcome.effects._replace(stdout=streams["stdout"])
        return outcome._replace(line={**logs, **outcome.line}, effects=effects)

    def write(self, call: Expected, outcome: Outcome) -> None:
        """Writes the output files that came with a call's result."""
        subject = f"{call.name}()" if call.name else "The code"
        # If another process may receive the same result, a log on disk ensures that data is
        # appended to a file only once.
        if call.saved:
            call.saved.write(outcome.effects, subject)
        elif self.outputs:
            self.outputs.apply(outcome.job, outcome.line["index"], outcome.effects)
        else:
            self.session.files.effects.apply(outcome.effects, call.workspace, subject)

    def abandon(self, calls: list[CallIdentity] | None = None) -> None:
        """Marks calls as abandoned after Ctrl-C or an error.

        With `resume=`, repeating those calls then reuses their saved results.
        """
        if self.saved:
            self.saved.rewind(calls)

    @contextlib.contextmanager
    def abandoning_on_error(self) -> Iterator[None]:
        try:
            yield
        except BaseException:
            self.abandon()
            raise


def _obstacle(options: Options) -> str | None:
    """Returns why `cross_check=` cannot rerun a job's calls on this machine, or None if it can."""
    if isinstance(shared := options.files.shared, dict) and any(
        isinstance(source, bytes) or os.path.abspath(name) != os.path.abspath(source)
        for name, source in shared.items()
    ):
        return "shared= gives files other names"
    return "the job has packages=" if options.packages else None
