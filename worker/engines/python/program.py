"""Stands between a job's items and the Python code that computes them. The snapshot that every Python starts from contains it."""

import inspect
import io
import linecache
import sys
import traceback
import types
from array import array
from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from importlib.util import find_spec
from time import monotonic

from _pyodide._importhook import jsfinder
from lull_worker import SAFE_INTEGER_MAX, File, UnsupportedValue, Worker, add_error_notes, format_traceback, import_numpy, is_out_of_memory, job_args_of, measure_durations, read_time_zone, run_blocking
from pyodide import webloop
from pyodide.ffi import JsBigInt, JsProxy, jsnull, to_js
from pyodide.webloop import WebLoop

WebLoop.run_until_complete = run_blocking
# In a browser with JSPI, time.sleep would try to suspend, which the snapshot has disabled.
webloop.can_run_sync = lambda: False

FILE = "job.py"
PLAIN = frozenset((int, float, str, bool))
EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
FRAMES_MAX = 30
STACK_CHARS_MAX = 2_000
LINE_CHARS_MAX = 2_000
# Browsers make a shorter timer this long, and a longer one expire at once.
TIMER_MS_MIN = 4
TIMER_MS_MAX = 2**31 - 1
# How the typed arrays of JavaScript are called in Python's `array`.
CODES = {
    "Int8Array": "b",
    "Int16Array": "h",
    "Uint16Array": "H",
    "Int32Array": "i",
    "Uint32Array": "I",
    "Float32Array": "f",
    "Float64Array": "d",
    "BigInt64Array": "q",
    "BigUint64Array": "Q",
}

outside = None  # the functions of program.ts
resumed = None  # the checkpoint that the next item resumes from
preparation_error = None  # reported when the job loads
worker = None  # created by `preload` or `open_job`
entry = None
takes_task = True


class Task:
    """The second argument of the code."""

    __slots__ = ("_args", "index", "_restored")

    @property
    def args(self) -> object:
        if not hasattr(self, "_args"):
            self._args = job_args.copy()
        return self._args

    @args.setter
    def args(self, args: object) -> None:
        self._args = args

    @property
    def restored(self) -> object:
        # Code before this point may seed or draw again, exactly as it did before the checkpoint.
        worker.resume_generators()
        return self._restored

    @restored.setter
    def restored(self, state: object) -> None:
        self._restored = state

    def progress(self, fraction):
        outside.progress(float(fraction))

    def log(self, *parts):
        outside.log(" ".join(map(str, parts)))

    def now(self):
        return outside.now()

    def random(self):
        return outside.random()

    def checkpoint(self, state):
        """Saves the state. It is on its way when this returns; `await` works, too."""
        try:
            if parts := worker.checkpoint(state, job_frames(sys._getframe(1))):
                outside.checkpoint(to_js(parts))
        except UnsupportedValue as error:
            raise TypeError(f"The state cannot be saved: {error.describe('state')}.") from None
        return SAVED

    def read(self, path):
        with open(path, "rb") as file:
            return file.read()

    def text(self, path, encoding="utf-8-sig"):
        return self.read(path).decode(encoding)


class Saved:
    def __await__(self):
        return iter(())


SAVED = Saved()
task = Task()
job_args = job_args_of(None)


def job_frames(frame):
    """The call stack from `frame` up to the job's function."""
    while frame is not None and frame.f_code.co_filename not in (__file__, "lull_worker.py"):
        yield frame
        frame = frame.f_back


def restore(saved):
    """What `checkpoint` saved, for the item that runs next; None where it begins anew."""
    global resumed
    resumed = arrived(saved)


class LogBytes(io.RawIOBase):
    def writable(self) -> bool:
        return True

    def write(self, data: bytes) -> int:
        printed.write(bytes(data).decode(errors="replace"))
        return len(data)


class Lines(io.TextIOBase):
    """What the code prints goes to the item's log, line by line."""

    rest = ""
    encoding = "utf-8"

    @property
    def buffer(self) -> LogBytes:
        return LogBytes()

    def writable(self):
        return True

    def write(self, text):
        *lines, self.rest = (self.rest + text).split("\n")
        for line in lines:
            self.end(line)
        if len(self.rest) > LINE_CHARS_MAX:
            self.end(self.rest)
            self.rest = ""
        return len(text)

    def end(self, line):
        # A progress bar writes over its line again and again.
        outside.log(line.rstrip("\r").rpartition("\r")[2])

    def end_item(self):
        if self.rest:
            self.write("\n")


printed = Lines()


# Values that arrive


class Boxed:
    """What a converter returns passes through JavaScript, which would turn a bare 2.0 into 2."""

    def __init__(self, value: object) -> None:
        self.value = value


def unboxed(value: object) -> object:
    return value.value if type(value) is Boxed else value


def arrived(value):
    return unboxed(value.to_py(default_converter=unwrapped)) if isinstance(value, JsProxy) else value


def unwrapped(wrapped, convert, cache):
    """What values.ts has wrapped, because JavaScript and Python differ in it."""
    kind = getattr(wrapped, "kind", None)
    if kind is None:
        return wrapped
    content = wrapped.content
    if kind == "bytes":
        return content.to_bytes()
    if kind == "input":
        return Boxed(worker.decode_input(content.to_bytes()))
    if kind == "result":
        return Boxed(worker.decode_untrusted(content.to_bytes()))
    if kind == "results":
        return [unboxed(one) for one in arrived(content)]
    if kind == "row":
        return {name: float(cell) if is_float else cell for name, cell, is_float in content.to_py()}
    if kind == "date":
        return EPOCH + timedelta(milliseconds=content)
    if kind == "file":
        return File(wrapped.name, content.to_bytes(), wrapped.type)
    if kind == "set":
        cache(wrapped, elements := {hashable(one) for one in convert(content)})
        return elements
    if kind == "map":
        cache(wrapped, entries := {})
        entries.update((hashable(key), one) for key, one in convert(content))
        return entries
    cache(wrapped, numbers := array(CODES[kind]))
    numbers.frombytes(content.to_bytes())
    return numbers


def hashable(value):
    if isinstance(value, list):
        return tuple(map(hashable, value))
    if isinstance(value, set):
        return frozenset(value)
    return tuple((key, hashable(one)) for key, one in value.items()) if isinstance(value, dict) else value


# Values that leave


def result(value: object) -> object:
    """What program.ts gets for an item's return value."""
    printed.end_item()
    value = worker.end_item(task.index, value)
    kind = type(value)
    if kind is bool or (kind is int and abs(value) < SAFE_INTEGER_MAX) or (kind is str and value.isascii()):
        return value
    encoded = worker.encode_result(value)
    return encoded if encoded is jsnull else to_js(encoded)


def reduce_foreign(value: object) -> tuple | None:
    if isinstance(value, JsBigInt):
        return "int", hex(value)
    if isinstance(value, JsProxy) or value is jsnull:
        return "javascript", outside.encode(value).to_bytes()
    return None


# Code that fails


def tell(error):
    """Hands an exception to program.ts. The traceback begins where the user's own code does."""
    if is_out_of_memory(error):
        outside.outOfMemory()
    printed.end_item()
    if worker is not None:
        error = worker.abandon_item(error) or error
    if isinstance(error, UnsupportedValue):
        return outside.fail("ResultError", f"The result cannot be sent: {error.describe('result')}.", "")
    if isinstance(error, SyntaxError) and error.filename == FILE:
        return outside.fail(type(error).__name__, syntax(error), "")
    notes = add_error_notes(error)
    step = error.__traceback__
    while step is not None and step.tb_frame.f_code.co_filename in (__file__, "lull_worker.py"):
        step = step.tb_next
    stack = format_traceback(error, step, FRAMES_MAX)
    # The end says most.
    if len(stack) > STACK_CHARS_MAX:
        stack = f"...{stack[3 - STACK_CHARS_MAX:]}"
    try:
        message = str(error)
    except Exception:
        message = "The exception cannot be shown."
    if isinstance(error, SystemExit):
        message = f"The code called sys.exit({message and repr(error.code)}) instead of returning a result."
    return outside.fail(type(error).__name__, "\n".join([message, *notes]), stack)


def syntax(error):
    """What is wrong, in which line, and the line with its caret."""
    lines = traceback.format_exception_only(error)
    shown = "".join(lines[1:-1]).rstrip()
    return f"{error.msg} (line {error.lineno})" + (f"\n{shown}" if shown else "")


# The job


def prepare_for_reuse(on_javascript_import: Callable[[], None]) -> None:
    """Runs once for all jobs of this interpreter. None of their code or files is there yet."""
    global preparation_error
    try:
        if find_spec("numpy"):
            import_numpy()
    except BaseException as error:
        preparation_error = error
    for name in [name for name in sys.modules if name.partition(".")[0] in jsfinder.jsproxies]:
        del sys.modules[name]
    find = jsfinder.find_spec

    def watched_find(name: str, *rest: object) -> object:
        if name in jsfinder.jsproxies:
            on_javascript_import()
        return find(name, *rest)

    jsfinder.find_spec = watched_find


def preload(functions: JsProxy, *modules: str) -> bool:
    """Imports them with the hooks of an unrepeatable job in place. Returns whether other jobs may start from this state."""
    global outside, worker
    outside = functions
    sys.stdout = sys.stderr = printed
    try:
        worker = Worker(reduce_foreign, False, False, outside)
        return worker.preload(modules)
    except BaseException:
        return False  # The job's own import reports it.


def open_job(source, functions, version, checked, votes, seeded, secret_seed, epoch_ms, keeps_files):
    """Runs the user's module and finds its function. Returns how many items one interpreter may run, if that is limited."""
    global outside, worker, entry, takes_task
    outside = functions
    sys.stdout = sys.stderr = printed
    task.index = 0
    task.restored = None
    linecache.cache[FILE] = (len(source), None, source.splitlines(True), FILE)
    module = sys.modules["job"] = types.ModuleType("job")
    module.__file__ = FILE
    try:
        if preparation_error:
            raise preparation_error
        if worker is None:
            worker = Worker(reduce_foreign, seeded, checked, outside)
        else:
            worker.renew()
        if version >= 5:
            read_time_zone(epoch_ms / 1000)
            worker.randomness.entropy.salt = secret_seed.encode()
        worker.begin_job(source, outside.retire, version < 5, keeps_files)
        if checked:
            report_sleeps()
        if votes >= 3:
            measure_durations(outside.announceReading)
        exec(compile(source, FILE, "exec", dont_inherit=True), module.__dict__)
        entry = getattr(module, "run", None) or getattr(module, "reduce", None)
        if not callable(entry):
            return outside.fail("LoadError", "The code has no function called run: it needs `def run(item, task):`.", "")
        takes_task = takes(entry, 2)
        if not takes_task and not takes(entry, 1):
            return outside.fail("LoadError", "The function must take the item and the task: `def run(item, task):`.", "")
        return vars(module).get("_calls_max")
    except BaseException as error:
        return tell(error)


def suspending_sleep(seconds: float) -> None:
    """Emscripten's sleep is a busy loop, which cannot be paused. It gets only what a timer leaves."""
    if (isinstance(seconds, float) or hasattr(seconds, "__index__")) and 0 < seconds < TIMER_MS_MAX / 1000:
        end = monotonic() + seconds
        timer_ms = int(float(seconds) * 1000) - 1
        outside.suspend(timer_ms if timer_ms >= TIMER_MS_MIN else 0)
        seconds = max(0, end - monotonic())
    busy_sleep(seconds)


busy_sleep, webloop._orig_sleep = webloop._orig_sleep, suspending_sleep


def report_sleeps() -> None:
    """The virtual clock of a checked job advances by the time slept."""
    module = sys.modules["time"]
    wait = module.sleep

    def sleep(seconds: float) -> None:
        wait(seconds)
        outside.slept(float(seconds))

    module.sleep = sleep


def takes(function, count):
    try:
        inspect.signature(function).bind(*range(count))
    except TypeError:
        return False
    except ValueError:  # compiled functions say nothing of their arguments
        return count == 2
    return True


def set_args(args):
    global job_args
    try:
        args = arrived(args)
        job_args = job_args_of(args)
        worker.prepare(sys.modules["job"], args)
    except BaseException as error:
        tell(error)


def run(index, item, is_encoded):
    """Computes one item. What fails is told to program.ts."""
    global task
    # Work that an earlier item has left behind keeps that item's task.
    task = Task()
    task.index = index
    try:
        if placeholder := worker.placeholder(index):
            return to_js(placeholder)
        task.restored = worker.begin_item(index, resumed)
        if is_encoded:
            item = worker.decode_input(item.to_bytes())
        elif type(item) not in PLAIN:
            item = arrived(item)
        value = entry(item, task) if takes_task else entry(item)
        # In a box, or JavaScript would await it as part of this call.
        return Boxed(finished(value)) if type(value) not in PLAIN and inspect.isawaitable(value) else result(value)
    except BaseException as error:
        return tell(error)
    finally:
        if printed.rest:
            printed.end_item()


async def finished(value):
    try:
        return result(await value)
    except BaseException as error:
        return tell(error)
    finally:
        printed.end_item()
