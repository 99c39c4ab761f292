"""Which gateway gets a job, and how results are read from it. Uses the single-file client."""

import _thread
import ast
import builtins
import hashlib
import http.server
import importlib.util
import itertools
import json
import pathlib
import shutil
import socket
import subprocess
import sys
import threading
from unittest import mock

import dask.base
import joblib
import pytest

from lull._base.version import VERSION

SITE, OTHER, KEY = "https://lab.example", "https://public.example", "ab" * 32
NETWORK = hashlib.sha256(f"gateway {KEY}".encode()).hexdigest()
NODE_PROGRAMS = {name: shutil.which(name) for name in ("node", "npx")}


@pytest.fixture(scope="module")
def single_file(tmp_path_factory):
    code = "console.log((await import('../dev/build/amalgamate.ts')).amalgamate('lull'))"
    command = ["node", "--import", "tsx", "--input-type=module", "-e", code]
    path = tmp_path_factory.mktemp("client") / "lull.py"
    path.write_bytes(subprocess.check_output(command, cwd=pathlib.Path(__file__).parents[1]))
    return path


@pytest.fixture
def lull(single_file, tmp_path, monkeypatch):
    """With an empty PATH, so that it cannot start a gateway."""
    for name in ("LULL_URL", "LULL_GATEWAY"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    # This copy registers itself too, which must not outlast the test.
    for registry in (joblib.parallel.BACKENDS, dask.base.named_schedulers):
        monkeypatch.setitem(registry, "lull", None)
    spec = importlib.util.spec_from_file_location("client", single_file)
    module = importlib.util.module_from_spec(spec)
    monkeypatch.setitem(sys.modules, "client", module)
    spec.loader.exec_module(module)
    return module


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        self.server.jobs.append(self.rfile.read(int(self.headers["Content-Length"])))
        self.respond([{"id": "j", "notes": self.server.notes, "noteKinds": self.server.note_kinds}])

    def do_GET(self):
        if self.path == "/":
            self.respond([self.server.info])
        elif "results" in self.path:
            self.server.accept = self.headers["Accept"]
            self.respond(self.server.readings.pop(0), cut=bool(self.server.readings))
        else:
            self.respond([{"progress": {"items": 4}, "state": "failed", "others": 1, "reason": ""}])

    def respond(self, lines, cut=False):
        self.send_response_only(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.send_header("Connection", "close")
        self.end_headers()
        for line in itertools.chain(lines, [] if cut else [b""]):
            data = line if isinstance(line, bytes) else json.dumps(line).encode() + b"\n"
            self.wfile.write(b"%x\r\n%b\r\n" % (len(data), data))


@pytest.fixture
def gateway(tmp_path):
    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.info = {"site": SITE, "network": None, "version": VERSION}
        server.note_kinds = []
        server.jobs, server.notes, server.url = [], [], f"http://127.0.0.1:{server.server_port}"
        (tmp_path / "lull").mkdir()
        (tmp_path / "lull/gateway").write_text(f"LULL_GATEWAY={server.url}\n")
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


def test_the_single_file_uses_no_builtin_that_it_hides(lull, single_file):
    hidden = {name for name in vars(lull).keys() & vars(builtins) if not name.startswith("_")}
    nodes = ast.walk(ast.parse(single_file.read_bytes()))
    assert "map" in hidden
    assert [node.lineno for node in nodes if isinstance(node, ast.Name) and node.id in hidden] == []


@pytest.mark.parametrize(
    "site, network",
    [
        (None, None),
        (f"{SITE}:443/", None),
        (SITE, NETWORK),
        (f"{SITE}/#join={KEY}", NETWORK),
        (f"{SITE}/?private=0#join={KEY}", NETWORK),
    ],
)
def test_uses_a_running_gateway_that_fits(lull, gateway, site, network):
    lull.site, gateway.info["network"] = site or lull.site, network
    lull.submit(abs, [1])
    assert len(gateway.jobs) == 1


@pytest.mark.parametrize("pinned", [False, True])
@pytest.mark.parametrize(
    "site",
    [OTHER, "http://localhost:8787", f"{SITE}/#join={KEY}", f"{SITE}/?private=0", f"{SITE}/#jo"],
)
def test_sends_nothing_to_another_site_or_network(lull, gateway, monkeypatch, site, pinned):
    if pinned:
        monkeypatch.setenv("LULL_GATEWAY", gateway.url)
    lull.submit(abs, [1])
    lull.site = site
    with pytest.raises(lull.LullError, match="does not serve" if pinned else "Could not start"):
        lull.submit(abs, [1], shared={"secret": b"x"})
    assert len(gateway.jobs) == 1


@pytest.mark.parametrize("info", [{}, {"version": "9.0.0 (protocol 99.9)"}])
def test_sends_nothing_to_a_gateway_of_another_version(lull, gateway, info):
    gateway.info = {"site": SITE, "network": None, **info}
    with pytest.raises(lull.LullError) as raised:
        lull.submit(abs, [1])
    theirs = info.get("version", "0.6.0 or earlier")
    assert f"is Lull {theirs}, but this client is Lull {VERSION}" in str(raised.value)
    assert f'pip install --force-reinstall "lull[deno] @ {SITE}/lull-' in str(raised.value)
    assert gateway.jobs == []


def test_avoids_the_gateway_of_another_script(lull, gateway):
    gateway.info["attached"] = True
    with pytest.raises(lull.LullError, match="Could not start"):
        lull.submit(abs, [1])


def test_a_stopped_private_gateway_is_not_replaced_by_a_public_one(lull, gateway):
    lull.site, gateway.info["network"] = SITE, NETWORK
    lull.submit(abs, [1])
    gateway.shutdown()
    gateway.server_close()
    with pytest.raises(lull.LullError, match="has stopped"):
        lull.submit(abs, [1])


def test_uses_the_site_of_lull_share_while_it_runs_unless_another_is_named(
    lull, gateway, tmp_path, monkeypatch, capsys
):
    def started_with():
        with mock.patch.object(lull, "start_gateway", side_effect=EOFError) as start:
            pytest.raises(EOFError, lull.job, "j")
        site, is_named, _, certificate = start.call_args.args
        return site if is_named else None, certificate

    with socket.socket() as share:
        share.bind(("127.0.0.1", 0))
        origin = f"https://localhost:{share.getsockname()[1]}"
        link = f"{origin}/#join={KEY}"
        (tmp_path / "lull/shared-site.json").write_text(
            json.dumps({"link": link, "certificate": "c"})
        )
        gateway.info["attached"] = True
        assert started_with() == (None, None)
        # From here on, a gateway for a public network is open too.
        gateway.info["attached"] = False
        share.listen()
        with monkeypatch.context() as named:
            named.setenv("LULL_URL", OTHER)
            assert started_with() == (OTHER, None)
        assert started_with() == (link, "c")
    assert started_with()[0] == link
    assert capsys.readouterr().err == f'lull: Using the site of "lull share" at {origin}.\n'


@pytest.mark.parametrize("programs", [(), ("node",), ("node", "npx")])
def test_says_what_is_missing(lull, tmp_path, programs):
    for name in programs:
        (tmp_path / name).symlink_to(NODE_PROGRAMS[name])
    with pytest.raises(lull.LullError, match="has no command line.*\n  pip install"):
        lull.Executor().submit(abs, 1)


def test_passes_on_why_the_installed_command_cannot_start(lull, tmp_path):
    (tmp_path / "node").symlink_to(NODE_PROGRAMS["node"])
    script = tmp_path / "node_modules/lull/web/terminal/lull.mjs"
    script.parent.mkdir(parents=True)
    script.write_text("console.error('Lull needs Node 99 or later.'); process.exit(1);")
    with pytest.raises(lull.LullError, match="gateway: Lull needs Node 99 or later.$"):
        lull.submit(abs, [1])


@pytest.mark.parametrize("project", [None, "analysis", "lull"])
def test_the_working_folder_supplies_the_gateway_only_in_a_clone(
    lull, tmp_path, monkeypatch, project
):
    for name in ("bin/node", "lull", "node", "web/terminal/lull.mjs"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text('#!/bin/sh\necho v24.0.0; echo "lull: $0 ran with $PATH" >&2')
        (tmp_path / name).chmod(0o755)
    if project:
        (tmp_path / "package.json").write_text(json.dumps({"name": project}))
    monkeypatch.setenv("PATH", ".::bin")
    message = "bin/node ran with bin" if project == "lull" else "has no command line"
    with pytest.raises(lull.LullError, match=message):
        lull.job("j")


@pytest.fixture
def windows(lull, monkeypatch):
    """As far as the client can tell."""
    variables = {name: getattr(sys, name) for name in ("executable", "modules", "path", "prefix")}
    monkeypatch.setattr(lull, "sys", mock.Mock(wraps=sys, platform="win32", **variables))
    monkeypatch.setattr(lull, "_runtime_version", lambda _: (24, 0))
    monkeypatch.setattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0x200, raising=False)


@pytest.mark.parametrize("program", ["lull.cmd", "node.exe", "npx.cmd"])
def test_windows_starts_a_real_program_that_ctrl_c_does_not_reach(lull, windows, tmp_path, program):
    for name in ("lull.py", "node.js", "node_modules/lull/web/terminal/lull.mjs", program):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch(0o755)
    with mock.patch("subprocess.Popen") as popen, pytest.raises(lull.LullError):
        lull.job("j").status()
    assert pathlib.Path(popen.call_args.args[0][0]).name == program
    assert popen.call_args.kwargs["creationflags"] == 0x200


def test_ctrl_c_on_windows_ends_the_wait_for_results(lull, windows, gateway):
    is_waiting, was_interrupted, gave_up = (threading.Event() for _ in range(3))

    def stalled():
        yield from results(0)
        is_waiting.wait(30)
        # Like Ctrl-C on Windows, this interrupts no system call.
        _thread.interrupt_main()
        if not was_interrupted.wait(30):
            gave_up.set()

    gateway.readings = [stalled()]
    values = iter(lull.job("j"))
    assert next(values) == 0
    with pytest.raises(KeyboardInterrupt):
        is_waiting.set()
        next(values)
    was_interrupted.set()
    assert not gave_up.is_set()


def results(*indexes):
    return [{"index": index, "value": index * 10} for index in indexes]


def test_a_cut_connection_neither_shortens_nor_repeats_results(lull, gateway):
    gateway.readings = [results(0, 1), results(0, 1, 2, 3)]
    assert lull.map(abs, range(4)) == [0, 10, 20, 30]


def test_attachments_arrive_whole_after_a_connection_is_cut_inside_one(lull, gateway):
    value = [{"$bytes": 1}, {"$bytes": 0}, {"$bytes": "YQ=="}]
    first = [b"#3\n#1", b"\n#", b"2\n\xff\n", {"index": 0, "value": value}]
    second = [b"#4\nab", b"cd", {"index": 1, "value": {"$file": 0, "name": "f", "type": ""}}]
    gateway.readings = [first + second[:1], first + second]
    strings, file = lull.map(abs, range(2))
    assert (strings, file.bytes()) == ([b"\xff\n", b"#1\n", b"a"], b"abcd")
    assert gateway.accept.startswith("application/vnd.lull.attachments,")


def test_results_of_a_job_that_ended_early_stay_beside_their_items(lull, gateway):
    gateway.readings = [[*results(0, 2), {"code": "job-ended", "message": "Out of time."}]] * 2
    with pytest.raises(lull.LullError, match="Out of time") as raised:
        lull.map(abs, range(4))
    frame = raised.value.results.to_pandas()
    assert list(frame.result.fillna(-1)) == [0, -1, 20, -1]
    seen = []
    with pytest.raises(lull.LullError, match="Out of time"):
        seen.extend(lull.job("j"))
    assert seen == [0]


def test_tells_notes_apart_by_kind(lull, gateway, capsys):
    gateway.notes, gateway.note_kinds = ["Nobody else has it."], ["sole-copy"]
    lull.submit(abs, [1])
    assert "lull: warning: Nobody else has it." in capsys.readouterr().err


@pytest.mark.parametrize("stack, is_advised", [("", True), ("Traceback", False)])
def test_only_a_donors_timeout_gets_advice_on_limits(lull, gateway, stack, is_advised):
    error = {"name": "TimeoutError", "message": "Too slow.", "stack": stack}
    gateway.readings = [[{"index": 0, "error": error}]]
    with pytest.raises(lull.ItemError) as raised:
        lull.map(abs, [1])
    assert ("itemMs" in str(raised.value)) == is_advised


def test_shows_table_notes_and_the_output_of_items(lull, gateway, capsys):
    gateway.notes, gateway.note_kinds = ["Row 9 was left out."], ["input"]
    logs = ["no \x1b[2Jfit", "no \x1b[2Jfit", *map(str, range(50))]
    gateway.readings = [[{"index": 0, "logs": logs}]]
    with pytest.warns(lull.LullWarning, match="Row 9 was left out"):
        lull.map(abs, [1])
    _link, *shown = capsys.readouterr().err.splitlines()
    assert shown[:2] == ["lull: item 0: no \ufffd[2Jfit", "lull: item 0: 0"]
    assert shown[20:] == ['lull: for the rest of the output, call lull.job("j").logs()']
