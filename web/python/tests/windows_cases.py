"""What expressions give on Windows. The soak checks these answers against a real Windows Python."""

# ruff: noqa: F401
import csv
import glob
import gzip
import os
import shutil
import sqlite3
import tempfile
from pathlib import Path, PurePath, WindowsPath

FILES = {
    "data/a.txt": b"caf\xe9\r\n2\n",
    "data/B.TXT": b"b",
    "data/Sub/c.txt": b"c",
    "data/_d.csv": b"1,2\r\n",
}

ANSWERS = {
    r"open('data\\a.txt').read()": "caf\xe9\n2\n",
    r"open('DATA/sub\\..\\A.txt. ', newline='').read()": "caf\xe9\r\n2\n",
    "Path(os.path.abspath('data/a.txt')).read_text()": "caf\xe9\n2\n",
    "open(os.path.abspath('data/B.TXT')[2:]).read()": "b",
    r"os.path.split('C:\\data\\a.txt')": ("C:\\data", "a.txt"),
    "os.path.join('out', 'a'), os.sep, os.linesep": ("out\\a", "\\", "\r\n"),
    "os.path.relpath(os.path.realpath('DATA/sub'))": "data\\Sub",
    "os.listdir('data')": ["a.txt", "B.TXT", "Sub", "_d.csv"],
    "glob.glob('data/*.txt')": ["data\\a.txt", "data\\B.TXT"],
    "[top for top, *_ in os.walk('data', False)]": ["data\\Sub", "data"],
    "[str(p) for p in Path('data').glob('*/*.TXT')]": ["data\\Sub\\c.txt"],
    "str(next(Path('data').iterdir()))": "data\\a.txt",
    "repr(PurePath('C:/a').parent), Path('A') == Path('a')": ("PureWindowsPath('C:/')", True),
    "isinstance(Path.cwd(), WindowsPath), Path.cwd().is_absolute()": (True, True),
    "os.path.exists('Q:/data'), open(os.devnull, 'w').write('x')": (False, 1),
    "raised(open, 'out/a?', 'w')": "OSError",
    "raised(Path('out/e').write_text, '\\u03c0')": "UnicodeEncodeError",
    "Path('OUT/text').write_text('\\xe9\\n')": 2,
    "print('a', file=open('out/log', 'a', encoding='utf-8'))": None,
    "csv.writer(open('out/table', 'w', newline='')).writerow('ab')": 5,
    "in_scratch(rewrite)": (["a\n", "b\n"], b"a\r\nb\r\n", b"\xe9\r\n"),
    "in_scratch(rename)": ("FileExistsError", ["b"]),
    "in_scratch(query)": (1,),
}

OUTPUTS = {"e": b"", "log": b"a\r\n", "table": b"a,b\r\n", "text": b"\xe9\r\n"}


def evaluate(source):
    return eval(source)


def raised(function, *args):
    try:
        function(*args)
    except Exception as error:
        return type(error).__name__


def in_scratch(function):
    with tempfile.TemporaryDirectory() as folder:
        return function(Path(folder))


def rewrite(folder):
    with open(folder / "a", "w+") as file:
        file.writelines(["a\n", "b\n"])
        file.seek(0)
        lines = file.readlines()
    with gzip.open(folder / "z", "wt") as file:
        file.write("\xe9\n")
    return lines, (folder / "a").read_bytes(), gzip.decompress((folder / "z").read_bytes())


def rename(folder):
    shutil.copy("data\\a.txt", folder / "a")
    (folder / "b").touch()
    error = raised(os.rename, folder / "a", folder / "B")
    os.remove(folder / "A")
    return error, os.listdir(folder)


def query(folder):
    database = sqlite3.connect(folder / "db")
    database.execute("create table t as select 1")
    row = database.execute("select * from t").fetchone()
    database.close()
    return row


def create_files():
    for name, content in FILES.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_bytes(content)
    Path("out").mkdir()


def take_outputs():
    found = {path.name: path.read_bytes() for path in Path("out").iterdir()}
    for name in found:
        Path("out", name).unlink()
    return found
