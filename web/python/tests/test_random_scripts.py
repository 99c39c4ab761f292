"""Changed values, maps, seeds, interrupts, kills and resumes give what a plain loop gives."""

import json
import os
import pathlib
import random
import subprocess
import sys

import pytest

HERE = pathlib.Path(__file__).parent
FIRST_SEED = int(os.environ.get("SEED", 0))


def run(folder, *arguments):
    """Its values, its random numbers and its files. None if it was killed."""
    if not folder.exists():
        for name in ("data", "out"):
            (folder / name).mkdir(parents=True)
        for n in range(4):
            (folder / f"data/{n}").write_text("1")
    command = [sys.executable, "-B", HERE / "scripts/random_steps.py", *map(str, arguments)]
    env = {**os.environ, "PYTHONPATH": os.pathsep.join([str(HERE), str(HERE.parent)])}
    done = subprocess.run(command, cwd=folder, env=env, stdout=subprocess.PIPE, timeout=300)
    if done.returncode == 9:
        return None
    assert done.returncode == 0, arguments
    files = [*folder.glob("data/*"), *folder.glob("out/*")]
    lines = {str(one.relative_to(folder)): sorted(one.read_text().split("\n")) for one in files}
    return *json.loads(done.stdout), lines


@pytest.mark.parametrize(
    "seed", range(FIRST_SEED, FIRST_SEED + (40 if os.environ.get("SOAK") else 2))
)
def test_a_disturbed_script_ends_as_a_loop_does(open_gateway, tmp_path, seed):
    values, _, files = run(tmp_path / "loop", seed, "loop")
    undisturbed = run(tmp_path / "undisturbed", seed, "lull")
    assert (undisturbed[0], undisturbed[2]) == (values, files)
    faults = random.Random(seed)
    for kill_at in (faults.randrange(80), faults.randrange(120), -1):
        ended = run(tmp_path / "disturbed", seed, "lull", kill_at, faults.randrange(10))
        assert ended in (None, undisturbed)
    assert ended
