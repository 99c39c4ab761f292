"""Tells `resume=` which output files a donor's result may depend on, even through a cache.

A call may rely on a file that an earlier call on that donor has read and cached. With each result,
the donor therefore reports to the client the files that it has newly used, and a hash of its
previous report. The client follows these hashes back to collect all the files. A lost result leaves
a visible gap in this chain.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence

CHAIN_START = ""


def link_digest(link: Sequence[str]) -> str:
    """Returns a hash of a donor's report on the files that it used, and of its earlier reports."""
    # A link is the previous link's digest, followed by the new uses, such as `read:out/a`.
    if len(link) <= 1:
        return link[0] if link else CHAIN_START
    return hashlib.sha256(ascii(list(link)).encode()).hexdigest()[:32]
