"""Reports an import that fails here but works for the submitter, since the code may hide that."""

from __future__ import annotations

from collections.abc import Iterable

from lull_worker.notices import log_once


class MissingImports:
    """As the last entry of `sys.meta_path`, it is asked only for modules that do not exist."""

    def __init__(self, installed_locally: Iterable[str]) -> None:
        self._installed_locally = set(installed_locally)

    def find_spec(self, name: str, path: object = None, target: object = None) -> None:
        if name in self._installed_locally:
            log_once(
                f"Lull: {name} is installed on your machine but not on this site, so importing "
                "it fails. Pass its wheel in packages= to get the same results."
            )
