"""Tells which members of the user's classes Python or a library may use, unnamed by the job."""

from __future__ import annotations

import contextlib
import functools
import inspect
import re
import types
from typing import Any, Callable

from lull._shipping.parts import walk_parts
from lull._shipping.source import nested_code
from lull._values.instances import has_type

_HELPERS_MAX = 500
_COMPUTED_MEMBER = re.compile(r"""getattr\(self, (?!["']\w+["'][,)])""")
# These protocols are used by compiled code, or by libraries that only donors import.
_PROTOCOLS = re.compile(
    r"_\w+_|_(fields|field_defaults|asdict|estimator_type)|keys|items|read(line|into)?|write|flush"
    r"|close|seek|tell|real|imag|conjugate|sqrt|shape|dtype|r?mat(vec|mat)|rvs|(log|d)?pdf|cdf"
    r"|(partial_)?fit|(fit_)?predict(_proba)?|(fit_|inverse_)?transform|score|decision_function"
    r"|[gs]et_params|split|get_n_splits|classes_"
)


def private_members(cls: type, is_own: Callable[[str], bool]) -> list[str]:
    """Returns the members of a class that neither Python nor a library's base class uses."""
    used = {*vars(cls).get("__dataclass_fields__", ()), *vars(cls).get("__match_args__", ())}
    prefixes: list[str] = []
    for base in cls.__mro__:
        is_library = not is_own(base.__module__)
        used.update(vars(base) if is_library else ())
        for member in vars(base).values():
            for function in _functions_in(member):
                names = _names_used_by(function.__code__)
                used |= names if is_library else set()
                has_class = type(member) is classmethod or names & {"type", "__class__"}
                lists = names & {"dir", "getmembers", *("vars", "__dict__") * bool(has_class)}
                if _dispatches(function) if is_library else lists:
                    prefixes += [one for one in names if re.fullmatch("[a-z]+_", one)] or [""]
    names = {name for name in vars(cls) if _PROTOCOLS.fullmatch(name)} | used
    return [name for name in vars(cls) if not (name in names or name.startswith(tuple(prefixes)))]


@functools.cache
def _dispatches(method: types.FunctionType) -> bool:
    """Whether a library's method finds another by a computed name, as `NodeVisitor.visit` does."""
    with contextlib.suppress(OSError):
        # scikit-learn looks up only an estimator's parameters.
        if "getattr" in method.__code__.co_names and str(method.__module__)[:7] != "sklearn":
            return bool(_COMPUTED_MEMBER.search(inspect.getsource(method)))
    return False


@functools.cache
def names_used_by(root: Any) -> set[str]:
    """Returns the names that a library's function or class, and its nearest helpers, look up."""
    package = str(getattr(root, "__module__", "")).partition(".")[0]
    seen, pending = set[object](), [root]
    names = {root.__name__} if type(root).__name__ == "ufunc" else set()
    for value in pending:
        for one in [value] if has_type(value, type) else _functions_in(value):
            is_near = len(seen) < _HELPERS_MAX and str(one.__module__).startswith(package)
            if one in seen or not is_near:
                continue
            seen.add(one)
            if isinstance(one, type):
                pending += [*one.__mro__, *vars(one).values()]
                continue
            own, scope = _names_used_by(one.__code__), one.__globals__
            names |= own - scope.keys()
            found = [scope[name] for name in sorted(own & scope.keys())]
            modules = [vars(module) for module in found if type(module) is types.ModuleType]
            pending += found + [one[name] for one in modules for name in sorted(own & one.keys())]
    return names


def _functions_in(value: object) -> list[Any]:
    """Returns a function, or those behind a decorator or a property."""
    parts = walk_parts(value) if hasattr(type(value), "__get__") else ()
    return [part for _, part in parts if type(part) is types.FunctionType]


def _names_used_by(code: types.CodeType) -> set[str]:
    words = (word for one in nested_code(code) for word in (*one.co_names, *one.co_consts))
    return {word for word in words if type(word) is str and word.isidentifier()}
