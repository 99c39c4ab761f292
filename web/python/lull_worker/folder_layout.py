"""Arranges the donor's files as they are on the submitter's machine."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Collection, Iterable

from lull._base.paths import is_within
from lull_worker.name_rules import name_rules


def mirror_folders(
    cwd: str | None = None,
    moves: Iterable[tuple[str, str]] = (),
    folders: Iterable[str] = (),
    links: Iterable[tuple[str, str]] = (),
    aliases: Iterable[tuple[str, str]] = (),
    ignores: Collection[str] = (),
) -> None:
    """`moves` pairs the name under which something arrives with its absolute path.

    `links` are on the paths that the user named, and `aliases` are other links to the same files.
    """
    home = os.getcwd()
    if cwd is not None and not is_within(cwd, home):
        os.chdir("/")
        _move(home, cwd)
        os.symlink(cwd, home)
        os.chdir(cwd)
    for name, path in moves:
        if os.path.exists(name):
            _move(name, path)
    with contextlib.suppress(OSError):
        os.removedirs(".lull/outside")
    if ignores:
        name_rules.ignore(ignores)
    # If a place is taken, a call that needs it reports the path as missing.
    for folder in folders:
        with contextlib.suppress(OSError):
            os.makedirs(folder)
    for link, target in (*links, *aliases):
        with contextlib.suppress(OSError):
            _replace_with_link(link, target)


def _replace_with_link(link: str, target: str) -> None:
    if os.path.islink(link) or is_within(os.getcwd(), link):
        return
    if os.path.exists(link):
        _move(link, target)
    for path in (link, target):
        os.makedirs(os.path.dirname(path), exist_ok=True)
    os.symlink(target, link)


def _move(source: str, target: str) -> None:
    if os.path.isdir(source) and os.path.isdir(target):
        for name in os.listdir(source):
            _move(f"{source}/{name}", f"{target}/{name}")
        os.rmdir(source)
    else:
        os.makedirs(os.path.dirname(target), exist_ok=True)
        os.rename(source, target)
