"""Lists the global variables and the modules that a function's bytecode refers to."""

from __future__ import annotations

import dis
import functools
import types
from typing import NamedTuple

_GLOBAL_OPERATIONS = {
    *("LOAD_GLOBAL", "STORE_GLOBAL", "DELETE_GLOBAL"),
    *("LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS"),
}
_NAMESPACE_ACCESSORS = {"globals", "eval", "exec", "__globals__", "f_globals"}
_MODULE_ACCESSORS = {"modules", "import_module", "__import__"}


class CodeNames(NamedTuple):
    """The names that a code object and the code nested in it refer to."""

    variables: frozenset[str]
    packages: frozenset[str]
    """The top-level packages that the code imports. An empty name stands for a relative import."""
    assigned_attributes: frozenset[tuple[str, str]]
    """The attributes that the code assigns to, such as ("math", "tau") for `math.tau = 6`."""
    reaches_any_variable: bool
    reaches_any_module: bool


@functools.lru_cache(4096)
def names_in_code(code: types.CodeType) -> CodeNames:
    codes, variables, packages, names = [code], set(), set(), set[str]()
    assigned = set()
    for one in codes:
        codes += [inner for inner in one.co_consts if type(inner) is types.CodeType]
        names.update(one.co_names)
        steps = [step for step in dis.get_instructions(one) if step.opname != "EXTENDED_ARG"]
        for at, step in enumerate(steps):
            if step.opname in _GLOBAL_OPERATIONS:
                variables.add(step.argval)
            elif step.opname == "IMPORT_NAME":
                is_relative = steps[at - 2].argval
                packages.add("" if is_relative else step.argval.partition(".")[0])
            elif step.opname == "STORE_ATTR":
                assigned.add((str(steps[at - 1].argval), step.argval))
            elif step.opname == "LOAD_ATTR" and steps[at - 1].opname in ("COPY", "DUP_TOP"):
                # An augmented assignment duplicates the owner, and then loads the attribute.
                assigned.add((str(steps[at - 2].argval), step.argval))
    return CodeNames(
        frozenset(variables),
        frozenset(packages),
        frozenset(assigned),
        not _NAMESPACE_ACCESSORS.isdisjoint(names),
        not _MODULE_ACCESSORS.isdisjoint(names),
    )
