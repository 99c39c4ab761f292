"""Scripts for other libraries print the same with one line changed."""

import pathlib
import re
import subprocess
import sys

import pytest

SCRIPTS = pathlib.Path(__file__).parent / "scripts"
POOL = "from concurrent.futures import ProcessPoolExecutor as Executor", "from lull import Executor"
JOBLIB = 'with parallel_config(backend="loky")', 'import lull\nwith parallel_config(backend="lull")'
DASK = 'dask.config.set(scheduler="threads")', 'import lull; dask.config.set(scheduler="lull")'


def run_python(*arguments):
    done = subprocess.run([sys.executable, "-B", *arguments], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done


@pytest.fixture
def compare(open_gateway, tmp_path):
    def run(name, before, after):
        source, path = (SCRIPTS / name).read_text(), tmp_path / name
        assert source.count(before) == 1
        path.write_text(source)
        expected = run_python(path).stdout
        path.write_text(source.replace(before, after))
        changed = run_python(path)
        usual = re.compile(
            "default integer|watch the job at|further jobs are listed"
            "|donors run the site's|from your Python environment"
        )
        notices = [line for line in changed.stderr.splitlines() if not usual.search(line)]
        assert (changed.stdout, notices) == (expected, [])
        assert all(job.ended_by for job in open_gateway.jobs)

    return run


def test_process_pool(compare):
    compare("process_pool.py", *POOL)


def test_multiprocessing_pool(compare):
    compare("multiprocessing_pool.py", "from multiprocessing import Pool", "from lull import Pool")


def test_numpy_arrays(compare, scientific_gateway):
    compare("numpy_arrays.py", *POOL)


@pytest.mark.soak_only
def test_scientific_libraries(compare, scientific_gateway):
    compare("scientific.py", "from multiprocessing import Pool", "from lull import Pool")


def test_joblib(compare, open_gateway):
    compare("joblib_loops.py", *JOBLIB)
    assert not any("import joblib" in job.spec["code"] for job in open_gateway.jobs)


def test_dask(compare, open_gateway):
    compare("dask_graphs.py", *DASK)
    assert len(open_gateway.jobs) == 1
    assert not any("import dask" in job.spec["code"] for job in open_gateway.jobs)


def test_lull_may_be_imported_first_and_loads_neither_library(open_gateway):
    check = """if True:
        import sys, lull
        assert not {"joblib", "dask", "numpy"} & sys.modules.keys()
        import joblib, dask, importlib.resources
        joblib.parallel_config(backend="lull")
        dask.base.get_scheduler(scheduler="lull")
        assert importlib.resources.files("joblib").joinpath("parallel.py").is_file()
    """
    run_python("-c", check)
