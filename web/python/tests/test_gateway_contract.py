"""`lull.map` does the same with the real gateway as with the stub that other tests use."""

import json
import pathlib
import random

import pytest

import lull
from lull._shipping.local_packages import _make_wheel
from lull._transport.lines import read_lines

LARGE = random.Random(0).randbytes(5000)


@pytest.fixture(autouse=True, params=["network", "open_gateway"])
def gateway(request):
    return request.getfixturevalue(request.param)


@pytest.mark.parametrize("gateway", ["open_gateway"], indirect=True)
def test_a_client_that_checks_no_version_is_told_to_upgrade(monkeypatch):
    accept = "application/vnd.lull.attachments, */*;q=0.5"
    monkeypatch.setattr("lull._transport.gateway._ACCEPT", accept)
    with pytest.raises(lull.LullError, match=r"client is Lull 0.6.0 or earlier.*\n  pip install"):
        lull.storage()


def test_a_package_that_the_site_lacks_has_no_requirements():
    gateway = lull.current_gateway()
    assert gateway.request("GET", "/python-packages/absent/requirements") is None


def test_items_args_files_and_wheels_arrive_and_values_return_exactly():
    code = """if True:
        import extra
        def run(item, task):
            return item, task.args, task.read("data/a"), extra.DATA
    """
    module = {"extra.py": b"DATA = %r" % LARGE}
    metadata = {"METADATA": "Metadata-Version: 2.1\nName: extra\nVersion: 1\n"}
    files = {
        "shared": {"data/a": b"a"},
        "packages": dict([_make_wheel("extra", "1", module, metadata)]),
    }
    items = [2.0, (1, {2**70}), LARGE, pathlib.PurePosixPath("p")]
    results = lull.map(code, items, args={1: None}, **files)
    assert repr(results) == repr([(item, {1: None}, b"a", LARGE) for item in items])


def test_a_failure_has_its_item_and_traceback_and_logs_are_shown(capsys):
    def invert(n):
        print("inverting", n)
        return 1 / n

    error, value = lull.map(invert, range(2), return_exceptions=True)
    assert (error.index, error.input, value) == (0, 0, 1.0)
    assert "ZeroDivisionError" in str(error) and __file__ in str(error.__cause__)
    assert "item 1: inverting 1" in capsys.readouterr().err


@pytest.mark.parametrize("gateway", ["manual"], indirect=True)
def test_a_closed_job_ends_once_its_items_are_withdrawn(gateway):
    def post(path, body=None):
        return lull.current_gateway().request("POST", path, json.dumps(body).encode())

    spec = {"code": "export default (n) => n", "inputs": [1, 2, 3], "open": True}
    path = "/jobs/" + post("/jobs", spec)["id"]
    post(path + "/withdraw", {"ranges": [[2, 3]], "computedLocally": 1})
    post(path + "/close")
    post(path + "/withdraw", {"ranges": [[0, 2]], "computedLocally": 7})
    assert (gateway.jobs[0].withdrawn, gateway.jobs[0].computed_locally) == ([[0, 3]], 7)
    assert list(read_lines(lull.current_gateway(), path + "/results?partial=on")) == []
    with pytest.raises(lull.LullError, match=r"only 0 of 3 results.*withdrawn"):
        list(lull.job(path.removeprefix("/jobs/")))
