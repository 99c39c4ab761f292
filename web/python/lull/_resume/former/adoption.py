"""Resumes a run that was started by Lull 0.4.0, or by 0.5.0 without `local=True`, if it is safe."""

from __future__ import annotations

import os

from lull._files.file_effects import real_paths_of, writes_of
from lull._resume.former.donor_journal import DonorJournal, EffectsOf
from lull._resume.history import COMMAND_LINE, RANDOM_SEED, as_clause
from lull._resume.journal_entry import JournalEntry
from lull._resume.saved_results import PACKAGES, SITE_VERSIONS

_UPGRADE_CHANGES = {PACKAGES, SITE_VERSIONS}


def adopt_former_result(former: DonorJournal, entry: JournalEntry, effects_of: EffectsOf) -> str:
    """Converts the call's result, if an earlier release of Lull has saved one, and saves it anew.

    If the result is no longer valid, it returns the reason, or raises if running the call again
    would repeat an append or an update in place.
    """
    files, trace, folder, name = entry.files, entry.trace, entry.folder, entry.call.name
    if files is None:
        return ""
    former.note_call(trace, files)
    if entry.find():
        return ""
    if not (found := former.find(trace, files, folder.ledger, folder.drawn_sets, effects_of)):
        return ""
    record, numbers, drawn, effects, change = found
    if not change:
        entry.choose_key(drawn)
        entry.inputs.note_snapshot(files.id, effects._replace(uses=()), files)
        entry.save(record._replace(numbers=folder.journal.intern("numbers:", numbers)), False)
        return ""
    reason, read = as_clause([change]), real_paths_of(effects.read, files.workspace).values()
    for path, _, is_appended in writes_of(effects, files.workspace):
        if (is_appended or path in read) and os.path.isfile(path):
            raise folder.ledger.repetition_error(
                name, f"{name}()", folder.ledger.name_of(path), reason
            )
    return reason


def refuse_former_repetition(former: DonorJournal, entry: JournalEntry, changes: list[str]) -> None:
    """Raises if a call without a saved result may have changed a file under an earlier release.

    Running it could then append to that file, or update it, a second time.
    """
    call, files, folder = entry.call, entry.files, entry.folder
    is_doubtful = call.was_ambiguous or not {RANDOM_SEED, COMMAND_LINE}.isdisjoint(changes)
    if files and former.has_context_of(entry.trace, files) and not is_doubtful:
        return
    is_upgraded = call.was_ambiguous or (bool(changes) and _UPGRADE_CHANGES.issuperset(changes))
    if path := former.possibly_changed_file(call, folder.command, is_doubtful, is_upgraded, files):
        reason = as_clause(changes or ["the code, or the way in which Lull sends it,"])
        file = folder.ledger.name_of(path)
        raise folder.ledger.repetition_error(call.name, "a run of an earlier release", file, reason)
