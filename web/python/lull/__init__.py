"""Runs a function over many inputs, on the idle machines of others.

    import lull

    def simulate(row):
        return {"r0": row["beta"] / row["gamma"]}

    results = lull.map(simulate, table="sweep.csv")

`lull.Pool` replaces a multiprocessing.Pool, and `lull.Executor` a ProcessPoolExecutor. Importing
this module makes "lull" a backend of joblib and a scheduler of Dask.

Needs Python 3.9 or later and no packages. `lull.site` is the address of the site; a gateway to it
(`lull gateway`) is found or started.
"""

from __future__ import annotations

import os
import pathlib
import sys
from collections.abc import Iterable
from typing import Any, Callable

from lull._base.errors import ItemError, LullError, LullWarning
from lull._base.file import File
from lull._base.import_hooks import when_imported
from lull._base.secrets import Sensitive
from lull._front_ends.app import App, app_request
from lull._front_ends.dask_scheduler import register_with_dask
from lull._front_ends.executor import Executor
from lull._front_ends.joblib_backend import register_with_joblib
from lull._front_ends.launcher import launch  # noqa: F401
from lull._front_ends.local_map import map_locally
from lull._front_ends.mapping import submit_command, submit_function
from lull._front_ends.pool import Pool
from lull._jobs.job import Job
from lull._jobs.results import Results
from lull._options.front_ends import LOCAL_MAP, MAP
from lull._options.inputs import Inputs
from lull._options.options import Options
from lull._progress.display import showing_uploads
from lull._progress.job_links import show_link
from lull._receiving.receiver import Receiver
from lull._shipping.session import Session
from lull._transport.gateway import DefaultSite, current_gateway
from lull._transport.sole_copies import watch_copies

__all__ = ["map", "submit", "run", "job", "put", "get", "delete_file", "storage"]
__all__ += ["host", "app", "apps"]
__all__ += ["App", "Executor", "Pool", "Job", "Results", "File"]
__all__ += ["ItemError", "LullError", "LullWarning"]

site: str = os.environ.get("LULL_URL") or DefaultSite("http://localhost:8787")
#: Whether a gateway that the client starts also computes on this machine, like `--local`.
local: bool = False

# Pickles of 0.4.0 and earlier name the modules in which these classes were then.
for _class in (App, DefaultSite, File, Job, LullError, Results, Sensitive):
    if (_module := _class.__module__) != __name__:
        sys.modules[f"{__name__}._{_module.rpartition('.')[2]}"] = sys.modules[_module]

when_imported("joblib", register_with_joblib)
when_imported("dask.base", register_with_dask)


def map(
    fn: Callable[..., Any] | str,
    rows: Iterable[Any] | None = None,
    *,
    return_exceptions: bool = False,
    progress: bool = True,
    **options: Any,
) -> Results:
    """Calls `fn(item)` or `fn(item, task)` for each of `rows` on donors, and returns a list.

    rows       any iterable or a DataFrame; the file of a path must be in `shared`
    table      instead of rows: a CSV, TSV or .xlsx file, whose rows arrive as dicts
    local      True makes `processes` compute on this machine, and asks donors where that pays
    args       becomes task.args
    shared     files or folders that the function opens by name: paths, or {name: path}
    outputs    folders or files that the function writes, which come back with its results
    mirror     gives donors your working folder's path, so that absolute paths work
    strict     False accepts an item that would have gone otherwise in your own Python
    packages   paths of wheels, and major versions of the site's to accept, such as "pandas==3.*"
    resume     a folder that saves results, so that another run computes only the missing ones
    seed       makes the job's random numbers repeatable
    unpickle   accepts any picklable result; only on your own cores or in a private network

    `cross_check=True` and `strict=True` also run a sample on this machine, and compare the results.

    Other options are those of the SDK, such as name, priority and limits; with `local`, only those
    that `Pool` takes. The first failed item raises ItemError at the end, unless `return_exceptions`
    is set. Ctrl-C cancels the job, which keeps its finished results.
    """
    if options.get("local"):
        parsed = Options(LOCAL_MAP, {**options, "progress": progress})
        return map_locally(fn, Inputs(rows, parsed.table), parsed, return_exceptions)
    parsed = Options(MAP, options)
    if (inputs := Inputs(rows, parsed.table)).items == []:
        return Results()
    with showing_uploads(current_gateway(), progress):
        submitted = submit_function(fn, inputs, parsed, is_detached=False)
    return submitted.wait_or_cancel(return_exceptions, progress)


def submit(
    fn: Callable[..., Any] | str,
    rows: Iterable[Any] | None = None,
    *,
    progress: bool = True,
    **options: Any,
) -> Job:
    """Submits a job like `map`, but returns the `Job` without waiting for its results.

    It does not accept `local` or `resume`.
    """
    parsed = _without_resume(options)
    with showing_uploads(current_gateway(), progress):
        submitted = submit_function(fn, Inputs(rows, parsed.table), parsed, is_detached=True)
    if progress:
        show_link(current_gateway(), submitted.id)
    watch_copies(current_gateway(), submitted.id, is_job=True)
    return submitted


def run(
    command: str,
    rows: Iterable[Any] | None = None,
    *,
    programs: Any = (),
    return_exceptions: bool = False,
    progress: bool = True,
    **options: Any,
) -> Results:
    """Runs a compiled program for each item. Each result is a dict with `stdout` and `files`.

    For example: run("fasttree -nt {}", Path().glob("*.fa"), programs=["fasttree.wasm"])
    """
    inputs = Inputs(rows, table := _without_resume(options).table)
    settings = {name: value for name, value in options.items() if name not in (*table, "resume")}
    with showing_uploads(current_gateway(), progress):
        submitted = submit_command(command, inputs, {**settings, "programs": programs})
    return submitted.wait_or_cancel(return_exceptions, progress)


def _without_resume(options: dict[str, Any]) -> Options:
    if (parsed := Options(MAP, options)).resume:
        raise LullError("resume= is for lull.map and pools. Collect other jobs with lull.job(id).")
    return parsed


def job(id: str, *, outputs: Any = None, strict: bool = True, unpickle: bool = False) -> Job:
    """Returns a job that was submitted earlier. Pass the options that it was submitted with."""
    files = {"strict": strict} if outputs is None else {"outputs": outputs, "strict": strict}
    session = Session(Options(MAP, {**files, "unpickle": unpickle}), current_gateway())
    found = Job(id, receiver=Receiver(session))
    # A wrong id must fail here, and not at the job's first use.
    found.status()
    return found


def put(data: bytes | str | os.PathLike[str], name: str = "") -> Any:
    """Stores bytes, text or the file at a path in the network, and returns a reference."""
    if isinstance(data, os.PathLike):
        name, data = name or os.path.basename(data), pathlib.Path(data).read_bytes()
    with showing_uploads(current_gateway()):
        reference = current_gateway().put(data.encode() if isinstance(data, str) else data, name)
    watch_copies(current_gateway(), reference["object"], is_job=False)
    return reference


def get(reference: dict[str, Any] | str) -> bytes:
    """Returns the bytes of a stored file, given the reference that `put` returned."""
    with current_gateway().open("GET", _object_path(reference)) as response:
        return response.read()


def delete_file(reference: dict[str, Any] | str) -> None:
    """Deletes a file that `put` has stored, unless a job or an app uses it."""
    current_gateway().request("DELETE", _object_path(reference))


def _object_path(reference: dict[str, Any] | str) -> str:
    return f"/objects/{reference['object'] if isinstance(reference, dict) else reference}"


def storage() -> dict[str, Any]:
    """Returns how much space your data occupies in the network, counting all copies.

    The dict has the total in `bytes`, and the details in `jobs` (by id) and `files`.
    """
    return dict(current_gateway().request("GET", "/storage"))


def host(code: str | os.PathLike[str], **options: Any) -> App:
    """Starts an app: a long-running service in the tabs of donors, which clients can call.

    `code` is JavaScript that exports onCall(call, state), as text or a path; with `programs`, it is
    a command line. `shared` and `programs` are as for `run`. Other options are those of the SDK.
    """
    gateway = current_gateway()
    return App(gateway.request("POST", "/apps", app_request(gateway, code, options))["id"])


def app(id: str, credential: str | None = None) -> App:
    """Returns a handle for calling an app that is already hosted."""
    return App(id, credential)


def apps() -> list[dict[str, Any]]:
    """Returns the apps that you and your group of connected tabs host."""
    return list(current_gateway().request("GET", "/apps"))


if __name__ == "__main__":
    # As a single file. The program's own `import lull` must get the module that runs its pools.
    __import__("lull").launch()
