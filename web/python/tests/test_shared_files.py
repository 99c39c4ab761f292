import io
import sys

import pytest

from lull import LullError, _shared_files
from lull._request_body import job_with_files
from lull._shared_files import expand_folders
from lull._typed_json import Attachments


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "data/inner").mkdir(parents=True)
    for name in ("data/b", "data/inner/a", "secret"):
        (tmp_path / name).write_text(name)
    (tmp_path / "data/link").symlink_to(tmp_path / "secret")
    return tmp_path / "data"


def test_a_folder_is_expanded_without_its_links(folder):
    with pytest.warns(match="links in .*data are not shared"):
        assert list(expand_folders({"d": folder, "x": b""})) == ["d/b", "d/inner/a", "x"]
        assert list(expand_folders({".": folder})) == ["b", "inner/a"]


def test_too_many_files_are_refused(folder, monkeypatch):
    monkeypatch.setattr(_shared_files, "_SHARED_FILES_MAX", 1)
    with pytest.raises(LullError, match="at most 1 files"):
        expand_folders({"d": folder})


def test_a_file_that_shrinks_meanwhile_is_reported(folder):
    body = job_with_files(b"{}", {"b": folder / "b"}, Attachments())
    (folder / "b").write_text("")
    with pytest.raises(LullError, match="was changed"):
        list(body)


class Terminal(io.StringIO):
    def isatty(self):
        return True


EVERYTHING = [".env", ".git/HEAD", ".git/config", "a/.zarray", "b"]


@pytest.mark.parametrize(
    ("setting", "answer", "sent", "named"),
    [
        ("", None, EVERYTHING, ".env, .git/, a/.zarray"),
        ("", "y\n", EVERYTHING, ".env, .git/, a/.zarray"),
        ("", "\n", ["a/.zarray", "b"], "a/.zarray"),
        ("send", "n\n", EVERYTHING, ".env, .git/, a/.zarray"),
        ("skip", "y\n", ["b"], None),
    ],
)
def test_hidden_files_are_never_sent_silently(tmp_path, monkeypatch, setting, answer, sent, named):
    folder = tmp_path / ".data"
    for name in EVERYTHING:
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).touch()
    monkeypatch.setenv("LULL_HIDDEN_FILES", setting)
    monkeypatch.setattr(sys, "stdin", Terminal(answer) if answer else io.StringIO())
    monkeypatch.setattr(sys, "stderr", stderr := Terminal())
    for _ in range(2):
        assert list(expand_folders({".": folder, ".own": folder / ".env"})) == [*sent, ".own"]
    text = stderr.getvalue()
    assert text.count("credentials: .env, .git/. Send") == (1 if answer and not setting else 0)
    assert text.count(f"{folder}: {named}. To leave them out") == 1 if named else text == ""


def test_a_misspelt_setting_is_refused(folder, monkeypatch):
    monkeypatch.setenv("LULL_HIDDEN_FILES", "skp")
    with pytest.raises(LullError, match='"send" or "skip"'):
        expand_folders({"d": folder})
