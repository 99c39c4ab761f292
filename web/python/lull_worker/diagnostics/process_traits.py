"""What code learns about its process, and would silently get wrong on a donor."""

from __future__ import annotations

import itertools
import linecache
import os
import re
import sys
import time
import zlib
from collections.abc import Iterator
from types import FrameType
from typing import Any

from lull._base.import_hooks import when_imported
from lull._protocol.effects import ARGV_NAME, PATH_CHARS_MAX
from lull_worker.notices import differences, is_called_by_user, log_difference, note_difference
from lull_worker.placeholders import refuse_in_former_job, refuse_use, withheld_variables

# As on Linux. Code multiplies it into 32-bit seeds.
_PROCESS_ID_MAX = 2**22
_PROCESS_ID_NOTICE = (
    "Lull: in a seeded or checked job, os.getpid() is the same on all donors. "
    "For seeds and names, use uuid.uuid4()."
)
_MESSAGE_STATEMENT = re.compile(r"\s*(print|[\w.]*(?i:log)\w*\.(debug|info|warning|error))\([^;]*")
_ENVIRON_DIFFERENCE = "A call lists the environment, which donors do not have. Pass its values."
_ENVIRON_READERS = ("os", "collections.abc", "posixpath", "ntpath", "pathlib", "getpass")
# These choose how many threads or which device computes a result, not the result.
_TUNING_VARIABLE = re.compile(rb"\w*_THREADS|(CUDA|JOBLIB|KMP|LOKY|MKL|OMP|PYTHON|MPLBACKEND)\w*")

_process_id = os.getpid()
_early_lookups: list[bytes] = []
"""The environment variables that preloaded modules have missed."""


def watch_process(is_repeatable: bool) -> None:
    _watch_sys()
    vars(os.environ)["_data"] = vars(os.environb)["_data"] = _WatchedVariables(os.environb)
    _replace_getpid(is_repeatable)


def _watch_sys() -> None:
    """Gives the user's code the `maxsize` of its own Python, and notes if it reads `argv`."""
    variables = vars(sys)
    public = [name for name in variables if not name.startswith("_")]
    hidden = {"maxsize": variables.pop("maxsize"), "argv": variables.pop("argv"), "__all__": public}

    def read_hidden(name: str) -> Any:
        if name not in hidden:
            raise AttributeError(f"module 'sys' has no attribute {name!r}")
        if name == "maxsize" and is_called_by_user():
            refuse_in_former_job("sys.maxsize")
            return 2**63 - 1
        if name == "argv" and (is_called_by_user() or _is_parsing_arguments(sys._getframe(1))):
            _note_variable(ARGV_NAME)
        return hidden[name]

    variables["__getattr__"] = read_hidden
    when_imported("csv", _accept_wide_field_limit)
    vars(itertools)["islice"] = _wide_islice()


def _is_parsing_arguments(frame: FrameType) -> bool:
    return "parse_known" in frame.f_code.co_name


def _accept_wide_field_limit(csv: Any) -> None:
    """`csv.field_size_limit(sys.maxsize)` is the usual way to lift that limit."""
    set_limit = csv.field_size_limit
    csv.field_size_limit = lambda *limit: set_limit(*(min(one, 2**31 - 1) for one in limit))


def _wide_islice() -> type:
    """Returns an `itertools.islice` that takes a stop like `sys.maxsize` for no bound."""
    create: Any = itertools.islice.__new__

    def new(cls: type, iterable: object, /, *bounds: Any) -> Any:
        at = min(len(bounds), 2) - 1
        if bounds and type(bounds[at]) is int and bounds[at] > 2**62:
            bounds = *bounds[:at], None, *bounds[at + 1 :]
        return create(cls, iterable, *bounds)

    members = {"__new__": new, "__slots__": (), "__module__": "itertools"}
    return type("islice", (itertools.islice,), members)


def _note_variable(name: str) -> None:
    if differences.are_refused:
        differences.variables.add(name[:PATH_CHARS_MAX])


def repeat_early_lookups() -> None:
    """Once the job has declared which variables its caller has."""
    for name in _early_lookups:
        os.environb.get(name)


class _WatchedVariables(dict[bytes, bytes]):
    """The contents of `os.environ`.

    The client checks each variable that the user's code reads. Libraries probe for many, so theirs
    count only if the script mentions them.
    """

    def __init__(self, initial: Any) -> None:
        super().__init__(initial)
        self._set_by_user: set[bytes] = set()

    def __setitem__(self, name: bytes, value: bytes) -> None:
        super().__setitem__(name, value)
        if is_called_by_user(*_ENVIRON_READERS):
            self._set_by_user.add(name)

    def __getitem__(self, name: bytes) -> bytes:
        if name not in self._set_by_user and is_called_by_user(*_ENVIRON_READERS):
            _note_variable(os.fsdecode(name))
        return super().__getitem__(name)

    def __iter__(self) -> Iterator[bytes]:
        if is_called_by_user(*_ENVIRON_READERS):
            note_difference(_ENVIRON_DIFFERENCE)
        return super().__iter__()

    def __missing__(self, name: bytes) -> bytes:
        if "job" not in sys.modules:
            _early_lookups.append(name)
        if name in withheld_variables:
            refuse_use(withheld_variables[name])
        # Declared by lull/_shipping/requirements.py.
        if zlib.crc32(name) in getattr(
            sys.modules.get("job"), "_variable_checksums", ()
        ) and not _TUNING_VARIABLE.fullmatch(name):
            log_difference(
                f"Lull: the code looked for the environment variable {os.fsdecode(name)}, which "
                "donors do not have. Set it in the function or a pool's initializer."
            )
        raise KeyError(name)


def assign_process_id() -> None:
    """Emscripten has one id for all, so seeds and file names made from it would collide."""
    global _process_id
    # While a job loads, os.urandom is the same in every interpreter.
    _process_id = 2 + hash(f"{time.time_ns()} {time.monotonic_ns()}") % (_PROCESS_ID_MAX - 2)


def _is_writing_message(frame: FrameType) -> bool:
    line = linecache.getline(frame.f_code.co_filename, frame.f_lineno)
    return bool(_MESSAGE_STATEMENT.fullmatch(line))


def _replace_getpid(is_repeatable: bool) -> None:
    if not is_repeatable:
        assign_process_id()

    def getpid() -> int:
        if is_repeatable and is_called_by_user() and not _is_writing_message(sys._getframe(1)):
            log_difference(_PROCESS_ID_NOTICE)
        return _process_id

    vars(os)["getpid"] = vars(sys.modules["posix"])["getpid"] = staticmethod(getpid)
