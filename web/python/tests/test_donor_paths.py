"""A path that a donor names is never read."""

from __future__ import annotations

import types
from pathlib import Path

import pytest
from open_gateway import OpenGateway, encoded, sent

import lull
from lull._base import paths
from lull._protocol.effects import WITH_EFFECTS
from lull._protocol.report import RAISED

SECRET = "not for donors"


@pytest.fixture
def private(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "private").write_text(SECRET)
    return tmp_path / "private"


def test_a_donor_gets_no_file_by_reporting_it_missing(manual: OpenGateway, private: Path) -> None:
    Path("data").mkdir()
    Path("data/old").write_text("old")
    with lull.Pool(shared="data", strict=True) as pool:
        result = pool.apply_async(abs, [0])
        first = sent(manual, 1)
        # The new file makes the pool scan again, and repeat the call.
        Path("data/new").write_text("new")
        Path("data/.key").write_text(SECRET)
        missing = ["data/new", "data/.key", "data/../private", str(private)]
        manual.deliver(first, encoded(0, {WITH_EFFECTS: (0, {"missing": missing})}))
        manual.deliver(sent(manual, 1, job=1), encoded(0, 0))
        assert result.get() == 0
    received = b"".join(content for _, content in manual.objects)
    assert ("data/new", b"new") in manual.objects
    assert SECRET.encode() not in received


def test_windows_looks_up_no_path_on_another_machine(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(paths, "os", types.SimpleNamespace(name="nt"))
    names = ["data/a", "//host/a", r"\\host\a", r"/\host/a", r"\??\UNC\host\a"]
    assert list(filter(paths.is_safe_to_look_up, names)) == ["data/a"]


def test_a_notebook_shows_no_file_that_a_syntax_error_names(
    manual: OpenGateway, private: Path
) -> None:
    from IPython.core.ultratb import SyntaxTB

    arguments = ("invalid syntax", (str(private), 1, 3, "1 +"))
    attributes = {"filename": str(private)}
    report = ([(None, "builtins", "SyntaxError")], arguments, attributes, None, "", False)
    with lull.Pool() as pool:
        result = pool.apply_async(abs, [0])
        manual.deliver(sent(manual, 1), encoded(0, {RAISED: report}))
        with pytest.raises(SyntaxError) as raised:
            result.get()
    shown = SyntaxTB(theme_name="nocolor").text(raised.type, raised.value, None)
    assert SECRET not in shown
    assert str(private) in shown
    assert "1 +" in shown
