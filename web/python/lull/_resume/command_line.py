"""Labels each command line, so that `sim.py 2` does not reuse the random draws of `sim.py 1`.

`resume=` reuses a result that drew unseeded random numbers only under the same label, since another
command line may be meant as a new sample. Other results do not depend on the label.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping

from lull._base.digests import digest_of, without_working_folder
from lull._resume.history import StageRecord
from lull._resume.journal import Journal

# A limit is in milliseconds or bytes. An argument may give it in a larger unit.
_LIMIT_UNITS = (1, 1000, 60_000, 3_600_000, 2**20, 2**30)


def command_label(journal: Journal, limits: Mapping[str, object]) -> str:
    """Returns a label that identifies this run's command line, and saves it for `resume=`.

    A result that drew unseeded random numbers is reused only by runs with the same label. The label
    stays the same if an argument changes only one of the job's `limits`, such as a timeout.
    """
    # A notebook's arguments are those of its kernel, and differ after each restart.
    is_script = hasattr(sys.modules["__main__"], "__file__")
    words = [without_working_folder(str(word), os.getcwd()) for word in sys.argv[1:] if is_script]
    if (label := journal.get(key := f"command:{digest_of(words)}")) is not None:
        return str(label)
    similar_key = f"limited:{digest_of(_without_limits(words, limits))}"
    label, former_limits = journal.get(similar_key) or ("", digest_of(limits))
    if former_limits == digest_of(limits):
        # Earlier releases saved draws without a label.
        stages = filter(None, (journal.get(place) for place in journal.keys("stage:")))
        has_run = any(StageRecord(*fields).argv == digest_of(sys.argv) for fields in stages)
        label = digest_of(words) if words and not has_run else ""
    journal.put(key, label)
    journal.put(similar_key, [label, digest_of(limits)])
    return str(label)


def _without_limits(words: list[str], limits: Mapping[str, object]) -> list[str]:
    """Returns the command-line arguments without those that set the job's `limits`.

    So `--timeout 600` can resume a run that had `--timeout 60`. For each limit, it drops the last
    argument with that value, and the flag before it.
    """
    words = [part for word in words for part in word.split("=")]
    for limit in (one for one in limits.values() if isinstance(one, (int, float))):
        spellings = {f"{limit / unit:.15g}" for unit in _LIMIT_UNITS}
        for at in [at for at, word in enumerate(words) if word in spellings][-1:]:
            has_flag = at > 0 and words[at - 1].startswith("-")
            del words[at - has_flag : at + 1]
    return words
