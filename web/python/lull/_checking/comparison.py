"""Compares the result of a call on a donor with the result of the same call on this machine."""

from __future__ import annotations

import cmath
import numbers
import re
import sys
from typing import Any, NamedTuple

from lull._checking.snapshots import (
    TOO_LARGE,
    Omitted,
    is_numeric_array,
    plain_form,
    snapshot,
    snapshot_label,
)

_DECIMAL_OR_WORD = re.compile(r"(-?\d+(?:\.\d*)?e[-+]?\d+|-?\d+\.\d*)|(-?\d+|[^\W\d]+|\S)")
_PLATFORM_IN_TEXT = re.compile(r"0x[\da-fA-F]+|,\s+dtype=u?int(32|64)|(?<=int)(32|64)")


class Tolerance(NamedTuple):
    """The rules for how far a donor's result may differ from this machine's."""

    relative: float
    absolute: float
    is_lenient: bool
    """Whether to skip very large parts of a result, and allow for harmless differences.

    An example of a harmless difference is a memory address in a string.
    """
    ignores_order: bool = True
    """Whether the same elements in a different order are accepted, if `is_lenient` is set."""
    omits_blobs: bool = True
    """Whether bytes and long strings are left out of the comparison, if `is_lenient` is set."""


# Both tolerances are wide enough for float32, and LENIENT for solvers that stop one step sooner.
THOROUGH = Tolerance(1e-5, 1e-12, is_lenient=False)
LENIENT = Tolerance(1e-4, 1e-7, is_lenient=True)
# This tolerance is used where a false alarm only keeps calls on this machine.
ORDERED = Tolerance(1e-5, 1e-12, is_lenient=True, ignores_order=False, omits_blobs=False)


class Comparison:
    """Finds the first difference between a donor's result and this machine's.

    `again` is the result of a second local run. Parts in which the two local runs differ are not
    compared.
    """

    def __init__(
        self, remote: object, local: object, again: object = ..., tolerance: Tolerance = LENIENT
    ):
        self._tolerance = tolerance
        # Holding the values keeps their ids from being reused.
        self._seen: dict[tuple[int, int], object] = {}
        values = [remote, local, local if again is ... else again]
        self.omissions: dict[str, str] = {}
        """Maps each reason for not comparing part of a result to the first part it applied to.

        A part is given by its path, such as "result[2]".
        """
        self.has_compared = False
        """Whether any part of the result was really compared, not counting None."""
        if tolerance.is_lenient:
            values = [snapshot(one, omits_blobs=tolerance.omits_blobs) for one in values]
        self.difference = self._walk(values)
        """A sentence about the first difference, or None if the results agree."""

    def _walk(self, values: list[Any], path: str = "result") -> str | None:
        if (pair := (id(values[0]), id(values[1]))) in self._seen:
            return None
        are_arrays = self._tolerance.is_lenient and all(is_numeric_array(v) for v in values)
        remote, local, again = forms = values if are_arrays else [plain_form(v) for v in values]
        omission = next((form.reason for form in forms if type(form) is Omitted), None)
        if omission or not _is_alike(local, again):
            self.omissions.setdefault(omission or "it changes from run to run", path)
            return None
        self.has_compared |= local is not None and not (type(local) in (dict, list) and local)
        if are_arrays:
            difference = self._array_difference(remote, local, path)
        elif type(local) in (dict, list) and _is_alike(remote, local):
            self._seen[pair] = values
            for key in local if type(local) is dict else range(len(local)):
                if difference := self._walk([form[key] for form in forms], f"{path}[{key!r}]"):
                    break
            else:
                return None
        elif type(remote) is type(local) is list:
            return _describe(f"len({path})", len(remote), len(local))
        else:
            difference = None if self._agree(remote, local) else _describe(path, remote, local)
        may_ignore = self._tolerance.is_lenient and self._tolerance.ignores_order
        if difference and may_ignore and (reason := self._why_harmless(remote, local)):
            self.omissions.setdefault(reason, path)
            return None
        return difference

    def _why_harmless(self, remote: Any, local: Any) -> str | None:
        """Returns why a donor's value may differ harmlessly from the local one, or else None.

        The usual reason is that both have the same elements in a different order.
        """
        kind = type(local) if type(local) is type(remote) else None
        # Sets, ties and the files of a folder come in another order on donors.
        is_reordered = False
        if kind is str:
            words = (sorted(_words_of(text), key=snapshot_label) for text in (remote, local))
            is_reordered = self._all_agree(*words)
        elif kind is list:
            there, here = (sorted(snapshot_label(part) for part in v) for v in (remote, local))
            is_cut_short = type(local[-1]) is Omitted and local[-1] == TOO_LARGE
            if is_cut_short and type(local[0]) not in (int, float):
                return "it differs, but is too large to rule out another order"
            is_reordered = there == here
        elif is_numeric_array(local) and remote.shape == local.shape:
            there, here = (sys.modules["numpy"].sort(v, None) for v in (remote, local))
            is_reordered = self._array_difference(there, here, "") is None
        return "it has another order on donors" if is_reordered else None

    def _array_difference(self, remote: Any, local: Any, path: str) -> str | None:
        numpy, (relative, absolute, *_) = sys.modules["numpy"], self._tolerance
        if remote.shape != local.shape:
            return _describe(f"{path}.shape", remote.shape, local.shape)
        agrees = remote == local
        if remote.dtype.kind in "fc" or local.dtype.kind in "fc":
            with numpy.errstate(all="ignore"):
                # An element that should be zero has the rounding error of the largest.
                error = float(abs(local[numpy.isfinite(local)]).max(initial=0)) * relative / 10
                agrees = numpy.isclose(remote, local, relative, max(absolute, error), True)
        if agrees.all():
            return None
        at = numpy.unravel_index(agrees.argmin(), local.shape)
        return _describe(path + "".join(f"[{n}]" for n in at), remote[at].item(), local[at].item())

    def _agree(self, remote: Any, local: Any) -> bool:
        pair, (relative, absolute, is_lenient, *_) = (remote, local), self._tolerance
        if _is_alike(*pair):
            return True
        if is_lenient and type(remote) is type(local) is str:
            # A donor's text must not cost much more to split than this machine's.
            is_bounded = len(remote) <= 2 * len(local) + 1000
            return is_bounded and self._all_agree(_words_of(remote), _words_of(local))
        try:
            return (
                any(isinstance(v, (float, complex)) for v in pair)
                and all(isinstance(v, numbers.Complex) for v in pair)
                and cmath.isclose(*pair, rel_tol=relative, abs_tol=absolute)
            )
        except OverflowError:
            return False

    def _all_agree(self, remote: list[Any], local: list[Any]) -> bool:
        agree = (a == b or (type(a) is float and self._agree(a, b)) for a, b in zip(remote, local))
        return len(remote) == len(local) and all(agree)


def _is_alike(one: Any, other: Any) -> bool:
    """Whether two values are equal at the top level.

    Lists need only have the same length, and dictionaries the same keys.
    """
    if type(one) is type(other) is dict:
        return bool(one.keys() == other.keys())
    if type(one) is type(other) is list:
        return len(one) == len(other)
    if is_numeric_array(one):
        return (one.shape, one.tobytes()) == (other.shape, other.tobytes())
    return one is other or (one == other) is True or all((v != v) is True for v in (one, other))


def _words_of(text: str) -> list[str | float]:
    found = _DECIMAL_OR_WORD.findall(_PLATFORM_IN_TEXT.sub("", text))
    return [word or float(number) for number, word in found]


def _describe(path: str, remote: object, local: object) -> str:
    # Python refuses to print a huge integer in decimal.
    there, here = (snapshot_label(v) if type(v) is int else repr(v) for v in (remote, local))
    return f"{path} is {there:.80} on donors, but {here:.80} here."
