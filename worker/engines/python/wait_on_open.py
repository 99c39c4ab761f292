"""Suspends Python while a file that it opens is fetched. packed-mount.ts provides `fetch`."""

import os
import sys


def on_audit(event: str, args: tuple) -> None:
    if event != "open" and event != "sqlite3.connect":
        return
    if isinstance(args[0], (str, bytes, os.PathLike)):
        resumed = fetch(os.fsdecode(args[0]))
        if resumed is not None:
            resumed()


sys.addaudithook(on_audit)
