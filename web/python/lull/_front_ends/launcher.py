"""Implements `python -m lull script.py`, which gives a program's process pools `local=True`."""

from __future__ import annotations

import collections
import os
import pathlib
import sys
import types
from typing import Any

from lull._base.errors import notify
from lull._base.import_hooks import when_imported
from lull._front_ends.local_executor import local_executor_class
from lull._front_ends.local_pool import local_pool_class
from lull._front_ends.loky_workers import patch_loky_backend
from lull._local.local_side import launch_reporter
from lull._options.front_ends import EXECUTOR, JOBLIB, POOL, FrontEnd
from lull._options.options import Options, is_requirement

_LAUNCH_NOTICE = (
    "this program's process pools may ask donors for help. Donors can then read the functions "
    "that the pools run, the values that those use, and the files of --shared."
)
_NO_POOL_NOTICE = (
    "the program created no Pool or ProcessPoolExecutor, and no processes of joblib, so donors "
    "could not help."
)
_JOBLIB_NOTICE = (
    "--seed and --resume do not cover joblib's own processes. For those, use "
    'parallel_config(backend="lull", local=True) with seed= or resume=.'
)


def launch() -> None:
    """Parses the command line, patches the standard pools, and runs the user's program."""
    import argparse
    import concurrent.futures.process
    import multiprocessing.pool

    parser = argparse.ArgumentParser("python -m lull", description=_LAUNCH_NOTICE.capitalize())
    for flag, verb in (("--shared", "read"), ("--outputs", "write")):
        text = f"a file or folder that calls {verb}; may be repeated"
        parser.add_argument(flag, action="append", default=[], metavar="PATH", help=text)
    text = "a wheel, or a version of the site's to accept, as in packages=; may be repeated"
    wheels: dict[str, Any] = {"dest": "packages", "action": "append", "default": []}
    parser.add_argument("--package", **wheels, metavar="WHEEL", help=text)
    text = "saves results there, so that another run computes only the missing ones"
    parser.add_argument("--resume", type=os.path.abspath, metavar="FOLDER", help=text)
    parser.add_argument("--seed", help="gives each call random numbers of its own, repeatably")
    text = "accepts any picklable result; only on your own cores or in a private network"
    parser.add_argument("--unpickle", action="store_true", help=text)
    parser.add_argument("--progress", action="store_true", default=None, help="shows a bar")
    parser.add_argument("-m", action="store_true", help="the script is the name of a module")
    parser.add_argument("script", nargs=argparse.PARSER, help="followed by its arguments")
    options = vars(parser.parse_args())
    is_module, sys.argv = options.pop("m"), options.pop("script")
    versions = [*filter(is_requirement, options["packages"])]
    options["packages"] = [one for one in options["packages"] if one not in versions]
    for path in [*options["shared"], *options["packages"], *([] if is_module else sys.argv[:1])]:
        if not os.path.exists(path):
            parser.error(f"{path} does not exist")
    # The program may change its working folder.
    for name in ("shared", "outputs", "packages"):
        options[name] = [os.path.abspath(path) for path in options[name]]
    options["packages"] += versions
    if not options["shared"]:
        del options["shared"]
    pools = _LaunchedPools(options)
    pools.substitute(multiprocessing.pool.Pool, POOL, local_pool_class("multiprocessing"))
    pools.substitute(
        concurrent.futures.process.ProcessPoolExecutor, EXECUTOR, local_executor_class()
    )
    # SALib and pathos use this copy of multiprocessing.
    when_imported(
        "multiprocess.pool",
        lambda module: pools.substitute(module.Pool, POOL, local_pool_class("multiprocess")),
    )
    when_imported(
        "joblib",
        lambda joblib: patch_loky_backend(joblib.parallel.LokyBackend, pools.joblib_options),
    )
    notify(_LAUNCH_NOTICE)
    _run_as_main(sys.argv[0], is_module)
    if not pools.counts:
        notify(_NO_POOL_NOTICE)


class _LaunchedPools:
    """Patches the standard pools under `python -m lull`, so that they ask donors for help.

    `flags` has the command-line options, which apply to each pool. Pools that child processes
    create are left alone.
    """

    def __init__(self, flags: dict[str, Any]) -> None:
        self._flags, self._script_id = flags, os.getpid()
        self.counts: collections.Counter[FrontEnd] = collections.Counter()

    def substitute(self, standard: Any, front_end: FrontEnd, local: type) -> None:
        """Patches the pool class `standard`, so that calling it creates an instance of `local`.

        Its subclasses, such as `ThreadPool`, are not affected.
        """

        def create(cls: type, *_: object, **__: object) -> object:
            if cls is not standard or os.getpid() != self._script_id:
                return object.__new__(cls)
            pool: Any = object.__new__(local)
            # A program may open a pool for each round, which must not repeat random numbers.
            name, seed = "Pool" if front_end is POOL else "Executor", self._flags["seed"]
            seed = seed and f"{seed} {name} {self.counts[front_end]}"
            pool._options = self._options(front_end, seed, self._flags["resume"])
            return pool

        standard.__new__ = staticmethod(create)

    def joblib_options(self) -> Options | None:
        if os.getpid() != self._script_id:
            return None
        if self._flags["seed"] or self._flags["resume"]:
            launch_reporter().say(_JOBLIB_NOTICE)
        return self._options(JOBLIB, None, None)

    def _options(self, front_end: FrontEnd, seed: str | None, resume: str | None) -> Options:
        self.counts[front_end] += 1
        own = {"seed": seed or None, "resume": resume, "streams": bool(seed or resume)}
        options = Options(front_end, {**self._flags, **own, "local": True})
        options.is_launched = True
        return options


def _run_as_main(script: str, is_module: bool) -> None:
    """Runs the user's script or module as `__main__`.

    `runpy.run_path` is not used because it restores the old `__main__` when the script ends, while
    a pool's unfinished calls may still need the script's definitions.
    """
    import runpy

    # Results from spawned workers refer to the script's classes through `__mp_main__`.
    main = sys.modules["__main__"] = sys.modules["__mp_main__"] = types.ModuleType("__main__")
    if is_module:
        vars(runpy)["_run_module_as_main"](script)
    else:
        main.__file__ = path = os.path.abspath(script)
        # The working folder may be where this package is.
        sys.path[:] = [os.path.dirname(os.path.realpath(path)), *sys.path[1:], sys.path[0]]
        exec(compile(pathlib.Path(path).read_bytes(), path, "exec", dont_inherit=True), vars(main))
