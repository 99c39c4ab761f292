"""Lets code that was written for donors `import lull`, for its `File`."""

from __future__ import annotations

import importlib.machinery
import types
from typing import Any

from lull._base.file import File


class DonorPackage:
    """It comes late in `sys.meta_path`, so a module of that name among the job's files wins."""

    def find_spec(self, name: str, path: object = None, target: object = None) -> Any:
        loader: Any = self
        return importlib.machinery.ModuleSpec(name, loader) if name == "lull" else None

    def create_module(self, spec: object) -> None:
        """Python creates a plain module."""

    def exec_module(self, module: types.ModuleType) -> None:
        vars(module).update(File=File, __getattr__=_refuse_client_name)


def _refuse_client_name(name: str) -> None:
    raise AttributeError(
        f"Donors have only lull.File, not lull.{name}. Lull calls `run` for each item itself."
    )
