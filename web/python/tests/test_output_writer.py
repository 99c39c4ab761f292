import os

import pytest

from lull._files.output_writer import OutputWriter


@pytest.mark.parametrize("is_appended", [False, True])
@pytest.mark.parametrize("has_modes", [False, True])
def test_a_table_with_mode_777_is_no_program(tmp_path, monkeypatch, is_appended, has_modes):
    def refuse(*_):
        raise PermissionError(1, "Operation not permitted")

    table = tmp_path / "a.csv"
    table.write_text("old")
    table.chmod(0o777)
    if not has_modes:
        monkeypatch.setattr(os, "chmod", refuse)
    OutputWriter().write([(0, "a.csv", b"new", is_appended)], [str(tmp_path)])
    assert table.read_text() == ("oldnew" if is_appended else "new")
    if has_modes:
        assert table.stat().st_mode & 0o777 == 0o666
