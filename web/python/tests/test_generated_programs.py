"""Generated programs do beside a donor what they do with the standard pool."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

import pytest
from generate_programs import FILES, ITEMS, generate_program

HERE = pathlib.Path(__file__).parent
FIRST_SEED = int(os.environ.get("SEED", 0))
SEEDS = range(FIRST_SEED, FIRST_SEED + (120 if "SOAK" in os.environ else 2))
EAGER_LAUNCHER = [HERE / "eager_donors.py", str(ITEMS), "--outputs", "out", "main.py"]
EAGER_IMPORT = f"import lull, eager_donors; eager_donors.ask_eagerly(setattr, {ITEMS})"


def run_program(source, folder, *arguments):
    """Runs a program, and returns its output and files, and separately Lull's notices."""
    for name, text in {**FILES, "main.py": source}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    # Below `folder`, the path of a fork server's socket would be too long.
    with tempfile.TemporaryDirectory() as temporary:
        env = {**os.environ, "TMPDIR": temporary, "PYTHONDONTWRITEBYTECODE": "1"}
        env["PYTHONPATH"] += f"{os.pathsep}{HERE}"
        options = {"cwd": folder, "env": env, "capture_output": True, "text": True, "timeout": 60}
        done = subprocess.run([sys.executable, *arguments], **options)
        assert done.returncode == 0, done.stderr
        files = {str(one.relative_to(folder)): one for one in folder.rglob("*") if one.is_file()}
        files.update(
            {f"temporary {one.name}": one for one in pathlib.Path(temporary).glob("item-*")}
        )
        outcome = {name: path.read_bytes() for name, path in files.items()}
    lines = done.stderr.splitlines()
    outcome["stdout"] = done.stdout.splitlines()
    outcome["stderr"] = [line for line in lines if not line.startswith("lull: ")]
    return outcome, done.stderr


@pytest.mark.parametrize("seed", SEEDS)
def test_a_program_does_what_it_does_with_the_standard_pool(open_gateway, tmp_path, seed):
    source, is_pure = generate_program(seed)
    source = source.replace("import lull", EAGER_IMPORT)
    print(source)
    expected, _ = run_program(source, tmp_path / "standard", "main.py")
    ways = {"launched": EAGER_LAUNCHER, "explicit": ["main.py", "explicit"]}
    for way, arguments in ways.items():
        outcome, notices = run_program(source, tmp_path / way, *arguments)
        print(notices)
        assert outcome == expected, way
        assert re.search(r"donors took [1-9]", notices) or not is_pure, way
