"""The client's packages are the stages of a call, and each imports only earlier ones."""

import pathlib
import re

STAGES = [
    *("_base", "_values", "_protocol", "_random", "_traces", "_transport", "_progress", "_options"),
    *(
        "_files",
        "_shipping",
        "_checking",
        "_resume",
        "_receiving",
        "_jobs",
        "_local",
        "_front_ends",
    ),
]


def test_imports_point_in_one_direction():
    package = pathlib.Path(__file__).parents[1] / "lull"
    assert {file.name for file in package.glob("*.py")} == {"__init__.py", "__main__.py"}
    for file in package.glob("*/*.py"):
        imported = set(re.findall(r"from lull\.(\w+)", file.read_text("utf-8")))
        assert imported <= set(STAGES[: STAGES.index(file.parent.name) + 1]), file
