"""Completes the keys of a pool's calls once the files that they are sent with are known."""

from __future__ import annotations

from typing import Any

from lull._base.digests import digest_of, files_digest, options_digest
from lull._jobs.call import Call
from lull._jobs.submit import wheels_for
from lull._resume.file_state import FileState
from lull._resume.saved_results import ResultKey
from lull._transport.gateway import Gateway


def result_keys(
    batch: list[Call], files: FileState, options: dict[str, Any], gateway: Gateway
) -> list[ResultKey]:
    common = digest_of(options_digest(options), files.digest, gateway.python_versions())
    packages: dict[tuple[str, ...], str] = {}
    keys = []
    for call in batch:
        assert call.identity is not None
        (code, libraries), arguments = call.identity
        if libraries not in packages:
            local = wheels_for(gateway, call.bundle, libraries, options)
            packages[libraries] = files_digest({**options.get("packages", {}), **local})
        keys.append(ResultKey(digest_of(code, packages[libraries], common), arguments, files))
    return keys
