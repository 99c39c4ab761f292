"""Learns what importing some of the user's modules gives, in a short-lived process.

A spawned worker reports only the modules that the script imports at its top. It cannot be asked
about others later, because it may be busy with a long call.
"""

from __future__ import annotations

import os
import signal
from typing import TYPE_CHECKING

from lull._local.origin import OriginDigests, WorkerOrigin
from lull._local.supervisor import start_without_script

if TYPE_CHECKING:
    from multiprocessing.connection import Connection


def probe_origin(modules: list[str]) -> OriginDigests:
    """Returns the digests of these modules' variables after an import, or none if that crashes."""
    import multiprocessing

    context = multiprocessing.get_context("spawn")
    reader, writer = context.Pipe(duplex=False)
    process = context.Process(target=_report, args=(writer, modules), daemon=True)
    with reader:
        with writer:
            start_without_script(process)
        try:
            digests: OriginDigests = reader.recv()
        except EOFError:
            digests = set()
        finally:
            # An import may have left threads that would keep the process alive.
            process.kill()
            process.join()
    return digests


def _report(writer: Connection, modules: list[str]) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    # The user expects only the script and the workers to print what an import prints.
    for stream in (1, 2):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream)
    (origin := WorkerOrigin()).import_modules(modules, [])
    writer.send(origin.digests)
