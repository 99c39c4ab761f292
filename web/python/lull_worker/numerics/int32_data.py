"""Makes data whose dtype is spelt "i4", as in records and files, an explicit int32.

The default integer spells itself "|i4" instead, which means the same to every other NumPy. So it
is still the default after a round trip through a pickle or `dtype.descr`.
"""

from __future__ import annotations

import functools
import re
from typing import Any, Callable

from lull_worker.numerics.arguments import Parameter
from lull_worker.numerics.explicit_int32 import divert_dtypes
from lull_worker.numerics.native import Native

_DEFAULT_CODE = "|i4"
# Also in a list such as "f8,(2,)<i4".
_INT32_CODE = re.compile(r"(?<!\|)i4\b")
# In CPython's `PyTypeObject`.
_TYPE_CALL = 16


def recognize_int32_data(native: Native) -> None:
    numpy = native.numpy
    dtype, default = numpy.dtype, numpy.dtypes.LongDType

    def call(cls: Any, spec: Any, /, *args: Any, **kwargs: Any) -> Any:
        return type.__call__(cls, _respelt(spec) if cls is dtype else spec, *args, **kwargs)

    def reducing(original: Any) -> Callable[..., Any]:
        def reduce(instance: Any) -> Any:
            make, (_, *options), state = original(instance)
            return make, (_DEFAULT_CODE, *options), state

        return reduce

    native.set_attribute(type(dtype), "__call__", call)
    metaclass = native.words(id(type(dtype)))
    native.slot("CallType").value = metaclass[_TYPE_CALL]
    native.slot("CallInPython").value = native.slot_for_method(_TYPE_CALL, "__call__")
    metaclass[_TYPE_CALL] = native.function("callDtype")
    native.wrap_method(default, "__reduce__", reducing)
    code = property(lambda instance: _DEFAULT_CODE if instance.isnative else ">i4")
    native.set_attribute(default, "str", code)
    native.slot("ArrayType").value = id(numpy.ndarray)
    for name in ("asanyarray", "asfortranarray", "empty_like", "fromstring"):
        divert_dtypes(native, getattr(native.core, name), Parameter(1, "dtype"))
    _save_in_64_bits(numpy)


def _respelt(spec: Any) -> Any:
    """With C's `int` for each "i4". The names of fields stay as they are."""
    if type(spec) is str:
        return _INT32_CODE.sub("i", spec) if "i4" in spec else spec
    if type(spec) is tuple and spec:
        return (_respelt(spec[0]), *spec[1:])
    if type(spec) is list:
        return [(one[0], *_respelt(one[1:])) if type(one) is tuple and one else one for one in spec]
    if type(spec) is dict and "formats" in spec:
        return {**spec, "formats": [_respelt(one) for one in spec["formats"]]}
    if type(spec) is dict:
        return {name: _respelt(field) for name, field in spec.items()}
    return spec


def _save_in_64_bits(numpy: Any) -> None:
    """The caller would read an int32."""
    original = numpy.lib.format.write_array

    @functools.wraps(original)
    def write_array(fp: Any, array: Any, *args: Any, **kwargs: Any) -> None:
        original(fp, array.astype("q") if array.dtype.char == "l" else array, *args, **kwargs)

    numpy.lib.format.write_array = write_array
