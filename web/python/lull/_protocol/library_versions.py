"""Defines the file that tells donors which libraries a job's own code must not use."""

from __future__ import annotations

import json

WITHHELD_FILE = ".lull/withheld-libraries.json"


def withheld_files(refusals: dict[str, str]) -> dict[str, bytes]:
    """Returns the files to add to a job. `refusals` has the error message for each library."""
    return {WITHHELD_FILE: json.dumps(refusals, sort_keys=True).encode()} if refusals else {}
