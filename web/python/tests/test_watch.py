"""A watched call's traces are found, and what it produced is compared with a donor's."""

import atexit
import contextlib
import io
import logging
import logging.handlers
import multiprocessing.util
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

import numpy as np
import pytest
from PIL import Image, PngImagePlugin

from lull._checking.call_check import compare_call
from lull._protocol.effects import Effects
from lull._traces.watch import Watch


@pytest.fixture(autouse=True)
def outputs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    os.mkdir("out")
    pathlib.Path("old.txt").write_text("old")
    return [str(tmp_path / "out")]


def log_to_memory(undo):
    handler = logging.handlers.BufferingHandler(9)
    handler.handle(logging.makeLogRecord({}))


def leave_thread(undo):
    stop = threading.Event()
    undo.callback(stop.set)
    threading.Thread(target=stop.wait).start()


def set_handler(undo):
    undo.callback(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, print))


TRACES = {
    "new.txt, which is not in the outputs": lambda _: pathlib.Path("new.txt").touch(),
    "old.txt, which is not in the outputs": lambda _: pathlib.Path("old.txt").write_text("old"),
    "folder, which is not in the outputs": lambda _: os.mkdir("folder"),
    "removed": lambda _: os.rename("old.txt", "out/old.txt"),
    "left a file open": lambda undo: undo.enter_context(open("out/log", "a")),  # noqa: SIM115
    "started a program": lambda _: subprocess.run([sys.executable, "-V"]),
    "atexit": lambda undo: undo.callback(atexit.unregister, atexit.register(lambda: None)),
    "finalizer": lambda undo: undo.callback(multiprocessing.util.Finalize(None, int, (), {}, 1)),
    "log record": log_to_memory,
    "thread": leave_thread,
    "signal handler": set_handler,
}


@pytest.mark.parametrize("phrase", TRACES)
def test_a_trace_is_named(phrase, outputs):
    with contextlib.ExitStack() as undo, Watch(outputs) as watch:
        TRACES[phrase](undo)
    assert phrase in watch.trace


def test_a_write_that_stays_in_the_buffer_of_an_open_file_is_a_trace(outputs):
    with open("out/log", "a") as log:
        write = log.write
        with Watch(outputs) as idle:
            pass
        with Watch(outputs) as watch:
            write("a row\n")
        assert os.path.getsize("out/log") == 0
    assert (idle.trace, watch.trace) == ("", "wrote to out/log, which was already open")


@pytest.mark.parametrize("buffering", [0, -1])
def test_only_the_workers_own_writes_to_an_open_file_are_a_trace(outputs, buffering):
    with open("rows", "wb", buffering) as rows:
        with Watch(outputs) as idle:
            # This is all that a forked worker sees of the script's write.
            os.write(rows.fileno(), b"a row")
        with Watch(outputs) as watch:
            rows.write(b"a row")
            rows.flush()
    assert (idle.trace, watch.trace) == ("", "wrote to rows, which was already open")


def test_outputs_temporary_files_and_printed_text_are_no_trace(outputs, capsys):
    with Watch(outputs) as watch:
        with tempfile.TemporaryDirectory() as folder, tempfile.NamedTemporaryFile():
            pathlib.Path(folder, "part").write_text("1")
            shutil.copy(pathlib.Path(folder, "part"), "out/copy")
        os.makedirs("out", exist_ok=True)
        logging.StreamHandler(sys.stdout).handle(logging.makeLogRecord({"msg": "logged"}))
        print(pathlib.Path("old.txt").read_text())
    assert (watch.trace, watch.printed) == ("", b"logged\nold\n")
    assert capsys.readouterr().out == "logged\nold\n"
    assert list(watch.written) == [os.path.realpath("out/copy")]


def saved(save, *values):
    save(file := io.BytesIO(), np.array(values))
    return file.getvalue()


def picture(shade, level):
    image, remarks = Image.new("L", (40, 40), shade), PngImagePlugin.PngInfo()
    remarks.add_text("Software", str(level))
    image.save(file := io.BytesIO(), "png", compress_level=level, pnginfo=remarks)
    return file.getvalue()


@pytest.mark.parametrize(
    ("name", "here", "alike", "other"),
    [
        ("a.csv", b"1,0.3\n", b"1,0.30000000000000004\n", b"1,0.4\n"),
        ("a.bin", b"\0\xff", b"\0\xff", b"\0\xfe"),
        ("a.png", picture(7, 1), picture(7, 9), picture(8, 1)),
        *(
            (name, saved(save, 0.3), saved(save, 0.1 + 0.2), saved(save, 0.4))
            for name, save in [("a.npy", np.save), ("a.npz", np.savez_compressed)]
        ),
    ],
    ids=["text", "binary", "png", "npy", "npz"],
)
def test_files_are_compared(outputs, name, here, alike, other):
    with Watch(outputs) as watch:
        pathlib.Path("out", name).write_bytes(here)

    def verdict(*written):
        return compare_call(None, Effects(written=written), None, watch, outputs)

    assert verdict((0, name, alike, False)) == ("", True, set())
    assert name in verdict((0, name, other, False)).difference
    assert "only here" in verdict().difference
    assert "only on donors" in verdict((0, name, here, False), (0, "../x", b"", False)).difference


def test_an_append_is_compared_although_another_process_appends_too(outputs):
    with Watch(outputs) as watch, open("out/table", "a") as file:
        file.write("mine\nmore\n")
    with open("out/table", "a") as file:
        file.write("theirs\n")
    differences = [
        compare_call(None, Effects(written=[(0, "table", data, True)]), None, watch, outputs)[0]
        for data in (b"mine\nmore\n", b"mine\n", b"theirs\n")
    ]
    assert [bool(one) for one in differences] == [False, True, True]


@pytest.mark.parametrize(
    ("there", "here", "differs", "has_compared"),
    [
        (None, None, False, False),
        ([None, threading.Lock()], [None, threading.Lock()], False, False),
        ([None, None], [None, None], False, False),
        ([], [], False, True),
        (b"a", b"a", False, True),
        ({"k": b"a"}, {"k": b"b"}, True, True),
        ("word " * 999 + "1", "word " * 999 + "2", True, True),
    ],
    ids=["None", "omitted", "a chunk of None", "empty", "bytes", "other bytes", "long text"],
)
def test_a_check_of_nothing_does_not_pass(outputs, there, here, differs, has_compared):
    verdict = compare_call(there, Effects(), here, Watch(outputs), outputs)
    assert (bool(verdict.difference), verdict.has_compared) == (differs, has_compared)


def test_printed_text_is_compared_if_there_is_nothing_else(outputs):
    with Watch(outputs) as watch:
        print(1)
    assert compare_call(None, Effects(b"1\n"), None, watch, outputs) == ("", True, set())
    assert "printed text" in compare_call(None, Effects(b"2\n"), None, watch, outputs).difference
    assert not compare_call(5, Effects(b"2\n"), 5, watch, outputs).difference
