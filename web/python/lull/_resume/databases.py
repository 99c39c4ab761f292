"""Digests SQLite databases table by table, since one database may hold both inputs and results.

The database files are never read directly, for two reasons. Their bytes can change while the data
does not, as when SQLite merges its write-ahead log. And closing such a file would release the locks
of the script's own connections.
"""

from __future__ import annotations

import collections
import contextlib
import hashlib
import json
import os
import pathlib
from typing import TYPE_CHECKING

from lull._base.digests import digest_of
from lull._resume.file_ledger import FileLedger
from lull._resume.journal import Journal

if TYPE_CHECKING:
    import sqlite3

_GENERATION = ""
_UNREADABLE = "sqlite_master"
_HAS_ROWS = "output"
_OPEN_DATABASES_MAX = 16
_ROWS_PER_FETCH = 1000
_LOCK_SECONDS_MAX = 30


class Databases:
    """Tracks the SQLite databases that local calls open, so that `resume=` notices changed data.

    It ignores the tables that calls write to, or a run would invalidate its own results. Callers
    hold `ledger.lock`.
    """

    def __init__(self, journal: Journal, ledger: FileLedger) -> None:
        self._journal, self._ledger = journal, ledger
        self._digests: dict[str, tuple[object, dict[str, str]]] = {}
        self.opened_in: dict[str, list[str]] = collections.defaultdict(list)
        """Maps each worker process to the databases that it has opened most recently.

        A connection may stay open, so the worker's later calls may use those databases too.
        """

    def note_opened(self, process: str, file: str) -> None:
        others = [one for one in self.opened_in[process] if one != file]
        self.opened_in[process] = [file, *others][:_OPEN_DATABASES_MAX]

    def state_of(self, file: str) -> str:
        return json.dumps(self._tables(file), sort_keys=True)

    def changed_tables(self, file: str, state: str) -> set[str]:
        """Returns the tables that have changed since `state_of` returned `state` for a database.

        Tables that calls write to are left out.
        """
        differences = json.loads(state).items() ^ self._tables(file).items()
        return {table for table, _ in differences}.difference(self._outputs(file)[1])

    def has_outputs(self, file: str) -> bool:
        return bool(self._outputs(file)[1])

    def note_writes(self, file: str, state: str) -> None:
        """Remembers the tables that a finished call wrote, so that `resume=` ignores their edits.

        `state` is the database's state when the call began to use it.
        """
        if changed := self.changed_tables(file, state) - {_GENERATION, _UNREADABLE}:
            generation, tables = self._outputs(file)
            self._journal.put(_outputs_key(file), [generation, sorted({*tables, *changed})])
            del self._digests[file]
        filled = sorted(name for name, one in self._tables(file).items() if one == _HAS_ROWS)
        if filled != (self._journal.get(_filled_key(file)) or []):
            self._journal.put(_filled_key(file), filled)

    def _outputs(self, file: str) -> tuple[int, list[str]]:
        """Returns `(generation, tables)` for a database, where `tables` are those that calls write.

        `generation` counts how often the user has deleted the database or emptied one of those
        tables, over all runs with this `resume=` folder. Each increase makes the calls run again.
        """
        generation, tables = self._journal.get(_outputs_key(file)) or (0, [])
        if tables and not os.path.exists(self._ledger.path_of(file)):
            generation, tables = generation + 1, []
            self._journal.put(_outputs_key(file), [generation, tables])
        return generation, tables

    def _tables(self, file: str) -> dict[str, str]:
        """Maps the name of each table in a database to a digest of its schema and rows.

        For a table that calls write to, the value says only whether it has rows.
        """
        path, (generation, outputs) = self._ledger.path_of(file), self._outputs(file)
        version = _file_version(path), _file_version(f"{path}-wal")
        known = self._digests.get(file)
        if known is None or known[0] != version or _UNREADABLE in known[1]:
            known = self._digests[file] = version, _table_digests(path, outputs)
        if self._reset_if_emptied(file, known[1]):
            del self._digests[file]
            return self._tables(file)
        # The extra key changes when the user deletes the database or empties a table of results.
        return {_GENERATION: str(generation), **known[1]}

    def _reset_if_emptied(self, file: str, found: dict[str, str]) -> bool:
        """Detects that the user has emptied a table that calls write to, and returns True if so.

        That invalidates the saved results, as deleting the database does, so the calls run again.
        But if other tables still hold rows that calls wrote, the calls raise an error instead.
        """
        filled = self._journal.get(_filled_key(file)) or []
        left = [table for table in filled if found.get(table) == _HAS_ROWS]
        if left == filled or self._ledger.running or _UNREADABLE in found:
            return False
        generation, tables = self._outputs(file)
        self._journal.put(_outputs_key(file), [generation + 1, tables if left else []])
        return self._journal.put(_filled_key(file), left)


def _filled_key(file: str) -> str:
    """Returns the storage key for the list of a database's tables that calls have put rows in."""
    return f"filled:{digest_of(file)}"


def _outputs_key(file: str) -> str:
    return f"tables:{digest_of(file)}"


def _file_version(path: str) -> object:
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        found = os.stat(path)
        return found.st_size, found.st_mtime_ns, found.st_ctime_ns, found.st_ino
    return None


def _table_digests(path: str, outputs: list[str]) -> dict[str, str]:
    # Some builds of Python lack this module, but then no call has opened a database.
    import sqlite3

    if not os.path.exists(path):
        return {}
    try:
        # A read-only connection could not roll back the transaction of a killed process.
        uri = f"{pathlib.Path(path).as_uri()}?mode=rw"
        with contextlib.closing(sqlite3.connect(uri, _LOCK_SECONDS_MAX, uri=True)) as connection:
            query = "SELECT name, sql, rootpage FROM sqlite_master WHERE type IN ('table', 'view')"
            tables = connection.execute(query).fetchall()
            connection.text_factory = bytearray
            return {
                name: _output_state(connection, name)
                if name in outputs
                else digest_of(sql, has_rows and _rows_digest(connection, name))
                for name, sql, has_rows in tables
            }
    except sqlite3.Error:
        # No later state equals this one, so the calls that have used the database run again.
        return {_UNREADABLE: os.urandom(16).hex()}


def _select_all(connection: sqlite3.Connection, table: str) -> sqlite3.Cursor:
    quoted = table.replace('"', '""')
    return connection.execute(f'SELECT * FROM "{quoted}"')


def _output_state(connection: sqlite3.Connection, table: str) -> str:
    return _HAS_ROWS if _select_all(connection, table).fetchone() else ""


def _rows_digest(connection: sqlite3.Connection, table: str) -> str:
    digest, cursor = hashlib.sha256(), _select_all(connection, table)
    while rows := cursor.fetchmany(_ROWS_PER_FETCH):
        digest.update(ascii(rows).encode())
    return digest.hexdigest()
