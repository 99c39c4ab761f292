"""Compares the variables of libraries with those of a fresh interpreter, such as a donor has."""

from __future__ import annotations

import functools
import marshal
import os
import re
import subprocess
import sys
from typing import Any

from lull._errors import warn

_IMPORT_SECONDS_MAX = 120
# Changed by ordinary use of the library, or sent in another way.
_BOOKKEEPING = re.compile(
    r"""(base64|concurrent|mimetypes|platform|sysconfig|tempfile|typing|urllib|uuid)\.(.*\.)?_
    | (collections\.abc|ctypes|numpy\.(f2py|ma|testing)|pandas\._libs|six|tqdm)\.
    | (copy|copyreg|pickle)\.dispatch_table | mimetypes\.types_map | (os|posix)\.environ
    | random\._inst | tempfile\.tempdir | PIL\.Image\.ID$ | logging\.(_handler|_warnings|shutdown)
    | (os\.|posix|nt)path\._ | pytz\._ | matplotlib\.(.*\.)?(rcParams|\w+_backends?|Path)$
    | scipy\.sparse\.(_data|.*useUmfpack) | sklearn\._config | sympy\..*_table$""",
    re.VERBOSE,
)
_CALL_FROM_STDIN = (
    "import marshal, sys, types; code, *arguments = marshal.load(sys.stdin.buffer); "
    "types.FunctionType(code, globals())(*arguments)"
)


def changed_variables(libraries: set[str], settings: tuple[Any, ...]) -> list[str]:
    """Their dotted names. `settings` are the calls of the steps that donors will repeat."""
    loaded = [name for name in list(sys.modules) if not name.endswith(".__main__")]
    modules = tuple(name for name in loaded if name.partition(".")[0] in libraries)
    # In a frozen application, sys.executable would start the application again.
    if not modules or hasattr(sys, "frozen"):
        return []
    fresh, current = _fresh_digests(modules, settings, 0), _digest_variables(modules)
    return [
        name
        for name, digest in fresh.items()
        if current.get(name) != digest
        and not _BOOKKEEPING.match(name)
        # What differs between two fresh imports, such as a start time, is no setting.
        and _fresh_digests(modules, settings, 1).get(name) == digest
    ]


@functools.lru_cache(16)
def _fresh_digests(
    modules: tuple[str, ...], settings: tuple[Any, ...], sample: int
) -> dict[str, int]:
    path = [str(folder) for folder in sys.path]
    request = _write_fresh_digests.__code__, path, modules, settings, _digest_variables.__code__
    try:
        output = subprocess.check_output(
            [sys.executable, "-c", _CALL_FROM_STDIN],
            input=marshal.dumps(request),
            env={**os.environ, "PYTHONHASHSEED": str(sample)},
            stderr=subprocess.DEVNULL,
            timeout=_IMPORT_SECONDS_MAX,
        )
        return dict(marshal.loads(output))
    except (OSError, subprocess.SubprocessError, EOFError, TypeError, ValueError):
        warn(
            "Donors import libraries afresh, and Lull could not check whether yours have changed. "
            "Make any changes in the function or a pool's initializer."
        )
        return {}


# The fresh interpreter gets only the code of the next two functions, so they use no globals.


def _write_fresh_digests(
    path: list[str], modules: tuple[str, ...], settings: tuple[Any, ...], digest_code: Any
) -> None:
    import contextlib
    import marshal
    import os
    import pkgutil
    import sys
    import types

    sys.path[:] = path
    with os.fdopen(os.dup(1), "wb") as output:
        # Some libraries print as they are imported.
        os.dup2(2, 1)
        for name in modules:
            with contextlib.suppress(Exception, SystemExit):
                __import__(name)
        for kind, target, value in settings:
            owner, _, name = target.rpartition(".")
            with contextlib.suppress(Exception):
                resolved = pkgutil.resolve_name(value) if kind == "library_alias" else value
                setattr(pkgutil.resolve_name(owner), name, resolved)
        marshal.dump(types.FunctionType(digest_code, globals())(modules), output)
    # Their threads must not delay the exit.
    os._exit(0)


def _digest_variables(modules: tuple[str, ...]) -> dict[str, int]:
    """Bypasses the objects' own attribute access, which may be lazy or have effects."""
    import contextvars
    import functools
    import gc
    import re
    import sys
    import threading
    import types
    import zlib

    depth_max = 6
    scalars = {type(None), bool, float, complex, str, bytes, re.Pattern}
    derived = re.compile(
        r"^_\w+_$|^_abc_|cache|memo(?!ry)|_count(er)?$|init(ializ)?ed$"
        # NetworkX and Pygments compile these on first use.
        r"|^_(code|(all_)?tokens|tmpname)$",
        re.IGNORECASE,
    )
    is_derived = functools.cache(derived.search)
    # Objects of these modules change as they are used.
    opaque = re.compile(
        r"_io|_?weakref|logging|openpyxl\.descriptors"
        r"|sympy\.(?!core\.parameters)"
    )
    is_opaque = functools.cache(opaque.match)
    # Holds the values too, so that their ids are not reused.
    seen: dict[tuple[int, int], tuple[int, Any]] = {}

    def attributes(owner: Any) -> list[tuple[str, Any]]:
        base = threading.local if issubclass(type(owner), threading.local) else object
        pairs = list(base.__getattribute__(owner, "__dict__").items())
        return [
            (name, held)
            for name, held in pairs
            if type(held) is types.FunctionType or not is_derived(str(name))
        ]

    def parts(value: Any) -> list[tuple[Any, Any]]:
        kind = type(value)
        if kind is types.FunctionType:
            origin = value.__globals__.get("__name__"), value.__qualname__
            return [origin, (value.__defaults__, value.__kwdefaults__), *attributes(value)]
        if issubclass(kind, dict):
            return list(dict.items(value))
        if kind in (list, tuple):
            return list(enumerate(value))
        if kind is contextvars.ContextVar:
            return [(0, value.get(None))]
        try:
            return attributes(value)
        except Exception:
            return [(0, held) for held in gc.get_referents(value)]

    def digest(value: Any, depth: int) -> int:
        kind = type(value)
        if kind is int:
            return zlib.crc32(hex(value).encode())
        if kind in scalars:
            return zlib.crc32(ascii(value).encode())
        if kind is types.MethodType:
            return digest(value.__func__, depth)
        if issubclass(kind, (type, types.BuiltinFunctionType)):
            return zlib.crc32(value.__name__.encode())
        if (
            depth == 0
            or issubclass(kind, types.ModuleType)
            or is_opaque(str(getattr(kind, "__module__", "")))
        ):
            return 0
        if (id(value), depth) not in seen:
            seen[id(value), depth] = combine(parts(value), depth - 1), value
        return seen[id(value), depth][0]

    def combine(pairs: list[tuple[Any, Any]], depth: int) -> int:
        # A tuple's hash is nearly linear, so sums of those often miss a change of order.
        texts = (b"%d %d" % (digest(key, depth), digest(held, depth)) for key, held in pairs)
        return sum(zlib.crc32(text) for text in texts)

    digests = {}
    for module in modules:
        if issubclass(type(sys.modules.get(module)), types.ModuleType):
            for name, value in attributes(sys.modules[module]):
                is_class = issubclass(type(value), type) and vars(value).get("__module__") == module
                digests[f"{module}.{name}"] = (
                    combine(attributes(value), depth_max) if is_class else digest(value, depth_max)
                )
    return digests
