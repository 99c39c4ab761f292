"""Ordinary functions pass a check by two donors. One runs cold, and the other after it, warm."""

import math
import zipfile

import pytest
from front_ends import FRONT_ENDS, lull_map, pool

import lull

ORDINARY = """
    import datetime, functools, os, random, tempfile, time, uuid, zipfile
    @functools.cache
    def settings():
        print("loading")
        return os.path.exists("settings.ini"), os.environ.get("LULL_TEST_UNSET")
    def work(n):
        started, precisely = time.time(), time.perf_counter()
        settings()
        tempfile.TemporaryFile().close()
        print("call", n, object(), time.time() - started, time.perf_counter() - precisely)
        return random.random(), str(uuid.uuid4()), started, {"a", "b", str(n)}
    def fail(n):
        raise KeyError(n)
    def archive(n):
        with open(f"out/{n}.txt", "w") as file:
            file.write(str(n))
        with zipfile.ZipFile(f"out/{n}.zip", "w") as zipped:
            zipped.write(file.name)
    def timed(n):
        started = time.time()
        return sum(range(100_000)), time.time() - started, time.time() - started
    def timed_by_dates(n):
        started = datetime.datetime.now()
        return [(sum(range(100_000)), datetime.datetime.now() - started) for _ in range(4)]
    def timed_by_helper(n):
        now = lambda: time.time_ns()
        return [-now() + sum(range(100_000)) + now() for _ in range(4)]
    def timed_by_library(n):
        library = {"time": time}
        source = "def measure(): t = time.time(); sum(range(100_000)); return time.time() - t"
        exec(compile(source, "/lib/python3/site-packages/stopwatch.py", "exec"), library)
        return [library["measure"]() for _ in range(4)]
"""
VALIDATION = """
    def validate(n):
        from sklearn import dummy, model_selection
        return model_selection.cross_validate(dummy.DummyRegressor(), [[0]] * 4, range(4), cv=2)
"""


@pytest.mark.parametrize("front_end", FRONT_ENDS)
def test_random_numbers_prints_and_caches_pass(front_end, open_gateway, script, capsys):
    main = script(ORDINARY)
    with front_end(redundancy=2) as map:
        results = map(main.work, [0, 1, 2])
    assert len({value for result in results for value in result[:2]}) == 6
    assert capsys.readouterr().out.count("call") == (0 if front_end is lull_map else 3)


def test_exceptions_and_the_dates_of_files_pass(open_gateway, script, tmp_path):
    main = script(ORDINARY)
    (tmp_path / "out").mkdir()
    with pool(redundancy=2, outputs=["out"]) as map:
        map(main.archive, [7])
        with pytest.raises(KeyError):
            map(main.fail, [0])
    with zipfile.ZipFile(tmp_path / "out/7.zip") as zipped:
        assert zipped.read("out/7.txt") == b"7"


@pytest.mark.parametrize("name", ["timed", "timed_by_dates", "timed_by_helper", "timed_by_library"])
def test_a_measured_duration_is_refused_and_not_falsified(open_gateway, script, name):
    main = script(ORDINARY)
    with pool(redundancy=2) as map, pytest.raises(lull.ItemError, match=r"duration.*redundancy=1"):
        map(getattr(main, name), [0])


@pytest.mark.soak_only
def test_scikit_learn_passes_without_made_up_timings(scientific_gateway, script):
    main = script(VALIDATION)
    with pool(redundancy=2) as map:
        [result] = map(main.validate, [0])
    assert list(result["test_score"]) == [-16, -16]
    assert all(math.isnan(one) for one in [*result["fit_time"], *result["score_time"]])
