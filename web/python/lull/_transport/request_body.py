"""Streams a job or its items to the gateway, followed by their files and larger binary values."""

from __future__ import annotations

import io
import json
import os
import pathlib
from collections.abc import Iterator
from typing import Any

from lull._base.errors import LullError
from lull._base.paths import modified_ms
from lull._transport.gateway import Gateway
from lull._transport.typed_json import Attachments, dump_fields

_JOB_WITH_FILES = "application/vnd.lull.job-with-files"
_UPLOAD_CHUNK_BYTES = 2**20


def post_fields(gateway: Gateway, path: str, fields: dict[str, Any], shared: dict[str, Any]) -> Any:
    attachments = Attachments()
    job = dump_fields(fields, attachments)
    if not (shared or attachments.bytes or attachments.files):
        return gateway.request("POST", path, job)
    return gateway.request("POST", path, job_with_files(job, shared, attachments), _JOB_WITH_FILES)


def job_with_files(job: bytes, shared: dict[str, Any], attachments: Attachments) -> Iterator[bytes]:
    """Returns the chunks of a request body that holds a job, its shared files and its attachments.

    web/terminal/gateway/parse-job-with-files.ts reads this format. A missing file raises at once,
    before the chunks are iterated.
    """
    # The size of a pipe is known only once it is read.
    sources = [
        file if isinstance(file, bytes) or os.path.isfile(file) else pathlib.Path(file).read_bytes()
        for file in (*shared.values(), *attachments.bytes, *attachments.files)
    ]
    sizes = [len(file) if isinstance(file, bytes) else os.path.getsize(file) for file in sources]
    first_file = len(shared) + len(attachments.bytes)
    layout = {
        "jobBytes": len(job),
        "shared": list(zip(shared, sizes)),
        "bytes": sizes[len(shared) : first_file],
        "files": sizes[first_file:],
        "modified": [0 if isinstance(f, bytes) else modified_ms(f) for f in sources],
    }
    head = json.dumps(layout).encode()

    def chunks() -> Iterator[bytes]:
        buffer = bytearray(len(head).to_bytes(4, "big") + head + job)
        for source, size in zip(sources, sizes):
            for chunk in _chunks_of(source, size):
                buffer += chunk
                if len(buffer) >= _UPLOAD_CHUNK_BYTES:
                    yield bytes(buffer)
                    buffer.clear()
        yield bytes(buffer)

    return chunks()


def _chunks_of(source: Any, size: int) -> Iterator[bytes]:
    try:
        with io.BytesIO(source) if isinstance(source, bytes) else open(source, "rb") as file:
            while chunk := file.read(min(size, _UPLOAD_CHUNK_BYTES)):
                size -= len(chunk)
                yield chunk
    except OSError as error:
        raise LullError(f"{source} cannot be read: {error.strerror}.") from None
    if size > 0:
        raise LullError(f"{source} was changed while it was being sent.")
