"""Tests which command line the wheel runs, and on which runtime."""

import json
import os
import pathlib
import re
import shlex
import sys

import pytest

import lull
from lull._base.version import VERSION
from lull._transport import command, runtimes

MANIFEST = pathlib.Path(__file__).parents[3] / "package.json"


@pytest.fixture
def add(tmp_path, monkeypatch):
    """Adds a program that prints its version, to a machine with only Python and the wheel."""

    def add(path, version=""):
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(f"#!/bin/sh\n[ -x \"$1\" ] && exec $1\necho '{version}'")
        (tmp_path / path).chmod(0o755)
        return str(tmp_path / path)

    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", f".:{tmp_path}/first:{tmp_path}/second")
    monkeypatch.setattr(sys, "executable", add("env/python"))
    monkeypatch.setattr(runtimes.sysconfig, "get_path", lambda *_: str(tmp_path / "scripts"))
    monkeypatch.setattr(command, "_THIS_FILE", pathlib.Path(add("wheel/command.py")))
    monkeypatch.setattr(command, "_WHEEL_SCRIPT", pathlib.Path(add("wheel/main.js")))
    return add


def runtime_and_script():
    words = command.find_command().words
    return os.path.relpath(words[0]), os.path.relpath(words[-1])


def test_each_better_choice_replaces_the_last(add, tmp_path):
    add("scripts/deno", "deno 2.9.0")
    add("node", "v24.0.0")
    add("first/node", "v22.11.0")
    add("first/deno", "deno 1.46.3")
    add("first/lull")
    assert runtime_and_script() == ("scripts/deno", "wheel/main.js")
    add("env/node", "v22.12.0")
    assert runtime_and_script() == ("env/node", "wheel/main.js")
    add("second/node", "v20.19.0")
    assert runtime_and_script() == ("second/node", "wheel/main.js")
    script = add("node_modules/lull/web/terminal/lull.mjs", VERSION)
    assert runtime_and_script() == ("second/node", os.path.relpath(script))
    (tmp_path / "second/lull").symlink_to(script)
    assert runtime_and_script() == ("second/lull", "second/lull")
    add("node_modules/lull/web/terminal/lull.mjs", "0.6.0")
    assert runtime_and_script() == ("second/node", "wheel/main.js")


def test_the_oldest_nodes_are_those_of_the_npm_package(add):
    oldest = re.findall(r"(\d+)\.(\d+)\.0", json.loads(MANIFEST.read_text())["engines"]["node"])
    assert oldest
    for major, minor in oldest:
        add("first/node", f"v{major}.{int(minor) - 1}.9")
        assert runtimes.find_node() is None
        node = add("first/node", f"v{major}.{minor}.0")
        assert runtimes.find_node() == node


def test_without_a_runtime_the_error_has_a_command_for_this_python(add):
    add("first/node", "a shim without a version")
    with pytest.raises(lull.LullError, match="found neither") as raised:
        command.find_command()
    words = shlex.split(str(raised.value).splitlines()[-1])
    assert sys.executable in words and words[-1] == "deno"
