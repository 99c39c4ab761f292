"""Describes a call in a way that depends neither on the process nor on the calls before it."""

from __future__ import annotations

import ast
import dataclasses
import functools
import linecache
import sys
import traceback
import types
from collections.abc import Mapping
from typing import Any, NamedTuple

from lull._base.digests import digest_of
from lull._base.modules import is_own_module
from lull._base.occurrences import Undo
from lull._resume.former_keys import FormerIdentity
from lull._shipping.bundle import Bundle
from lull._shipping.call_seeds import plain_outline
from lull._shipping.captures import Capture
from lull._shipping.definition import parse_if_valid
from lull._shipping.fingerprint import StableFingerprint


class CodeVersion(NamedTuple):
    ingredients: dict[str, str]
    """The digest of each function, class and variable, by a name for the user."""
    digest: str
    libraries: tuple[str, ...]
    objects: list[Any]
    """What a result may refer to, in the same order in every run."""
    numbers: list[int | None]
    """Theirs in this run's job."""
    generators: frozenset[str]
    """The default generators that it names."""


@dataclasses.dataclass(eq=False)
class CallIdentity:
    name: str
    code: CodeVersion
    arguments: str
    seeds: Mapping[str, object]
    """By source, for those that are seeded."""
    loops: str
    seed_undo: Undo
    former: FormerIdentity | None
    occurrences: dict[str, object] = dataclasses.field(default_factory=dict)
    """What tells it from equal calls: under "" if it draws nothing, and otherwise by source."""
    undo: Undo = dataclasses.field(default_factory=list)


def code_version(bundle: Bundle, capture: Capture, extras: dict[str, str]) -> CodeVersion:
    job, positions = bundle.job, dict(capture.positions)
    ingredients = {"a setting of Python or a library": bundle.settings_digest(), **extras}
    outlines = (
        bundle.variables.outline(one) for one in filter(job.has_copy_of, capture.definitions)
    )
    links = []
    for name, found in (
        *((f"the code of {one.references[0].__name__}", one) for one in outlines),
        *((f"the variable {one.slot.name}", one.seen) for one in capture.variables),
    ):
        # A lone generator only seeds the call's stream.
        states = [state for _, state in found.generators] if found.generators[1:] else None
        ingredients[name] = digest_of(ingredients.get(name), found.digest, states)
        shared = (*found.references, *found.instances)
        links += [positions.setdefault(id(one), len(positions)) for one in shared]
    wrappers = [bundle.variables.outline(one).digest for one in capture.definitions]
    return CodeVersion(
        ingredients,
        digest_of(ingredients, links, wrappers),
        tuple(job.requirements.libraries),
        capture.definitions,
        [job.numbers.get(id(one)) for one in capture.definitions],
        frozenset(job.namespaces.default_generators),
    )


def arguments_digest(found: StableFingerprint, capture: Capture) -> str:
    positions = [capture.positions.get(id(one)) for one in found.references]
    return digest_of(found.digest, positions, [state for _, state in found.generators])


def enclosing_loops() -> str:
    """The variables of the script's `for` loops around this call, as in "replicate=2".

    Nothing else tells unseeded replicates apart in a script that skips the finished ones.
    """
    found = []
    for frame, line in traceback.walk_stack(sys._getframe()):
        if is_own_module(frame.f_globals.get("__name__") or "__main__"):
            for name in _loop_variables(frame.f_code.co_filename, frame.f_code, line):
                found.append(f"{name}={plain_outline(frame.f_locals.get(name))!a}")
    return ", ".join(found)


@functools.lru_cache(256)
def _loop_variables(file: str, code: types.CodeType, line: int) -> list[str]:
    names: list[str] = []
    for loop in ast.walk(parse_if_valid("".join(linecache.getlines(file)))):
        if isinstance(loop, ast.For) and loop.body[0].lineno <= line <= (loop.end_lineno or 0):
            targets = [one.id for one in ast.walk(loop.target) if isinstance(one, ast.Name)]
            # A position among the remaining items differs in the next run.
            is_counted = ast.unparse(loop.iter).startswith("enumerate(")
            names += targets[is_counted:] if loop.lineno >= code.co_firstlineno else ()
    return names
