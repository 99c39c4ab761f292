"""A pytest plugin that reports to web/dev/runners/summary.mjs, as step-records.ts does."""

import json
import os

import pytest

RECORDS = os.environ.get("TEST_RECORDS")


def record(**fields: object) -> None:
    if RECORDS is not None:
        with open(RECORDS, "a", encoding="utf-8") as file:
            file.write(json.dumps(fields) + "\n")


def pytest_runtest_protocol(item: pytest.Item) -> None:
    record(worker=str(os.getpid()), task=os.getpid(), file=f"web/python/{item.location[0]}")


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    # The controller gets every worker's reports too.
    if "PYTEST_XDIST_WORKER" not in os.environ and (report.when == "call" or report.failed):
        cause = {"failure": " ".join(report.longreprtext.split())[-600:]} if report.failed else {}
        record(title=f"web/python/{report.nodeid}", ms=round(report.duration * 1000), **cause)
