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
