"""Reads the lines of a result stream. Donors write them, so nothing in them is trusted."""

from __future__ import annotations

from typing import Any, Callable

from lull._progress.display import printable
from lull._protocol.effects import Effects, split_effects
from lull._shipping.bundle import Bundle
from lull._values.decoder import ENCODED_VALUE, Decoder


class ResultDecoder(Decoder):
    def __init__(self, bundle: Bundle | None, trusts_donors: Callable[[], bool] | None) -> None:
        super().__init__(bundle.objects if bundle else {}, trusts_donors)
        self._file_aliases = bundle.file_aliases if bundle else {}

    def result(self, value: Any) -> tuple[Any, Effects]:
        if isinstance(value, dict) and ENCODED_VALUE in value:
            return split_effects(self.decode(value[ENCODED_VALUE]), len(value[ENCODED_VALUE]))
        return split_effects(value)

    def failure(self, error: dict[str, Any]) -> dict[str, Any]:
        """The argument of `ItemError`."""
        texts = {key: printable(error.get(key, "")) for key in ("name", "message")}
        return {**texts, "stack": self.traceback(error.get("stack", ""))}

    def traceback(self, text: str) -> str:
        for path, alias in list(self._file_aliases.items()):
            text = text.replace(f'File "{alias}"', f'File "{path}"')
        return printable(text)
