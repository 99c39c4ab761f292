"""A pool or map without `redundancy=` follows the site in whether its calls are checked."""

import types

import pytest

from lull._options.front_ends import POOL
from lull._options.options import Options
from lull._shipping.session import Session


@pytest.mark.parametrize(
    ("options", "has_strangers", "is_checked"),
    [
        ({}, True, True),
        ({}, False, False),
        ({"redundancy": 1}, True, False),
        ({"redundancy": 2}, False, True),
    ],
)
def test_the_site_decides_unless_the_user_has(options, has_strangers, is_checked):
    gateway = types.SimpleNamespace(reports={"hasStrangers": has_strangers}.get)
    assert Session(Options(POOL, options), gateway).options.files.is_checked == is_checked
