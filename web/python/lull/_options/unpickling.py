"""The option `unpickle=True`."""

from __future__ import annotations

from typing import Any, Callable

from lull._base.errors import LullError
from lull._protocol.revision import revision_check
from lull._transport.gateway import Gateway

PICKLING_CODE = f'{revision_check(5)}__import__("lull_worker").pickle_results()\n'


def take_unpickle_option(options: dict[str, Any], gateway: Gateway) -> Callable[[], bool] | None:
    """Returns a check to repeat for each result, since a gateway may be replaced by another."""
    if not options.pop("unpickle", False):
        return None
    if not gateway.is_private():
        raise LullError(
            "unpickle=True lets donors run code on this machine, so it works only on your own "
            "cores or in a private network. Set LULL_URL to an invite link.",
            "refused",
        )
    if options.get("redundancy", 1) != 1 or "reduce" in options:
        raise LullError("Pickles cannot be compared or reduced: omit redundancy= and reduce=.")
    return gateway.is_private
