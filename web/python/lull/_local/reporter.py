"""Tells the user how much donors have helped, or why they have not."""

from __future__ import annotations

import os
import re
import time
from typing import Any

from lull._base.errors import notify, printable
from lull._progress.display import Display

_REASON_CHARS_MAX = 400
_FLAGS = {
    "shared=": "--shared",
    "outputs=": "--outputs",
    "packages=": "--package",
    "resume=": "--resume",
    "unpickle=True": "--unpickle",
}
# This matches advice that names an option without a flag, or a call to make instead.
_ADVICE_WITHOUT_FLAG = re.compile(r"(?<=\.) [^.]*(\b(limits|mirror|strict)=|lull\.run\b)[^.]*\.")
# Donors get a worker's state instead of running the initializer, and may change no setting.
_LOCAL_ADVICE = {
    "Set it in the function or a pool's initializer.": "Pass its value as an argument.",
    " or a pool's initializer": "",
    " or an initializer": "",
    " Submit it once that file is final.": "",
}
_said_lines: set[str] = set()


class Reporter:
    """Counts calls, and prints the notices, the progress bar and the final summary.

    There is one for each pool, or one for all pools of a program under `python -m lull`.
    """

    def __init__(self, is_quiet: bool, is_launched: bool = False) -> None:
        self._is_quiet, self._owner = is_quiet, os.getpid()
        self._is_launched, self.seed_remedy = is_launched, ""
        self.display = Display(None, progress=False)
        self.submitted = self.finished = self.donated = 0
        """Three counters of calls: those submitted, those finished, and those computed by donors.

        Each call of a chunk counts separately.
        """
        self.saved_seconds = 0.0
        """The wall time that donors have saved, less what asking them has cost."""
        self.reason = "The work was too short to repay sending it."
        self._is_explained = self.has_asked = False
        self.refusal = ""
        """The reason why a call did not run, if `resume=` could not safely handle it, or ""."""

    def show(self, line: str) -> None:
        self.display.write_own("stderr", f"lull: {line}\n".encode(errors="replace"))

    def begin_bar(self) -> None:
        """Shows a progress bar for the calls from now on, until `end_bar`."""
        before, began_at = (self.submitted, self.finished, self.donated), time.monotonic()

        def status() -> Any:
            now = self.submitted, self.finished, self.donated
            items, done, donated = (a - b for a, b in zip(now, before))
            rate = done / (time.monotonic() - began_at)
            counts = {"items": items, "committed": done, "failed": 0, "donated": donated}
            pace = {"ratePerSecond": rate, "etaSeconds": rate and (items - done) / rate}
            return {"state": "running", "reason": "", "progress": {**counts, **pace}}

        self.end_bar()
        self.display = Display(status, progress=True)

    def end_bar(self) -> None:
        self.display.__exit__()

    def explain(self, name: str, reason: str) -> None:
        self._is_explained = True
        self.say(f"{name}() runs on this machine only. {self._for_user(reason)}")

    def say(self, line: str) -> None:
        """Prints a line, unless one that differs from it at most in its digits was printed before.

        A script may open thousands of pools, which would otherwise each repeat the same notice.
        """
        if (pattern := re.sub(r"\d+", "", line)) not in _said_lines:
            _said_lines.add(pattern)
            self.show(line)

    def report(self) -> None:
        if self.refusal and os.getpid() == self._owner:
            return notify(f"some calls did not run. {self.refusal}")
        if self._is_quiet or os.getpid() != self._owner:
            return
        if self.donated:
            share = f"{self.donated:,} of {self.finished:,} calls"
            notify(f"donors took {share}, which saved {self._saving()}.")
        elif self.finished and not self._is_explained:
            self.say(f"all calls ran on this machine. {self._for_user(self.reason)}")

    def _saving(self) -> str:
        if (seconds := self.saved_seconds) < 1:
            return "less than a second" if seconds > 0 else "no time"
        return f"about {seconds:.0f} s" if seconds < 120 else f"about {seconds / 60:,.0f} min"

    def _for_user(self, reason: str) -> str:
        """Rewords why donors cannot help, so that the advice fits how Lull was started.

        Under `python -m lull`, for example, `shared=` becomes `--shared`.
        """
        line = first_line_of(reason)
        for general, local in _LOCAL_ADVICE.items():
            line = line.replace(general, local)
        if self._is_launched:
            line = _ADVICE_WITHOUT_FLAG.sub("", line)
            line = re.sub(r'shared=\[(".*?")\]', r"--shared \1", line)
            for option, flag in _FLAGS.items():
                line = line.replace(option, flag)
        return line + self.seed_remedy * ("random generator" in line)


def first_line_of(text: str) -> str:
    """Returns the first line of a message, shortened and made safe to print.

    If the line has several sentences and ends in a colon, the last sentence is dropped, because it
    introduces the omitted lines.
    """
    line = text.strip().partition("\n")[0]
    if line.endswith(":") and ". " in line:
        line = f"{line.rpartition('. ')[0]}."
    return printable(line[:_REASON_CHARS_MAX])
