"""Opens a `resume=` folder, and bundles its saved results and logs of file use under one lock."""

from __future__ import annotations

import collections
import functools
from collections.abc import Collection, Mapping

from lull._base.digests import digest_of
from lull._protocol.call_context import RANDOM_SOURCES
from lull._resume.command_line import command_label
from lull._resume.databases import Databases
from lull._resume.file_ledger import FileLedger
from lull._resume.former.donor_journal import DonorJournal
from lull._resume.history import RunHistory
from lull._resume.journal import Journal
from lull._resume.numbering import CallNumbers
from lull._resume.read_logs import ReadLogs
from lull._shipping.local_packages import packages_providing

_DRAWN_PREFIX = "drawn:"


class ResumeFolder:
    """An open `resume=` folder, with its saved results and its logs of what calls read and wrote.

    All pools and maps of a process share one instance for each folder, so that identical calls in
    different pools get separate saved results.
    """

    def __init__(self, path: str, limits: Mapping[str, int]) -> None:
        self.journal = journal = Journal(path)
        self.former = DonorJournal.open(journal)
        self.command = command_label(journal, limits)
        self.ledger = FileLedger(journal, self.command)
        self.lock = self.ledger.lock
        """The lock that guards all of this folder's state."""
        self.logs, self.databases = ReadLogs(journal), Databases(journal, self.ledger)
        # Each is given by the name of its log of reads.
        self.assumed: set[str] = set()
        """The workers and jobs for which `resume=` treats all `shared=` files as inputs.

        It does so if it cannot observe which files they really read.
        """
        self.unseen_readers: dict[str, str] = {}
        """The local workers whose results are not saved, each with what it has used, as "h5py"."""
        self.links: dict[str, set[str]] = collections.defaultdict(set)
        """For each job, the digests of the reports in which donors list the files that they used.

        Each report names the digest of the one before it, so an unknown digest reveals a lost
        report.
        """
        self.history = RunHistory(journal, self.command)
        self.numbers = CallNumbers(journal, self.command)
        saved = (journal.get(key) or () for key in journal.keys(_DRAWN_PREFIX))
        self.drawn_sets: set[tuple[str, ...]] = {(), *map(tuple, saved)}
        """Each combination of generators that a saved call has drawn from, such as ("random",)."""
        self.library_version = functools.cache(_library_version)

    def read_log_of(self, job: str) -> str:
        """Returns the name of the log that lists the files which a job's donors have read."""
        return digest_of(self.journal.writer, job)

    def note_drawn(self, reported: Collection[str]) -> list[str]:
        """Records which kinds of random generator a call has used, such as "numpy.random".

        Returns them in the order of `RANDOM_SOURCES`.
        """
        drawn = [source for source in RANDOM_SOURCES if source in reported]
        self.journal.intern(_DRAWN_PREFIX, drawn)
        self.drawn_sets.add(tuple(drawn))
        return drawn


def _library_version(module: str) -> str:
    return digest_of([(package.name, package.version) for package in packages_providing(module)])
