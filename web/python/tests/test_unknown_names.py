import json
import pathlib

import dask
import joblib
import pytest

import lull
from lull._base.unknown_names import nearest_name
from lull._transport.gateway import DefaultSite, current_gateway

CASES = pathlib.Path(__file__).parents[2] / "lib/unknown-names.json"


def test_the_nearest_name_is_the_same_as_in_the_sdk():
    known, nearest = json.loads(CASES.read_text()).values()
    assert {name: nearest_name(name, known) for name in nearest} == nearest


def test_a_misspelt_option_is_refused_with_the_nearest_name():
    with pytest.raises(lull.LullError, match='Did you mean "outputs"'):
        lull.map(abs, [], ouputs=["out"])
    with pytest.raises(lull.LullError, match='Did you mean "redundancy"'):
        lull.Executor(redundency=2)


@pytest.mark.parametrize(
    ("kind", "name", "hint"),
    [
        (lull.Pool, "proceses", 'Did you mean "processes"'),
        (lull.Executor, "max_worker", 'Did you mean "max_workers"'),
        (lull.Executor, "initialiser", 'Did you mean "initializer"'),
        (lull.Pool, "colour", "Known: processes, .*, context, compare, "),
    ],
)
def test_the_parameters_of_a_constructor_are_known_names(kind, name, hint):
    with pytest.raises(lull.LullError, match=hint):
        kind(**{name: 2})


def test_joblib_and_dask_notice_a_misspelt_option(manual):
    warning = 'Unknown option "limts". Did you mean "limits"'
    with pytest.warns(lull.LullWarning, match=warning):
        joblib.Parallel(2, backend="lull", limts={})([])
    with pytest.warns(lull.LullWarning, match=warning):
        dask.delayed([0]).compute(scheduler="lull", limts={})
    with pytest.raises(lull.LullError, match=warning), joblib.parallel_config("lull", limts={}):
        joblib.Parallel(2)([])


def test_a_misspelt_variable_is_refused_only_if_it_would_expose_something(monkeypatch):
    monkeypatch.setattr("os.environ", {"LULL_IDENTTY": "a", "FULL_URL": "b"})
    with pytest.warns(lull.LullWarning, match='Did you mean "LULL_IDENTITY"'):
        current_gateway()
    monkeypatch.setattr("os.environ", {"LULL_ULR": "https://lull.example/#join=0"})
    with pytest.raises(lull.LullError, match='Did you mean "LULL_URL"'):
        current_gateway()


def test_an_invitation_in_a_misspelt_attribute_is_refused(monkeypatch):
    monkeypatch.setattr(lull, "site", DefaultSite("https://lull.example"))
    monkeypatch.setattr(lull, "stie", "https://lull.example/#join=0", raising=False)
    with pytest.raises(lull.LullError, match='Did you mean "site"'):
        current_gateway()
