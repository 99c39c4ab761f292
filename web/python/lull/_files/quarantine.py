"""Decides which output files could be run or loaded, and so must be saved under a harmless name.

web/terminal/output/quarantine.ts implements the same rule. Both are tested against
output-cases.json.
"""

from __future__ import annotations

import hashlib
import os
import pathlib
import re
import sys
import unicodedata
from collections.abc import Iterable

from lull._base.paths import JOURNAL_MARKER, is_within

# Tools look for these by name, in whichever folder they are started.
_SOFTWARE_FOLDER = re.compile(
    r"\.git|node_modules|(site|dist)-packages|.*\.(dist|egg)-info|conda-meta|lull-journal"
)
_SOFTWARE_FILE = re.compile(
    r"\.npmrc|package(-lock)?\.json|npm-shrinkwrap\.json|lull\.mjs|pyvenv\.cfg|pip\.(conf|ini)"
    r"|(lull|node|np[mx]|pip|python3?|wasm-opt)\.(bat|cmd|com|exe|ps1)"
)
_CODE_FILE = re.compile(
    r".*\.(py[cdwz]?|_?pth|ipynb|whl|egg|[cm]?[jt]s|[jt]sx|wasm|gyp|so(\.\d+)*|dll|dylib"
    r"|bat|cmd|exe|ps1)|tsconfig.*\.json|pyproject\.toml|lull.*\.tgz"
    r"|apt-get|lull|node|np[mx]|pip|python3?|wasm-opt"
)
_SCRIPT_SUFFIXES = (".js", ".cjs", ".mjs", ".jsx", ".ts", ".cts", ".mts", ".tsx")
# Matches files that Node, npm and build tools find by convention, or that Windows runs as commands.
_ENTRY_POINT = re.compile(
    r"(^|/)(index|main|server|lull|node|np[mx]|pip|py|python3?|git|wasm-opt)\.\w+$"
    r"|(^|[/._-])(conf|config|spec|tests?)[/._-]"
)
_ENVIRONMENT_FOLDERS = ("bin", "condabin", "etc", "lib", "lib64", "library", "scripts", "share")
# Maps the file that marks each kind of installation to the subfolders that are protected if the
# output is the installation itself.
_INSTALLATIONS = {
    "pyvenv.cfg": _ENVIRONMENT_FOLDERS,
    "conda-meta/history": _ENVIRONMENT_FOLDERS,
    "web/terminal/lull.mjs": ("dist", "docs", "public", "signaling", "web", "worker"),
    "v8_context_snapshot.bin": (),
    JOURNAL_MARKER: (),
}
_PATH_VARIABLES = ("PATH", "NODE_PATH", "CHROMIUM", "PYTHON", "LULL_IDENTITY", "PIP_CONFIG_FILE")
_HOME_VARIABLES = ("XDG_CONFIG_HOME", "XDG_CACHE_HOME", "XDG_DATA_HOME", "APPDATA", "LOCALAPPDATA")


class Quarantine:
    def __init__(self) -> None:
        env = os.environ
        paths = [path for name in _PATH_VARIABLES for path in env.get(name, "").split(os.pathsep)]
        settings = [os.path.join(env[name], "lull") for name in _HOME_VARIABLES if env.get(name)]
        archives = [path for path in sys.path if os.path.isfile(path)]
        working = _folded_paths(["."])
        self._protected = _folded_paths([*paths, *settings, *archives, sys.prefix]) - working
        self._searched = self._protected | working | _folded_paths(sys.path)
        self._created: set[str] = set()

    def applies(self, output: str, names: list[str], data: bytes | None, is_appended: bool) -> bool:
        """Whether a donor's file could be run or loaded here, and so needs a harmless name.

        `names` are the parts of its path below `output`, a path that the user gave in `outputs=`.
        """
        # `output` itself is exempt, because the user has named it.
        folder = output
        for name in names:
            if self._is_software(folder, name, is_output=folder == output):
                return True
            folder = os.path.join(folder, name)
        file = _folded_name(names[-1]) if data is not None and names else ""
        if _SOFTWARE_FILE.fullmatch(file):
            return True
        below = "/".join(_folded_name(name) for name in names)
        is_hidden = "/." in f"/{below}"
        if (is_hidden or _CODE_FILE.fullmatch(file)) and self._holds_code(output):
            is_found = is_hidden or _ENTRY_POINT.search(below)
            if is_found or not self._is_inert_script(folder, None if is_appended else data):
                return True
        if not os.path.lexists(folder):
            self._created.add(folder)
        return False

    def _is_inert_script(self, path: str, content: bytes | None) -> bool:
        """Whether `path` is a JavaScript or TypeScript file that no existing import would notice.

        This holds if its content is unchanged, or if it neither replaces nor shadows a user's file.
        """
        stem, suffix = os.path.splitext(path)
        if suffix not in _SCRIPT_SUFFIXES:
            return False
        if os.path.isfile(path) and pathlib.Path(path).read_bytes() == content:
            return True
        rivals = {stem + other for other in ("", ".json", ".node", *_SCRIPT_SUFFIXES)}
        return not any(os.path.lexists(rival) for rival in rivals - self._created)

    def _is_software(self, folder: str, name: str, is_output: bool) -> bool:
        path, folded = os.path.join(folder, name), _folded_name(name)
        if _SOFTWARE_FOLDER.fullmatch(folded) or _folded_path(path) in self._protected:
            return True
        # This detects a short name such as NODE_M~1, which Windows drives accept under Linux too.
        if "~" in name and os.path.exists(path) and name not in os.listdir(folder):
            return True
        return any(
            (not is_output or folded in parts) and os.path.isfile(os.path.join(folder, marker))
            for marker, parts in _INSTALLATIONS.items()
        )

    def _holds_code(self, output: str) -> bool:
        is_project = os.path.isfile(os.path.join(output, "package.json"))
        return is_project or any(is_within(path, _folded_path(output)) for path in self._searched)


def quarantined_path(path: str) -> str:
    """Returns the harmless path under which a quarantined file is saved.

    Both `path` and the result are relative to the output folder.
    """
    label = re.sub(r"[^A-Za-z0-9.-]+", "_", path)[-100:]
    return f"lull-quarantine/{hashlib.sha256(os.fsencode(path)).hexdigest()[:12]}-{label}.txt"


def _folded_name(name: str) -> str:
    """Normalizes a file name, so that spellings which some file system treats as one are equal."""
    visible = "".join(char for char in name if unicodedata.category(char) != "Cf")
    return unicodedata.normalize("NFC", visible).upper().lower().rstrip(". ")


def _folded_path(path: str) -> str:
    return os.sep.join(_folded_name(name) for name in path.split(os.sep))


def _folded_paths(paths: Iterable[str]) -> set[str]:
    return {_folded_path(os.path.realpath(path)) for path in paths if path}
