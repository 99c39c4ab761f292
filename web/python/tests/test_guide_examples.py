"""Every `python` block of the README, Start and Guides runs, as the manual has it."""

from __future__ import annotations

import os
import pathlib
import re
import subprocess
import sys
from typing import NamedTuple

import pytest

# e2e/compatibility sets MANUAL to a folder with the pages of the last release.
ROOT = pathlib.Path(os.environ.get("MANUAL") or pathlib.Path(__file__).parents[3])
PAGES = [ROOT / "README.md", *ROOT.glob("docs/start/*.md"), *ROOT.glob("docs/guides/*.md")]
BLOCK = re.compile(r"^```python\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?", re.M | re.S)
REPLACED_POOL = re.compile(r"lull\.Pool\(.*\)( as pool:)  # was multiprocessing\.Pool\(\)")
# This template surrounds a block that is not a whole script.
FRAGMENT = """
import lull
rows = range(5)
def simulate(row): return row * row
if __name__ == "__main__":
{}
    print(results)
"""


class Example(NamedTuple):
    place: str
    code: str
    output: str


EXAMPLES = [
    Example(f"{page.name}-{number}", *block)
    for page in sorted(PAGES)
    for number, block in enumerate(BLOCK.findall(page.read_text(encoding="utf-8")), 1)
]
WITH_OUTPUT = [one for one in EXAMPLES if one.output]
DROP_INS = [one for one in EXAMPLES if not one.output and REPLACED_POOL.search(one.code)]
FRAGMENTS = [one for one in EXAMPLES if one not in WITH_OUTPUT + DROP_INS]


def each(examples: list[Example]) -> pytest.MarkDecorator:
    assert examples
    return pytest.mark.parametrize("example", examples, ids=[one.place for one in examples])


def as_script(code: str) -> str:
    is_whole = re.search(r"^import .*\blull\b", code, re.M)
    return code if is_whole else FRAGMENT.format(re.sub(r"(?m)^", "    ", code))


def run(folder: pathlib.Path, code: str) -> str:
    folder.mkdir(exist_ok=True)
    (folder / "example.py").write_text(code, encoding="utf-8")
    command = [sys.executable, "-B", "example.py"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


@each(WITH_OUTPUT)
def test_it_prints_the_documented_output(example, open_gateway, tmp_path):
    assert run(tmp_path, example.code) == example.output


@each(DROP_INS)
def test_it_does_what_multiprocessing_does(example, open_gateway, tmp_path, request):
    if "numpy" in example.code:
        request.getfixturevalue("scientific_gateway")
    # The random walks would take a quarter of an hour.
    code = as_script(example.code).replace("5_000_000", "500")
    original = REPLACED_POOL.sub(
        r"__import__('multiprocessing').get_context('fork').Pool(2)\1", code
    )

    def outcome(folder: pathlib.Path, script: str) -> tuple[str, list[str]]:
        (folder / "data").mkdir(parents=True)
        for name, series in {"a": "1 -1 " * 4, "b": "1 0 -1 0 " * 2}.items():
            (folder / f"data/{name}.txt").write_text(series)
        return run(folder, script), sorted(file.name for file in folder.glob("results/*"))

    expected = outcome(tmp_path / "original", original)
    assert expected[0] and outcome(tmp_path / "lull", code) == expected


@each(FRAGMENTS)
def test_it_gets_the_results_of_a_loop(example, open_gateway, tmp_path):
    assert run(tmp_path, as_script(example.code)) == "[0, 1, 4, 9, 16]\n"
    assert open_gateway.jobs
