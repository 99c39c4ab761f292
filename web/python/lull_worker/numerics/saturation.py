"""Reports NumPy's functions that silently limit their results to the default integer."""

from __future__ import annotations

import functools
from typing import Any, Callable

from lull_worker.notices import log_difference
from lull_worker.numerics.arguments import Parameter
from lull_worker.numerics.native import Native, Wrap

_GENERATOR_REMEDY = "Use np.random.default_rng(), which draws int64."
_ZIPF_NOTICE = f"Lull: zipf() skips numbers that exceed 32 bits on donors. {_GENERATOR_REMEDY}"
# From here on, fewer than one draw in a billion exceeds 32 bits.
_ZIPF_SAFE_EXPONENT = 2


def watch_saturation(native: Native) -> None:
    numpy = native.numpy

    def checking(remedy: str) -> Wrap:
        def wrap(original: Any) -> Callable[..., Any]:
            def call(*args: Any, **kwargs: Any) -> Any:
                result = original(*args, **kwargs)
                if _is_saturated(numpy.asarray(result)):
                    raise OverflowError(
                        f"A result of {original.__name__}() does not fit in NumPy's default "
                        f"integer, which has 32 bits on donors. {remedy}"
                    )
                return result

            return call

        return wrap

    def noting_zipf(original: Any) -> Callable[..., Any]:
        def zipf(*args: Any, **kwargs: Any) -> Any:
            result = original(*args, **kwargs)
            if numpy.less(Parameter(1, "a").value_in(args, kwargs), _ZIPF_SAFE_EXPONENT).any():
                log_difference(_ZIPF_NOTICE)
            return result

        return zipf

    for name in ("geometric", "negative_binomial"):
        native.wrap_random(name, checking(_GENERATOR_REMEDY))
    native.wrap_random("zipf", noting_zipf)
    parse = checking("Use dtype=np.int64.")(numpy.fromstring)
    vars(numpy)["fromstring"] = functools.wraps(numpy.fromstring)(parse)


def _is_saturated(values: Any) -> bool:
    return values.dtype.char == "l" and bool(((values == 2**31 - 1) | (values == -(2**31))).any())
