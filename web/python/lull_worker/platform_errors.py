"""Notices when a call meets a limit of Python in the browser, even if its code carries on.

Such a limit almost always shows as an exception, which `sys.monitoring` reports before any handler
runs. Libraries are prepared for this platform, so what they catch themselves does not count.
"""

from __future__ import annotations

import opcode
import os
import re
import sys
import warnings
from collections.abc import Mapping
from types import CodeType, FrameType, ModuleType
from typing import Any, Callable

from lull._base.import_hooks import when_imported
from lull._base.paths import is_within
from lull._traces.ownership import is_own_module_object
from lull_worker.call_files import UNREPORTED_FOLDERS
from lull_worker.notices import is_user_code, is_user_frame, note_difference

_PLATFORM_TOOL_ID = 3
# The checks of files ask the submitter whether these errors would have happened there too.
_ERRORS_OF_PATHS = (FileNotFoundError, FileExistsError, IsADirectoryError, NotADirectoryError)
_PATH_MODULES = ("genericpath", "posixpath", "os", "glob", "pathlib", "lull_worker")
_PLATFORM_WORDS = re.compile(
    r"unsupported (hash|locale)|not (available|supported on)|unavailable|No time zone|cannot find"
    r"|too big|Maximum allowed|[Ee]mscripten|[Pp]yodide"
)
_FLOAT_OVERFLOW = re.compile(r"range error|out of range|not representable|float")
# A test with `hasattr` raises nothing unless the module has a `__getattr__`.
_PLATFORM_MODULES = ("os", "signal", "time", "select", "socket", "threading", "mmap", "hashlib")
# Lull's own hooks have names such as `missing_attribute`.
_MODULE_GETATTR = re.compile(r"__getattr__|\w*attribute")
_FLOAT_WARNINGS = [
    f"{one} encountered in" for one in ("overflow", "divide by zero", "invalid value")
]
_FLOAT_ERRORS = "A call wants NumPy's floating-point errors raised, which donors cannot detect."


def watch_platform_errors() -> None:
    """Installs the hooks that notice limits of the platform, for the life of the interpreter.

    The events stay on, since each switch would discard Python's specialized bytecode.
    """
    monitoring = vars(sys)["monitoring"]
    monitoring.use_tool_id(_PLATFORM_TOOL_ID, "lull")
    monitoring.register_callback(_PLATFORM_TOOL_ID, monitoring.events.RAISE, _on_raise)
    monitoring.set_events(_PLATFORM_TOOL_ID, monitoring.events.RAISE)
    for name in _PLATFORM_MODULES:
        when_imported(name, _raise_for_missing_attributes)
    when_imported("numpy._core._ufunc_config", _watch_error_state)
    for name in ("simplefilter", "filterwarnings"):
        setattr(warnings, name, _checking_float_errors(getattr(warnings, name)))


def check_float_errors(includes_general_filters: bool = True) -> None:
    """Notes that the call may act differently on donors, if NumPy is to raise on float errors.

    WebAssembly has no floating-point flags, so NumPy neither raises nor warns. A script that
    turns all warnings into errors wants to be told of them, and hardly depends on catching these.
    """
    if "numpy" not in sys.modules:
        return
    is_warning_an_error = any(
        action == "error"
        and issubclass(RuntimeWarning, category)
        and (includes_general_filters or category is RuntimeWarning)
        and any(re.match(message or "", text) for text in _FLOAT_WARNINGS)
        for action, message, category, *_ in warnings.filters
    )
    if is_warning_an_error or _raises_float_errors(sys.modules["numpy"].geterr()):
        note_difference(_FLOAT_ERRORS)


def _on_raise(code: CodeType, _offset: int, error: BaseException) -> None:
    if type(error) in (KeyError, IndexError, StopIteration, TypeError, GeneratorExit):
        return
    frame = sys._getframe(1)
    if isinstance(error, (MemoryError, RecursionError)):
        is_platform_error = True
    elif isinstance(error, AttributeError):
        is_platform_error = _is_missing_from_library(frame, error)
    elif isinstance(error, _ERRORS_OF_PATHS):
        is_platform_error = _is_system_path(error.filename) and _is_called_by_user(frame)
    else:
        is_platform_error = is_user_code(code) and _may_come_from_platform(code, error)
    if is_platform_error:
        summary = f"{type(error).__name__}: {_text_of(error):.200}".removesuffix(": ")
        note_difference(f"A call met an error that only donors may have ({summary}).", error)


def _may_come_from_platform(code: CodeType, error: BaseException) -> bool:
    origin = error.__traceback__
    while origin and origin.tb_next:
        origin = origin.tb_next
    source = origin.tb_frame.f_code if origin else code
    if origin and is_user_code(source) and _is_raise_statement(source, origin.tb_lasti):
        return False
    if isinstance(error, ImportError):
        # The client has looked up what an import statement names (`MissingImports`).
        name = error.name or ""
        is_named = any(f"{one}.".startswith(f"{name}.") for one in source.co_names)
        is_standard = name in vars(sys)["stdlib_module_names"]
        return is_standard or "." in name or not is_named or name in sys.modules
    if isinstance(error, OverflowError):
        return not _FLOAT_OVERFLOW.search(_text_of(error))
    text = _text_of(error)
    if isinstance(error, SystemError) or _PLATFORM_WORDS.search(text):
        return True
    # Libraries use these classes for bad data, and for a solver that has not converged.
    is_from_library = "site-packages" in source.co_filename or source.co_filename.endswith(".pyx")
    if isinstance(error, OSError):
        number, path = (vars(OSError)[name].__get__(error) for name in ("errno", "filename"))
        # An error about a path follows the rules of the submitter's file system.
        return path is None and (bool(number) or (type(error) is OSError and not is_from_library))
    is_missing = type(error) is NotImplementedError or (
        type(error) is RuntimeError and "thread" in text
    )
    return is_missing and not is_from_library


def _is_raise_statement(code: CodeType, offset: int) -> bool:
    return code.co_code[offset] == opcode.opmap["RAISE_VARARGS"]


def _is_missing_from_library(frame: FrameType, error: AttributeError) -> bool:
    if is_user_frame(frame):
        owner = getattr(error, "obj", None)
        return type(owner) is ModuleType and not is_own_module_object(owner)
    # Unlike that of a class, a module's `__getattr__` has one parameter.
    code, caller = frame.f_code, frame.f_back
    if not (_MODULE_GETATTR.fullmatch(code.co_name) and code.co_argcount == 1 and caller):
        return False
    return is_user_frame(caller) and not str(frame.f_locals[code.co_varnames[0]]).startswith("_")


def _is_system_path(path: object) -> bool:
    """Whether a path is in a folder of the system, where libraries look for their settings.

    For that reason, donors leave such paths out when they report the files that a call looked for.
    """
    if not isinstance(path, (str, bytes, os.PathLike)):
        return False
    path, cwd = os.path.abspath(os.fsdecode(path)), os.getcwd()
    return any(is_within(path, one) and not is_within(cwd, one) for one in UNREPORTED_FOLDERS)


def _is_called_by_user(frame: FrameType | None) -> bool:
    """Whether the user's code has asked for a path, perhaps through `os.path` or `pathlib`."""
    while frame and frame.f_globals.get("__name__") in _PATH_MODULES:
        frame = frame.f_back
    return frame is not None and is_user_frame(frame)


def _text_of(error: BaseException) -> str:
    """Returns an error's message. Unlike `str`, this runs none of the user's code."""
    path = vars(OSError)["filename"].__get__(error) if isinstance(error, OSError) else None
    parts = (*vars(BaseException)["args"].__get__(error), path)
    return ": ".join(one for one in parts if type(one) is str)


def _raise_for_missing_attributes(module: ModuleType) -> None:
    def missing_attribute(name: str) -> object:
        raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")

    vars(module).setdefault("__getattr__", missing_attribute)


def _watch_error_state(config: Any) -> None:
    """Hooks the function behind `np.seterr` and `np.errstate`, to notice requests for errors."""
    make_state = config._make_extobj

    def make_noted_state(**settings: Any) -> Any:
        if _raises_float_errors(settings) and not _is_library(sys._getframe(2)):
            note_difference(_FLOAT_ERRORS)
        return make_state(**settings)

    config._make_extobj = make_noted_state


def _checking_float_errors(add_filter: Callable[..., None]) -> Callable[..., None]:
    def add_checked_filter(*args: Any, **kwargs: Any) -> None:
        add_filter(*args, **kwargs)
        caller = sys._getframe(1)
        # `catch_warnings(action=...)` adds the filter for its own caller.
        if caller.f_code.co_qualname == "catch_warnings.__enter__":
            caller = sys._getframe(2)
        if is_user_frame(caller):
            check_float_errors()

    return add_checked_filter


def _raises_float_errors(settings: Mapping[str, object]) -> bool:
    return any(action in ("raise", "call", "log") for action in settings.values())


def _is_library(frame: FrameType) -> bool:
    return frame.f_code.co_filename.startswith("/lib/")
