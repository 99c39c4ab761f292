"""Runs a function over many inputs, on the idle machines of others.

    import lull

    def simulate(row):
        return {"r0": row["beta"] / row["gamma"]}

    results = lull.map(simulate, table="sweep.csv")

Only Python itself is needed, 3.9 or later. `lull.site` is the address of the site; the gateway to it (`lull gateway`) is found or started.
"""

import ast
import atexit
import base64
import builtins
import http.client
import inspect
import json
import os
import pathlib
import shutil
import subprocess
import symtable
import sys
import threading
import time
import urllib.parse
from datetime import date, datetime, timezone

__all__ = ["map", "submit", "run", "job", "put", "get", "host", "app", "apps", "App", "Job", "Results", "File", "ItemError", "LullError"]

site = os.environ.get("LULL_URL", "http://localhost:8787")

TABLE_OPTIONS = ("separator", "decimal", "header", "skip", "types", "encoding")
CONSTANT_CHARS_MAX = 1_000_000
START_SECONDS_MAX = 90


class LullError(Exception):
    """What was asked for cannot be done. `code` is for programs."""

    def __init__(self, message, code="bad-input"):
        super().__init__(message)
        self.code = code


class ItemError(Exception):
    """An item that has failed for good. `results` has those of all items, each failed one as an ItemError."""

    def __init__(self, index, error, place=lambda stack: stack):
        super().__init__(f"Item {index}: {error['name']}: {error['message']}")
        self.index = index
        self.input = error.get("input")
        self.results = None
        self.__cause__ = _RemoteTraceback(place(error["stack"]))


class _RemoteTraceback(Exception):
    """Shows a traceback that comes from another machine."""

    def __str__(self):
        return f'\n"""\n{self.args[0]}\n"""'


class File:
    """A file that is an item or a result, as functions get it."""

    def __init__(self, name, data, type=""):
        self.name = name
        self.type = type
        self._data = data.encode() if isinstance(data, str) else bytes(data)
        self.size = len(self._data)

    def bytes(self):
        return self._data

    def text(self, encoding="utf-8-sig"):
        return self._data.decode(encoding)

    def __repr__(self):
        return f"<File {self.name!r}, {self.size} bytes>"


# Jobs


def map(fn, rows=None, *, return_exceptions=False, progress=True, **options):
    """Calls `fn(item)` or `fn(item, task)` for each of `rows` on other machines, and returns the results as a list.

    rows       a list, a range, a DataFrame, or paths, whose files are the items
    table      in place of rows: the path of a CSV or TSV; each row is a dict by column
    args       is task.args in the function
    shared     files that the function opens by name: paths, or {name: path}
    packages   paths of wheels that the site does not have

    All other options are those of the SDK: name, priority, limits, failuresMax and so on. An item that fails raises its exception when all
    is done, unless `return_exceptions` puts it into the list. Ctrl-C cancels the job.
    """
    return submit(fn, rows, **options)._collect(return_exceptions, progress)


def run(command, rows=None, *, programs=(), return_exceptions=False, progress=True, **options):
    """Runs a compiled program for each item, as in run("fasttree -nt {}", Path().glob("*.fa"), programs=["fasttree.wasm"]).

    Each result is a dict with `stdout` and `files`.
    """
    spec = {"runtime": "wasi", "code": command, "programs": _files(programs, lambda path: path.stem)}
    return _submit(spec, rows, options)._collect(return_exceptions, progress)


def submit(fn, rows=None, **options):
    """The same as `map`, but returns the job at once: loop over it for the results as they come."""
    code = fn if isinstance(fn, str) else _Code(fn)
    spec = {"runtime": "python", "code": str(code)}
    if isinstance(code, _Code):
        spec["name"] = getattr(fn, "__name__", "map").strip("<>")
        options["shared"] = {**code.modules, **_by_name(options.get("shared", ()))}
    job = _submit(spec, rows, options)
    job._place = getattr(code, "place", job._place)
    return job


def job(id):
    """A job that was submitted before."""
    _ask("GET", f"/jobs/{id}")
    return Job(id)


def put(data, name=""):
    """Stores bytes, a text or the file at a path in the network. Returns a reference."""
    if isinstance(data, os.PathLike):
        name, data = name or os.path.basename(data), pathlib.Path(data).read_bytes()
    data = data.encode() if isinstance(data, str) else data
    return _ask("POST", f"/objects?name={urllib.parse.quote(name)}", data, "application/octet-stream")


def get(reference):
    """The bytes behind a reference."""
    with _open("GET", f"/objects/{reference['object'] if isinstance(reference, dict) else reference}") as answer:
        return answer.read()


def _submit(spec, rows, options):
    inputs, index = _inputs(rows, {name: options.pop(name) for name in ("table", *TABLE_OPTIONS) if name in options})
    for name in ("shared", "packages"):
        if name in options:
            options[name] = _files(options[name])
    if "packages" in options:
        options["packages"] = list(options["packages"].values())
    body = _written({**spec, **options, "inputs": inputs})
    job = Job(_ask("POST", "/jobs", body.encode())["id"])
    job._index = index
    return job


class Job:
    """Loop over it for the results in order, as they come: `for value in job`. The first failed item raises its exception."""

    def __init__(self, id):
        self.id = id
        self._place = lambda stack: stack
        self._index = None

    def __repr__(self):
        return f"<Job {self.id}>"

    def __iter__(self):
        for value in self._outcomes():
            if isinstance(value, ItemError):
                raise value
            yield value

    def results(self, return_exceptions=False, progress=True):
        """All of them, when the job is done."""
        return self._collect(return_exceptions, progress, cancels=False)

    def status(self):
        return _ask("GET", f"/jobs/{self.id}")

    def pause(self):
        _ask("POST", f"/jobs/{self.id}/pause")

    def resume(self):
        _ask("POST", f"/jobs/{self.id}/resume")

    def cancel(self):
        _ask("POST", f"/jobs/{self.id}/cancel")

    def inputs(self):
        """The items, as the function gets them."""
        with _open("GET", f"/jobs/{self.id}/inputs") as lines:
            return [_read(line) for line in lines]

    def _outcomes(self):
        seen = 0
        while True:
            before = seen
            try:
                with _open("GET", f"/jobs/{self.id}/results?form=typed") as lines:
                    for line in lines:
                        result = _read(line)
                        if "index" not in result:
                            raise LullError(result["message"], result["code"])
                        if result["index"] == seen:
                            seen += 1
                            yield ItemError(seen - 1, result["error"], self._place) if "error" in result else result.get("value")
                return
            except (ConnectionError, http.client.HTTPException):
                # The gateway may have been another program's, and ended with it. The job goes on.
                if seen == before:
                    raise LullError("The gateway has ended.", "unreachable") from None

    def _collect(self, return_exceptions, progress, cancels=True):
        results = Results()
        results.job = self
        bar = _Bar(self) if progress else None
        try:
            results.extend(self._outcomes())
        except KeyboardInterrupt:
            if cancels:
                self.cancel()
            raise
        finally:
            if bar:
                bar.end()
        failed = [result for result in results if isinstance(result, ItemError)]
        if failed and not return_exceptions:
            first = failed[0]
            first.results = results
            if len(failed) > 1:
                first.args = (f"{first.args[0]} ({len(failed)} of {len(results)} items failed; .results has all)",)
            raise first
        return results


class Results(list):
    """What the function returned, in the order of the inputs."""

    job = None

    def to_pandas(self):
        """A DataFrame: the columns of the items, then those of the results."""
        import pandas

        items = self.job.inputs()
        columns = {}

        def add(name, prefix, values):
            while name in columns:
                name = prefix + name
            columns[name] = values

        def add_all(values, single, prefix):
            rows = [{} if isinstance(value, ItemError) else value for value in values]
            if all(isinstance(row, dict) for row in rows):
                for name in dict.fromkeys(name for row in rows for name in row):
                    add(str(name), prefix, [row.get(name) for row in rows])
            else:
                add(single, prefix, [None if isinstance(value, ItemError) else value for value in values])

        add_all(items, "item", "item_")
        add_all(self, "result", "result_")
        if any(isinstance(result, ItemError) for result in self):
            add("error", "item_", [str(result) if isinstance(result, ItemError) else None for result in self])
        return pandas.DataFrame(columns, index=self.job._index)


class _Bar:
    """One line that is written anew, where a person sees it."""

    def __init__(self, job):
        self.job = job
        self.over = threading.Event()
        self.width = 0
        self.thread = threading.Thread(target=self.draw, daemon=True)
        if "ipykernel" in sys.modules or sys.stderr.isatty():
            self.thread.start()

    def draw(self):
        while not self.over.wait(0.5):
            try:
                self.show(_line(self.job.status()))
            except Exception:
                # What is wrong is said by whoever waits for the results.
                return

    def show(self, text):
        print(f"\r{text.ljust(self.width)}", end="", file=sys.stderr, flush=True)
        self.width = len(text)

    def end(self):
        self.over.set()
        if self.thread.is_alive():
            self.thread.join()
        if self.width:
            self.show("")
            print("\r", end="", file=sys.stderr, flush=True)


def _line(status):
    progress = status["progress"]
    items, done, failed = progress["items"], progress["committed"], progress["failed"]
    parts = [f"{'#' * int(24 * (done + failed) / (items or 1)):.<24} {done:,} of {items:,}"]
    if failed:
        parts.append(f"{failed:,} failed")
    if progress["ratePerSecond"]:
        parts.append(f"{progress['ratePerSecond']:.3g}/s")
    if progress["etaSeconds"]:
        seconds = round(progress["etaSeconds"])
        parts.append(f"{seconds // 60}:{seconds % 60:02} left")
    if not status["others"]:
        parts.append("nobody else is here yet")
    elif status["state"] == "queued" and not done:
        parts.append("waiting for somebody idle")
    return "  ".join([*parts, *([status["reason"]] if status["reason"] else [])])


# Apps


def host(code, **options):
    """Keeps a program alive in the tabs of donors, and returns it as an App.

    `code` is JavaScript that exports onCall(call, state), as a text or a Path; with `programs`, it is a command line. `shared` and
    `programs` are as for `run`, and the other options are those of the SDK: name, replicas, args, access and so on.
    """
    return App(_ask("POST", "/apps", _version(code, options))["id"])


def app(id, credential=None):
    """An app that somebody hosts."""
    return App(id, credential)


def apps():
    """The apps of this group, a dict each."""
    return _ask("GET", "/apps")


class App:
    """Everything but `call` and `info` is for its owner."""

    def __init__(self, id, credential=None):
        self.id = id
        self._path = f"/apps/{urllib.parse.quote(id, safe='')}"
        self._query = urllib.parse.urlencode({"form": "typed", **({"credential": credential} if credential else {})})

    def __repr__(self):
        return f"<App {self.id}>"

    def call(self, value):
        """The app's answer. Raises LullError with what it throws, or with why nobody answers."""
        with _open("POST", f"{self._path}/call?{self._query}", json.dumps(_plain(value, "The call"))) as answer:
            return _read(answer.read())

    def info(self):
        return _ask("GET", self._path)

    def upgrade(self, code, **options):
        """Replaces its code while it runs. Returns the number of the new version."""
        return _ask("POST", f"{self._path}/upgrade", _version(code, options))["version"]

    def configure(self, **settings):
        _ask("POST", f"{self._path}/configure", _written(settings).encode())

    def grant(self, name):
        """A credential for a caller, where access is "invited"."""
        return _ask("POST", f"{self._path}/grant", json.dumps(name))

    def revoke(self, name):
        _ask("POST", f"{self._path}/revoke", json.dumps(name))

    def restart(self):
        _ask("POST", f"{self._path}/restart")

    def end(self):
        _ask("POST", f"{self._path}/end")


def _version(code, options):
    if isinstance(code, os.PathLike):
        code = pathlib.Path(code).read_text(encoding="utf-8-sig")
    if not isinstance(code, str):
        raise LullError("An app is JavaScript or a compiled program; Python cannot be hosted.")
    if "shared" in options:
        options["shared"] = _files(options["shared"])
    if "programs" in options:
        options["programs"] = _files(options["programs"], lambda path: path.stem)
    return _written({**options, "code": code}).encode()


# Inputs


def _inputs(rows, table):
    """What the gateway takes for them, and the index of a DataFrame."""
    if "table" in table:
        if rows is not None:
            raise LullError("The items are rows or a table, not both.")
        return {**table, "table": pathlib.Path(table["table"])}, None
    if rows is None:
        raise LullError('Which items? lull.map(fn, rows), or lull.map(fn, table="rows.csv").')
    if table:
        raise LullError(f"{next(iter(table))} is for a table: lull.map(fn, table=\"rows.csv\").")
    if isinstance(rows, range) and rows.step == 1:
        return {"range": [rows.start, rows.stop]}, None
    if hasattr(rows, "to_dict") and hasattr(rows, "columns"):
        return rows.to_dict("records"), rows.index
    return list(rows), None


def _by_name(files, name_of=lambda path: path.as_posix()):
    if isinstance(files, dict):
        return files
    if isinstance(files, (str, os.PathLike)):
        files = [files]
    return {name_of(path if not path.is_absolute() else pathlib.Path(path.name)): path for path in builtins.map(pathlib.Path, files)}


def _files(files, name_of=lambda path: path.as_posix()):
    """References to them, by name."""
    stored = {}
    for name, file in _by_name(files, name_of).items():
        path = None if isinstance(file, bytes) else pathlib.Path(file)
        stored[name] = put(path or file, os.path.basename(path or name))
    return stored


def _written(spec):
    """JSON, in which {"$date": ...} and the like stand for what it has no word for."""
    return json.dumps({name: _plain(one, name) for name, one in spec.items()}, allow_nan=False, ensure_ascii=False)


def _plain(value, place):
    kind = type(value)
    if value is None or kind in (bool, int, str):
        return value
    if isinstance(value, float):
        finite = value - value == 0
        return float(value) if finite else {"$number": {"inf": "Infinity", "-inf": "-Infinity"}.get(str(float(value)), "NaN")}
    if isinstance(value, dict):
        if all(isinstance(key, str) and not key.startswith("$") for key in value):
            return {key: _plain(one, f"{place}[{key!r}]") for key, one in value.items()}
        return {"$map": [[_plain(key, place), _plain(one, f"{place}[{key!r}]")] for key, one in value.items()]}
    if isinstance(value, (list, tuple, range)):
        return [_plain(one, f"{place}[{at}]") for at, one in enumerate(value)]
    if isinstance(value, (set, frozenset)):
        return {"$set": [_plain(one, place) for one in value]}
    if isinstance(value, (bytes, bytearray, memoryview)):
        return {"$bytes": base64.b64encode(value).decode()}
    if isinstance(value, os.PathLike):
        path = pathlib.Path(value)
        return _plain(File(path.name, path.read_bytes()), place)
    if hasattr(value, "name") and hasattr(value, "text") and hasattr(value, "bytes"):
        return {"$file": base64.b64encode(value.bytes()).decode(), "name": value.name, "type": value.type}
    if isinstance(value, date):
        if value != value:  # pandas' NaT
            return None
        moment = value if isinstance(value, datetime) else datetime(value.year, value.month, value.day)
        moment = moment if moment.tzinfo else moment.replace(tzinfo=timezone.utc)
        return {"$date": moment.astimezone(timezone.utc).isoformat().replace("+00:00", "Z")}
    if isinstance(value, (int, str)):
        return kind.__base__(value) if kind.__base__ in (int, str) else value
    if type(value).__name__ == "NAType":
        return None
    # NumPy's numbers and arrays, and pandas' columns.
    if hasattr(value, "tolist"):
        return _plain(value.tolist(), place)
    raise LullError(f"{place} cannot be sent: it is of the type {kind.__name__}. Send what it is made of.")


def _read(line):
    return json.loads(line, object_hook=_revived)


def _revived(found):
    key = next(iter(found), "")
    if not key.startswith("$"):
        return found
    content = found[key]
    if key == "$date":
        return datetime.fromisoformat(content.replace("Z", "+00:00"))
    if key == "$integer":
        return int(content)
    if key == "$number":
        return float(content)
    if key == "$set":
        return {_hashable(one) for one in content}
    if key == "$map":
        return {_hashable(name): one for name, one in content}
    data = base64.b64decode(content)
    return data if key == "$bytes" else File(found["name"], data, found["type"])


def _hashable(value):
    return tuple(builtins.map(_hashable, value)) if isinstance(value, list) else frozenset(value) if isinstance(value, set) else value


# Code


class _Code:
    """A module that holds a function with all that it uses: imports, other functions, plain values. `modules` are files of one's own."""

    def __init__(self, fn):
        self.modules = {}
        self.parts = []
        self.known = {}
        # Where each part is from: its first line here, its file, and its first line there.
        self.places = []
        self.lines = 0
        # What a function's annotations name need not be there.
        self.write("from __future__ import annotations")
        name = self.add_callable(fn, getattr(fn, "__name__", None) or type(fn).__name__)
        self.write(f"run = {name}" if _fits(fn) else f"run = lambda item: {name}(item)")

    def __str__(self):
        return "".join(self.parts)

    def write(self, text, file=None, line=0):
        self.places.append((self.lines + 1, file, line))
        self.parts.append(text + "\n")
        self.lines += text.count("\n") + 1

    def place(self, stack):
        """The same traceback, with the places that people wrote."""
        prefix = '  File "job.py", line '
        return "\n".join(self._placed(line, prefix) if line.startswith(prefix) else line for line in stack.split("\n"))

    def _placed(self, line, prefix):
        number, _, rest = line[len(prefix) :].partition(",")
        start, file, first = [place for place in self.places if place[0] <= int(number)][-1]
        return f'  File "{file}", line {first + int(number) - start},{rest}' if file else line

    def add_callable(self, fn, name):
        """Answers with what it is called here."""
        if not _has_source(fn):
            if not self.add_import(fn, name):
                raise LullError(f"What cannot be sent is a {type(fn).__name__}: write a function, def, that calls it.")
            return name
        return self.add_source(fn, name)

    def add_source(self, fn, name):
        module = sys.modules.get(fn.__module__)
        if fn.__module__ != "__main__" and "<locals>" not in fn.__qualname__ and fn.__name__ != "<lambda>" and self.add_import(fn, name):
            return name
        # Its decorators are part of the text.
        fn = inspect.unwrap(fn)
        text, file, line, node = _source(fn)
        around = dict(vars(module) if module else {})
        around.update(getattr(fn, "__globals__", {}))
        for cell, free in zip(getattr(fn, "__closure__", None) or (), getattr(getattr(fn, "__code__", None), "co_freevars", ())):
            around[free] = cell.cell_contents
        own = f"function_{len(self.places)}" if isinstance(node, ast.Lambda) else node.name
        self.known[own] = fn
        for used in _names(node):
            if used in around and inspect.unwrap(around[used]) is not fn:
                self.add(used, around[used], own)
        for dotted in _dotted(node):
            if dotted in sys.modules and isinstance(around.get(dotted.split(".")[0]), type(sys)):
                self.write(f"import {dotted}")
        self.write(f"{own} = ({text})" if isinstance(node, ast.Lambda) else text, file, line)
        return own

    def add(self, name, value, user):
        if name in self.known:
            if self.known[name] is inspect.unwrap(value):
                return
            raise LullError(f"{user} and what it calls mean different things by {name}: rename one of them.")
        self.known[name] = inspect.unwrap(value)
        if isinstance(value, type(sys)):
            self.add_module(value)
            self.write(f"import {value.__name__} as {name}" if value.__name__ != name else f"import {name}")
        elif _has_source(value):
            own = self.add_source(value, name)
            if own != name:
                self.write(f"{name} = {own}")
        elif not self.add_constant(name, value) and not self.add_import(value, name):
            kind = type(value).__name__
            raise LullError(
                f"{user} uses {name}, a {kind} from outside of it, which cannot be sent along. "
                f"Pass it with args= (task.args in the function), or as a file with shared=."
            )

    def add_constant(self, name, value):
        if hasattr(value, "item") and not hasattr(value, "__len__"):  # a number of NumPy's
            value = value.item()
        text = repr(value)
        if text in ("inf", "-inf", "nan"):
            self.write(f'{name} = float("{text}")')
            return True
        try:
            if len(text) > CONSTANT_CHARS_MAX or ast.literal_eval(text) != value:
                return False
        except (ValueError, SyntaxError, TypeError, MemoryError, RecursionError):
            return False
        self.write(f"{name} = {text}")
        return True

    def add_import(self, value, name):
        """By the module that has it, where it has a name there."""
        called = getattr(value, "__name__", None)
        if not isinstance(called, str):
            return False
        own = getattr(value, "__module__", None)
        candidates = [own] if own else sorted((module for module in sys.modules if module != "__main__"), key=len)
        for module in candidates:
            found = sys.modules.get(module)
            if module != "__main__" and found is not None and getattr(found, called, None) is value:
                if module != "builtins":
                    self.add_module(found)
                    self.write(f"from {module} import {called} as {name}")
                elif called != name:
                    self.write(f"{name} = {called}")
                return True
        return False

    def add_module(self, module):
        """A module of one's own goes along as a file; all others the site has, or its packages."""
        top = module.__name__.split(".")[0]
        file = getattr(sys.modules.get(top), "__file__", None)
        if not file or f"{top}.py" in self.modules or top in getattr(sys, "stdlib_module_names", ()):
            return
        path = pathlib.Path(file).resolve()
        is_package = path.name == "__init__.py"
        folder = path.parent.parent if is_package else path.parent
        if {"site-packages", "dist-packages"} & set(path.parts) or folder == pathlib.Path(os.__file__).resolve().parent or path.suffix != ".py":
            return
        for one in path.parent.rglob("*.py") if is_package else [path]:
            self.modules[one.relative_to(folder).as_posix()] = one


def _has_source(value):
    bare = inspect.unwrap(value)
    return inspect.isfunction(bare) or inspect.isclass(bare)


def _fits(fn):
    """Whether it may be called as it is: whoever does gives a task to all that take a second thing."""
    try:
        given = list(inspect.signature(fn).parameters.values())
    except (ValueError, TypeError):
        return False
    needed = [one for one in given if one.default is one.empty and one.kind in (one.POSITIONAL_ONLY, one.POSITIONAL_OR_KEYWORD)]
    if len(needed) > 2:
        raise LullError(f"The function takes an item, and a task if it likes: {fn.__name__}(item, task). This one takes {len(needed)} things.")
    return len(needed) == 2 or len(given) == 1


def _source(fn):
    """The text of a function or class, where it stands, and its syntax tree."""
    name = fn.__name__ if fn.__name__ != "<lambda>" else "The function"
    # Notebooks know where functions are from, but not classes.
    methods = [one for one in vars(fn).values() if inspect.isfunction(one) and one.__code__.co_filename != "<string>"]
    at = methods[0] if inspect.isclass(fn) and methods else fn
    try:
        lines, _ = inspect.findsource(at)
        tree = ast.parse("".join(lines))
    except (OSError, TypeError, SyntaxError):
        raise LullError(
            f"The source of {name} cannot be had: write it in a file or a notebook, not at Python's prompt, or give the code as a text."
        ) from None
    code = getattr(fn, "__code__", None)
    kinds = (ast.Lambda,) if fn.__name__ == "<lambda>" else (ast.FunctionDef, ast.AsyncFunctionDef) if code else (ast.ClassDef,)
    found = [
        node
        for node in ast.walk(tree)
        if isinstance(node, kinds)
        and (code is None or _first_line(node) == code.co_firstlineno)
        and getattr(node, "name", fn.__name__) == fn.__name__
    ]
    if len(found) > 1 and hasattr(code, "co_positions"):
        found = [node for node in found if _span(node.body) in code.co_positions()]
    if len(found) != 1:
        why = "several functions stand in its line: give it a name with def" if found else "its file has changed: load it again"
        raise LullError(f"The source of {name} cannot be told: {why}.")
    node = found[0]
    first = _first_line(node)
    if isinstance(node, ast.Lambda):
        return ast.get_source_segment("".join(lines), node), inspect.getfile(at), first, node
    text = "".join(lines[first - 1 : node.end_lineno]).rstrip("\n")
    # Where it stands further in, its texts of several lines are to stay as they are.
    return (f"if True:\n{text}", inspect.getfile(at), first - 1, node) if node.col_offset else (text, inspect.getfile(at), first, node)


def _first_line(node):
    return min([node.lineno, *(one.lineno for one in getattr(node, "decorator_list", ()))])


def _span(node):
    return node.lineno, node.end_lineno, node.col_offset, node.end_col_offset


class _Bare(ast.NodeTransformer):
    """Without annotations: what only they name is not needed."""

    def visit_arg(self, node):
        node.annotation = None
        return node

    def visit_FunctionDef(self, node):
        node.returns = None
        return self.generic_visit(node)

    def visit_AnnAssign(self, node):
        node.annotation = ast.Constant("")
        return self.generic_visit(node)

    visit_AsyncFunctionDef = visit_FunctionDef


def _names(node):
    """What it uses from outside."""
    text = ast.unparse(_Bare().visit(ast.parse(ast.unparse(node))))

    def of(table, is_module):
        for symbol in table.get_symbols():
            if symbol.is_referenced() and (is_module or symbol.is_global()):
                yield symbol.get_name()
        for child in table.get_children():
            yield from of(child, False)

    return dict.fromkeys(of(symtable.symtable(text, "", "exec"), True))


def _dotted(node):
    """Such as os.path in os.path.join: a module below another must be imported by name."""
    found = {}
    for one in ast.walk(node):
        if isinstance(one, ast.Attribute):
            text = ast.unparse(one)
            if text.replace(".", "").isidentifier():
                found[text] = True
    return found


# The gateway

_gateway = None
_child = None


def _open(method, path, body=None, type="application/json"):
    """An answer to be read. Finds the gateway, or starts one."""
    global _gateway
    for _ in range(2):
        address = _gateway or os.environ.get("LULL_GATEWAY") or _found() or _started()
        parts = urllib.parse.urlsplit(address)
        token = base64.b64encode(f"{parts.username}:{parts.password}".encode()).decode()
        connection = http.client.HTTPConnection(parts.hostname, parts.port or 80)
        try:
            connection.request(method, path, body, {"Authorization": f"Basic {token}", **({"Content-Type": type} if body is not None else {})})
            answer = connection.getresponse()
        except ConnectionRefusedError:
            # It has ended since.
            _forget()
            continue
        except OSError as error:
            raise LullError(f"The gateway has ended: {error}", "unreachable") from None
        _gateway = address
        if answer.status < 400:
            return answer
        fault = json.loads(answer.read())
        raise LullError(fault["message"], fault["code"])
    raise LullError(f"The gateway does not answer. {_remedy()}", "unreachable")


def _ask(method, path, body=None, type="application/json"):
    with _open(method, path, body, type) as answer:
        return json.loads(answer.read())


def _file():
    """Where a gateway writes its address while it runs."""
    folder = os.environ.get("XDG_CONFIG_HOME") or os.environ.get("APPDATA") or os.path.join(os.path.expanduser("~"), ".config")
    return pathlib.Path(folder, "lull", "gateway")


def _found():
    try:
        return _file().read_text().strip().partition("=")[2]
    except OSError:
        return None


def _forget():
    global _gateway
    _gateway = None
    if not os.environ.get("LULL_GATEWAY"):
        _file().unlink(missing_ok=True)


def _remedy():
    return f"Type this in a terminal where Lull is installed, and leave it open: npx lull gateway --url {site}"


def _started():
    """Starts one that ends with this program."""
    global _child
    own, npx = shutil.which("lull"), shutil.which("npx")
    if not own and not npx:
        raise LullError(f"No gateway runs on this machine. {_remedy()}", "unreachable")
    print("lull: starting the gateway", file=sys.stderr)
    command = [*([own] if own else [npx, "--no", "lull"]), "gateway", "--attached", "--url", site]
    # Of a session of its own: Ctrl-C is for this program.
    _child = subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, start_new_session=True
    )
    atexit.register(_child.stdin.close)
    until = time.monotonic() + START_SECONDS_MAX
    while _child.poll() is None and time.monotonic() < until:
        if address := _found():
            return address
        time.sleep(0.1)
    words = _child.stderr.read().strip().splitlines()[-1:] if _child.poll() is not None else ["it took too long"]
    raise LullError(f"No gateway could be started: {''.join(words) or 'it has ended'}. {_remedy()}", "unreachable")
