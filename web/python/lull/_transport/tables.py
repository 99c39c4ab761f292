"""Reads the rows of a `table=` file, such as a CSV file, by running the `lull rows` command.

A job's table is normally parsed by the site. This gives the same rows on this machine.
"""

from __future__ import annotations

import subprocess
from typing import Any

from lull._base.errors import LullError, warn
from lull._transport.command import check_version, command_environment, find_command, version_of
from lull._transport.typed_json import dump_fields, load_typed
from lull._values.decoder import Decoder

_NO_TABLE_READER = (
    "table= needs Lull's command line. Install it as your site's /examples "
    "page shows, or read the table yourself and pass its rows."
)


def read_table(description: dict[str, Any]) -> list[Any]:
    """Returns the rows of a table, as a donor's function would get them.

    `description` holds the table's file and the options for reading it.
    """
    request = dump_fields(description)
    if not (command := find_command()):
        raise LullError(_NO_TABLE_READER, "unreachable")
    if version := version_of(command):
        check_version("The command line", version)
    words, environment = [*command.words, "rows"], command_environment()
    ran = subprocess.run(words, input=request, capture_output=True, env=environment)
    if ran.returncode != 0:
        output = "\n" + ran.stderr.decode(errors="replace").strip()
        message = output.rpartition("\nlull: ")[2]
        if ran.returncode == 2:
            raise LullError(message)
        raise LullError(_NO_TABLE_READER + output, "unreachable")
    notes, *rows = ran.stdout.splitlines()
    for note in load_typed(notes):
        warn(note)
    decoder = Decoder({})
    return [decoder.unwrap(load_typed(row)) for row in rows]
