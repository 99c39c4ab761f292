"""Whatever changes between runs, a resumed script gives a plain loop's values, or is refused."""

import contextlib
import json
import os
import pathlib
import random
import sqlite3
import subprocess
import sys

import pytest
from past_clients import COMMITS, client_of

SCRIPT = pathlib.Path(__file__).parent / "scripts/changing_inputs.py"
INPUTS = ("argument", "database", "environment", "function", "loaded file", "variable")
FIRST_SEED = int(os.environ.get("SEED", 0))
SEEDS, RUNS = (40, 8) if os.environ.get("SOAK") else (1, 3)


def run(folder, client, settings):
    """Returns the script's results and the loop's values, or None if the run was refused."""
    for name in ("inputs", "out"):
        (folder / name).mkdir(exist_ok=True)
    (folder / "settings.json").write_text(json.dumps(settings))
    (folder / "inputs/plugin.py").write_text(f"ALPHA = {settings['loaded file']}")
    with contextlib.closing(sqlite3.connect(folder / "data.db")) as connection:
        connection.execute("DROP TABLE IF EXISTS settings")
        connection.execute(f"CREATE TABLE settings AS SELECT {settings['database']} AS alpha")
    env = {**os.environ, "PYTHONPATH": str(client), "ALPHA": str(settings["environment"])}
    command = [sys.executable, "-B", SCRIPT]
    done = subprocess.run(command, cwd=folder, env=env, capture_output=True, text=True, timeout=300)
    sys.stderr.write(f"{client.name}: {settings}\n{done.stderr}")
    assert done.returncode == 0 or "resume= cannot continue" in done.stderr
    return None if done.returncode else json.loads(done.stdout)


def logs_in(folder):
    return {file: file.read_text().split() for file in folder.glob("out/*")}


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + SEEDS))
def test_nothing_stale_is_reused(open_gateway, tmp_path, tmp_path_factory, seed):
    chance, clients = random.Random(seed), tmp_path_factory.getbasetemp()
    first = [*reversed(COMMITS), "today"][seed % (len(COMMITS) + 1)]
    modes = ["donors"] if first == "0.4.0" else ["local", "local", "donors"]
    settings = {**dict.fromkeys(INPUTS, 1), "items": 2, "logged": chance.randrange(4)}
    settings["mode"] = chance.choice(modes)
    assert run(tmp_path, client_of(first, clients), settings)
    today = client_of("today", clients)
    for _ in range(RUNS):
        for name in chance.sample([*INPUTS, "items"], chance.randrange(1, 4)):
            settings[name] += 1
        settings["mode"] = chance.choice([settings["mode"], "local", "local", "donors"])
        logs = logs_in(tmp_path)
        if (outcome := run(tmp_path, today, settings)) is None:
            assert logs and logs_in(tmp_path) == logs
            for file in logs:
                file.unlink()
            outcome = run(tmp_path, today, settings)
        results, expected = outcome
        assert [value for value, _ in results] == expected
        assert all(len(rows) == len(set(rows)) for rows in logs_in(tmp_path).values())
    # Without a change, every result has the time stamp that it had before.
    assert run(tmp_path, today, settings) == outcome
