"""Compares the result of a call on a donor with the result of the same call on this machine."""

from __future__ import annotations

import cmath
import re
import sys
from typing import Any

from lull._checking.plain_forms import Fields, Omitted, is_array, plain_form, plain_label

# The relative tolerance is wide enough for float32.
_RELATIVE_TOLERANCE, _ABSOLUTE_TOLERANCE = 1e-5, 1e-12
_DECIMAL_OR_WORD = re.compile(r"(-?\d+(?:\.\d*)?e[-+]?\d+|-?\d+\.\d*)|(-?\d+|[^\W\d]+|\S)")
_PLATFORM_IN_TEXT = re.compile(r"(?<= at )0x[\da-fA-F]+|,\s+dtype=u?int(32|64)|(?<=int)(32|64)")


class Comparison:
    """Finds the first difference between a donor's result and this machine's.

    `repeats` are the results of further local runs. Parts in which the local runs differ are not
    compared. The work is bounded by the size of the local result, whatever the donor has sent.
    """

    def __init__(self, remote: object, local: object, *repeats: object) -> None:
        # Holding the values keeps their ids from being reused.
        self._seen: dict[tuple[int, int], object] = {}
        self.omissions: dict[str, str] = {}
        """Maps each reason for not comparing a part to the first such part, such as "result[2]"."""
        self.has_compared = False
        """Whether any part of the result was really compared, not counting None."""
        self.difference = self._walk([remote, local, *repeats], "result")
        """A sentence about the first difference, or "" if the results agree."""

    def _walk(self, values: list[Any], path: str) -> str:
        if (pair := (id(values[0]), id(values[1]))) in self._seen:
            return ""
        remote, local, *repeats = forms = [plain_form(value) for value in values]
        # Only the local side may excuse a part, or a donor could evade the check.
        if type(local) is Omitted or not all(_is_alike(local, one) for one in repeats):
            reason = local.reason if type(local) is Omitted else "it changes from run to run"
            self.omissions.setdefault(reason, path)
            return ""
        keys = _keys_of(local)
        if _is_numeric(remote) and _is_numeric(local):
            self.has_compared = True
            return _array_difference(remote, local, path)
        self.has_compared |= local is not None and not keys
        if keys is None or type(donated := _keys_of(remote)) is not type(keys):
            return "" if _agree(remote, local) else _describe(path, remote, local)
        if type(keys) is range and keys != donated:
            return _describe(f"len({path})", donated.stop, keys.stop)
        if keys != donated:
            key = min(keys ^ donated)
            return f"{path}[{key:.80}] exists only {'here' if key in keys else 'on donors'}."
        self._seen[pair] = values
        for key in () if type(local) is range is type(remote) and local == remote else keys:
            if difference := self._walk([form[key] for form in forms], f"{path}[{key}]"):
                return difference
        return ""


def _keys_of(form: Any) -> Any:
    """Returns the keys or the positions of a container's parts, or None for any other value."""
    if type(form) is range:
        return range(max(0, -((form.start - form.stop) // form.step)))
    if type(form) is list or is_array(form):
        return range(len(form))
    return form.keys() if type(form) is Fields else None


def _is_numeric(form: Any) -> bool:
    return is_array(form) and form.dtype.kind in "biufcmM"


def _is_alike(one: Any, other: Any) -> bool:
    """Whether two plain forms are equal, not counting the values inside containers."""
    if _is_numeric(one) and _is_numeric(other):
        return (one.shape, one.tobytes()) == (other.shape, other.tobytes())
    if (keys := (_keys_of(one), _keys_of(other))) != (None, None):
        return bool(keys[0] == keys[1])
    return bool(one == other or (one != one and other != other))


def _array_difference(remote: Any, local: Any, path: str) -> str:
    numpy = sys.modules["numpy"]
    if remote.shape != local.shape:
        return _describe(f"{path}.shape", remote.shape, local.shape)
    agrees = (remote == local) | ((remote != remote) & (local != local))
    if remote.dtype.kind in "fc" or local.dtype.kind in "fc":
        with numpy.errstate(all="ignore"):
            # An element that should be zero has the rounding error of the largest.
            largest = float(abs(local[numpy.isfinite(local)]).max(initial=0))
            absolute = max(_ABSOLUTE_TOLERANCE, largest * _RELATIVE_TOLERANCE / 10)
            agrees |= numpy.isclose(remote, local, _RELATIVE_TOLERANCE, absolute)
    if agrees.all():
        return ""
    at = numpy.unravel_index(agrees.argmin(), local.shape)
    return _describe(path + "".join(f"[{n}]" for n in at), remote[at].item(), local[at].item())


def _agree(remote: Any, local: Any) -> bool:
    if _is_alike(remote, local):
        return True
    if type(remote) is type(local) is str:
        # A donor's text must not cost much more to split than this machine's.
        there, here = _words_of(remote[: 2 * len(local) + 1000]), _words_of(local)
        agree = (a == b or (type(a) is float and _agree(a, b)) for a, b in zip(there, here))
        return len(remote) <= 2 * len(local) + 1000 and len(there) == len(here) and all(agree)
    kinds = {type(remote), type(local)}
    if kinds == {int} or not kinds <= {int, float, complex}:
        return False
    try:
        return cmath.isclose(
            remote, local, rel_tol=_RELATIVE_TOLERANCE, abs_tol=_ABSOLUTE_TOLERANCE
        )
    except OverflowError:
        return False


def _words_of(text: str) -> list[str | float]:
    found = _DECIMAL_OR_WORD.findall(_PLATFORM_IN_TEXT.sub("", text))
    return [word or float(number) for number, word in found]


def _describe(path: str, remote: object, local: object) -> str:
    there, here = (repr(v) if type(v) is float else plain_label(v, 2) for v in (remote, local))
    return f"{path} is {there:.80} on donors, but {here:.80} here."
