"""The packages' modules import each other in one direction only."""

import ast
import graphlib
import pathlib

ROOT = pathlib.Path(__file__).parents[1]


def imported_modules(source):
    """Yields every module that a statement may import, also inside a function or a condition."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from (node.module, *(f"{node.module}.{alias.name}" for alias in node.names))


def test_imports_for_types_and_inside_functions_count():
    source = "if TYPE_CHECKING:\n from a import b\ndef f():\n import c.d"
    assert set(imported_modules(source)) == {"a", "a.b", "c.d"}


def test_imports_form_no_circle():
    graph = {
        ".".join(path.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__"): set(
            imported_modules(path.read_text(encoding="utf-8"))
        )
        for path in ROOT.glob("lull*/**/*.py")
    }
    assert "lull._jobs.submit" in graph
    # This raises a CycleError that lists the modules of a circle.
    graphlib.TopologicalSorter(graph).prepare()
