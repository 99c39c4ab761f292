"""Identifies a call in the same way in every run, so that `resume=` finds its saved result."""

from __future__ import annotations

import ast
import collections
import dataclasses
import dis
import functools
import linecache
import sys
import traceback
import types
from collections.abc import Collection, Mapping
from typing import Any, Callable, NamedTuple

from lull._base.digests import digest_of
from lull._base.errors import is_lull_module
from lull._base.modules import is_own_module, is_standard_module
from lull._base.occurrences import Undo
from lull._resume.former.pickle_keys import FormerIdentity
from lull._resume.inherited_state import inherited_state
from lull._shipping.analysis import words_in
from lull._shipping.bundle import Bundle
from lull._shipping.call_seeds import plain_outline
from lull._shipping.captures import Capture
from lull._shipping.definition import parse_if_valid
from lull._shipping.fingerprint import StableFingerprint


class CodeVersion(NamedTuple):
    """Identifies the code and the variables that a call can reach."""

    ingredients: dict[str, str]
    """The digest of each function, class and variable, by a name such as "the variable x"."""
    digest: str
    libraries: tuple[str, ...]
    objects: list[object]
    """The functions and classes that a result may refer to, in the same order in every run."""
    # The order is that of `objects`.
    numbers: list[int | None]
    """The ids that replace the user's functions and classes in what donors send back.

    An instance in a result names its class by such an id, which may differ in the next run.
    """
    generators: frozenset[str]
    """The modules, "random" or "numpy.random", whose global random generators the code uses."""
    variables: frozenset[str]
    """The environment variables that are set, and whose names appear anywhere in the script."""
    own_variables: frozenset[str]
    """The environment variables that are set, and whose names appear in the call's functions."""
    obstacle: str
    """A description of a variable that cannot be compared between runs, or "" if there is none."""


@dataclasses.dataclass(eq=False)
class CallIdentity:
    """Identifies a call across runs, by its code, arguments, seeds and number among equal calls."""

    name: str
    code: CodeVersion
    arguments: str
    seeds: Mapping[str, object]
    """The seed of each kind of random generator that has one, by a name such as "numpy.random"."""
    loops: str
    """The variables of the script's loops that enclose the call, as text such as "replicate=2"."""
    seed_undo: Undo
    former: FormerIdentity | None
    obstacle: str = ""
    """A description of a value that cannot be compared between runs, or "" if the call has none.

    The result of a call with such a value is neither saved nor reused.
    """
    libraries: Collection[str] = ()
    """The top-level modules whose functions and classes are in the call's arguments."""
    was_ambiguous: bool = False
    """Whether Lull 0.5.0 could not tell this call's arguments from those of some other calls.

    If so, that release saved the result under another key than the current one does.
    """
    occurrences: dict[str, object] = dataclasses.field(default_factory=dict)
    """Tells identical calls apart, so that `resume=` saves a separate result for each.

    It maps a generator's name, such as "random", to its seed and the number of earlier calls with
    the same code, arguments and seed. The key "" is for a call that draws no random numbers.
    """
    undo: Undo = dataclasses.field(default_factory=list)
    turn: str = ""
    """The iteration of the script's loop that the call belongs to, such as "replicate=2".

    A retry keeps the iteration of the original call.
    """

    @property
    def text(self) -> str:
        """The digests of the code and the arguments, which equal calls have in common."""
        return self.code.digest + self.arguments


class Arguments(NamedTuple):
    """The digest of a call's arguments, with details such as the libraries that they come from."""

    digest: str
    obstacle: str
    libraries: list[str]
    was_ambiguous: bool


def code_version(
    bundle: Bundle, capture: Capture, extras: dict[str, str], is_local: bool = False
) -> CodeVersion:
    """Digests the code and the variables that a call can reach, so that `resume=` notices edits.

    `capture` lists that code and those variables. `extras` has further digests to include, each
    under a label that is shown to the user if it changes.
    """
    job, positions = bundle.job, dict(capture.positions)
    ingredients = {"a setting of Python or a library": bundle.settings_digest(), **extras}
    outlines = (
        bundle.variables.outline(one) for one in filter(job.has_copy_of, capture.definitions)
    )
    links, obstacle = [], "a value that cannot be copied" if is_local and job.substitutes else ""
    for name, found in (
        *((f"the code of {one.references[0].__name__}", one) for one in outlines),
        *((f"the variable {one.slot.name}", one.seen) for one in capture.variables),
    ):
        # A single generator's state is left out, since it only determines the call's seed.
        states = [state for _, state in found.generators] if found.generators[1:] else None
        ingredients[name] = digest_of(ingredients.get(name), found.digest, states)
        if lacking := found.obstacle(is_local):
            obstacle = f"{lacking} in {name}"
        shared = (*found.references, *found.instances)
        links += [positions.setdefault(id(one), len(positions)) for one in shared]
    for name, digest in inherited_state(bundle, capture) if is_local else ():
        ingredients[name] = digest or ""
        obstacle = obstacle if digest else f"an object in {name}"
    wrappers = [bundle.variables.outline(one).digest for one in capture.definitions]
    variables = frozenset(job.requirements.variables - {"_"})
    functions = [one for one in capture.definitions if type(one) is types.FunctionType]
    return CodeVersion(
        ingredients,
        digest_of(ingredients, links, wrappers),
        tuple(job.requirements.libraries),
        capture.definitions,
        [job.numbers.get(id(one)) for one in capture.definitions],
        frozenset(job.namespaces.default_generators),
        variables,
        variables.intersection(words_in(" ".join(map(job.text_of, functions)))),
        obstacle,
    )


def describe_arguments(found: StableFingerprint, capture: Capture, is_local: bool) -> Arguments:
    positions = [capture.positions.get(id(one)) for one in found.references]
    # References that travel as values, such as `float`, have no position.
    names = [getattr(one, "__qualname__", "") for one in found.references]
    digest = digest_of(found.digest, positions, names, [state for _, state in found.generators])
    passed = [
        (str(one.__module__), name, one)
        for one, position, name in zip(found.references, positions, names)
        if position is None and name and id(one) not in found.constructors
    ]
    modules = [module for module, name, _ in passed if module != "builtins" and name[0] != "_"]
    obstacle = found.obstacle(is_local)
    for module, name, one in passed if is_local else ():
        if type(one) is types.FunctionType and is_own_module(module):
            obstacle = f"the function {name}, whose code is unknown,"
    # A failed fingerprint is random, but a second append by the same call must be recognised.
    digest = "" if found.failure else digest_of(digest, modules) if modules else digest
    tops = {name.partition(".")[0] for name in found.modules if not is_own_module(name)}
    is_new = bool(modules or found.failure or found.has_iterators)
    obstacle = obstacle and f"{obstacle} in an argument"
    return Arguments(digest, obstacle, sorted(filter(_is_package, tops)), is_new)


def _is_package(module: str) -> bool:
    return not (is_standard_module(module) or is_lull_module(module))


def enclosing_loops() -> str:
    """Returns the variables of the script's loops around this call, as in "replicate=2".

    If a resumed script skips its finished iterations, only these values tell an unseeded call from
    the identical call of an earlier iteration.
    """
    found = []
    for frame, line in traceback.walk_stack(sys._getframe()):
        if is_own_module(frame.f_globals.get("__name__") or "__main__"):
            code = frame.f_code
            for name, outline in _loop_variables(code.co_filename, code, line, frame.f_lasti):
                value = frame.f_locals.get(name, frame.f_globals.get(name))
                found.append(f"{name}={outline(value)!a}")
    return ", ".join(found)


@functools.lru_cache(256)
def _loop_variables(
    file: str, code: types.CodeType, line: int, at: int
) -> list[tuple[str, Callable[[object], object]]]:
    """Lists the variables of the loops that enclose a line of source code.

    Each name is paired with a function that reduces its value to one that is stable across runs.
    """
    found: list[tuple[str, Callable[[object], object]]] = []
    node: Any
    running = _running_targets(code, at)
    for node in ast.walk(parse_if_valid("".join(linecache.getlines(file)))):
        if not code.co_firstlineno <= getattr(node, "lineno", 0) <= line <= node.end_lineno:
            continue
        if isinstance(node, ast.While):
            ifs = (one for one in node.body if isinstance(one, ast.If))
            exits = (one.test for one in ifs if isinstance(one.body[-1], ast.Break))
            # The bound in `done < wanted` may be raised for the next run.
            counters = (getattr(test, "left", test) for test in (node.test, *exits))
            found += [(name, _as_count) for name in _names_in(*counters)]
        loops = [
            one for one in getattr(node, "generators", ()) if running & {*_names_in(one.target)}
        ]
        for loop in [node] if isinstance(node, ast.For) and node.body[0].lineno <= line else loops:
            # A position among the remaining items differs in the next run.
            is_counted = ast.unparse(loop.iter).startswith("enumerate(")
            found += [(name, plain_outline) for name in _names_in(loop.target)[is_counted:]]
    return found


def _running_targets(code: types.CodeType, at: int) -> set[str]:
    """Returns one target variable of each loop that is running at the bytecode offset `at`.

    The line number is not enough: in `[x for x in run()]`, the loop begins only after the call.
    """
    targets, is_due = set(), False
    for one in dis.get_instructions(code):
        is_due |= one.opname == "FOR_ITER" and one.offset < at < one.argval
        if is_due and one.opname.startswith("STORE_"):
            targets.add(one.argrepr.partition(",")[0])
            is_due = False
    return targets


def _names_in(*nodes: ast.AST) -> list[str]:
    return [one.id for node in nodes for one in ast.walk(node) if isinstance(one, ast.Name)]


def _as_count(value: object) -> int | None:
    """Reduces a variable in a `while` condition to a number that identifies the loop's iteration.

    An int stands for itself, and a collection for its length. Values that differ from run to run
    give a constant: 0 for a list of pending results, and None for others such as a deadline.
    """
    if isinstance(value, (list, dict, set, collections.deque)):
        is_pending = type(next(iter(value), None)).__name__ in ("CallFuture", "AsyncResult")
        return 0 if is_pending else len(value)
    return value if type(value) is int else None
