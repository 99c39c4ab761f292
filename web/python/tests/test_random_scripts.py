"""Changed values, maps, seeds, interrupts, kills and resumes give what a plain loop gives."""

import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys

import pytest

HERE = pathlib.Path(__file__).parent
FIRST_SEED = int(os.environ.get("SEED", 0))
HALF_DONE = re.compile(r"it changed (\S+)\. (?:Restore it from (\S+)\. |Cut it to (\d+)|Delete it)")


def follow_advice(file, copy, size):
    if copy:
        shutil.copy(copy, file)
    elif size:
        os.truncate(file, int(size))
    else:
        file.unlink()


def run(folder, *arguments):
    """Runs random_steps.py, and returns its values, random numbers and files, or None if killed."""
    if not folder.exists():
        for name in ("data", "out"):
            (folder / name).mkdir(parents=True)
        for n in range(4):
            (folder / f"data/{n}").write_text("1")
    command = [sys.executable, "-B", HERE / "scripts/random_steps.py", *map(str, arguments)]
    env = {**os.environ, "PYTHONPATH": os.pathsep.join([str(HERE), str(HERE.parent)])}
    done = subprocess.run(command, cwd=folder, env=env, capture_output=True, text=True, timeout=300)
    sys.stderr.write(done.stderr)
    if done.returncode == 9:
        return None
    if repairs := HALF_DONE.findall(done.stderr):
        for file, copy, size in set(repairs):
            follow_advice(folder / file, copy, size)
        return run(folder, *arguments)
    assert done.returncode == 0, arguments
    files = [*folder.glob("data/*"), *folder.glob("out/*")]
    lines = {str(one.relative_to(folder)): sorted(one.read_text().split("\n")) for one in files}
    return *json.loads(done.stdout), lines


@pytest.mark.parametrize(
    "seed", range(FIRST_SEED, FIRST_SEED + (40 if os.environ.get("SOAK") else 1))
)
def test_a_disturbed_script_ends_as_a_loop_does(open_gateway, tmp_path, seed):
    mode = "local" if seed % 2 else "lull"
    values, _, files = run(tmp_path / "loop", seed, "loop")
    undisturbed = run(tmp_path / "undisturbed", seed, mode)
    assert (undisturbed[0], undisturbed[2]) == (values, files)
    faults = random.Random(seed)
    for kill_at in (faults.randrange(80), faults.randrange(120), -1):
        ended = run(tmp_path / "disturbed", seed, mode, kill_at, faults.randrange(10))
        assert ended in (None, undisturbed)
    assert ended
