"""How items are spelled in the command line of a compiled program."""

from __future__ import annotations

import pytest

from lull._front_ends.mapping import _as_arguments


@pytest.mark.parametrize(
    ("command", "column", "sent"),
    [
        ("sim {rate}", "rate", "2.0"),
        ("sim {rate/}", "rate", "2.0"),
        ("sim {-1}", "1", "2.0"),
        ("sim {/}", "1", "2.0"),
        ("sim {}", "1", 2.0),
        ("sim {rates}", "rate", 2.0),
    ],
)
def test_only_floats_that_become_arguments_are_text(
    command: str, column: str, sent: object
) -> None:
    assert _as_arguments({column: 2.0}, command) == {column: sent}
