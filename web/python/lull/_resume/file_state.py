"""Digests the files of `shared=`, so that `resume=` runs calls again when one changes.

A change to most of them invalidates every result. A file that is also in `outputs=` is checked for
each call separately, or a run would invalidate its own results by writing it.
"""

from __future__ import annotations

import functools
import os
from typing import Any

from lull._base.digests import content_digest, digest_of
from lull._base.paths import is_within, relative_path
from lull._files.workspace import Workspace

FOLDER_ENTRY = "folder"
_FILES_NAMED_MAX = 100


@functools.lru_cache(2**17)
def _digest_of_version(path: str, _version: object) -> str:
    return content_digest(path)


def shared_digest(source: Any) -> str:
    if isinstance(source, bytes):
        return content_digest(source)
    # On Windows, ctime is the creation time, so `stat` may not reveal an edit.
    if os.name == "nt":
        return content_digest(source)
    # Digests are cached, because a pool scans its files again for each stage. The cache key
    # includes ctime, which, unlike the modification time, cannot be set back.
    found = os.stat(source)
    version = found.st_size, found.st_mtime_ns, found.st_ctime_ns, found.st_ino
    return _digest_of_version(source, version)


class FileState:
    def __init__(self, workspace: Workspace) -> None:
        self.workspace, self.id = workspace, os.urandom(16).hex()
        self.is_exact = True
        """Whether the digests describe what donors got. A change during upload makes it false."""
        self.in_outputs: dict[str, str] = {}
        """Maps the real path of each shared file in `outputs=` to its digest.

        The digests date from this object's creation. A folder has the marker "folder" instead.
        """
        self.fixed = fixed = dict[str, str]()
        """Maps the name of each shared file outside `outputs=` to its digest.

        A folder has the marker "folder" instead of a digest.
        """
        for name, source in workspace.files.items():
            if self.is_in_outputs(name):
                self.in_outputs[workspace.real_paths[name]] = shared_digest(source)
            else:
                fixed[name] = shared_digest(source)
        for path in workspace.folders if workspace.rules.needs_layout else ():
            if workspace.is_output(path):
                self.in_outputs[path] = FOLDER_ENTRY
            elif not any(is_within(output, path) for output in workspace.outputs):
                fixed[relative_path(path, workspace.cwd)] = FOLDER_ENTRY
        outputs = [relative_path(path, workspace.cwd) for path in workspace.outputs]
        pairs = *workspace.layout.get("moves", ()), *workspace.layout.get("aliases", ())
        moves = [[relative_path(path, workspace.cwd) for path in pair] for pair in pairs]
        rules = outputs, moves, workspace.rules.mirrors, workspace.rules.watches_reads
        strictness = () if workspace.rules.is_strict else ("strict=False",)
        self.ingredients = {"an option for files": digest_of(rules, *strictness)}
        for name, digest in sorted(fixed.items()):
            label = f"the shared {name}" if len(fixed) <= _FILES_NAMED_MAX else "a shared file"
            self.ingredients[label] = digest_of(self.ingredients.get(label), name, digest)
        self.digest = digest_of(self.ingredients)

    def is_in_outputs(self, name: str) -> bool:
        # With `redundancy`, donors do not report which files they have read or cached.
        return name in self.workspace.names_in_outputs and not self.workspace.rules.is_checked
