"""Which downloads stand in for a compiled package. Folders serve as the real pip's indexes."""

import hashlib
import importlib.metadata
import importlib.util
import os
import socket
import zipfile

import pytest

from lull._shipping.local_packages import LocalPackage, _make_wheel
from lull._shipping.published_wheels import DONOR_PLATFORM

NATIVE, WASM = "py3-none-linux_x86_64", f"py3-none-{DONOR_PLATFORM}"
SOURCE = {"core/__init__.py": b"from .fast import *"}
INSTALLED = {**SOURCE, "core/fast.so": b"the lab's"}
OTHER_BUILD = {**SOURCE, "core/fast.so": b"another"}


def publish(index, tag, files):
    (index / "core").mkdir(parents=True, exist_ok=True)
    info = {"METADATA": "Metadata-Version: 2.1\nName: core\nVersion: 1.0\n"}
    path = index / f"core/core-1.0-{tag}.whl"
    path.write_bytes(data := _make_wheel("core", "1.0", files, info)[1])
    with open(index / "core/index.html", "a") as page:
        page.write(f'<a href="{path.name}#sha256={hashlib.sha256(data).hexdigest()}"></a>')
    return path


@pytest.fixture
def package(tmp_path, monkeypatch):
    monkeypatch.delenv("PIP_NO_INDEX")
    monkeypatch.setenv("PIP_CONFIG_FILE", "/dev/null")
    monkeypatch.setenv("PIP_INDEX_URL", (tmp_path / "public").as_uri())
    monkeypatch.setenv("PIP_EXTRA_INDEX_URL", (tmp_path / "private").as_uri())
    with zipfile.ZipFile(publish(tmp_path / "origin", NATIVE, INSTALLED)) as wheel:
        wheel.extractall(tmp_path)
    (tmp_path / "core-1.0.dist-info/WHEEL").write_text(f"Tag: {NATIVE}\n")
    return LocalPackage(importlib.metadata.Distribution.at(tmp_path / "core-1.0.dist-info"))


def test_a_wheel_beside_the_installed_build_is_used(package, tmp_path):
    for index in ("private", "public"):
        publish(tmp_path / index, NATIVE, INSTALLED)
    wheel = publish(tmp_path / "public", WASM, OTHER_BUILD)
    assert package.wheel() == (wheel.name, wheel.read_bytes())


def test_an_environment_of_uv_needs_no_pip(package, tmp_path, monkeypatch):
    monkeypatch.setattr(importlib.util, "find_spec", lambda _: None)
    monkeypatch.setenv("UV_DEFAULT_INDEX", os.environ["PIP_INDEX_URL"])
    monkeypatch.setenv("UV_INDEX", f"lab={os.environ['PIP_EXTRA_INDEX_URL']}")
    for name in ("PIP_INDEX_URL", "PIP_EXTRA_INDEX_URL"):
        monkeypatch.delenv(name)
    publish(tmp_path / "private", NATIVE, INSTALLED)
    wheel = publish(tmp_path / "private", WASM, OTHER_BUILD)
    assert package.wheel() == (wheel.name, wheel.read_bytes())


@pytest.mark.parametrize(
    "index, native, wasm",
    [("private", INSTALLED, OTHER_BUILD), ("public", OTHER_BUILD, {"core/__init__.py": b"mine"})],
)
def test_a_namesake_is_not_used(package, tmp_path, index, native, wasm):
    publish(tmp_path / index, NATIVE, native)
    publish(tmp_path / "public", WASM, wasm)
    assert package.wheel() is None


def test_a_failure_is_reported_and_the_next_job_tries_again(package, tmp_path, monkeypatch, capsys):
    with socket.socket() as closed, monkeypatch.context() as outage:
        closed.bind(("127.0.0.1", 0))
        outage.setenv("no_proxy", "127.0.0.1")
        outage.setenv("PIP_INDEX_URL", f"http://me:hunter2@127.0.0.1:{closed.getsockname()[1]}")
        outage.delenv("PIP_EXTRA_INDEX_URL")
        assert package.wheel() is None
    said = capsys.readouterr().err
    assert "no wheel of core 1.0 is sent: pip: Could not fetch" in said
    assert "hunter2" not in said
    (tmp_path / "core-1.0.dist-info/INSTALLER").write_text("conda")
    wheel = publish(tmp_path / "public", WASM, OTHER_BUILD)
    assert package.wheel() == (wheel.name, wheel.read_bytes())
