"""Each `collect` is what another process does with the results of a job."""

import concurrent.futures
import errno
import fcntl
import os
import sys
import threading
from unittest import mock

import pytest

from lull._files import output_journal
from lull._files.file_session import FileSession
from lull._files.job_outputs import JobOutputs
from lull._files.output_writer import OutputWriter
from lull._options.file_rules import FileRules
from lull._protocol.effects import Effects


@pytest.fixture
def log(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "home"))
    return tmp_path / "log"


def collect(count, job="job", is_appended=True, **effects):
    outputs = JobOutputs(FileSession(FileRules({"outputs": ["log"]})))
    for index in range(count):
        outputs.apply(job, index, Effects(written=[(0, "", b"ab", is_appended)], **effects))


def test_collecting_again_appends_only_what_is_new(log):
    for count in (2, 3, 3):
        collect(count)
        assert log.read_text() == "ab" * count
    collect(1, "another job")
    collect(3)
    assert log.read_text() == "ab" * 4


def test_two_collectors_may_take_turns(log):
    first, second = (JobOutputs(FileSession(FileRules({"outputs": ["log"]}))) for _ in range(2))
    for index in range(3):
        for outputs in (first, second):
            outputs.apply("job", index, Effects(written=[(0, "", b"ab", True)]))
    assert log.read_text() == "ab" * 3


def test_a_collector_waits_while_another_one_appends(log, monkeypatch):
    write, flock, is_locking = OutputWriter._write, fcntl.flock, threading.Event()

    def write_after_the_other_has_begun(*arguments):
        monkeypatch.setattr(OutputWriter, "_write", write)
        monkeypatch.setattr(fcntl, "flock", lambda *a: is_locking.set() or flock(*a))
        background.submit(collect, 1).add_done_callback(lambda _: is_locking.set())
        is_locking.wait()
        write(*arguments)

    monkeypatch.setattr(OutputWriter, "_write", write_after_the_other_has_begun)
    with concurrent.futures.ThreadPoolExecutor() as background:
        collect(1)
    assert log.read_text() == "ab"


@pytest.mark.parametrize("outcome", [None, OSError(errno.EINVAL, "No locks on this mount")])
def test_a_collector_on_windows_keeps_waiting_after_a_timeout(log, monkeypatch, outcome):
    timeout = OSError(errno.EDEADLK, "Resource deadlock avoided")
    locking = mock.Mock(side_effect=[timeout, timeout, outcome])
    monkeypatch.setitem(sys.modules, "msvcrt", mock.Mock(locking=locking))
    monkeypatch.setattr(output_journal, "sys", mock.Mock(platform="win32"))
    collect(1)
    assert (locking.call_count, log.read_text()) == (3, "ab")


@pytest.mark.parametrize(
    ("left", "restored"),
    [("", "ababab"), ("aba", "ababab"), ("abab", "ababab"), ("mine", "mineababab")],
)
def test_what_a_crash_or_the_user_has_removed_is_appended_again(log, left, restored):
    collect(3)
    log.write_text(left)
    (journal,) = log.parent.glob("home/lull/outputs/*")
    journal.write_text(journal.read_text() + "\n[3, ")
    for _ in range(2):
        collect(3)
        assert log.read_text() == restored


def test_an_item_that_looked_for_its_own_output_can_be_collected_again(log):
    for _ in range(2):
        collect(1, is_appended=False, missing=["log"])
    assert log.read_text() == "ab"


def test_the_journal_of_an_expired_job_is_deleted(log):
    collect(1)
    (journal,) = log.parent.glob("home/lull/outputs/*")
    os.utime(journal, (0, 0))
    collect(1, "another job")
    assert not journal.exists()


def test_outputs_are_written_even_if_the_journal_cannot_be(log):
    log.with_name("home").touch()
    with pytest.warns(match="would repeat appends"):
        collect(2)
    assert log.read_text() == "abab"
