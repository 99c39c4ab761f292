"""Decodes the records of a job's results. They come from donors, so nothing in them is trusted."""

from __future__ import annotations

import copy
from typing import Any, Callable, NamedTuple

from lull._base.errors import ItemError, LullError, printable
from lull._protocol.effects import NO_EFFECTS, SKIPPED, Effects, has_only, split_effects
from lull._shipping.bundle import Bundle
from lull._values.decoder import ENCODED_VALUE, Decoder


class Outcome(NamedTuple):
    """The value or error of one call or item, with its job's id and its side effects.

    The side effects include the text that it printed, and the files that it read and wrote.
    """

    job: str
    line: dict[str, Any]
    """The raw record of this result, with fields such as "index", but without the value."""
    value: Any = None
    error: BaseException | None = None
    effects: Effects = NO_EFFECTS


class ResultDecoder(Decoder):
    """Turns each record of a job's results into an `Outcome`, which has a value or an error."""

    def __init__(self, bundle: Bundle | None, trusts_donors: Callable[[], bool] | None) -> None:
        super().__init__(bundle.objects if bundle else {}, trusts_donors)
        self._file_aliases = bundle.file_aliases if bundle else {}

    def renumbered(self, objects: dict[int, object] | None) -> ResultDecoder:
        decoder = copy.copy(self)
        decoder._objects = self._objects if objects is None else objects
        return decoder

    def outcome(self, job: str, line: dict[str, Any], name: str, chunk_size: int | None) -> Outcome:
        """Decodes one record of a job's results into the value or error of an item of `lull.map`.

        An ImportError means that the value needs a module that is not installed here. The caller
        may then request the result again as plain lists and dicts.
        """
        outcome = Outcome(job, {**line, "value": None})
        if "error" in line:
            return outcome._replace(error=ItemError(line["index"], self.failure(line["error"])))
        try:
            value, effects = self.result(line.get("value"))
            if has_only(value, SKIPPED):
                raise ValueError("An earlier run computed it. It is in the folder of resume=.")
        except (ImportError, LullError, ValueError) as error:
            return outcome._replace(error=error)
        return outcome._replace(value=value, effects=effects)

    def result(self, value: object) -> tuple[Any, Effects]:
        if isinstance(value, dict) and ENCODED_VALUE in value:
            return split_effects(self.decode(value[ENCODED_VALUE]), len(value[ENCODED_VALUE]))
        return split_effects(value)

    def failure(self, error: dict[str, Any]) -> dict[str, Any]:
        """Turns a donor's description of an error into the printable fields of an `ItemError`."""
        texts = {key: printable(error.get(key, "")) for key in ("name", "message")}
        return {
            **texts,
            "input": error.get("input"),
            "stack": self.traceback(error.get("stack", "")),
        }

    def traceback(self, text: str) -> str:
        for path, alias in list(self._file_aliases.items()):
            text = text.replace(f'File "{alias}"', f'File "{path}"')
        return printable(text)
