"""`lull.map` with `resume=`.

An item's index determines its random numbers, so the job keeps every index, and donors skip the
items that are saved.
"""

from __future__ import annotations

import base64
import zlib
from collections.abc import Iterator
from typing import Any

from lull._base.digests import content_digest, digest_of, files_digest, options_digest
from lull._base.errors import LullError
from lull._files.shared_files import files_by_name
from lull._files.workspace import Workspace
from lull._jobs.job import Job
from lull._jobs.results import Results
from lull._jobs.submit import post_job, prepare_function
from lull._options.file_rules import FileRules
from lull._options.inputs import Inputs
from lull._progress.display import Display
from lull._protocol.effects import NO_EFFECTS, Effects
from lull._resume.saved_results import ResultKey, SavedResults
from lull._transport.gateway import current_gateway
from lull._transport.lines import follow_results


class ResumableJob(Job):
    def __init__(
        self, function: Any, inputs: Inputs, options: dict[str, Any], saved: SavedResults
    ) -> None:
        if "reduce" in options or options.get("open"):
            raise LullError("A job with resume= cannot be open or have a reduce step.")
        gateway, rules = current_gateway(), FileRules(options)
        if not rules.needs_layout:
            workspace = Workspace(options.get("shared", ()), (), rules)
            options["shared"] = workspace.files
        spec, bundle, outputs, trusts_donors = prepare_function(
            function, inputs, options, is_stable=True
        )
        if outputs:
            spec["code"] += f"\n{outputs.session.use_tracking_code()}"
        super().__init__("", gateway, inputs.items, inputs.labelled, bundle, outputs, trusts_donors)
        self._saved, self._spec = saved, spec
        self._files = saved.file_state(outputs.session.workspace if outputs else workspace)
        table = inputs.description if inputs.items is None else None
        self._context = digest_of(
            bundle.digest(),
            function if isinstance(function, str) else None,
            bundle.args,
            trusts_donors is not None,
            files_digest(files_by_name(spec.get("packages", ()))),
            gateway.python_versions(),
            options_digest(options),
            self._files.digest,
            table and (sorted(table.items()), content_digest(table["table"])),
        )
        self._is_positional = bundle.uses_index
        self._keys: list[ResultKey] = []
        self._reused: set[int] = set()
        self._written: set[int] = set()
        # Results that wait for their turn. None stands for one in the journal.
        self._arrived: dict[int, dict[str, Any] | None] = {}
        self._needs_donors = True

    def submit(self) -> None:
        try:
            self._submit()
        except KeyboardInterrupt:
            self._saved.rewind()
            raise

    def wait_or_cancel(self, return_exceptions: bool, progress: bool) -> Results:
        try:
            if not self._needs_donors:
                return self.results(return_exceptions, progress=False)
            return super().wait_or_cancel(return_exceptions, progress)
        except KeyboardInterrupt:
            self._saved.rewind()
            raise

    def _submit(self) -> None:
        # Only the gateway can read a table, so the journal keeps its length.
        is_table, journal = self._items is None, self._saved.journal
        self._add_keys(journal.get(self._context) or 0 if is_table else len(self._items))
        for index, key in enumerate(self._keys):
            if found := self._saved.load(key):
                self.id, self._arrived[index] = found[0], None
        self._reused = set(self._arrived)
        if is_table or len(self._reused) < len(self._keys):
            # The next run will not wait for this job, so it must end if this one is killed.
            self.id = post_job(self._gateway, self._remaining_spec(), "/jobs?attached=on")
            self._is_submitter = True
            self._saved.verify(self._files)
        if is_table:
            self._add_keys(self.status()["progress"]["items"])
            journal.put(self._context, len(self._keys))
        self._needs_donors = len(self._reused) < len(self._keys)
        if is_table and not self._needs_donors:
            # It serves only to provide `inputs()`.
            self.cancel()
        self._spec = {}

    def _add_keys(self, count: int) -> None:
        items = self._encoded_items or self._items or range(count)
        for index in range(len(self._keys), count):
            position = index if self._is_positional else None
            call = self._saved.identify(self._context, position, type(items), items[index])
            self._keys.append(ResultKey(self._context, call, self._files))

    def _remaining_spec(self) -> dict[str, Any]:
        spec = dict(self._spec)
        if self._reused:
            flags = bytes(index in self._reused for index in range(len(self._keys)))
            packed = base64.b64encode(zlib.compress(flags)).decode()
            spec["code"] += f'\n__import__("lull_worker").skip_items("{packed}")\n'
            if isinstance(spec["inputs"], list):
                spec["inputs"] = [None if skip else one for skip, one in zip(flags, spec["inputs"])]
        return spec

    def _recovery_advice(self) -> str:
        return "Its results are saved: run it again to continue."

    def _outcomes(self, display: Display) -> Iterator[tuple[int, Any]]:
        """Saves results as they finish, but delivers them in order, as their files require."""
        self._has_omissions, turn = False, 0
        ending: LullError | None = None
        path = f"/jobs/{self.id}/results?form=encoded&order=completed&acknowledge=off&attached=on"
        lines = follow_results(self._gateway, path, lambda index: index not in self._arrived)
        try:
            for line in lines if self._needs_donors else ():
                self._arrived[line["index"]] = None if self._save(line) else line
                while turn in self._arrived:
                    yield turn, self._deliver(turn, display)
                    turn += 1
        except LullError as error:
            if error.code != "job-ended":
                raise
            ending = error
        for index in sorted(self._arrived)[turn:]:
            yield index, self._deliver(index, display)
        if ending is not None:
            raise ending
        self._needs_donors = False

    def _save(self, line: dict[str, Any]) -> bool:
        if "error" in line:
            return False
        key, effects = self._keys[line["index"]], NO_EFFECTS
        if self.outputs is not None:
            try:
                _, effects = self._result_decoder.result(line.get("value"))
            except (ImportError, LullError, ValueError):
                return False
            self._saved.observe(key, effects)
            if not self.outputs.session.effects.accepts(effects, key.files.workspace):
                return False
        return self._saved.save(key, self.id, line, effects)

    def _deliver(self, index: int, display: Display) -> Any:
        line = {**(self._arrived[index] or self._saved.reload(self._keys[index])), "index": index}
        display.log(self.id, line)
        return self._outcome(line)

    def _receive(self, index: int, encoded: Any) -> Any:
        try:
            return super()._receive(index, encoded)
        except ImportError as error:
            raise ValueError(f"It needs {error.name}, which is not installed here.") from None
        except (LullError, ValueError) as error:
            self._arrived[index] = {"value": encoded}
            self._saved.forget(self._keys[index], error)
            raise

    def _write_files(self, index: int, effects: Effects) -> None:
        if self.outputs is None or index in self._written:
            return
        key = self._keys[index]
        if index in self._reused:
            effects = self._saved.for_replay(key, effects)
        try:
            self._saved.apply(key, self.outputs.session.effects, effects, "The code")
        except (TypeError, LookupError):
            raise LullError("The item's list of files is malformed.") from None
        self._written.add(index)
