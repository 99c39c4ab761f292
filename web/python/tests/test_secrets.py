"""Pickles, and what they and tracebacks must not contain."""

import base64
import pathlib
import pickle
import traceback
from unittest import mock

import pytest

import lull
from lull._base import secrets as _secrets
from lull._transport import gateway as _gateway

KEY, TOKEN, CREDENTIAL = "ab" * 32, "t0ken" * 6, f"lullkey_{'cd' * 32}"
SITE = "http://localhost:1"
LINK = f"{SITE}/#join={KEY}"


@pytest.fixture(autouse=True)
def private_network(tmp_path, monkeypatch):
    for name in ("LULL_URL", "LULL_GATEWAY", "LULL_CREDENTIAL"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    monkeypatch.setattr(lull, "site", LINK)
    monkeypatch.setattr(_gateway, "_gateways", {})


def examples():
    job = lull.Job("j")
    failure = lull.ItemError(1, {"name": "E", "message": "no", "stack": "line 3", "input": 7})
    ended = lull.LullError("It ended.", "job-ended")
    failure.results = ended.results = results = lull.Results([1.5, failure], job)
    others = lull.app("a", CREDENTIAL), lull.File("f", "x"), lull.LullWarning("w")
    return {type(one).__name__: one for one in (job, failure, ended, results, *others)}


def link_used_by(job):
    with mock.patch.object(_gateway, "start_gateway", side_effect=EOFError) as start:
        pytest.raises(EOFError, job.status)
    return start.call_args.args[0]


def in_another_process(value):
    data = pickle.dumps(value)
    lull.site = SITE
    _secrets._pickled_secrets.clear()
    return pickle.loads(data)


@pytest.mark.parametrize("name", [name for name in lull.__all__ if name[0].isupper()])
def test_every_public_class_survives_pickling_without_secrets(name):
    if name in ("Executor", "Pool"):
        # Like their namesakes in the standard library.
        with getattr(lull, name)(1) as pool, pytest.raises((TypeError, NotImplementedError)):
            pickle.dumps(pool)
        return
    value = examples()[name]
    for protocol in range(pickle.HIGHEST_PROTOCOL + 1):
        copy = pickle.loads(data := pickle.dumps(value, protocol))
        assert (repr(copy), vars(copy).keys()) == (repr(value), vars(value).keys())
        shown = repr([data, value, vars(value)])
        assert KEY not in shown and CREDENTIAL not in shown


def test_a_saved_failure_keeps_its_item_and_traceback():
    results = in_another_process(examples()["Results"])
    assert (results[1].index, results[1].input, results[1].results is results) == (1, 7, True)
    assert "line 3" in str(results[1].__cause__)


def test_the_users_other_processes_find_the_keys(tmp_path):
    saved = in_another_process(in_another_process(examples()))
    assert link_used_by(saved["Job"]) == LINK
    assert CREDENTIAL in saved["App"]._call_path()
    assert {file.stat().st_mode & 0o777 for file in (tmp_path / "lull/keys").iterdir()} == {0o600}


def test_another_user_needs_the_keys_and_never_reaches_the_public_network(tmp_path, monkeypatch):
    saved = in_another_process(examples())
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "other"))
    with pytest.raises(lull.LullError, match="without its key"):
        saved["Job"].status()
    with pytest.raises(lull.LullError, match="without its credential"):
        saved["App"].call(1)
    lull.site = f"{LINK}&name=Lab"
    monkeypatch.setenv("LULL_CREDENTIAL", CREDENTIAL)
    assert link_used_by(saved["Job"]) == lull.site
    assert CREDENTIAL in saved["App"]._call_path()


def test_a_pickle_of_0_3_0_loads_and_is_saved_again_without_secrets():
    """That release has written `examples()` to the file."""
    saved = pickle.loads(pathlib.Path(__file__).with_name("saved-0.3.0.pickle").read_bytes())
    assert repr(saved) == repr(examples())
    assert link_used_by(saved["Job"]) == LINK
    assert CREDENTIAL in saved["App"]._call_path()
    again = repr(pickle.dumps(saved))
    assert KEY not in again and CREDENTIAL not in again


def test_tracebacks_with_variables_show_no_secrets(manual, monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    basic = base64.b64encode(f"lull:{TOKEN}".encode()).decode()
    wrong_token = f"http://lull:{TOKEN}@{manual.url.partition('@')[2]}"
    for address in ("", wrong_token, f"http://lull:{TOKEN}xx"):
        monkeypatch.setenv("LULL_GATEWAY", address)
        with pytest.raises(lull.LullError) as raised:
            lull.app("a", CREDENTIAL).call(1)
        shown = "".join(
            traceback.TracebackException(
                raised.type, raised.value, raised.tb.tb_next, capture_locals=True
            ).format()
        )
        assert [secret for secret in (KEY, TOKEN, basic, CREDENTIAL) if secret in shown] == []


def test_an_error_does_not_repeat_an_invite_link():
    assert str(lull.LullError(f"{LINK} is wrong.")) == f"{SITE}/#join=*** is wrong."
