"""Unpacks the Python clients of earlier releases from the git history."""

import pathlib
import subprocess

TODAY = pathlib.Path(__file__).parents[1]
COMMITS = {"0.4.0": "a7f4a54a", "0.5.0": "14d5c3e6", "format 21": "2c9f71ec"}


def client_of(release, folder):
    """Returns the PYTHONPATH entry of a release's client. A past one is unpacked below `folder`."""
    if release == "today":
        return TODAY
    if not (target := folder / release).exists():
        target.mkdir()
        archive = subprocess.check_output(["git", "archive", COMMITS[release], "lull"], cwd=TODAY)
        subprocess.run(["tar", "-xC", target], input=archive, check=True)
    return target
