"""Adds bytecode to the standard library's archive, at build time. Tracebacks still need the sources."""

import io
import marshal
import sys
from importlib.util import MAGIC_NUMBER, source_hash
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

UNCHECKED_HASH = (1).to_bytes(4, "little")  # PEP 552


def compile_library() -> bytes:
    path = next(entry for entry in sys.path if entry.endswith(".zip"))
    with open(path, "rb") as file:
        output = io.BytesIO(file.read())
    with ZipFile(output, "a") as archive:
        for name in archive.namelist():
            if name.endswith(".py"):
                source = archive.read(name)
                code = compile(source, f"{path}/{name}", "exec", dont_inherit=True)
                header = MAGIC_NUMBER + UNCHECKED_HASH + source_hash(source)
                archive.writestr(ZipInfo(f"{name}c"), header + marshal.dumps(code), ZIP_DEFLATED)
    return output.getvalue()
