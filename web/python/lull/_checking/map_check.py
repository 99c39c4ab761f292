"""Starts the check of `lull.map` and `lull.submit`."""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Iterator
from typing import Any, Callable

from lull._checking.recomputation import CheckRequest
from lull._checking.sample_check import (
    SAMPLE_SIZE_MAX,
    CheckOptions,
    SampleCheck,
    function_key,
    sample_checks,
    sample_positions,
)
from lull._shipping.bundle import Bundle
from lull._values.decoder import ENCODED_VALUE


def start_map_check(
    function: Any,
    bundle: Bundle,
    items: Any,
    read_table: Callable[[], Iterator[Any]],
    options: CheckOptions,
) -> SampleCheck | None:
    """`items` is None for a table, which only the gateway can read."""
    key = function_key(function)
    check = None if bundle.contents.has_generators else sample_checks.start(key, options)
    sample_checks.count_batch([key])
    if check is None:
        return None
    sample = range(SAMPLE_SIZE_MAX) if items is None else sample_positions(len(items))

    def sampled_items() -> list[Any]:
        if items is None:
            with contextlib.closing(read_table()) as rows:  # type: ignore[type-var]
                return list(itertools.islice(rows, SAMPLE_SIZE_MAX))
        # A range is not encoded.
        return [{ENCODED_VALUE: bundle.items[at]} if bundle.items else items[at] for at in sample]

    def request() -> CheckRequest:
        text = function if isinstance(function, str) else None
        numbered = list(zip(sample, sampled_items()))
        return CheckRequest(bundle.contents, numbered, module_text=text, args=bundle.args)

    check.send([key], sample, request)
    return check
