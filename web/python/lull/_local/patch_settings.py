"""Gives spawned workers the script's settings of Python and of libraries, each only once."""

from __future__ import annotations

import weakref

from lull._base.errors import held_warnings
from lull._local.origin import OriginMatcher
from lull._shipping.bundle import WARNING_FILTERS, Bundle
from lull._shipping.logging_config import export_logging
from lull._shipping.steps import Step


class PatchSettings:
    """Tracks which settings a pool's spawned workers have been sent.

    Sending one again could undo what the initializer has set.
    """

    def __init__(self, origin: OriginMatcher) -> None:
        self._origin = origin
        self._sent: dict[str, object] = {}
        self._logging: dict[str, object] = {}
        self._logged_bundles = weakref.WeakSet[Bundle]()

    def agree_with(self, bundle: Bundle) -> bool:
        """Whether the settings sent so far have the values that `bundle` needs."""
        needed = bundle.sent_settings().items()
        return all(self._sent.get(name, value) == value for name, (value, _) in needed)

    def take_steps(self, bundle: Bundle) -> list[Step]:
        """Returns the instructions for the settings of `bundle` that have not been sent yet."""
        steps = []
        for name, (value, step) in bundle.sent_settings().items():
            if name not in self._sent:
                self._sent[name] = value
                is_imported = name == WARNING_FILTERS and self._origin.has_settings("warnings")
                steps += [] if is_imported else [step]
        return steps + self._logging_steps(bundle)

    def _logging_steps(self, bundle: Bundle) -> list[Step]:
        if "logging" not in bundle.job.requirements.modules or bundle in self._logged_bundles:
            return []
        self._logged_bundles.add(bundle)
        # The word covers both the configuration of logging and the loggers of libraries.
        if not self._logging and self._origin.has_settings("logg"):
            return []
        with held_warnings([]):
            former, self._logging = self._logging, export_logging()
        return [Step("logging", self._logging)] if self._logging != former else []
