"""Plants marked secrets on the submitter's machine, and searches all that reaches donors."""

import base64
import io
import os
import pathlib
import re
import subprocess
import sys
import zipfile

import dask
import pytest
from compare import assert_like_loop
from eager_donors import ask_eagerly
from front_ends import FRONT_ENDS, executor, lull_map, pool, restart

import lull

FILES = {
    "config.py": """
        '''SECRET-docstring'''
        BETA, PASSWORD = "CHOSEN-variable", "SECRET-module"
        rate_1, rate_key = "CHOSEN-built-name", "SECRET-same-prefix"
        def connect(): return "SECRET-other-function"
    """,
    "passed.py": "GAMMA, TOKEN = 'CHOSEN-attribute', 'SECRET-passed-module'",
    "vault.py": "KEY, NAME = 'SECRET-uncalled', 'CHOSEN-method'",
    "store.py": "import threading\nlock, TOKEN = threading.Condition(), 'SECRET-source'",
    "plugins/__init__.py": """
        import importlib
        def load(name): return importlib.import_module(f".{name}", __name__).NAME
    """,
    "plugins/fast.py": "NAME = 'CHOSEN-plugin'",
    "plugins/keys.py": "NAME = 'SECRET-package-file'",
    "data/a.txt": "CHOSEN-file",
    "data/.env": "SECRET-hidden-file",
    "data/.git/config": "SECRET-hidden-folder",
    "login.txt": "SECRET-path",
}
SCRIPT = """
import os, pathlib, config, passed, plugins, store, tool, vault
from os import environ
api_key = "SECRET-global"  # SECRET-neighbour
delta, words = "CHOSEN-global", "an api_key among words"

class Base:
    def sign_in(self, key=vault.KEY): return "SECRET-source-of-method"
    def __hidden(self): return vault.NAME
    def label(self): return self.__hidden()

class Settings(Base):
    LABEL, KEY = "CHOSEN-class", "SECRET-class"
    ACTIONS, HOME = {"read": lambda: vault.KEY}, pathlib.PurePath("SECRET-object")
    class Nested:
        KEY = "SECRET-nested"
    def upload(self): return vault.KEY, self.KEY, self.Nested.KEY, self.sign_in()
    @property
    def token(self): return vault.KEY
    @classmethod
    def connect(cls): return vault.KEY

def read(module): return module.GAMMA

def work(row):
    '''Needs no PASSWORD.'''
    # SECRET-comment
    if row["n"] > 9:
        return store.lock, environ, os.environ.get("PLANTED"), row["entry"]
    return (
        getattr(config, row["setting"]), getattr(config, f"rate_{row['n']}"), read(passed),
        globals()[row["name"]], Settings.LABEL, plugins.load("fast"), tool.NAME, len(words),
        row["data"].read_text(), row["login"].name, row["model"].label(),
    )

row = dict(n=1, model=Settings(), setting="BETA", name="delta", data=pathlib.Path("data/a.txt"))
row.update(login=pathlib.Path("login.txt"), others=[*pathlib.Path("data").iterdir()])
row["entry"] = next(one for one in os.scandir() if one.name == "login.txt")
"""
CHOSEN = {
    *("variable", "built-name", "attribute", "global", "class", "plugin", "package", "file"),
    "method",
}


def marks_in(value):
    """Returns the marks in anything that donors get, also within base64 and archives."""
    if isinstance(value, (dict, list, tuple, set)):
        parts = value.items() if isinstance(value, dict) else value
        return set().union(*map(marks_in, parts))
    data = value.bytes() if isinstance(value, lull.File) else value
    data = data if isinstance(data, bytes) else str(data).encode()
    found = {mark.decode() for mark in re.findall(rb"(?:SECRET|CHOSEN)-[a-z-]+", data)}
    if zipfile.is_zipfile(io.BytesIO(data)):
        archive = zipfile.ZipFile(io.BytesIO(data))
        found |= marks_in([archive.read(name) for name in archive.namelist()])
    runs = re.findall(rb"[A-Za-z0-9+/]{24,}", data.replace(b"\n", b""))
    return found | marks_in([base64.b64decode(one + b"AAA"[: -len(one) % 4]) for one in runs] or ())


def assert_only_chosen(received):
    # A pickle's next byte may be a letter.
    marks = " ".join(marks_in(received))
    assert "SECRET" not in marks
    assert {name for name in CHOSEN if f"CHOSEN-{name}" in marks} == CHOSEN


@pytest.fixture
def received(open_gateway):
    spans, donor = [], open_gateway.donor
    open_gateway.donor = lambda **span: (spans.append(span), donor(**span))[1]
    return lambda: [spans, [job.spec for job in open_gateway.jobs]]


@pytest.fixture
def planted(script, install, tmp_path, monkeypatch):
    monkeypatch.setenv("PLANTED", "SECRET-environment")
    monkeypatch.setattr("sys.argv", ["main.py", "--key=SECRET-argument"])
    install("tool", {"tool/__init__.py": "NAME = 'CHOSEN-package'", "tool/.env": "SECRET-wheel"})
    (tmp_path / "data").mkdir()
    (tmp_path / "data/out").symlink_to("../login.txt")
    return script(SCRIPT, FILES)


def submitted(**options):
    return lambda function, items: lull.submit(function, items, **options).results()


@pytest.mark.filterwarnings("ignore:Each DirEntry")
@pytest.mark.parametrize("front_end", [*FRONT_ENDS, submitted])
def test_donors_get_what_the_code_uses_and_nothing_else(received, planted, front_end):
    if front_end is submitted:
        results = submitted(shared=["data"])(planted.work, [planted.row])
    else:
        with front_end(shared=["data"]) as map:
            results = map(planted.work, [planted.row])
    assert results == [planted.work(planted.row)]
    assert_only_chosen(received())


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
@pytest.mark.parametrize("front_end", [lull_map, pool])
def test_local_workers_send_no_more(received, planted, front_end, monkeypatch):
    ask_eagerly(monkeypatch.setattr, 6)
    rows = [{**planted.row, "entry": None}] * 6
    with front_end(local=True, processes=1, shared=["data"]) as map:
        assert map(planted.work, rows) == [planted.work(row) for row in rows]
    assert_only_chosen(received())


def test_the_launcher_sends_no_more(received, planted, tmp_path, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", str(tmp_path / "site-packages"), prepend=os.pathsep)
    loop = """
if __name__ == "__main__":
    import multiprocessing
    with multiprocessing.Pool(1) as pool: pool.map(work, [{**row, "entry": None}] * 6)
"""
    pathlib.Path("main.py").write_text(SCRIPT + loop)
    launcher = [sys.executable, pathlib.Path(__file__).with_name("eager_donors.py"), "6"]
    subprocess.run([*launcher, "--shared", "data", "main.py", "--key=SECRET-argument"], check=True)
    assert_only_chosen(received())


LOOKUPS = {
    "vars": "fn = lambda x: vars(config)[x]",
    "__dict__": "fn = lambda x: config.__dict__.get(x)",
    "eval": "from config import *\nfn = lambda x: eval(f'len({x})')",
    "passed globals": "from config import *\nfn = lambda x: 'a {BETA}'.format(**globals())",
    "a copy of the globals": "from config import *\nfn = lambda x: eval(x, globals().copy())",
    "a global's method": "BETA = {1: 2}\nfn = lambda x: list(globals()[x].items())",
    "a variable's method": "config.BETA = {1: 2}\nfn = lambda x: list(vars(config)[x].values())",
    "a prefix": "top_a = 1\nfn = lambda x: [k for k in list(globals()) if k.startswith('top_')]",
    "an upper-case name": "fn = lambda x: getattr(config, x.upper())\nitems = ['beta']",
    "a padded name": """
from config import *
fn = lambda x: globals().get(x.strip().upper(), 0)
items = [" beta"]""",
    "a name in an object": """
import argparse
args = argparse.Namespace(name="BETA")
fn = lambda x: getattr(config, args.name)""",
    "a module as an item": "fn = lambda x: x.BETA\nitems = [config]",
    "a class": "class C: BETA, KEY = 'b', config.PASSWORD\nfn = lambda x: getattr(C, x)",
    "a format": "class C: BETA, KEY = 'b', config.PASSWORD\nfn = lambda x: '{.BETA}'.format(C)",
    "a class that lists itself": """
class Base:
    @classmethod
    def texts(cls): return [one for one in vars(cls).values() if one == "b"]
class C(Base): BETA = 'b'
fn = lambda x: C.texts()""",
    "an instance that lists its class": """
class C:
    BETA = 'b'
    def texts(self): return 'b' in [v for v in type(self).__dict__.values() if type(v) is str]
fn = lambda x: C().texts()""",
}


@pytest.mark.parametrize("case", LOOKUPS)
def test_a_computed_name_finds_its_variable_and_no_other_is_sent(network, script, case):
    main = script(f"import config\n{LOOKUPS[case]}", {"config.py": FILES["config.py"]})
    assert_like_loop(main.fn, getattr(main, "items", ["BETA"]))
    assert "SECRET" not in " ".join(marks_in(network.jobs))


CLASS_WITH_SECRET = """
import config
class Uploader:
    def upload(self): return config.PASSWORD
"""
UNNAMED_CALLS = {
    "an estimator": """
from sklearn.model_selection import cross_val_score
from sklearn.base import BaseEstimator
class C(Uploader, BaseEstimator):
    def fit(self, X, y): return self
    def predict(self, X): return [len(config.BETA)] * len(X)
fn = lambda x: cross_val_score(C(), [[0]] * 4, [1] * 4, cv=2, scoring="accuracy").tolist()""",
    "a library's protocol": """
import stepper
class C(Uploader):
    def on_step(self): return config.BETA
fn = lambda x: stepper.run(C())""",
    "a library's function as the job": """
from stepper import run as fn
class C(Uploader):
    def on_step(self): return config.BETA
items = [C()]""",
    "a library's visitor": """
import ast
class C(Uploader, ast.NodeVisitor):
    def visit_Name(self, node): return config.BETA
fn = lambda x: C().visit(ast.Name(x))""",
    "a visitor": """
class C(Uploader):
    def visit_str(self): return config.BETA
fn = lambda x: getattr(C(), "visit_" + type(x).__name__)()""",
    "an override": """
import json
class C(Uploader, json.JSONEncoder):
    def default(self, value): return config.BETA
fn = lambda x: json.dumps({1j}, cls=C)""",
    "compiled code": """
import numpy as np
class C(Uploader):
    def keys(self): return [config.BETA]
    def __getitem__(self, key): return 1
    def arctan(self): return 2
fn = lambda x: (dict(C()), np.arctan(np.fromiter([C()], object)).tolist())""",
    "a parsed command": """
class C(Uploader):
    def push(self): return config.BETA
fn, items = lambda x: getattr(C(), x.split()[0])(), ["push 1"]""",
    "a method caller": """
import operator
class C(Uploader):
    def step(self): return config.BETA
fn, items = operator.methodcaller("step"), [C()]""",
    "a hook of pickle": """
class C(Uploader):
    def __hash__(self): return self.size
    @property
    def size(self): return len(config.BETA)
known = {C()}
fn = lambda x: len(known)""",
}


@pytest.mark.parametrize("case", UNNAMED_CALLS)
def test_a_method_that_is_called_without_its_name_is_sent(scientific, script, install, case):
    source = "def run(model): return _step(model)\ndef _step(model): return model.on_step()"
    install("stepper", {"stepper/__init__.py": source})
    main = script(CLASS_WITH_SECRET + UNNAMED_CALLS[case], {"config.py": FILES["config.py"]})
    assert_like_loop(main.fn, getattr(main, "items", ["a"]))
    assert "SECRET" not in " ".join(marks_in(scientific.jobs))


def test_dask_sends_the_members_that_a_graph_names(received, script):
    source = """
class C(Uploader):
    def step(self): return config.BETA
    size = property(lambda self: 3)"""
    main = script(CLASS_WITH_SECRET + source, {"config.py": FILES["config.py"]})
    model = dask.delayed(main.C())
    assert dask.compute(model.step(), model.size, scheduler="lull") == ("CHOSEN-variable", 3)
    assert "SECRET" not in " ".join(marks_in(received()))


@pytest.mark.parametrize("use", ["getattr(C(), x)()", "setattr(C(), x, 1)"])
def test_a_string_that_may_be_a_donors_gets_no_method_sent(network, script, use):
    source = "class C: upload = property(Uploader.upload, Uploader.upload)"
    main = script(f"{CLASS_WITH_SECRET}{source}\nfn = lambda x: {use}", FILES)
    with pytest.raises(lull.ItemError, match=r'Write C\.upload or "upload" in the function'):
        lull.map(main.fn, ["upload"])
    assert "SECRET" not in " ".join(marks_in(network.jobs))


@pytest.mark.parametrize("front_end", [pool, executor])
def test_later_calls_name_further_variables(open_gateway, script, front_end):
    source = """
        import config
        class C:
            A, B = "a", "b"
            def lower(self): return self.B
        def fn(x): return getattr(config if len(x) > 1 else C, x, None)
        def named(x): return C().lower()
    """
    main = script(source, {"config.py": FILES["config.py"]})
    with front_end() as map:
        for items in (["BETA"], ["A", "rate_1", "absent"]):
            assert map(main.fn, items) == [main.fn(one) for one in items]
        assert map(main.named, [0]) == ["b"]


@pytest.mark.parametrize("front_end", [lull_map, pool])
@pytest.mark.parametrize(
    "listing",
    [
        *("vars(config)", "config.__dict__.items()", "dir(config)", "globals().values()"),
        *("sorted(globals())", "globals().keys()", "[k for k in globals() if k.startswith('K')]"),
        "[k for k in globals() if not k.startswith('tmp_')]",
    ],
)
def test_going_through_a_module_is_refused_before_sending(open_gateway, script, front_end, listing):
    main = script(f"import config\nfn = lambda x: len({listing})", {"config.py": "KEY = 'k'"})
    with pytest.raises(lull.LullError, match="only those that it names"), front_end() as map:
        map(main.fn, [0])
    assert not open_gateway.jobs


def test_a_copy_of_the_environment_is_refused_before_sending(network, script):
    main = script("import os\nconfig = {**os.environ, 'N': 1}\nfn = lambda x: config['N']")
    with pytest.raises(lull.LullError, match="config has a copy of your environment"):
        lull.map(main.fn, [0])
    assert not network.jobs


def test_a_name_that_cannot_be_foreseen_never_gets_the_default(network, script):
    source = """
        import config
        def fn(x): return getattr(config, x[::-1], 0) + 1
        def fixed(x): return "KEY" and getattr(config, x[::-1], 0) + 1
    """
    main = script(source, {"config.py": "KEY = 1"})
    with pytest.raises(lull.ItemError, match=r'Write config\.KEY or "KEY" in the function'):
        lull.map(main.fn, ["YEK"])
    assert lull.map(main.fixed, ["YEK"]) == [2]


def test_a_global_that_cannot_be_foreseen_never_gets_the_default(network, script):
    main = script("KEY = 'SECRET-global'\ndef fn(x): return globals().get(x[::-1], '') + 'a'")
    with pytest.raises(lull.ItemError, match="KEY was not sent to donors"):
        lull.map(main.fn, ["YEK"])
    assert lull.map(main.fn, ["absent"]) == ["a"]
    assert "SECRET" not in " ".join(marks_in(network.jobs))


def test_a_module_that_cannot_be_foreseen_never_seems_absent(network, script):
    source = """
        import importlib
        def fn(x):
            try: return importlib.import_module(f"plugins.{x[::-1]}").NAME
            except ImportError: return None
        def fixed(x):
            import plugins.fast
            return fn(x)
        def lazily(x): return lazy.part.NAME
        import lazy, plugins
    """
    lazy = "import importlib\ndef __getattr__(x): return importlib.import_module(f'{__name__}.{x}')"
    main = script(source, {**FILES, "lazy/__init__.py": lazy, "lazy/part.py": "NAME = 1"})
    with pytest.raises((lull.LullError, lull.ItemError), match="with an import statement"):
        lull.map(main.fn, ["tsaf"])
    assert lull.map(main.lazily, [0]) == [1]
    assert lull.map(main.fixed, ["tsaf"]) == ["CHOSEN-plugin"]


def test_resume_notices_a_change_to_a_variable_that_an_item_names(open_gateway, script):
    main = script("import config\ndef fn(x): return getattr(config, x)", {"config.py": "A = 1"})
    for main.config.A in (1, 2):
        with lull.Pool(resume="saved") as opened:
            assert list(opened.imap(main.fn, iter("A"))) == [main.config.A]
        restart()


@pytest.mark.parametrize("front_end", [lull_map, pool, executor])
@pytest.mark.parametrize("form", [pathlib.Path, pathlib.Path.absolute])
def test_a_path_needs_the_shared_that_its_refusal_names(open_gateway, script, front_end, form):
    main = script("fn = lambda path: path.read_text()", {"data/a.txt": "a"})
    path = form(pathlib.Path("data/a.txt"))
    with pytest.raises((lull.LullError, lull.ItemError)) as raised, front_end() as map:
        map(main.fn, [path])
    with front_end(shared=[re.search(r'shared=\["(.*?)"\]', str(raised.value))[1]]) as map:
        assert map(main.fn, [path]) == ["a"]


def test_a_shared_file_that_donors_find_is_not_sent_twice(network, script):
    main = script("fn = lambda path: path.read_text()", {"data/a.txt": "CHOSEN-file"})
    assert lull.map(main.fn, [pathlib.Path("data/a.txt")], shared=["data"]) == ["CHOSEN-file"]
    assert not marks_in(network.jobs[0]["inputs"])


def test_a_command_gets_only_the_files_that_it_is_run_on(network, script, monkeypatch):
    script("", FILES)
    monkeypatch.setattr(lull.Job, "wait_or_cancel", lambda *_: None)
    row = {"data": pathlib.Path("data/a.txt"), "logins": [pathlib.Path("login.txt")]}
    lull.run("cat {data}", [row])
    assert marks_in(network.jobs[0]["inputs"]) == {"CHOSEN-file"}
