"""Reports an import that fails here but works for the submitter, since the code may hide that."""

from __future__ import annotations

from types import ModuleType

from lull_worker.notices import log_difference


class MissingImports:
    """As the last entry of `sys.meta_path`, it is asked only for modules that do not exist."""

    def __init__(self, job: ModuleType) -> None:
        self._job = job

    def find_spec(self, name: str, path: object = None, target: object = None) -> None:
        # Declared by lull/_shipping/requirements.py. A pool's later calls may add to it.
        if name in vars(self._job).get("_installed_locally", ()):
            log_difference(
                f"Lull: {name} is installed on your machine but not on this site, so importing "
                "it fails. Pass its wheel in packages= to get the same results. If it is your "
                "own module, import it in the function with an import statement."
            )
