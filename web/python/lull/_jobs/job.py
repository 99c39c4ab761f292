"""A submitted job, and reading its results."""

from __future__ import annotations

import contextlib
import datetime
import itertools
import json
import os
import time
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.errors import ItemError, LullError, notify, warn
from lull._checking.recomputation import CheckRequest
from lull._checking.sample_check import SAMPLE_SIZE_MAX, CrossCheck, function_key
from lull._files.job_outputs import JobOutputs
from lull._jobs.results import Results
from lull._progress.advice import show_advice
from lull._progress.display import Display, activity_kind
from lull._progress.job_links import show_link
from lull._progress.resume_suggestion import resume_suggestion
from lull._protocol.effects import SKIPPED, Effects, has_only
from lull._receiving.result_decoder import ResultDecoder
from lull._shipping.bundle import Bundle
from lull._transport.gateway import Gateway, current_gateway
from lull._transport.lines import follow_results, read_lines
from lull._transport.sole_copies import unwatch_copies
from lull._transport.typed_json import as_utc
from lull._values.decoder import ENCODED_VALUE, Decoder


def take_check_option(options: dict[str, Any]) -> CrossCheck | None:
    # Not the default of outputs=, which would rerun programs that never asked for it.
    is_strict = bool(options.get("strict"))
    if not isinstance(is_wanted := options.pop("cross_check", is_strict), bool):
        raise LullError("cross_check= must be True or False.")
    obstacle = "the job has packages=" if options.get("packages") else None
    if isinstance(shared := options.get("shared"), dict) and any(
        isinstance(source, bytes) or os.path.abspath(name) != os.path.abspath(source)
        for name, source in shared.items()
    ):
        obstacle = "shared= gives files other names"
    return CrossCheck(is_strict, obstacle) if is_wanted else None


class Job:
    """Iterate over it for the results in order, as they arrive. A failed item raises ItemError."""

    def __init__(
        self,
        id: str,
        gateway: Gateway | None = None,
        items: Any = None,
        labelled: Any = None,
        bundle: Bundle | None = None,
        outputs: JobOutputs | None = None,
        trusts_donors: Callable[[], bool] | None = None,
        is_submitter: bool = False,
    ) -> None:
        self.id = id
        self._is_submitter = is_submitter
        self._labelled = labelled
        self._gateway = gateway or current_gateway()
        self._items = items
        self.bundle = bundle
        self._decoder = Decoder(bundle.objects if bundle else {})
        self._result_decoder = ResultDecoder(bundle, trusts_donors)
        self._unpickles = trusts_donors is not None
        self.outputs = outputs
        self._encoded_items = bundle.items if bundle else []
        # Whether the last reading lacked something that another one could get, such as files.
        self._has_omissions = False
        self._checks: dict[int, Callable[[Any], LullError | None]] = {}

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
        """Waits for all results. If the job ends early, the error's `results` has what finished.

        `partial` returns that list instead, with an ItemError for each failed or unfinished item.
        """
        outcomes: list[Any] = []
        began_at = time.monotonic()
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
        if progress:
            show_advice(self.status, began_at)
        results = Results(outcomes, self, self._labelled)
        failures = [outcome for outcome in results if isinstance(outcome, ItemError)]
        if failures and not (return_exceptions or partial):
            first = failures[0]
            first.results = results
            if len(failures) > 1:
                count = f"{len(failures)} of {len(results)} items failed"
                first.args = (f"{first} ({count}; see .results)",)
            raise first
        self._acknowledge()
        return results

    def inputs(self) -> list[Any]:
        """The items, as they were submitted."""
        if self._items is not None:
            return [self._item(index) for index in range(len(self._items))]
        query = "?form=encoded" if self._gateway.has("encodedValues") else ""
        items = [self._decoder.unwrap(line) for line in self._lines(f"inputs{query}")]
        if len(items) != self.status()["progress"]["items"]:
            raise LullError("The job's input could not be read completely.", "unreachable")
        return items

    def logs(self) -> dict[int, list[str]]:
        """What finished items have printed or warned of, by index."""
        return {line["index"]: line["logs"] for line in self._lines("logs")}

    def status(self) -> Any:
        return self._gateway.request("GET", f"/jobs/{self.id}")

    @property
    def expires_at(self) -> datetime.datetime:
        """When the job and its results are deleted, in UTC."""
        if (milliseconds := self.status().get("expiresAt")) is None:
            raise LullError("The gateway is too old for this. Update it.", "not-built")
        return datetime.datetime.fromtimestamp(milliseconds / 1000, datetime.timezone.utc)

    def extend(self, until: datetime.date | None = None) -> None:
        """Keeps the job until then, or for two weeks from now. A naive time is in UTC."""
        if until is not None and not isinstance(until, datetime.date):
            raise LullError(f"extend() takes a date or a datetime, not {type(until).__name__}.")
        body = None if until is None else json.dumps(as_utc(until).isoformat()).encode()
        self._gateway.request("POST", f"/jobs/{self.id}/extend", body)

    def pause(self) -> None:
        self._gateway.request("POST", f"/jobs/{self.id}/pause")

    def resume(self) -> None:
        self._gateway.request("POST", f"/jobs/{self.id}/resume")

    def cancel(self) -> None:
        """Stops the work. `results(partial=True)` returns what has finished."""
        self._gateway.request("POST", f"/jobs/{self.id}/cancel")
        unwatch_copies(self.id)

    def delete(self) -> None:
        """Removes the job and its results from all stores. It is cancelled if it is unfinished."""
        self._gateway.manage_storage("DELETE", f"/jobs/{self.id}")
        unwatch_copies(self.id)

    def wait_or_cancel(self, return_exceptions: bool, progress: bool) -> Results:
        """Like `results`, but Ctrl-C cancels the job."""
        try:
            if progress:
                show_link(self._gateway, self.id)
            return self.results(return_exceptions, progress)
        except KeyboardInterrupt:
            try:
                self.cancel()
            except LullError as error:
                notify(f"job {self.id} could not be cancelled: {error}")
            else:
                notify(f"the job is cancelled. {self._recovery_advice()}")
            resume_suggestion.on_interruption()
            raise

    def start_check(self, function: Any, check: CrossCheck | None) -> None:
        if check is None or (bundle := self.bundle) is None:
            return
        # A range is not encoded, and only the gateway can read a table.
        items = [{ENCODED_VALUE: item} for item in bundle.items] or self._items
        if items is None:
            items = list(itertools.islice(self._lines("inputs?form=encoded"), SAMPLE_SIZE_MAX))

        def request(positions: list[int]) -> CheckRequest:
            text = function if isinstance(function, str) else None
            numbered = [(at, items[at]) for at in positions]
            return CheckRequest(bundle.contents, numbered, module_text=text, args=bundle.args)

        self._checks = check.sample(function_key(function), len(items), request)

    def _recovery_advice(self) -> str:
        options = ", unpickle=True" if self._unpickles else ""
        if self.outputs is not None:
            session = self.outputs.session
            options += f", outputs={session.workspace.outputs!r}, strict={session.is_strict}"
        where = " before this process ends" if self._gateway.is_temporary() else ""
        return (
            f'For what finished, call{where}: lull.job("{self.id}"{options}).results(partial=True)'
        )

    def _acknowledge(self) -> None:
        # If this fails, the job merely stays until it expires.
        with contextlib.suppress(LullError):
            if self._is_submitter and self._gateway.has("releases") and not self._has_omissions:
                self._gateway.request("POST", f"/jobs/{self.id}/acknowledge")

    def _item(self, index: int) -> Any:
        # The caller may have modified the original since. Pickled items have no other form.
        with contextlib.suppress(IndexError, ValueError):
            return self._decoder.decode(self._encoded_items[index])
        return self._items[index]

    def _outcomes(self, display: Display) -> Iterator[tuple[int, Any]]:
        """In ascending order. Gaps occur only if the job ends early, and then this raises."""
        query = "&acknowledge=off" if self._gateway.has("releases") else ""
        self._has_omissions, last = False, -1
        for form in ("encoded", "typed") if self._gateway.has("encodedValues") else ("typed",):
            path = f"/jobs/{self.id}/results?form={form}{query}"
            try:
                for line in follow_results(self._gateway, path, lambda index: index > last):  # noqa: B023
                    outcome, last = self._outcome(line), line["index"]
                    display.log(self.id, line)
                    yield last, outcome
                unwatch_copies(self.id)
                return
            except ImportError as error:
                if form == "typed":
                    raise
                warn(f"{error.name} is not installed here, so results arrive as lists and dicts.")

    def _lines(self, resource: str) -> Iterator[Any]:
        return read_lines(self._gateway, f"/jobs/{self.id}/{resource}")

    def _outcome(self, line: dict[str, Any]) -> Any:
        index = line["index"]
        if "error" in line:
            return self._error(index, **line["error"])
        try:
            return self._receive(index, line.get("value"))
        except (LullError, ValueError) as error:
            self._has_omissions = True
            name = "UnreadableResult"
            if isinstance(error, LullError):
                name = "Mismatch" if error.code == "mismatch" else "FileError"
            return self._error(index, name=name, message=str(error))

    def _receive(self, index: int, encoded: Any) -> Any:
        value, effects = self._result_decoder.result(encoded)
        if has_only(value, SKIPPED):
            raise ValueError("An earlier run computed it. It is in the folder of resume=.")
        if index in self._checks and (mismatch := self._checks[index](value)):
            raise mismatch
        self._write_files(index, effects)
        return value

    def _write_files(self, index: int, effects: Effects) -> None:
        if self.outputs is not None:
            self.outputs.apply(self.id, index, effects)
        elif effects.written:
            self._has_omissions = True
            warn("The job wrote files. To save them, call lull.job(id, outputs=[...]).")

    def _unfinished(self, start: int, stop: int) -> list[ItemError]:
        error = {"name": "Unfinished", "message": "The job ended before this item finished."}
        return [self._error(index, **error) for index in range(start, stop)]

    def _error(self, index: int, /, input: Any = None, **error: Any) -> ItemError:
        if self._items is not None and index < len(self._items):
            input = self._item(index)
        return ItemError(index, {**self._result_decoder.failure(error), "input": input})
