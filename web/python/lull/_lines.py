"""Reads the gateway's streams: lines of typed JSON, each after its attachments, if it has any."""

from __future__ import annotations

import http.client
import io
import time
from collections.abc import Iterator
from typing import Any

from lull._errors import LullError
from lull._gateway import Gateway
from lull._typed_json import load_typed

_RECONNECTS_MAX = 3
# Longer than it can take to find that no gateway responds or starts.
_STABLE_SECONDS = 300


class Backoff:
    """Paces the reconnections of a stream. Only failures in quick succession count."""

    def __init__(self) -> None:
        self.failures = 0
        self._retried_at = time.monotonic()

    def wait_or_raise(self, error: LullError) -> None:
        if time.monotonic() - self._retried_at >= _STABLE_SECONDS:
            self.failures = 0
        if error.code != "unreachable" or self.failures == _RECONNECTS_MAX:
            raise error
        time.sleep(0.25 * 2**self.failures)
        self.failures += 1
        self._retried_at = time.monotonic()


class _Body(io.RawIOBase):
    """The response's own `readline` would take a cut connection for its end."""

    def __init__(self, response: http.client.HTTPResponse) -> None:
        self._response = response

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        chunk = self._response.read1(len(buffer))
        buffer[: len(chunk)] = chunk
        return len(chunk)


def read_lines(gateway: Gateway, path: str) -> Iterator[Any]:
    with gateway.open("GET", path) as response:
        body = io.BufferedReader(_Body(response), 2**16)
        attachments: list[bytes] = []
        try:
            while (line := body.readline()).endswith(b"\n"):
                if line.startswith(b"#"):
                    attachments.append(body.read(int(line[1:])))
                else:
                    value, attachments = load_typed(line, attachments), []
                    yield value
        except (OSError, http.client.HTTPException):
            raise LullError("Lost the connection to the gateway.", "unreachable") from None
