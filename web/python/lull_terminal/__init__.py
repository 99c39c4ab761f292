"""What `lull map job.py` asks of the user's own Python (web/terminal/submission/local-python.ts).

Each request is one line of JSON on standard input. Each line of standard output is a message.
"""

from __future__ import annotations

import json
import os
import pathlib
import signal
import sys
import warnings
from typing import Any, Callable

from lull._base.errors import LullError, LullWarning
from lull._checking.cross_check import mismatches, run_of_module
from lull._checking.sampling import sample
from lull._files.file_session import FileSession
from lull._files.job_outputs import JobOutputs
from lull._options.file_rules import FileRules
from lull._protocol.caller_platform import platform_files
from lull._protocol.effects import WITH_EFFECTS, WORKSPACE_FILE, split_effects
from lull._protocol.library_versions import withheld_files
from lull._protocol.revision import REVISION_CHECK
from lull._shipping.package_choice import compiled_uses, local_wheels, version_refusals
from lull._shipping.site_index import SiteIndex
from lull._transport.typed_json import load_typed
from lull._values.decoder import Decoder

Send = Callable[[dict[str, Any]], None]


def _pack(
    send: Send,
    modules: list[str],
    code: str,
    given: list[str],
    accepted: list[str],
    listing: list[Any],
    folder: str,
) -> dict[str, Any]:
    def requirements_of(name: str) -> Any:
        send({"requirementsOf": name})
        return json.loads(sys.stdin.buffer.readline())

    site, uses = SiteIndex(listing, requirements_of), compiled_uses(tuple(modules), code)
    shared = withheld_files(version_refusals(modules, given, site, uses, accepted))
    wheels = local_wheels(modules, given, site, uses)
    return {"wheels": _saved(wheels, folder), "shared": _saved(shared, folder)}


def _saved(files: dict[str, bytes], folder: str) -> dict[str, str]:
    """Writes files into `folder`, and returns the path of each by its name in the job."""
    paths = {name: os.path.join(folder, os.path.basename(name)) for name in files}
    for name, data in files.items():
        pathlib.Path(paths[name]).write_bytes(data)
    return paths


def _cross_check(_: Send, file: str, source: str, args: str, cases: list[Any]) -> list[str]:
    # The job's code must not wait for input.
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    sys.path[:0] = [os.path.dirname(os.path.abspath(file)), os.getcwd()]
    run = run_of_module(source, file)
    unwrap = Decoder({}).unwrap
    by_index = {index: (unwrap(item), unwrap(value)) for index, item, value in cases}
    return mismatches(run, json.loads(args), by_index)


def _describe_platform(_: Send, folder: str, mirrors: bool) -> dict[str, Any]:
    files = _saved(platform_files(mirrors), folder)
    return {"files": files, "code": f"\n{REVISION_CHECK}" if files else ""}


class _Outputs:
    def open(self, _: Send, options: dict[str, Any], is_submitter: bool) -> None:
        # After these, the command still has files to write. It then closes standard input.
        for name in {"SIGINT", "SIGTERM", "SIGHUP"} & vars(signal).keys():
            signal.signal(getattr(signal, name), signal.SIG_IGN)
        self._outputs = JobOutputs(FileSession(FileRules(options)))
        self._outputs.is_submitter = is_submitter

    def share(self, _: Send, folder: str) -> dict[str, Any]:
        files = self._outputs.shared_files()
        settings = pathlib.Path(folder, "workspace.json")
        settings.write_bytes(files[WORKSPACE_FILE])
        return {"files": {**files, WORKSPACE_FILE: str(settings)}, "code": f"\n{REVISION_CHECK}"}

    def apply(self, _: Send, job: str, index: int, effects: Any) -> None:
        self._outputs.apply(job, index, split_effects({WITH_EFFECTS: (None, effects)})[1])


def _serve() -> None:
    # Whatever the user's code prints must not be taken for a message.
    messages = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)

    def send(message: dict[str, Any]) -> None:
        print(json.dumps(message), file=messages, flush=True)

    def format_warning(message: Any, category: type[Warning], *_: Any, **__: Any) -> str:
        return f"{'lull' if category is LullWarning else category.__name__}: {message}\n"

    vars(warnings)["formatwarning"] = format_warning
    outputs = _Outputs()
    commands: dict[str, Callable[..., Any]] = {
        "pack": _pack,
        "sample": lambda _, size, count: sorted(sample(size, count)),
        "cross-check": _cross_check,
        "platform": _describe_platform,
        "open-outputs": outputs.open,
        "share": outputs.share,
        "apply-effects": outputs.apply,
    }
    while line := sys.stdin.buffer.readline():
        try:
            request = load_typed(line)
            send({"answer": commands[request.pop("command")](send, **request)})
        except (LullError, OSError, ValueError) as error:
            send({"refusal": str(error)})


if __name__ == "__main__":
    _serve()
