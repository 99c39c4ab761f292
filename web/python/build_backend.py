"""Builds the wheel for pip and uv (PEP 517). Only npm can build one that has the command line."""

from __future__ import annotations

import pathlib
import shutil
import subprocess
import sys
from typing import Any

from flit_core import buildapi
from flit_core.buildapi import build_editable, build_sdist

__all__ = ["build_editable", "build_sdist", "build_wheel"]

_ROOT = pathlib.Path(__file__).resolve().parent.parent.parent


def build_wheel(wheel_directory: str, *arguments: Any, **options: Any) -> str:
    node, script = shutil.which("node"), _ROOT / "web/terminal/prepare.mjs"
    if node and script.is_file() and subprocess.call([node, str(script)]) == 0:
        (wheel,) = _ROOT.glob("dist/site/lull-*.whl")
        shutil.copy(wheel, wheel_directory)
        return wheel.name
    # Such a wheel can still use the npm package, or a running gateway.
    print("warning: npm could not build Lull, so this wheel has only the client.", file=sys.stderr)
    return str(buildapi.build_wheel(wheel_directory, *arguments, **options))
