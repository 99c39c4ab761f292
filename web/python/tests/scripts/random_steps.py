"""Runs a random series of steps: `random_steps.py seed loop|lull|local [kill interrupt]`.

It is killed before its `kill`th write to any file, and interrupted at its `interrupt`th output.
"""

import contextlib
import itertools
import json
import os
import pathlib
import random
import signal
import sys
import threading

from eager_donors import ask_eagerly
from front_ends import FRONT_ENDS

from lull._local.sender import Sender

seed, mode, *faults = sys.argv[1:]
kill_at, interrupt_at = map(int, faults or (-1, -1))
writes, outputs, is_handled = itertools.count(), itertools.count(), threading.Event()
settings = {"shift": 0}
script_id = os.getpid()


def disturb(event, arguments):
    if os.getpid() != script_id:
        return
    is_write = event == "os.rename" or (event == "open" and arguments[2] & os.O_WRONLY)
    if is_write and next(writes) == kill_at:
        os._exit(9)
    if event == "os.rename" and next(outputs) == interrupt_at:
        # CPython overlooks a signal that arrives just before the main thread blocks on a lock.
        while not is_handled.is_set():
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
            is_handled.wait(1)


def interrupt(*_):
    if not is_handled.is_set():
        is_handled.set()
        raise KeyboardInterrupt


def mix_sides(chance):
    """Makes the client ask donors from the first call on, and lose some of their results."""
    keep = Sender._keep

    def keep_or_lose(self, tracker, span, job, line):
        keep(self, tracker, span, job, line if chance.random() < 0.8 else {"error": {}})

    Sender._keep = keep_or_lose
    ask_eagerly(setattr, 3, needs_warm_worker=False)


class Model:
    scale = 2


def steps(maps):
    plan, model, weights = random.Random(seed), Model(), [1]

    def compute(n):
        return n * model.scale + settings["shift"] + sum(weights), random.random()

    def rescale(n):
        file = pathlib.Path(f"data/{n}")
        file.write_text(str(value := compute(int(file.read_text()))[0]))
        return value, random.random()

    def report(n):
        value = pathlib.Path(f"data/{n}").read_text()
        pathlib.Path(f"out/{n}").write_text(value)
        with open("out/log", "a") as log:
            print(n, value, weights, file=log)
        return value, None

    changes = [
        weights.append,
        lambda n: settings.update(shift=n),
        lambda n: setattr(model, "scale", n),
        random.seed,
        abs,
    ]
    random.seed(0)
    for function in plan.choices([compute, rescale, rescale, report], k=5):
        plan.choice(changes)(plan.randrange(2, 4))
        run, items, results = plan.choice(maps), plan.sample(range(4), 3), None
        while results is None:
            with contextlib.suppress(KeyboardInterrupt):
                results = list(run(function, items))
        yield from results


signal.signal(signal.SIGINT, interrupt)
sys.addaudithook(disturb)
with contextlib.ExitStack() as stack:
    options = {
        "shared": ["data"],
        "outputs": ["data", "out"],
        "resume": "saved" if faults else None,
    }
    if mode == "local":
        # Checks would take all of the few results that donors return.
        options.update(local=True, processes=1, cross_check=not faults)
        mix_sides(random.Random(str(sys.argv[1:])))
    chosen = random.Random(seed).sample(FRONT_ENDS, 2)
    maps = [map if mode == "loop" else stack.enter_context(one(**options)) for one in chosen]
    print(json.dumps([*zip(*steps(maps))]))
