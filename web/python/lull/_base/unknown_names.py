"""Detects misspelt names of options and settings that only the Python client sees.

web/lib/unknown-names.ts does the same in TypeScript.
"""

from __future__ import annotations

import functools
from collections.abc import Collection

from lull._base.errors import LullError, warn


def notice_near_misses(
    passed: Collection[str], known: Collection[str], noun: str, protective: Collection[str] = ()
) -> None:
    """Warns about each name in `passed` that looks like a misspelling of a name in `known`.

    Other names are ignored, since they may be meant for other software. A close misspelling of a
    name in `protective` raises LullError instead.
    """
    initials = {_letters_of(name)[0] for name in known}
    for name in [name for name in passed if _letters_of(name)[:1] in initials]:
        meant = nearest_name(name, known)
        if meant is None or meant in passed or _letters_of(name)[0] != _letters_of(meant)[0]:
            continue
        if meant in protective and _name_distance(name, meant) <= 1 and not name.startswith(meant):
            raise LullError(unknown_name_message(name, known, noun))
        warn(unknown_name_message(name, known, noun))


def unknown_name_message(name: str, known: Collection[str], noun: str = "option") -> str:
    meant = nearest_name(name, known)
    hint = f'Did you mean "{meant}"?' if meant else f"Known: {', '.join(known)}."
    return f'Unknown {noun} "{name}". {hint}'


def nearest_name(name: str, known: Collection[str]) -> str | None:
    distance = functools.partial(_name_distance, name)
    near = [each for each in known if distance(each) <= max(1, min(3, len(_letters_of(each)) / 3))]
    return min(near, key=distance, default=None)


def _letters_of(name: str) -> str:
    return name[:40].lower().replace("_", "").replace("-", "")


@functools.lru_cache(1024)
def _name_distance(name: str, meant: str) -> int:
    a, b = _letters_of(name), _letters_of(meant)
    if b.startswith(a) and len(a) >= 0.6 * len(b):
        return int(a != b)
    rows = [list(range(len(b) + 1))]
    for i in range(len(a)):
        above, row = rows[i], [i + 1]
        for j in range(len(b)):
            row.append(min(above[j + 1] + 1, row[j] + 1, above[j] + (a[i] != b[j])))
            if i and j and a[i] == b[j - 1] and a[i - 1] == b[j]:
                row[-1] = min(row[-1], rows[i - 1][j - 1] + 1)
        rows.append(row)
    return rows[-1][-1]
