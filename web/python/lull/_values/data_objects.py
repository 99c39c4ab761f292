"""Lets donors return certain SciPy and scikit-learn objects that are safe to rebuild from data."""

# A class may be listed only if its methods pass no attribute to compiled code that trusts it, or if
# this module checks those attributes. For example, `OneHotEncoder` builds a sparse matrix from its
# attributes, and `SVC` and `BallTree` store indexes, so they are not listed. Validation keeps the
# job's functions and classes out of the attributes.

from __future__ import annotations

import importlib
import sys
from typing import Any

from lull._values.budget import Budget
from lull._values.numpy_values import PLAIN_ARRAY, charge_arrays
from lull._values.registry import Reduced, register, require_type
from lull._values.shapes import OPAQUE, Entries, NoneType


def _modules_by_class(library: str, classes: dict[str, str]) -> dict[str, str]:
    return {name: f"{library}.{at}" for at, names in classes.items() for name in names.split()}


_SCIPY_RECORDS = _modules_by_class(
    "scipy",
    {
        "integrate": "OdeSolution",
        "integrate._ivp.base": "ConstantDenseOutput",
        "integrate._ivp.bdf": "BdfDenseOutput",
        "integrate._ivp.lsoda": "LsodaDenseOutput",
        "integrate._ivp.radau": "RadauDenseOutput",
        "integrate._ivp.rk": "RkDenseOutput Dop853DenseOutput",
        "stats._binomtest": "BinomTestResult",
        "stats._hypotests": "CramerVonMisesResult TukeyHSDResult",
        "stats._odds_ratio": "OddsRatioResult",
    },
)
# Before raising this version, review what the estimators below do with their attributes.
_SKLEARN_RELEASE = "1.8"
_ESTIMATORS = _modules_by_class(
    "sklearn",
    {
        "cluster": "KMeans",
        "decomposition": "PCA TruncatedSVD",
        "discriminant_analysis": "LinearDiscriminantAnalysis",
        "dummy": "DummyClassifier DummyRegressor",
        "ensemble": "ExtraTreesClassifier ExtraTreesRegressor RandomForestClassifier "
        "RandomForestRegressor",
        "impute": "SimpleImputer",
        "linear_model": "BayesianRidge ElasticNet ElasticNetCV HuberRegressor Lasso LassoCV "
        "LinearRegression LogisticRegression Ridge RidgeCV",
        "mixture": "GaussianMixture",
        "naive_bayes": "BernoulliNB GaussianNB MultinomialNB",
        "pipeline": "Pipeline",
        "preprocessing": "LabelEncoder MaxAbsScaler MinMaxScaler Normalizer PolynomialFeatures "
        "RobustScaler StandardScaler",
        "svm": "LinearSVC LinearSVR",
        "tree": "DecisionTreeClassifier DecisionTreeRegressor ExtraTreeClassifier "
        "ExtraTreeRegressor",
    },
)
# With other values, a later call would open a donor's path, trust its arrays or start its threads.
_SAFE_SETTINGS: dict[str, Any] = {
    "memory": (None,),
    "warm_start": (False,),
    "precompute": (False, True, "auto"),
    "interaction_only": (False, True),
    "n_jobs": (None, *range(-8, 257)),
    "_n_threads": (1,),
}
_TREE_LEAF = -1


def reduce_data_object(value: Any) -> Reduced | None:
    cls: type = type(value)
    if cls.__name__ in _SCIPY_RECORDS and cls.__module__.startswith("scipy."):
        attributes = {k: None if k == "_xp" else v for k, v in vars(value).items()}
        return "scipy.record", cls.__name__, attributes
    if not (cls.__name__ in _ESTIMATORS and cls.__module__.startswith("sklearn.")):
        return None
    attributes, nodes = dict(vars(value)), None
    if (tree := attributes.pop("tree_", None)) is not None:
        records = tree.__getstate__()["nodes"]
        nodes = {name: records[name] for name in records.dtype.names}
        nodes.update(values=tree.value, n_classes=tree.n_classes)
    return "sklearn.estimator", cls.__name__, _sklearn_release(), attributes, nodes


def _sklearn_release() -> str:
    return ".".join(importlib.import_module("sklearn").__version__.split(".")[:2])


def _with_attributes(module: str, name: str, attributes: dict[str, Any]) -> Any:
    cls = getattr(importlib.import_module(module), name)
    for key in attributes:
        if key.startswith("__") or hasattr(cls, key):
            raise ValueError(f"{name} cannot have its own {key}")
    instance = object.__new__(cls)
    vars(instance).update(attributes)
    return instance


def _build_record(name: str, attributes: dict[str, Any]) -> Any:
    if "_xp" in attributes:
        attributes["_xp"] = importlib.import_module("numpy")
    return _with_attributes(_SCIPY_RECORDS[name], name, attributes)


def _build_estimator(name: str, release: str, attributes: dict[str, Any], nodes: Any) -> Any:
    module = _ESTIMATORS[name]
    if not release == _sklearn_release() == _SKLEARN_RELEASE:
        raise ValueError(
            f"{name} can be returned only if both you and the donors have scikit-learn "
            f"{_SKLEARN_RELEASE}. Install that, or return the estimator's numbers."
        )
    for key, safe in _SAFE_SETTINGS.items():
        value = attributes.get(key, safe[0])
        if type(value) not in (NoneType, bool, int, str) or value not in safe:
            raise ValueError(f"{name} cannot be returned with this value of {key}.")
    if "cluster_centers_" in attributes:
        centres = require_type(attributes["cluster_centers_"], sys.modules["numpy"].ndarray)
        if centres.shape[1:] != (_feature_count(attributes),) or not centres.size:
            raise ValueError("malformed centres")
    if nodes is not None:
        if module != "sklearn.tree":
            raise ValueError("malformed tree")
        attributes["tree_"] = _build_tree(nodes, _feature_count(attributes))
    return _with_attributes(module, name, attributes)


def _feature_count(attributes: dict[str, Any]) -> Any:
    """Returns an estimator's `n_features_in_`, which must be a plain int.

    The estimator checks the width of its input against this number, and from then on trusts it.
    """
    return require_type(attributes["n_features_in_"], int)


def _build_tree(columns: dict[str, Any], feature_count: int) -> Any:
    """Builds a scikit-learn `Tree` from the arrays of its nodes, after validating them.

    Compiled code trusts the child and feature indexes, and allocates memory by the tree's depth.
    """
    numpy, compiled = sys.modules["numpy"], importlib.import_module("sklearn.tree._tree")
    values, classes = columns["values"], columns["n_classes"]
    nodes = numpy.zeros(len(values), compiled.NODE_DTYPE)
    for name in nodes.dtype.names:
        numpy.copyto(nodes[name], columns[name], casting="same_kind")
    is_split = nodes["left_child"] != _TREE_LEAF
    splits, parents = nodes[is_split], numpy.flatnonzero(is_split)
    children = numpy.stack([splits["left_child"], splits["right_child"]])
    if not (
        values.size
        and classes.shape == values.shape[1:2]
        and classes.min() > 0
        and numpy.array_equal(numpy.sort(children, None), numpy.arange(1, len(nodes)))
        and (children > parents).all()
        and (nodes["right_child"][~is_split] == _TREE_LEAF).all()
        and ((splits["feature"] >= 0) & (splits["feature"] < feature_count)).all()
    ):
        raise ValueError("malformed tree")
    tree = compiled.Tree(
        feature_count, classes.astype(numpy.intp, casting="same_kind"), len(classes)
    )
    tree.__setstate__({"max_depth": 0, "node_count": len(nodes), "nodes": nodes, "values": values})
    tree.max_depth = tree.compute_node_depths().max() - 1
    return tree


def _charge_estimator(budget: Budget, _name: str, _release: str, _: Any, nodes: Any) -> None:
    if nodes is not None:
        charge_arrays(budget, *nodes.values())
        # This covers the tree's node records and their copies.
        budget.spend(256 * len(nodes["values"]))


def register_data_objects() -> None:
    attributes, nodes = Entries(str, OPAQUE), (Entries(str, PLAIN_ARRAY), NoneType)
    register("scipy.record", _build_record, str, attributes)
    estimator = str, str, attributes, nodes
    register("sklearn.estimator", _build_estimator, *estimator, charge=_charge_estimator)
