import io
import json
import pathlib
import sys

import dask
import joblib
import pytest

import lull
from lull import LullError
from lull._files import shared_files
from lull._files.shared_files import expand_folders
from lull._protocol.effects import WORKSPACE_FILE
from lull._transport.request_body import job_with_files
from lull._transport.typed_json import Attachments


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "data/inner").mkdir(parents=True)
    for name in ("data/b", "data/inner/a"):
        (tmp_path / name).write_text(name)
    return tmp_path / "data"


def test_too_many_files_are_refused(folder, monkeypatch):
    monkeypatch.setattr(shared_files, "_SHARED_FILES_MAX", 1)
    with pytest.raises(LullError, match="at most 1 files"):
        expand_folders({"d": folder})


def test_a_file_that_shrinks_meanwhile_is_reported(folder):
    body = job_with_files(b"{}", {"b": folder / "b"}, Attachments())
    (folder / "b").write_text("")
    with pytest.raises(LullError, match="was changed"):
        list(body)


def in_pool(kind, **options):
    with kind(**options) as pool:
        list(pool.map(abs, [0]))


def in_joblib(**options):
    with joblib.parallel_config("lull", **options):
        joblib.Parallel(2)([joblib.delayed(abs)(0)])


# web/client/node/testing/shared-folder-cases.ts explains the fields.
TABLE = json.loads(
    (pathlib.Path(__file__).parents[2] / "client/node/testing/shared-folder-cases.json").read_text()
)
ENTRY_POINTS = {
    "map": ("", lambda **o: lull.map(abs, [0], **o)),
    "submit": ("", lambda **o: lull.submit(abs, [0], **o)),
    "run": ("", lambda **o: lull.run("cat", [0], **o)),
    "host": ("", lambda **o: lull.host("", **o)),
    "Executor": ("", lambda **o: in_pool(lull.Executor, **o)),
    "joblib": ("", in_joblib),
    "Dask": ("", lambda **o: dask.delayed(abs)(0).compute(scheduler="lull", **o)),
    "Pool": ("mirrors", lambda **o: in_pool(lull.Pool, **o)),
    "map with outputs": ("mirrors", lambda **o: lull.map(abs, [0], outputs=[], **o)),
}


class Sent(Exception):
    """Ends a submission with the paths in its request."""


def intercept(fields, attached=()):
    raise Sent(sorted({*fields["shared"], *attached} - {WORKSPACE_FILE}))


def lay_out(folder):
    for path in TABLE["files"]:
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(path)
    for path, target in TABLE["links"].items():
        (folder / path).symlink_to(target)
    return folder


@pytest.mark.parametrize(("trait", "submit"), ENTRY_POINTS.values(), ids=ENTRY_POINTS)
def test_the_cases_that_every_client_passes(manual, tmp_path, monkeypatch, trait, submit):
    monkeypatch.setattr(lull._jobs.submit, "post_fields", lambda _, path, *body: intercept(*body))
    monkeypatch.setattr(lull._front_ends.app, "dump_fields", intercept)
    for case in TABLE["cases"]:
        if case.get("if", trait) != trait or case.get("unless") == trait:
            continue
        monkeypatch.chdir(lay_out(tmp_path / case["name"]) / case.get("cwd", ""))
        monkeypatch.setattr(sys, "stderr", stderr := io.StringIO())
        # The second submission does not warn again.
        for _ in range(2):
            with pytest.raises(
                Sent if "sent" in case else LullError, match=case.get("error")
            ) as end:
                submit(shared=case["shared"])
            assert "error" in case or end.value.args[0] == case["sent"], case["name"]
        said = [text for text in stderr.getvalue().split("lull: ") if str(tmp_path) in text]
        assert len(said) == len(parts := case.get("says", [])), case["name"]
        assert all(part in text for part, text in zip(parts, said)), case["name"]
