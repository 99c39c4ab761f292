"""Runs CPython's tests of its process pools: cpython_suite.py report method pattern

The report is JSON. test_cpython_suites.py runs this with `python -m lull`, and without.
"""

import collections
import concurrent.futures.process
import faulthandler
import json
import multiprocessing.pool
import pathlib
import re
import sys
import unittest

TEST_SECONDS_MAX = 60


class Result(unittest.TestResult):
    def startTest(self, test):
        super().startTest(test)
        faulthandler.dump_traceback_later(TEST_SECONDS_MAX, exit=True, file=sys.__stderr__)


def cases_in(suite):
    for one in suite:
        yield from cases_in(one) if isinstance(one, unittest.TestSuite) else [one]


def pool_tests(method):
    names = [f"test.test_multiprocessing_{method}", "test.test_concurrent_futures"]
    loader = unittest.TestLoader()
    cases = [*cases_in(loader.loadTestsFromNames(names))]
    assert not loader.errors, loader.errors
    classes = re.compile(rf"With\w+TestPool|ProcessPool{method.title()}(?!server)")
    return [case for case in cases if classes.match(type(case).__name__)]


def count_instances(standard, counts):
    initialize = standard.__init__

    def counted(self, *args, **kwargs):
        if any(cls.__module__.partition(".")[0] == "lull" for cls in type(self).__mro__):
            counts[f"Lull's {standard.__name__}"] += 1
        elif type(self) is standard:
            counts[standard.__name__] += 1
        initialize(self, *args, **kwargs)

    standard.__init__ = counted


def main(report, method, pattern):
    pools, result = collections.Counter(), Result()
    for standard in (multiprocessing.pool.Pool, concurrent.futures.ProcessPoolExecutor):
        count_instances(standard, pools)
    cases = [case for case in pool_tests(method) if re.search(pattern, case.id())]
    unittest.TestSuite(cases).run(result)
    faulthandler.cancel_dump_traceback_later()
    # The failure of a subtest counts as that of its test.
    problems = result.errors + result.failures
    failures = {getattr(case, "test_case", case).id(): text for case, text in problems}
    passed = result.testsRun - len(result.skipped) - len(failures)
    summary = {"passed": passed, "failures": failures, "pools": pools}
    pathlib.Path(report).write_text(json.dumps(summary))


if __name__ == "__main__":
    main(*sys.argv[1:])
