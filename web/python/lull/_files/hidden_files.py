"""Warns that donors can read a shared folder's hidden files, and that its links are left out.

In a terminal, it also asks before sending files that often hold credentials, such as `.env`.
"""

from __future__ import annotations

import functools
import os
import re
import sys

from lull._base.errors import LullError, notify

CREDENTIAL_PATH = re.compile(
    r"(^|/)\.(aws|azure|config|docker|env(\.[^/]*)?|envrc|git|git-credentials|gnupg|kube|netrc"
    r"|npmrc|pgpass|pypirc|renviron|s3cfg|ssh)(/|$)",
    re.IGNORECASE,
)
_NAMES_SHOWN_MAX = 20


def skips_hidden_files(default: str) -> bool:
    return (_setting() or default) == "skip"


def screen_hidden_files(folder: str, paths: list[str]) -> list[str]:
    """Returns the `paths` that may be sent to donors, and warns about hidden files among them.

    In a terminal, it first asks about files that often hold credentials. `paths` are relative to
    `folder`, with forward slashes.
    """
    credentials = [path for path in paths if CREDENTIAL_PATH.search(path)]
    if credentials and not _setting() and _is_interactive():
        found = f"{folder} has files that often hold credentials: {_list_of(credentials)}."
        if not _confirm_once(f"{found} Send them to donors?"):
            paths, credentials = [path for path in paths if not CREDENTIAL_PATH.search(path)], []
    # Credentials come first, because a long list is cut short.
    if hidden := _list_of(credentials + [path for path in paths if "/." in f"/{path}"]):
        _warn_once(
            f"donors can read the hidden files in {folder}: {hidden}. "
            "To leave them out, set LULL_HIDDEN_FILES=skip."
        )
    return paths


def report_links(folder: str, links: list[str]) -> None:
    if links:
        _warn_once(f"the links in {folder} are left out: {_list_of(links)}. To share one, name it.")


def _setting() -> str:
    setting = os.environ.get("LULL_HIDDEN_FILES", "")
    if setting not in ("", "send", "skip"):
        raise LullError(f'LULL_HIDDEN_FILES must be "send" or "skip", not "{setting}".')
    return setting


def _list_of(paths: list[str]) -> str:
    """Formats paths as a short list for a message. A hidden folder stands for its contents."""
    names = list(dict.fromkeys(re.sub(r"((?:^|/)\.[^/]*/).*", r"\1", path) for path in paths))
    shown = [name if name.isprintable() else repr(name) for name in names[:_NAMES_SHOWN_MAX]]
    more = len(names) - len(shown)
    return ", ".join(shown) + (f" and {more} more" if more else "")


def _is_interactive() -> bool:
    try:
        return sys.stdin.isatty() and sys.stderr.isatty()
    except (AttributeError, ValueError):
        # A stream is missing or closed.
        return False


@functools.cache
def _confirm_once(question: str) -> bool:
    """Asks a yes-or-no question in the terminal, and remembers the answer.

    joblib and Dask list their folders again for each computation, which would repeat the question.
    """
    print(f"lull: {question} [y/N] ", end="", file=sys.stderr, flush=True)
    return sys.stdin.readline().strip().lower() in ("y", "yes")


@functools.cache
def _warn_once(message: str) -> None:
    notify(f"warning: {message}")
