"""Scripts say where their jobs can be watched."""

import itertools

import pytest

import lull
from lull._progress import job_links as _job_links


@pytest.fixture(autouse=True)
def new_process(no_reports_of_earlier_tests, monkeypatch):
    monkeypatch.setattr(_job_links, "_numbers", itertools.count())


def test_only_the_first_jobs_have_a_link(network, capsys):
    ids = [lull.map(abs, [-1]).job.id for _ in range(6)]
    assert capsys.readouterr().err.splitlines() == [
        f'lull: watch the job at http://localhost/jobs/{ids[0]} or control it with "lull open"',
        *(f"lull: watch the job at http://localhost/jobs/{id}" for id in ids[1:3]),
        "lull: further jobs are listed at http://localhost/jobs",
    ]


@pytest.mark.parametrize("options, links", [({}, 2), ({"progress": False}, 0)])
def test_pools_and_detached_jobs_have_one_unless_quiet(open_gateway, capsys, options, links):
    with lull.Pool(**options) as pool:
        assert [pool.apply(abs, [-n]) for n in range(3)] == [0, 1, 2]
    lull.submit(abs, [-1], **options).results(progress=False)
    assert capsys.readouterr().err.count("watch the job at") == links
