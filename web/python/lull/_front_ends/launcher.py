"""`python -m lull script.py`: the process pools of a program become pools with `local=True`."""

from __future__ import annotations

import functools
import itertools
import os
import pathlib
import sys
import types
from collections import defaultdict
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.errors import notify
from lull._base.import_hooks import when_imported
from lull._front_ends.executor import Executor
from lull._front_ends.pool import Pool

_LAUNCH_NOTICE = (
    "this program's process pools may ask donors for help. Donors can then read the functions "
    "that the pools run, the values that those use, and the files of --shared."
)
_NO_POOL_NOTICE = (
    "the program created no Pool or ProcessPoolExecutor, so donors could not help. "
    'For joblib, use parallel_config(backend="lull", local=True).'
)


def launch() -> None:
    import argparse
    import concurrent.futures.process
    import multiprocessing.pool

    parser = argparse.ArgumentParser("python -m lull", description=_LAUNCH_NOTICE.capitalize())
    for flag, verb in (("--shared", "read"), ("--outputs", "write")):
        text = f"a file or folder that calls {verb}; may be repeated"
        parser.add_argument(flag, action="append", default=[], metavar="PATH", help=text)
    text = "a wheel for donors, as in packages=; may be repeated"
    wheels: dict[str, Any] = {"dest": "packages", "action": "append", "default": []}
    parser.add_argument("--package", **wheels, metavar="WHEEL", help=text)
    text = "saves results there, so that another run computes only the missing ones"
    parser.add_argument("--resume", type=os.path.abspath, metavar="FOLDER", help=text)
    parser.add_argument("--seed", help="makes the calls' random numbers repeatable")
    parser.add_argument("--progress", action="store_true", default=None, help="shows a bar")
    parser.add_argument("-m", action="store_true", help="the script is the name of a module")
    parser.add_argument("script", nargs=argparse.PARSER, help="followed by its arguments")
    options = vars(parser.parse_args())
    is_module, sys.argv = options.pop("m"), options.pop("script")
    for path in [*options["shared"], *options["packages"], *([] if is_module else sys.argv[:1])]:
        if not os.path.exists(path):
            parser.error(f"{path} does not exist")
    # The program may change its working folder.
    for name in ("shared", "outputs", "packages"):
        options[name] = [os.path.abspath(path) for path in options[name]]
    created: dict[type, Iterator[int]] = defaultdict(itertools.count)
    substitute = functools.partial(_substitute_pool, options, created)
    substitute(multiprocessing.pool.Pool, Pool)
    substitute(concurrent.futures.process.ProcessPoolExecutor, Executor)
    # SALib and pathos use this copy of multiprocessing. Except for forks, it has other rules.
    when_imported("multiprocess.pool", lambda module: substitute(module.Pool, Pool, _forks))
    notify(_LAUNCH_NOTICE)
    _run_as_main(sys.argv[0], is_module)
    if not created:
        notify(_NO_POOL_NOTICE)


def _substitute_pool(
    options: dict[str, Any],
    created: dict[type, Iterator[int]],
    original: Any,
    ours: type,
    applies: Callable[..., bool] = lambda *_, **__: True,
) -> None:
    """The class stays, because its subclasses, such as ThreadPool, depend on its internals."""
    script_id = os.getpid()
    # `isinstance` goes by this, whereas calling the class does not run the original's __init__.
    disguised = type(ours.__name__, (ours,), {"__class__": original, "__module__": __name__})

    def create(cls: type, *args: Any, **kwargs: Any) -> Any:
        if cls is not original or os.getpid() != script_id or not applies(*args, **kwargs):
            return object.__new__(cls)
        # A program may open a pool for each round, which must not repeat the last one's numbers.
        number = next(created[ours])
        seed = options["seed"] and f"{options['seed']} {ours.__name__} {number}"
        return disguised(*args, **kwargs, **{**options, "seed": seed}, local=True)

    original.__new__ = staticmethod(create)


def _forks(*_: Any, context: Any = None, **__: Any) -> bool:
    return bool((context or sys.modules["multiprocess"]).get_start_method() == "fork")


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
