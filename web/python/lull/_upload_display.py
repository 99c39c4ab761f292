"""Shows an upload on standard error while a request waits for it."""

from __future__ import annotations

import contextlib
import sys
import threading
from collections.abc import Iterator

from lull._display import PRINT_EVERY_SECONDS, printable
from lull._errors import LullError
from lull._gateway import Gateway
from lull._progress_bars import progress_bar

DRAW_EVERY_SECONDS = 0.5


@contextlib.contextmanager
def showing_uploads(gateway: Gateway, progress: bool = True) -> Iterator[None]:
    """Updates one line in a terminal or notebook. Elsewhere, it prints a line now and then."""
    bar = progress_bar()
    ended, drawing = threading.Event(), threading.Lock()

    def watch() -> None:
        # The request itself reports a lost gateway, and an older one cannot list its uploads.
        with contextlib.suppress(LullError):
            while not ended.wait(DRAW_EVERY_SECONDS if bar else PRINT_EVERY_SECONDS):
                text = printable(" ".join(gateway.uploads()))
                with drawing:
                    if not text or ended.is_set():
                        continue
                    if bar:
                        bar.draw(None, text)
                    else:
                        print(f"lull: {text}", file=sys.stderr)

    if progress:
        threading.Thread(target=watch, daemon=True).start()
    try:
        yield
    finally:
        with drawing:
            ended.set()
            if bar:
                bar.clear()
