"""Unpacks the Python clients of earlier releases, which write the `resume=` folders of tests."""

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
        _pass_version_check(next(target.rglob("*gateway.py")), release)
    return target


def _pass_version_check(module, release):
    """Lets a past client use today's gateway, which would refuse it and lists no features."""
    text = module.read_text().replace("*/*;q=0.5", "application/*;q=0.5")
    # Donors no longer read the code that the items of 0.4.0 could bring.
    lacking = ["pythonVersions", "itemPieces"] if release == "0.4.0" else ["pythonVersions"]
    has_feature = f"self._info.get(feature, feature not in {lacking})"
    module.write_text(text.replace("self._info.get(feature)", has_feature))
