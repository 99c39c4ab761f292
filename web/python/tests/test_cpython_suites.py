"""CPython's own tests of Pool and ProcessPoolExecutor pass under `python -m lull`.

conda-forge's builds omit the `test` package. So each interpreter borrows the nearest version that
Debian or pyenv has installed, and a test counts only if it passes without Lull.
"""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys

import pytest

HERE = pathlib.Path(__file__).parent
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", "~/.cache"), "lull-tests").expanduser()
PYTHONS = {name: CACHE / f"{name}-python/bin/python" for name in ("oldest", "newest")}
QUICK_TESTS = (
    r"WithProcessesTestPool\.test_(apply|i?map|starmap|context|traceback|map_unplicklable)$"
    r"|ProcessPoolExecutorTest\.test_(map|map_chunksize|submit|killed_child|traceback)$"
)


def installed_test_packages():
    """Maps each minor version of Python 3 to its complete `test` package."""
    prefixes = [pathlib.Path("/usr"), *pathlib.Path.home().glob(".pyenv/versions/*")]
    pattern = "lib/python3.*/test/test_multiprocessing_spawn*"
    folders = (file.parent for prefix in prefixes for file in prefix.glob(pattern))
    return {int(folder.parent.suffix[1:]): folder for folder in folders}


TEST_PACKAGES = installed_test_packages()


def run_suite(folder, command, method, pattern):
    report, script = folder / "report.json", HERE / "scripts/cpython_suite.py"
    # In this environment, Lull finds no gateway, and no site that this machine happens to know.
    env = dict.fromkeys(("HOME", "PATH", "XDG_CONFIG_HOME"), str(folder))
    env.update(PYTHONPATH=f"{folder}{os.pathsep}{HERE.parent}", PYTHONDONTWRITEBYTECODE="1")
    command = [*command, script, report, method, pattern]
    with subprocess.Popen(command, cwd=folder, env=env, start_new_session=True) as process:
        process.wait()
    # A test that hangs leaves its workers behind.
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    assert process.returncode == 0
    return json.loads(report.read_text())


def assert_passes(folder, python, method, pattern, passed_min):
    assert TEST_PACKAGES, 'Run this through ".ci/run soak python", which installs the tests.'
    minor = int(subprocess.check_output([python, "-c", "import sys; print(sys.version_info[1])"]))
    nearest = min(TEST_PACKAGES, key=lambda version: abs(version - minor))
    (folder / "test").symlink_to(TEST_PACKAGES[nearest])
    report = run_suite(folder, [python, "-m", "lull"], method, pattern)
    failures, excused = report["failures"], {}
    if failures:
        # A failed fixture has no test's name, so then all run again.
        are_tests = all(re.fullmatch(r"[\w.]+", name) for name in failures)
        failed = "|".join(f"{name}$" for name in failures) if are_tests else pattern
        excused = run_suite(folder, [python], method, failed)["failures"]
    print(f"{report['passed']} passed, with {report['pools']}. Without Lull too:", *excused)
    assert not (own := failures.keys() - excused), "\n".join(f"{k}\n{failures[k]}" for k in own)
    assert report["passed"] >= passed_min
    assert report["pools"].keys() == {"Lull's Pool", "Lull's ProcessPoolExecutor"}


def test_a_few_of_them(tmp_path):
    assert_passes(tmp_path, sys.executable, "spawn", QUICK_TESTS, passed_min=10)


if not TEST_PACKAGES:
    pytest.mark.soak_only(test_a_few_of_them)


@pytest.mark.soak_only
@pytest.mark.parametrize("method", ["fork", "forkserver", "spawn"])
@pytest.mark.parametrize("python", PYTHONS)
def test_all_of_them(tmp_path, python, method):
    assert_passes(tmp_path, PYTHONS[python], method, "", passed_min=100)
