"""Objects of SciPy, pandas and scikit-learn as arguments and results."""

import sys

import joblib
import numpy as np
import pytest
import sklearn.utils
from joblib.externals.loky import get_reusable_executor
from library_cases import AT, GRID, N_JOBS, POINTS, RESULTS, X, Y, arguments, call_pair
from scipy import spatial
from sklearn import linear_model, neighbors

import lull
from lull._base.errors import notify_once
from lull._shipping.narrowed_state import set_compiled_state
from lull._shipping.pickler import JobPickler
from lull._values.data_objects import _ESTIMATORS


def assert_close(got, expected, name):
    assert not isinstance(got, Exception), f"{name}: {got} {got.__cause__}"
    np.testing.assert_allclose(got, expected, rtol=1e-6, atol=1e-9, err_msg=name)


def assert_arguments_work(cases):
    answers = lull.map(call_pair, list(cases.values()), return_exceptions=True)
    for (name, case), answer in zip(cases.items(), answers):
        assert_close(answer, call_pair(case), name)


def assert_results_return(names):
    values = lull.map(lambda make: make(), [RESULTS[n][0] for n in names], return_exceptions=True)
    for name, value in zip(names, values):
        make, read = RESULTS[name]
        assert type(value) is type(make()), f"{name}: {value}"
        assert_close(read(value), read(make()), name)


@pytest.mark.soak_only
def test_a_captured_tree_finds_the_same_neighbours_and_a_spline_returns(scientific):
    tree, (make, read) = spatial.KDTree(GRID), RESULTS["CubicSpline"]
    [(found, spline)] = lull.map(lambda at: (tree.query(at, 2), make()), [GRID + 0.5])
    assert_close(found, tree.query(GRID + 0.5, 2), "tree")
    assert_close(read(spline), read(make()), "spline")


@pytest.mark.soak_only
def test_arguments_with_compiled_state(scientific):
    assert_arguments_work(arguments())


@pytest.mark.soak_only
def test_everyday_results(scientific):
    assert_results_return(list(RESULTS))


@pytest.mark.soak_only
@pytest.mark.parametrize("name", N_JOBS)
def test_n_jobs(scientific_gateway, name, capsys):
    notify_once.cache_clear()
    with joblib.parallel_config(backend="lull"):
        got = N_JOBS[name](-1)
    assert_close(got, N_JOBS[name](1), name)
    falls_back = name in ("MultiOutput", "ColumnTransformer", "CalibratedClassifierCV")
    assert ("runs on your own machine" in capsys.readouterr().err) == falls_back
    assert scientific_gateway.jobs or falls_back or name in ("random forest", "pairwise_distances")


@pytest.mark.soak_only
def test_every_named_estimator_returns_and_works(scientific):
    def fit(name):
        cls = dict(sklearn.utils.all_estimators())[name]
        model = cls([("only", linear_model.Ridge())]) if name == "Pipeline" else cls()
        seeded = {"random_state": 0} if "random_state" in model.get_params() else {}
        return model.set_params(**seeded).fit(*[Y] if name == "LabelEncoder" else [abs(X), Y])

    def use(model):
        method = getattr(model, "predict", None) or model.transform
        return method(Y if type(model).__name__ == "LabelEncoder" else abs(X))

    for name, model in zip(_ESTIMATORS, lull.map(fit, list(_ESTIMATORS), return_exceptions=True)):
        assert type(model).__name__ == name, model
        np.testing.assert_allclose(use(model), use(fit(name)), atol=1e-3, err_msg=name)


def test_a_job_requires_the_package_of_a_compiled_module():
    job = JobPickler(())
    job.dump([linear_model.PoissonRegressor().fit(AT, [1, 2]), neighbors.BallTree(AT)])
    assert set(job.requirements.libraries) == {"numpy", "sklearn"}


def test_raw_memory_is_refused_with_its_class_and_the_remedy(network):
    class Padded(spatial.cKDTree):
        def __getstate__(self):
            memory, *rest = super().__getstate__()
            return np.append(memory, memory), *rest

    refusal = "is a Padded, whose state is raw memory.*create it in the function"
    with pytest.raises(lull.LullError, match=rf"items\[0\] {refusal}"):
        lull.map(len, [Padded(POINTS)])
    tree = Padded(POINTS)
    with pytest.raises(lull.ItemError, match=f"tree was not sent to donors: it {refusal}"):
        lull.map(lambda at: tree.query(at), [0])


def test_a_donor_narrows_only_the_indexes_that_an_object_refuses():
    class Compiled:
        def __init__(self, size):
            self.size = size

        def __setstate__(self, state):
            if (state[0].itemsize, state[1].itemsize) != (self.size, self.size + 8):
                raise ValueError("Buffer dtype mismatch")

    def restore(size, value):
        set_compiled_state(Compiled(size), (np.array([value], "i8"), np.zeros(1, "i8,f4,f4")))

    restore(8, 2**40)
    restore(4, 1)
    with pytest.raises(lull.LullError, match=r"this Compiled \(an integer does not fit\). Pass"):
        restore(4, 2**40)


LOGGED = """
import ipaddress, sys

def address(number):
    with open("calls.log", "a") as log:
        print(number, file=log)
    return sys.platform, ipaddress.ip_address(number) if number > 1 else number
"""


def test_a_parallel_whose_result_cannot_return_goes_on_locally(open_gateway, script, capsys):
    main = script(LOGGED)
    # joblib reuses its processes, which stay in the working folder of an earlier test.
    get_reusable_executor().shutdown()
    notify_once.cache_clear()
    with joblib.parallel_config(backend="lull", outputs=["calls.log"]):
        results = joblib.Parallel(2)(joblib.delayed(main.address)(n) for n in range(6))
        assert joblib.Parallel(2)([joblib.delayed(main.address)(-1)]) == [("emscripten", -1)]
    assert [int(value) for _, value in results] == [*range(6)]
    assert {platform for platform, _ in results[2:]} == {sys.platform}
    with open("calls.log") as log:
        assert sorted(int(line) for line in log) == [*range(-1, 6)]
    notices = capsys.readouterr().err
    assert notices.count("runs on your own machine") == 1 and "IPv4Address" in notices
