"""Defines `Job`, which controls a submitted job and reads its results."""

from __future__ import annotations

import contextlib
import datetime
import itertools
import json
from collections.abc import Iterator
from typing import Any

from lull._base.errors import ItemError, LullError, notify, warn
from lull._checking.recomputation import CheckRequest
from lull._checking.sample_check import SAMPLE_SIZE_MAX, function_key
from lull._jobs.results import Results, raise_first_failure, refuse_if_nothing_could_run
from lull._jobs.submit import post_job
from lull._options.front_ends import MAP
from lull._options.options import Options
from lull._progress.display import Display, activity_kind
from lull._progress.job_links import show_link
from lull._receiving.item_stream import ItemStream
from lull._receiving.receiver import Receiver
from lull._receiving.result_decoder import Outcome, ResultDecoder
from lull._shipping.bundle import Bundle
from lull._shipping.session import Session
from lull._transport.gateway import Gateway, current_gateway
from lull._transport.lines import read_lines
from lull._transport.sole_copies import unwatch_copies
from lull._transport.typed_json import as_utc
from lull._values.decoder import ENCODED_VALUE, Decoder


class Job:
    """A handle to a submitted job.

    Iterating over it yields the results in order, as they arrive. A failed item raises ItemError.
    """

    def __init__(
        self,
        id: str,
        gateway: Gateway | None = None,
        items: Any = None,
        labelled: Any = None,
        bundle: Bundle | None = None,
        receiver: Receiver | None = None,
    ) -> None:
        self.id, self.bundle = id, bundle
        self._gateway = gateway or current_gateway()
        self._items, self._labelled = items, labelled
        self._receiver = receiver or Receiver(Session(Options(MAP, {}), self._gateway))
        session = self._receiver.session
        self._decoder = Decoder(bundle.objects if bundle else {})
        self._result_decoder = ResultDecoder(bundle, session.trusts_donors)
        self.stream = ItemStream(self._receiver, self._result_decoder)
        self.outputs = self._receiver.outputs
        self._encoded_items = bundle.items if bundle else []
        self._is_submitter = False
        # Whether the last read of the results missed something that another could get, such as
        # files.
        self._has_omissions = False

    def __repr__(self) -> str:
        return f"<Job {self.id}>"

    def __reduce__(self) -> tuple[Any, ...]:
        return Job, (self.id, self._gateway, None, self._labelled)

    def __iter__(self) -> Iterator[Any]:
        expected = 0
        with Display(self.status, progress=False) as display:
            for index, outcome in self._outcomes(display):
                if isinstance(outcome, ItemError):
                    raise outcome
                # After a gap, positions would no longer match the items.
                if index == expected:
                    expected += 1
                    yield outcome
        self._acknowledge()

    def results(
        self, return_exceptions: bool = False, progress: bool = True, *, partial: bool = False
    ) -> Results:
        """Waits for all results, and returns them in input order.

        If the job ends early, this raises an error whose `results` attribute has what finished.
        With `partial`, it returns that list instead, with an ItemError for each failed or
        unfinished item.
        """
        outcomes: list[Any] = []
        try:
            with Display(self.status, progress) as display:
                for index, outcome in self._outcomes(display):
                    outcomes += [*self._unfinished(len(outcomes), index), outcome]
        except LullError as error:
            if error.code != "job-ended":
                raise
            is_kept = False
            # An expired job may have no status, and that must not hide why it ended.
            with contextlib.suppress(LullError):
                status = self.status()
                outcomes += self._unfinished(len(outcomes), status["progress"]["items"])
                is_kept = activity_kind(status) != "removed"
            error.results = results = Results(outcomes, self, self._labelled)
            if is_kept and partial:
                return results
            if is_kept and not all(isinstance(outcome, ItemError) for outcome in outcomes):
                error.args = (f"{error} {self._recovery_advice()}",)
            raise
        results = Results(outcomes, self, self._labelled)
        if not (return_exceptions or partial):
            raise_first_failure(results)
        elif self.bundle is not None:
            refuse_if_nothing_could_run(results)
        self._acknowledge()
        return results

    def inputs(self) -> list[Any]:
        """Returns the job's items as they were when it was submitted."""
        if self._items is not None:
            return [self._item(index) for index in range(len(self._items))]
        items = [self._decoder.unwrap(line) for line in self._lines("inputs?form=encoded")]
        if len(items) != self.status()["progress"]["items"]:
            raise LullError("The job's input could not be read completely.", "unreachable")
        return items

    def logs(self) -> dict[int, list[str]]:
        """Returns the output and the warnings of each finished item, by the item's index."""
        return {line["index"]: line["logs"] for line in self._lines("logs")}

    def status(self) -> Any:
        return self._gateway.request("GET", f"/jobs/{self.id}")

    @property
    def expires_at(self) -> datetime.datetime:
        """The time, in UTC, at which the job and its results will be deleted."""
        milliseconds = self.status()["expiresAt"]
        return datetime.datetime.fromtimestamp(milliseconds / 1000, datetime.timezone.utc)

    def extend(self, until: datetime.date | None = None) -> None:
        """Keeps the job until the given time, or by default for two weeks from now.

        A naive datetime is taken to be in UTC.
        """
        if until is not None and not isinstance(until, datetime.date):
            raise LullError(f"extend() takes a date or a datetime, not {type(until).__name__}.")
        body = None if until is None else json.dumps(as_utc(until).isoformat()).encode()
        self._gateway.request("POST", f"/jobs/{self.id}/extend", body)

    def pause(self) -> None:
        self._gateway.request("POST", f"/jobs/{self.id}/pause")

    def resume(self) -> None:
        self._gateway.request("POST", f"/jobs/{self.id}/resume")

    def cancel(self) -> None:
        """Cancels the job. `results(partial=True)` still returns the results that have finished."""
        self._gateway.request("POST", f"/jobs/{self.id}/cancel")
        unwatch_copies(self.id)

    def delete(self) -> None:
        """Deletes the job and its results from the network, cancelling it if it is unfinished."""
        self._gateway.request("DELETE", f"/jobs/{self.id}")
        unwatch_copies(self.id)

    def wait_or_cancel(self, return_exceptions: bool, progress: bool) -> Results:
        """Waits for all results like `results`, but cancels the job on Ctrl-C."""
        try:
            with self._receiver.abandoning_on_error():
                if progress := progress and self.stream.needs_donors:
                    show_link(self._gateway, self.id)
                return self.results(return_exceptions, progress)
        except KeyboardInterrupt:
            try:
                is_cancelled = self.status()["state"] not in ("done", "failed")
                if is_cancelled:
                    self.cancel()
            except LullError as error:
                notify(f"job {self.id} could not be cancelled: {error}")
            else:
                outcome = "is cancelled" if is_cancelled else "had already ended"
                notify(f"the job {outcome}. {self._recovery_advice()}")
            raise

    def start(self, spec: dict[str, Any], is_detached: bool = False) -> None:
        # The next run of a resumable job will not wait for this one, so it ends with its script.
        saved = self._receiver.saved
        self.id = post_job(
            self._gateway, spec, "/jobs?attached=on" if saved else "/jobs", is_detached
        )
        self._is_submitter = True
        if saved:
            saved.verify(self._receiver.session.files.workspace)

    def start_check(self) -> None:
        if (check := self._receiver.check) is None or (bundle := self.bundle) is None:
            return
        function = bundle.local_function
        # A range is not encoded, and only the gateway can read a table.
        items = [{ENCODED_VALUE: item} for item in bundle.items] or self._items
        if items is None:
            items = list(itertools.islice(self._lines("inputs?form=encoded"), SAMPLE_SIZE_MAX))

        def request(positions: list[int]) -> CheckRequest:
            text = function if isinstance(function, str) else None
            numbered = [(at, items[at]) for at in positions]
            return CheckRequest(bundle.contents, numbered, module_text=text, args=bundle.args)

        for index, compare in check.sample(function_key(function), len(items), request).items():
            self.stream.compare(index, compare)

    def link_to_earlier_run(self) -> None:
        """Makes this job's web page link to the earlier job that `resume=` continues."""
        # No count of reused results is sent, because this job also contains the saved items.
        _, earlier = self._receiver.reused.take(self.id)
        if earlier:
            body = json.dumps({"ranges": [], "resumedFrom": earlier}).encode()
            with contextlib.suppress(LullError):
                self._gateway.request("POST", f"/jobs/{self.id}/withdraw", body)

    def _recovery_advice(self) -> str:
        if self._receiver.saved:
            return "Its results are saved: run it again to continue."
        options = ", unpickle=True" if self._receiver.session.trusts_donors else ""
        if outputs := self._receiver.session.files.workspace.outputs:
            options += f", outputs={outputs!r}"
        options += "" if self._receiver.session.files.is_strict else ", strict=False"
        where = " before this process ends" if self._gateway.is_temporary() else ""
        return (
            f'For what finished, call{where}: lull.job("{self.id}"{options}).results(partial=True)'
        )

    def _acknowledge(self) -> None:
        # If this fails, the job merely stays until it expires.
        with contextlib.suppress(LullError):
            if self._is_submitter and not self._has_omissions:
                self._gateway.request("POST", f"/jobs/{self.id}/acknowledge")

    def _item(self, index: int) -> Any:
        # The caller may have modified the original since. Pickled items have no other form.
        with contextlib.suppress(IndexError, ValueError):
            return self._decoder.decode(self._encoded_items[index])
        return self._items[index]

    def _outcomes(self, display: Display) -> Iterator[tuple[int, Any]]:
        """Yields the index and the result or `ItemError` of each item, in ascending order.

        Indices are skipped only if the job ends early, in which case the generator finally raises.
        """
        self._has_omissions = False
        for outcome in self.stream.read(self.id):
            display.log(self.id, outcome.line)
            yield outcome.line["index"], self._deliver(outcome.line["index"], outcome)
        unwatch_copies(self.id)

    def _lines(self, resource: str) -> Iterator[Any]:
        return read_lines(self._gateway, f"/jobs/{self.id}/{resource}")

    def _deliver(self, index: int, outcome: Outcome) -> Any:
        """Writes an item's output files, and returns its result, or an `ItemError` if it failed."""
        if "error" in outcome.line:
            return self._error(index, **outcome.line["error"])
        try:
            if outcome.error is not None:
                raise outcome.error
            if outcome.effects.written and not self._receiver.session.files.workspace.outputs:
                self._has_omissions = True
                warn("The job wrote files. To save them, call lull.job(id, outputs=[...]).")
            elif self.outputs:
                self.stream.write_files(outcome)
            return outcome.value
        except (ImportError, LookupError, LullError, ValueError) as error:
            self._has_omissions = True
            name = "UnreadableResult"
            if isinstance(error, LullError):
                name = "Mismatch" if error.code == "mismatch" else "FileError"
            return self._error(index, name=name, message=str(error))

    def _unfinished(self, start: int, stop: int) -> list[ItemError]:
        error = {"name": "Unfinished", "message": "The job ended before this item finished."}
        return [self._error(index, **error) for index in range(start, stop)]

    def _error(self, index: int, /, input: Any = None, **error: Any) -> ItemError:
        if self._items is not None and index < len(self._items):
            input = self._item(index)
        return ItemError(index, {**self._result_decoder.failure(error), "input": input})
