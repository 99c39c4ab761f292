"""Changes NumPy once, after its import. All state is in the interpreter's memory."""

from __future__ import annotations

import sys

from lull_worker.numerics.dtype_tests import adapt_dtype_tests
from lull_worker.numerics.explicit_int32 import separate_int32
from lull_worker.numerics.former_pandas import adapt_pandas_as_formerly
from lull_worker.numerics.int32_data import recognize_int32_data
from lull_worker.numerics.integer_limits import DefaultLimit, widen_limits
from lull_worker.numerics.libraries import adapt_when_imported, widen_in_libraries
from lull_worker.numerics.native import Native
from lull_worker.numerics.overflow import watch_overflows
from lull_worker.numerics.overflow_reports import OverflowReports
from lull_worker.numerics.products import speed_up_products
from lull_worker.numerics.random_integers import adapt_random_integers
from lull_worker.numerics.raw_integers import watch_raw_integers
from lull_worker.numerics.saturation import watch_saturation
from lull_worker.numerics.wide_indexes import accept_wide_indexes
from lull_worker.numerics.widening import Widening

# Private structures change between releases, so check native.py and overflow.py before raising it.
_KNOWN_RELEASE = "2.4."
# A job carries its wheels, and sites began to serve this one when donors began to check integers.
_FIRST_CHECKED = "2.4.3"


def adapt_numpy(former_rules: str | None) -> OverflowReports | None:
    """None if NumPy stays as it is, as another release does, which may be a wheel of the user's.

    A job from before an upgrade must keep its answers. `former_rules` says whether its manifest
    suggests that it began "checked" or "unchecked". If its wheel disagrees, an overflow fails.
    "narrow-copies" differs from today's rules only in the copies of a returned limit.
    """
    if former_rules == "narrow-copies":
        DefaultLimit.tracks_copies, former_rules = False, None
    version = getattr(sys.modules["numpy"], "__version__", "")
    wheel_rules = "checked" if version == _FIRST_CHECKED else "unchecked"
    if not version.startswith(_KNOWN_RELEASE) or former_rules == wheel_rules == "unchecked":
        return None
    native = Native()
    widening = Widening(native, refuses_overflows=former_rules not in (None, wheel_rules))
    speed_up_products(native)
    separate_int32(native)
    watch_overflows(native, widening)
    widening.wrap_operations()
    adapt_random_integers(native)
    accept_wide_indexes(native)
    watch_raw_integers(native)
    watch_saturation(native)
    adapt_dtype_tests(native)
    widen_in_libraries(native, is_former=bool(former_rules))
    if former_rules:
        adapt_when_imported("pandas", adapt_pandas_as_formerly, native.numpy)
    else:
        recognize_int32_data(native)
        widen_limits(native)
    return widening.reports
