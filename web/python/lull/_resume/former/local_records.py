"""Reads the results that `resume=` saved in Lull 0.5.0 with `local=True`.

That release logged file reads and writes in the current format, so only results are converted.
"""

from __future__ import annotations

import os
import types
from collections.abc import Iterator
from typing import Any

from lull._resume.identity import CodeVersion
from lull._resume.records import ResultRecord

# 0.5.0 did not observe what code reads through these names, so any mention of one counts.
_UNOBSERVED_NAMES = {
    *("environ", "environb", "expandvars", "getenv", "getenvb"),
    *("__import__", "exec_module", "import_module", "load_module", "load_source"),
    *("create_engine", "sqlite3"),
}
_FILE_TEST_NAMES = {"exists", "getmtime", "getsize", "is_dir", "is_file", "isdir", "isfile"}


def local_record(fields: list[Any], code: CodeVersion) -> ResultRecord:
    """Converts a saved result from the list that Lull 0.5.0 stored into a `ResultRecord`."""
    pickled, donated, printed, reads, read_log, changes, folder = fields
    job, line, numbers = donated or ("", None, "")
    record = ResultRecord(reads, [read_log], changes, pickled, printed, job, line, numbers)
    return record._replace(folder=folder, objection=_unobserved_use(code, bool(changes)))


def _unobserved_use(code: CodeVersion, has_written: bool) -> str:
    """Returns why a result that Lull 0.5.0 saved cannot be reused safely, or "" if it can.

    That release did not track inputs such as `os.environ`, so this searches the code for them.
    """
    # A call that has written files usually uses checks such as `os.path.exists` to look for its own
    # outputs, or for a file that tells it to stop.
    unobserved = _UNOBSERVED_NAMES if has_written else _UNOBSERVED_NAMES | _FILE_TEST_NAMES
    names = unobserved.intersection(name for one in code.objects for name in _used_names(one))
    return f"Lull 0.5.0 did not note what they read through {min(names)}" if names else ""


def _used_names(definition: Any) -> Iterator[str]:
    yield from (str(getattr(definition, name, "")) for name in ("__name__", "__module__"))
    codes = [definition.__code__] if type(definition) is types.FunctionType else []
    for code in codes:
        codes += [one for one in code.co_consts if type(one) is types.CodeType]
        for name in code.co_names:
            yield "environ" if definition.__globals__.get(name) is os.environ else name
