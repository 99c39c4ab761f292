"""Changes NumPy once, after its import. All state is in the interpreter's memory."""

from __future__ import annotations

import sys

from lull_worker.numerics.dtype_tests import adapt_dtype_tests
from lull_worker.numerics.explicit_int32 import separate_int32
from lull_worker.numerics.fast_loops import speed_up_loops
from lull_worker.numerics.int32_data import recognize_int32_data
from lull_worker.numerics.integer_limits import widen_limits
from lull_worker.numerics.libraries import widen_in_libraries
from lull_worker.numerics.native import Native
from lull_worker.numerics.overflow import watch_overflows
from lull_worker.numerics.overflow_reports import OverflowReports
from lull_worker.numerics.products import speed_up_products
from lull_worker.numerics.random_integers import adapt_random_integers
from lull_worker.numerics.raw_integers import watch_raw_integers
from lull_worker.numerics.saturation import watch_saturation
from lull_worker.numerics.wide_indexes import accept_wide_indexes
from lull_worker.numerics.widening import Widening

# Private structures change between releases, so check the positions of fields before raising it.
_KNOWN_RELEASE = "2.4."


def adapt_numpy() -> OverflowReports | None:
    """None if NumPy stays as it is, as another release does, which may be a wheel of the user's."""
    if not getattr(sys.modules["numpy"], "__version__", "").startswith(_KNOWN_RELEASE):
        return None
    native = Native()
    widening = Widening(native)
    speed_up_products(native)
    separate_int32(native)
    watch_overflows(native, widening)
    speed_up_loops(native)
    widening.wrap_operations()
    adapt_random_integers(native)
    accept_wide_indexes(native)
    watch_raw_integers(native)
    watch_saturation(native)
    adapt_dtype_tests(native)
    widen_in_libraries(native)
    recognize_int32_data(native)
    widen_limits(native)
    return widening.reports
