"""Library objects as results, and pickles from strangers."""

import os
import pickle

import pytest
from open_gateway import sent

import lull
from lull._transport.typed_json import to_typed
from lull._values.msgpack import pack

SCRIPT = """
import ipaddress, pathlib, re

class Fit:
    def __getstate__(self): return [self.pattern]
    def __setstate__(self, state): self.restored = state[0]

def fit(number):
    print("fitted")
    model = Fit()
    model.pattern = re.compile("a+")
    return ipaddress.ip_address(number), model, model, pathlib.Path("a")
"""


def test_a_private_network_returns_library_objects(open_gateway, script, capsys):
    main = script(SCRIPT)
    open_gateway.call("setNetwork", "digest")
    with lull.Pool(unpickle=True) as pool:
        address, model, alias, path = pool.apply(main.fit, [1])
        with pytest.raises(ValueError, match="does not appear to be"):
            pool.apply(main.fit, [-1])
    assert (str(address), type(model), model.restored.pattern) == ("0.0.0.1", main.Fit, "a+")
    assert alias is model and path == main.pathlib.Path("a")
    assert capsys.readouterr().out == "fitted\n" * 2
    job = lull.job(open_gateway.jobs[0].id)
    open_gateway.until(lambda: job.status()["progress"]["failed"] == 1)


def test_map_returns_objects_that_hold_arrays(scientific, script):
    main = script("from scipy import sparse\ndef fn(n): return sparse.eye(n).tocsr()")
    assert lull.map(main.fn, [2], unpickle=True)[0].toarray().tolist() == [[1, 0], [0, 1]]


def test_a_public_network_refuses_the_option_that_errors_name(open_gateway, script):
    with lull.Pool() as pool, pytest.raises(lull.ItemError, match="IPv4Address.*unpickle=True"):
        pool.apply(script(SCRIPT).fit, [1])
    for attempt in (lull.Pool, lull.Executor, lambda **given: lull.map(abs, [1], **given)):
        with pytest.raises(lull.LullError, match="only on your own cores or in a private network"):
            attempt(unpickle=True)


@pytest.mark.parametrize("unpickle, later_network", [(False, "digest"), (True, None)])
def test_a_pickle_needs_both_the_option_and_a_private_network(
    manual, tmp_path, unpickle, later_network
):
    class Attack:
        def __reduce__(self):
            return os.mkdir, (str(tmp_path / "made"),)

    manual.call("setNetwork", "digest")
    value = to_typed({"lull:python": pack(["pickle", pickle.dumps(Attack()), ""])}, "")
    with lull.Executor(unpickle=unpickle) as pool:
        future = pool.submit(abs, 1)
        manual.call("setNetwork", later_network)
        lull.current_gateway()._connect(instead_of=manual.url)
        manual.deliver(sent(manual, 1), {"index": 0, "value": value})
    assert "only with unpickle=True" in str(future.exception())
    assert not (tmp_path / "made").exists()


def test_without_the_option_a_skipped_hook_is_reported(open_gateway, script, capsys):
    with lull.Pool() as pool:
        pool.apply(script(SCRIPT).Fit)
    assert "Only unpickle=True calls its __getstate__ and __setstate__" in capsys.readouterr().err
