"""What `lull map job.py` asks of the user's own Python (web/terminal/submission/local-python.ts).

The request is one line of JSON on standard input. Each line of standard output is a message.
"""

from __future__ import annotations

import json
import os
import pathlib
import sys
import warnings
from typing import Any, Callable

from lull._cross_check import mismatches, run_of_module
from lull._errors import LullWarning
from lull._shipping.local_packages import local_wheels
from lull._typed_json import load_typed
from lull._values.decoder import Decoder

Send = Callable[[dict[str, Any]], None]


def _pack(send: Send, modules: list[str], given: list[str], folder: str) -> list[str]:
    def site_has(name: str) -> bool:
        send({"siteHas": name})
        return bool(json.loads(sys.stdin.buffer.readline()))

    wheels = local_wheels(modules, given, site_has)
    for name, data in wheels.items():
        pathlib.Path(folder, name).write_bytes(data)
    return list(wheels)


def _cross_check(_: Send, file: str, source: str, args: str, cases: list[Any]) -> list[str]:
    def decoded(value: Any) -> Any:
        if isinstance(value, dict) and "lull:row" in value:
            return {name: float(v) if is_float else v for name, v, is_float in value["lull:row"]}
        is_encoded = isinstance(value, dict) and "lull:python" in value
        return Decoder({}).decode(value["lull:python"]) if is_encoded else value

    sys.path[:0] = [os.path.dirname(os.path.abspath(file)), os.getcwd()]
    run = run_of_module(source, file)
    by_index = {index: (decoded(item), decoded(value)) for index, item, value in cases}
    return mismatches(run, json.loads(args), by_index)


def _serve() -> None:
    # Whatever the user's code prints must not be taken for a message.
    messages = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)

    def send(message: dict[str, Any]) -> None:
        print(json.dumps(message), file=messages, flush=True)

    def format_warning(message: Any, category: type[Warning], *_: Any, **__: Any) -> str:
        return f"{'lull' if category is LullWarning else category.__name__}: {message}\n"

    vars(warnings)["formatwarning"] = format_warning
    request = load_typed(sys.stdin.buffer.readline())
    commands: dict[str, Callable[..., Any]] = {"pack": _pack, "cross-check": _cross_check}
    send({"answer": commands[request.pop("command")](send, **request)})


if __name__ == "__main__":
    _serve()
