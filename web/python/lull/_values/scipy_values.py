"""Encodes and rebuilds NumPy and SciPy polynomials, interpolators and distributions as results.

Each is rebuilt by its public constructor, which checks the numbers that compiled code will trust.
"""

from __future__ import annotations

import importlib
import math
import re
import sys
from typing import Any

from lull._values.budget import Budget
from lull._values.numpy_values import PLAIN_ARRAY
from lull._values.registry import Reduced, register
from lull._values.shapes import TUPLE, Elements, Entries, NoneType

_POLYNOMIAL = re.compile("Polynomial|Chebyshev|Legendre|Laguerre|HermiteE?")
_PIECEWISE = re.compile("[BP]Poly|Cubic(Hermite)?Spline|(Pchip|Akima1D)Interpolator")
_FITPACK_SPLINE = re.compile("(Interpolated|LSQ)?UnivariateSpline")
_SPLINE_DEGREE_MAX = 5
# A constructor takes about as long as copying this many bytes. The cost of each number allows for a
# few copies as a complex number.
_CONSTRUCTOR_COST, _DISTRIBUTION_COST, _NUMBER_COST = 2**12, 2**17, 64


def reduce_function_object(value: Any) -> Reduced | None:
    library, name = str(type(value).__module__).partition(".")[0], type(value).__name__
    if library == "numpy" and name == "poly1d":
        return "numpy.poly1d", value.coeffs, value.variable
    if library == "numpy" and _POLYNOMIAL.fullmatch(name):
        return "numpy.polynomial", name, value.coef, value.domain, value.window, value.symbol
    if library != "scipy":
        return None
    if _PIECEWISE.fullmatch(name):
        return "scipy.PPoly", name, value.c, value.x, value.extrapolate, int(value.axis)
    if name == "BSpline":
        return "scipy.BSpline", value.t, value.c, int(value.k), value.extrapolate, int(value.axis)
    if _FITPACK_SPLINE.fullmatch(name):
        knots, coefficients, degree = value._eval_args
        parts = knots, coefficients, int(degree), int(value.ext), value.get_residual()
        return "scipy.UnivariateSpline", name, *parts
    if name == "interp1d":
        kind = int(value._spline.k) if value._kind == "spline" else value._kind
        fill = None if value._extrapolate else _fill_arrays(value.fill_value)
        return "scipy.interp1d", value.x, value.y, kind, value.axis, bool(value.bounds_error), fill
    if name == "gaussian_kde":
        factor = float(value.factor) if "covariance_factor" in vars(value) else None
        return "scipy.gaussian_kde", value.dataset, value.weights, factor
    if name == "LbfgsInvHessProduct":
        return "scipy.LbfgsInvHessProduct", value.sk, value.yk
    if name in ("rv_continuous_frozen", "rv_discrete_frozen"):
        return _reduce_distribution(value)
    return None


def _fill_arrays(fill: Any) -> Any:
    asarray = sys.modules["numpy"].asarray
    return tuple(asarray(side) for side in fill) if type(fill) is tuple else asarray(fill)


def _reduce_distribution(frozen: Any) -> Reduced | None:
    numpy, family = sys.modules["numpy"], frozen.dist
    public: Any = vars(sys.modules["scipy.stats"]).get(family.name)
    if type(public) is not type(family):
        return None

    def parameter(value: Any) -> Any:
        return value if numpy.isscalar(value) else numpy.asarray(value)

    arguments = tuple(parameter(value) for value in frozen.args)
    keywords = {name: parameter(value) for name, value in frozen.kwds.items()}
    generator = None if frozen.random_state is numpy.random.mtrand._rand else frozen.random_state
    return "scipy.distribution", family.name, arguments, keywords, generator


def _public(module: str, name: str) -> Any:
    return getattr(importlib.import_module(module), name)


def _build_polynomial(name: str, coefficients: Any, domain: Any, window: Any, symbol: str) -> Any:
    # NumPy has had symbols since 1.24.
    options = {} if symbol == "x" else {"symbol": symbol}
    return _public("numpy.polynomial", name)(coefficients, domain, window, **options)


def _build_piecewise(name: str, c: Any, x: Any, extrapolate: Any, axis: int) -> Any:
    """Builds a piecewise polynomial, such as a CubicSpline, from its stored coefficients.

    SciPy stores `c` in the layout for axis 0 whatever `axis` is, so it is validated that way.
    """
    checked = _public("scipy.interpolate", "PPoly")(c, x)
    axis = range(c.ndim - 1)[axis]
    return _public("scipy.interpolate", name).construct_fast(
        checked.c, checked.x, extrapolate, axis
    )


def _build_b_spline(t: Any, c: Any, degree: int, extrapolate: Any, axis: int) -> Any:
    checked = _public("scipy.interpolate", "BSpline")(t, c, degree)
    return checked.construct_fast(checked.t, checked.c, degree, extrapolate, range(c.ndim)[axis])


def _build_fitpack_spline(name: str, t: Any, c: Any, degree: int, ext: int, residual: Any) -> Any:
    """Builds a UnivariateSpline, or a subclass, from its knots and coefficients.

    The work arrays of the original fit are left out, since FITPACK would trust them in another fit.
    """
    checked = _public("scipy.interpolate", "BSpline")(t, c, degree)
    if c.shape != t.shape or not 1 <= degree <= _SPLINE_DEGREE_MAX or ext not in range(4):
        raise ValueError("malformed spline")
    spline = _public("scipy.interpolate", name)._from_tck((checked.t, checked.c, degree), ext)
    spline._data = (*spline._data[:10], residual, *spline._data[11:])
    return spline


def _build_interp1d(x: Any, y: Any, kind: Any, axis: int, raises: bool, fill: Any) -> Any:
    if type(kind) is int and kind > _SPLINE_DEGREE_MAX:
        raise ValueError("the degree of the spline is too high")
    options = {"bounds_error": raises, "fill_value": "extrapolate" if fill is None else fill}
    return _public("scipy.interpolate", "interp1d")(x, y, kind, axis, assume_sorted=True, **options)


def _build_distribution(name: str, arguments: Any, keywords: Any, generator: Any) -> Any:
    stats = importlib.import_module("scipy.stats")
    family = vars(stats).get(name)
    if not isinstance(family, (stats.rv_continuous, stats.rv_discrete)):
        raise ValueError("unknown distribution")
    frozen = family(*arguments, **keywords)
    frozen.random_state = generator
    return frozen


def _extent(array: Any) -> int:
    """Returns an array's size, with empty axes taken as 1, as an estimate of its cost to use."""
    if array.dtype.kind not in "biufc":
        raise ValueError("expected numbers")
    # Even an empty array can be costly, because it may be broadcast along its other axes.
    return math.prod(side or 1 for side in array.shape)


def _charge_numbers(budget: Budget, *parts: Any) -> None:
    budget.spend(_CONSTRUCTOR_COST)
    for part in parts:
        if type(part) is tuple:
            _charge_numbers(budget, *part)
        elif hasattr(part, "dtype"):
            budget.spend(_NUMBER_COST * _extent(part))


def _charge_density(budget: Budget, points: Any, weights: Any, _factor: Any) -> None:
    _charge_numbers(budget, points, weights)
    # This covers computing the covariance of the points.
    budget.spend(len(points) * _extent(points))


def _charge_distribution(budget: Budget, _name: str, arguments: Any, keywords: Any, _: Any) -> None:
    array_parts = [part for part in (*arguments, *keywords.values()) if hasattr(part, "dtype")]
    budget.spend(_DISTRIBUTION_COST)
    _charge_numbers(budget, *array_parts)
    if array_parts:
        shape = sys.modules["numpy"].broadcast_shapes(*(part.shape for part in array_parts))
        budget.spend(_NUMBER_COST * math.prod(side or 1 for side in shape))


def register_function_objects() -> None:
    array, extrapolation = PLAIN_ARRAY, (bool, re.compile("periodic"))

    def add(tag: str, builder: Any, *shapes: Any, charge: Any = _charge_numbers) -> None:
        register(tag, builder, *shapes, charge=charge)

    add("numpy.poly1d", lambda c, name: _public("numpy", "poly1d")(c, variable=name), array, str)
    add("numpy.polynomial", _build_polynomial, _POLYNOMIAL, array, array, array, str)
    add("scipy.PPoly", _build_piecewise, _PIECEWISE, array, array, extrapolation, int)
    add("scipy.BSpline", _build_b_spline, array, array, int, extrapolation, int)
    fit = _FITPACK_SPLINE, array, array, int, int, (float, "numpy.scalar", NoneType)
    add("scipy.UnivariateSpline", _build_fitpack_spline, *fit)
    fill = array, Elements(TUPLE, array), NoneType
    add("scipy.interp1d", _build_interp1d, array, array, (int, str), int, bool, fill)
    add(
        "scipy.gaussian_kde",
        lambda at, weights, factor: _public("scipy.stats", "gaussian_kde")(at, factor, weights),
        *(array, array, (float, NoneType)),
        charge=_charge_density,
    )
    add(
        "scipy.LbfgsInvHessProduct",
        lambda *both: _public("scipy.optimize", "LbfgsInvHessProduct")(*both),
        *(array, array),
    )
    parameter = int, float, "numpy.scalar", array
    generator = "numpy.Generator", "numpy.RandomState", NoneType
    frozen = str, Elements(TUPLE, parameter), Entries(str, parameter), generator
    add("scipy.distribution", _build_distribution, *frozen, charge=_charge_distribution)
