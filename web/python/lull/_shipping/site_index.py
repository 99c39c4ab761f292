"""Asks the site which Python packages it has, and what they require."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator
from typing import Callable, TypedDict

from lull._base.errors import notify
from lull._shipping.specifiers import Requirement, canonical_name

_PATIENT_SECONDS = 3.0


class ListedPackage(TypedDict):
    """One of the site's Python packages, as GET /python-packages lists it."""

    name: str
    version: str
    compiled: bool
    imports: list[str]
    depends: list[str]


class SiteIndex:
    """The Python packages that the site offers to donors.

    `listing` is the response to GET /python-packages, and `ask` is a function that fetches
    /python-packages/{id}/requirements.
    """

    def __init__(
        self, listing: list[ListedPackage], ask: Callable[[str], list[str] | None]
    ) -> None:
        self._releases = {canonical_name(one["name"]): one for one in listing}
        self._ask = ask
        self._requirements: dict[str, list[Requirement] | None] = {}

    def release(self, name: str) -> ListedPackage | None:
        return self._releases.get(name)

    def providing(self, module: str) -> list[str]:
        return [name for name, one in self._releases.items() if module in one["imports"]][-1:]

    def requirements(self, name: str) -> list[Requirement] | None:
        """Returns a package's requirements, or None if the site cannot supply the package.

        Raises `LullError` if the site's download stalls.
        """
        if self.release(name) and name not in self._requirements:
            with explaining_wait(f"the site to download {name.replace('_', '-')} from its mirror"):
                lines = self._ask(name)
            parsed = [Requirement.parse(line) for line in lines or ()]
            self._requirements[name] = None if lines is None else parsed
        return self._requirements.get(name)

    def forget_missing(self) -> None:
        """Forgets which packages the site could not supply, so that the next job asks again.

        The mirror from which the site downloads packages may have been down only briefly.
        """
        for name, found in list(self._requirements.items()):
            if found is None:
                self._requirements.pop(name, None)


@contextlib.contextmanager
def explaining_wait(cause: str) -> Iterator[None]:
    """Tells the user what Lull is waiting for, if the block takes more than a few seconds."""
    timer = threading.Timer(_PATIENT_SECONDS, notify, [f"waiting for {cause}"])
    timer.daemon = True
    timer.start()
    try:
        yield
    finally:
        timer.cancel()
