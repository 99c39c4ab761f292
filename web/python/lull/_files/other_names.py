"""Finds the other paths that lead to a shared file, so that they work on donors too.

Such a path goes through a symbolic link, or differs in case or in Unicode normalization.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import os
import pathlib
import unicodedata
from collections.abc import Iterable, Iterator

from lull._base.paths import is_within
from lull._files.shared_files import is_link_entry

_SPELLING_PROBES_MAX = 32


def links_along(paths: Iterable[str], cwd: str) -> dict[str, str]:
    """Maps each symbolic link that the absolute `paths` pass through to its real target.

    The links are in the order in which they are followed.
    """
    links, realpath = {}, functools.cache(os.path.realpath)
    for path in paths:
        folder, *names = pathlib.Path(path).parts
        for name in names:
            link = os.path.normpath(os.path.join(folder, name))
            direct = os.path.normpath(os.path.join(realpath(folder), name))
            # On Windows, even the working folder may be spelt with links. Donors keep that.
            if is_within(cwd, link) or os.path.normcase(realpath(link)) == os.path.normcase(direct):
                folder = link
            else:
                folder = links[link] = realpath(link)
    return links


def links_in(folders: Iterable[str]) -> Iterator[str]:
    for folder in folders:
        with contextlib.suppress(OSError), os.scandir(folder) as entries:
            yield from sorted(e.path for e in entries if is_link_entry(e) and e.name[0] != ".")


def ignored_differences(paths: list[str]) -> list[str]:
    """Returns the differences in spelling that the file systems of these paths ignore.

    They can be "case", and "form" for Unicode normalization, as in the two encodings of "é".
    """
    ignored = []
    for difference, respell in (("case", _other_case), ("form", _other_form)):
        pairs = ((p, os.path.join(os.path.dirname(p), respell(os.path.basename(p)))) for p in paths)
        probes = (_is_one_entry(a, b) for a, b in pairs if a != b and os.path.lexists(a))
        if set(itertools.islice(probes, _SPELLING_PROBES_MAX)) == {True}:
            ignored.append(difference)
    return ignored


def _other_case(name: str) -> str:
    """Swaps the case of a name's ASCII letters, the only ones on which all file systems agree."""
    return os.fsdecode(os.fsencode(name).swapcase())


def _other_form(name: str) -> str:
    return unicodedata.normalize("NFD" if unicodedata.is_normalized("NFC", name) else "NFC", name)


def _is_one_entry(path: str, other: str) -> bool:
    return os.path.lexists(other) and os.path.samestat(os.lstat(path), os.lstat(other))
