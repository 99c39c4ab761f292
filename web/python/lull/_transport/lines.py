"""Reads the gateway's streamed responses, such as a job's results, as one JSON value per line.

Binary data that belongs to a value is sent just before its line.
"""

from __future__ import annotations

import http.client
import io
import time
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.errors import LullError, printable
from lull._transport.gateway import Gateway
from lull._transport.typed_json import load_typed

# The last attempt comes after 16 s, well within the grace period in
# web/terminal/gateway/attached-jobs.ts.
_RECONNECTS_MAX = 6
# After this time, failures are counted anew. It is longer than it can take to find that no gateway
# responds or starts.
_STABLE_SECONDS = 300


class _Body(io.RawIOBase):
    """A raw stream over an HTTP response, which raises if the connection is cut.

    The response's own `readline` would mistake a cut connection for the end of the body.
    """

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


def follow_results(
    gateway: Gateway,
    path: str,
    is_new: Callable[[int], bool],
    before_retry: Callable[[], None] = lambda: None,
) -> Iterator[dict[str, Any]]:
    """Yields a job's results as they arrive, and reconnects if the gateway is lost.

    The job keeps running meanwhile. A new stream may repeat results, so `is_new` filters them by
    index.
    """
    failures, retried_at = 0, time.monotonic()
    while True:
        try:
            if failures:
                before_retry()
            for line in read_lines(gateway, path):
                if "index" not in line:
                    raise LullError(printable(line["message"]), line["code"])
                if is_new(line["index"]):
                    failures = 0
                    yield line
            return
        except LullError as error:
            # Only failures in quick succession count.
            if time.monotonic() - retried_at >= _STABLE_SECONDS:
                failures = 0
            if error.code != "unreachable":
                raise
            if failures == _RECONNECTS_MAX:
                message = f"Gave up after {failures} attempts to reconnect. {error}"
                raise LullError(message, error.code) from None
            time.sleep(0.25 * 2**failures)
            failures, retried_at = failures + 1, time.monotonic()
