"""The progress bar, in a real terminal and a real Jupyter kernel."""

import os
import pty
import subprocess
import sys
import threading
import types
from unittest import mock

from jupyter_client.manager import run_kernel

from lull import LullError
from lull._progress import display as _display
from lull._progress.bars import NotebookBar, TerminalBar
from lull._progress.display import _progress_of

WAITS = """
import lull
with lull.Executor(progress=True) as pool:
    list(pool.map(abs, range(4)))
"""


def deliver(gateway, *indexes):
    gateway.until(lambda: gateway.jobs and gateway.jobs[0].size == 4)
    gateway.deliver(gateway.jobs[0], *({"index": index, "value": index} for index in indexes))


def test_in_a_terminal_it_fits_one_line_and_is_erased(open_gateway):
    open_gateway.donor = None
    screen, terminal = pty.openpty()
    command, env = [sys.executable, "-B", "-c", WAITS], {**os.environ, "COLUMNS": "70"}
    with subprocess.Popen(command, stderr=terminal, env=env):
        deliver(open_gateway, 0)
        shown = b""
        while b"######.................. 1 of 4" not in shown:
            shown += os.read(screen, 4096)
        deliver(open_gateway, 1, 2, 3)
    while not shown.endswith(b" \r"):
        shown += os.read(screen, 4096)
    # Only the job's link stays.
    assert shown.count(b"\n") == 1 and b"/jobs/" in shown


def test_a_long_text_replaces_the_bar_and_is_cut_to_one_line(monkeypatch, capsys):
    monkeypatch.setenv("COLUMNS", "15")
    TerminalBar().draw(0.25, "A long reason. " * 9)
    assert capsys.readouterr().err == "\rA long reason."


def test_a_notebook_shows_markup_as_text():
    with mock.patch("IPython.display.display") as display:
        NotebookBar().draw(None, "No <idle> donor.")
    assert display.call_args.args[0]["text/html"].endswith("No &lt;idle&gt; donor.")


def test_in_a_notebook_it_is_one_output_that_is_updated(open_gateway):
    open_gateway.donor = None
    outputs = []
    with run_kernel(startup_timeout=120) as kernel:

        def watch(message):
            if "watch the job at" in message["content"].get("text", ""):
                return
            if message["msg_type"] in ("display_data", "update_display_data", "stream", "error"):
                outputs.append((message["msg_type"], message["content"]["data"]["text/html"]))
                if len(outputs) == 1:
                    deliver(open_gateway, 0)
                if "1 of 4" in outputs[-1][1] and len(open_gateway.jobs[0].lines) == 1:
                    deliver(open_gateway, 1, 2, 3)

        kernel.execute_interactive(WAITS, output_hook=watch, timeout=120)
    assert [kind for kind, _ in outputs].count("display_data") == 1
    quarter = next(markup for _, markup in outputs if "1 of 4" in markup)
    assert quarter.startswith('<progress value="0.2500"')
    assert outputs[-1] == ("update_display_data", "")


def test_the_time_left_is_shown_only_while_computing_decides_it():
    progress = dict(items=9, committed=3, failed=0, ratePerSecond=0, etaSeconds=98)
    status = {"state": "running", "reason": "Why.", "progress": progress}
    kinds = ("delayed", "waiting", "downloading", "loading")
    lines = [_progress_of({**status, "activity": {"kind": kind}})[1] for kind in kinds]
    assert lines == ["3 of 9  1:38 left  Why.", *["3 of 9  Why."] * 3]


def test_an_upload_is_shown_while_a_request_waits_even_after_a_failed_poll(monkeypatch, capsys):
    monkeypatch.setattr(_display, "_POLL_EVERY_SECONDS", 0)
    monkeypatch.setattr(_display, "_PRINT_EVERY_SECONDS", 0)
    answers, shown = [["Uploading 1 MB of 4 MB."], [], None], threading.Event()

    def uploads():
        if answers:
            if (answer := answers.pop()) is None:
                raise LullError("Lost the connection.", "unreachable")
            return answer
        shown.set()
        return []

    with _display.showing_uploads(types.SimpleNamespace(uploads=uploads)):
        assert shown.wait(60)
    assert capsys.readouterr().err == "lull: Uploading 1 MB of 4 MB.\n"
