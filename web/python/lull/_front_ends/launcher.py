"""`python -m lull script.py`: the process pools of a program become pools with `local=True`."""

from __future__ import annotations

import itertools
import os
import pathlib
import sys
import types
from typing import Any

from lull._base.errors import notify
from lull._front_ends.executor import Executor
from lull._front_ends.pool import Pool

_LAUNCH_NOTICE = (
    "this program's process pools may ask donors for help. Donors can then read the functions "
    "that the pools run, the values that those use, and the files of --shared."
)


def launch() -> None:
    import argparse
    import concurrent.futures.process
    import multiprocessing.pool

    parser = argparse.ArgumentParser("python -m lull", description=_LAUNCH_NOTICE.capitalize())
    for flag, verb in (("--shared", "read"), ("--outputs", "write")):
        text = f"a file or folder that calls {verb}; may be repeated"
        parser.add_argument(flag, action="append", default=[], metavar="PATH", help=text)
    text = "saves results there, so that another run computes only the missing ones"
    parser.add_argument("--resume", type=os.path.abspath, metavar="FOLDER", help=text)
    parser.add_argument("--seed", help="makes the calls' random numbers repeatable")
    parser.add_argument("--progress", action="store_true", default=None, help="shows a bar")
    parser.add_argument("-m", action="store_true", help="the script is the name of a module")
    parser.add_argument("script", nargs=argparse.PARSER, help="followed by its arguments")
    options = vars(parser.parse_args())
    is_module, sys.argv = options.pop("m"), options.pop("script")
    for path in [*options["shared"], *([] if is_module else sys.argv[:1])]:
        if not os.path.exists(path):
            parser.error(f"{path} does not exist")
    # The program may change its working folder.
    for name in ("shared", "outputs"):
        options[name] = [os.path.abspath(path) for path in options[name]]
    _substitute_pool(multiprocessing.pool.Pool, Pool, options)
    _substitute_pool(concurrent.futures.process.ProcessPoolExecutor, Executor, options)
    notify(_LAUNCH_NOTICE)
    _run_as_main(sys.argv[0], is_module)


def _substitute_pool(original: Any, ours: type, options: dict[str, Any]) -> None:
    """The class stays, because its subclasses, such as ThreadPool, depend on its internals."""
    script_id, numbers = os.getpid(), itertools.count()
    # `isinstance` goes by this, whereas calling the class does not run the original's __init__.
    disguised = type(ours.__name__, (ours,), {"__class__": original, "__module__": __name__})

    def create(cls: type, *args: Any, **kwargs: Any) -> Any:
        if cls is not original or os.getpid() != script_id:
            return object.__new__(cls)
        # A program may open a pool for each round, which must not repeat the last one's numbers.
        seed = options["seed"] and f"{options['seed']} {ours.__name__} {next(numbers)}"
        return disguised(*args, **kwargs, **{**options, "seed": seed}, local=True)

    original.__new__ = staticmethod(create)


def _run_as_main(script: str, is_module: bool) -> None:
    """`runpy.run_path` would take the module away while a pool's calls may still need it."""
    import runpy

    main = sys.modules["__main__"] = types.ModuleType("__main__")
    if is_module:
        vars(runpy)["_run_module_as_main"](script)
    else:
        main.__file__ = path = os.path.abspath(script)
        # The working folder may be where this package is.
        sys.path[:] = [os.path.dirname(os.path.realpath(path)), *sys.path[1:], sys.path[0]]
        exec(compile(pathlib.Path(path).read_bytes(), path, "exec", dont_inherit=True), vars(main))
