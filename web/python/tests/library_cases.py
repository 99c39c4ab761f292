"""Everyday uses of library objects. Each must give the same numbers on a donor as here."""

import numpy as np
import pandas as pd
from scipy import integrate, interpolate, optimize, signal, spatial, stats
from sklearn import (
    calibration,
    cluster,
    compose,
    datasets,
    decomposition,
    ensemble,
    feature_selection,
    inspection,
    linear_model,
    manifold,
    metrics,
    model_selection,
    multiclass,
    multioutput,
    neighbors,
    pipeline,
    preprocessing,
    svm,
    tree,
)

X, Y = datasets.make_classification(
    120, 5, n_informative=4, n_redundant=0, n_classes=3, random_state=0
)
T = np.linspace(0, 1, 12)
WAVE = T**2 + np.sin(9 * T)
POINTS = np.random.default_rng(0).random((200, 2))
HEIGHTS, AT = POINTS.sum(1), np.array([[0.5, 0.5], [0.3, 0.6]])
# Its distances tie, so a tree that is built anew would answer with other neighbours.
GRID = np.random.default_rng(0).permutation(np.mgrid[:15, :15].reshape(2, -1).T / 1.0)
Logistic, Scaler = linear_model.LogisticRegression, preprocessing.StandardScaler


def call_pair(pair):
    return pair[0](pair[1])


def used(value, use):
    use(value)
    return use, value


def arguments():
    """By name: a function, and the object that it is given."""
    frame = pd.DataFrame({"g": list("abab"), "k": [1, 1, 2, 2], "v": [1, 2, 3, 4]})
    days = pd.Series(range(9), pd.date_range("2020", periods=9))
    peaks = signal.find_peaks(HEIGHTS)[0]
    functions = {
        "linear": interpolate.LinearNDInterpolator(POINTS, HEIGHTS),
        "nearest": interpolate.NearestNDInterpolator(POINTS, HEIGHTS),
        "Clough-Tocher": interpolate.CloughTocher2DInterpolator(POINTS, HEIGHTS),
        "local RBF": interpolate.RBFInterpolator(POINTS, HEIGHTS, neighbors=10),
        "grid": interpolate.RegularGridInterpolator((T, T), np.outer(T, T), "cubic"),
        "CubicSpline": interpolate.CubicSpline(T, WAVE),
        "BSpline": interpolate.make_interp_spline(T, WAVE),
        "Delaunay": spatial.Delaunay(POINTS).find_simplex,
        "BallTree": neighbors.BallTree(POINTS, metric="mahalanobis", V=np.cov(POINTS.T)).query,
        "density": neighbors.KernelDensity().fit(POINTS, sample_weight=HEIGHTS).score_samples,
        "outliers": neighbors.LocalOutlierFactor(novelty=True).fit(POINTS).score_samples,
        "isolation": ensemble.IsolationForest(n_estimators=3).fit(POINTS).score_samples,
        "Isomap": manifold.Isomap().fit(POINTS).transform,
        "KMeans": cluster.KMeans(3).fit(POINTS).predict,
        "SVC": svm.SVC().fit(POINTS, HEIGHTS > 1).decision_function,
        "SGD": linear_model.SGDClassifier().fit(POINTS, HEIGHTS > 1).decision_function,
    }
    models = [
        neighbors.KNeighborsRegressor(),
        tree.DecisionTreeRegressor(),
        ensemble.RandomForestRegressor(3),
        ensemble.AdaBoostRegressor(n_estimators=3),
        ensemble.GradientBoostingRegressor(n_estimators=3),
        ensemble.HistGradientBoostingRegressor("quantile", quantile=0.3, max_iter=3),
        linear_model.PoissonRegressor(),
    ]
    functions.update({type(m).__name__: m.fit(POINTS, HEIGHTS).predict for m in models})
    return {
        **{name: (lambda function: function(AT), one) for name, one in functions.items()},
        "KDTree of 8": (lambda t: t.query(AT), spatial.KDTree(POINTS[:8])),
        "KDTree with ties": (lambda t: t.query(GRID + 0.5, 2), spatial.KDTree(GRID)),
        "periodic": (lambda t: t.query_ball_point(AT[0], 0.6), spatial.cKDTree(POINTS, boxsize=1)),
        "KDTree of scikit-learn": (lambda t: t.query(GRID + 0.5, 2), neighbors.KDTree(GRID)),
        "Voronoi": (lambda cells: cells.point_region, spatial.Voronoi(POINTS)),
        "groupby": used(frame.groupby("g"), lambda groups: groups.v.mean()),
        "groupby of two": used(frame.groupby(["g", "k"]), lambda groups: groups.v.transform("sum")),
        "rolling": used(frame.groupby("g").v.rolling(2), lambda window: window.sum().fillna(0)),
        "resample": used(days.resample("3D"), lambda bins: bins.mean()),
        "peaks": (lambda found: signal.peak_widths(HEIGHTS, found), peaks),
        "prominences": (
            lambda data: signal.peak_widths(HEIGHTS, peaks, prominence_data=data),
            signal.peak_prominences(HEIGHTS, peaks),
        ),
    }


def at_a_third(function):
    return function(1 / 3)


# By name: what a donor computes, and what is read from that here.
RESULTS = {
    "minimize with bounds": (
        lambda: optimize.minimize(lambda p: (p[0] - 1) ** 2, [0], bounds=[(-2, 2)]),
        lambda fit: [fit.x, fit.hess_inv.todense()[0]],
    ),
    "root_scalar": (lambda: optimize.root_scalar(np.cos, bracket=[0, 2]), lambda r: r.root),
    "dense solve_ivp": (
        lambda: integrate.solve_ivp(lambda t, y: -y, [0, 1], [1], dense_output=True),
        lambda run: run.sol(0.5),
    ),
    "bootstrap": (
        lambda: stats.bootstrap((T,), np.mean, n_resamples=99, rng=1),
        lambda result: result.confidence_interval,
    ),
    "CubicSpline": (lambda: interpolate.CubicSpline(T, [WAVE, T], axis=1), lambda s: s(T / 2, 1)),
    "poly1d": (lambda: np.poly1d(np.polyfit(T, WAVE, 2)), at_a_third),
    "Polynomial.fit": (lambda: np.polynomial.Polynomial.fit(T, WAVE, 3), at_a_third),
    "linregress": (lambda: stats.linregress(T, WAVE), lambda r: [*r, r.intercept_stderr]),
    "ttest_ind": (lambda: stats.ttest_ind(T, WAVE), lambda test: test.confidence_interval()),
    "binomtest": (lambda: stats.binomtest(3, 9), lambda test: test.proportion_ci()),
    "make_interp_spline": (lambda: interpolate.make_interp_spline(T, WAVE), at_a_third),
    "UnivariateSpline": (
        lambda: interpolate.UnivariateSpline(T, WAVE, s=0.1),
        lambda spline: [spline(0.3), spline.derivative()(0.3), spline.get_residual()],
    ),
    "interp1d": (
        lambda: interpolate.interp1d(T, WAVE, "cubic", bounds_error=False, fill_value=(7, 8)),
        lambda function: function([-1, 0.3, 2]),
    ),
    "gaussian_kde": (lambda: stats.gaussian_kde(WAVE, 0.3), at_a_third),
    "fitted distribution": (lambda: stats.norm(*stats.norm.fit(WAVE)), lambda d: d.cdf(0.3)),
    "pipeline": (
        lambda: pipeline.make_pipeline(Scaler(), decomposition.PCA(3), Logistic()).fit(X, Y),
        lambda model: model.predict_proba(X),
    ),
    "KMeans": (lambda: cluster.KMeans(3, random_state=0).fit(X), lambda model: model.predict(X)),
    "random forest": (
        lambda: ensemble.RandomForestClassifier(3, random_state=0).fit(X, Y),
        lambda model: model.predict_proba(X) + model.estimators_[0].get_depth(),
    ),
}


def voters():
    return [("a", Logistic()), ("b", Logistic(C=0.1))]


def boosted():
    return ensemble.GradientBoostingClassifier(n_estimators=3, random_state=0).fit(X, Y)


def columns(n):
    steps = (Scaler(), [0]), (preprocessing.OneHotEncoder(sparse_output=False), [5])
    return compose.make_column_transformer(*steps, n_jobs=n).fit_transform(np.c_[X, Y])


def searched(n):
    search = model_selection.GridSearchCV(svm.SVC(), {"C": [0.1, 1]}, cv=2, n_jobs=n)
    return search.fit(X, Y).cv_results_["mean_test_score"]


def validated(n):
    run = model_selection.cross_validate(Logistic(), X, Y, cv=2, return_estimator=True, n_jobs=n)
    return [model.coef_ for model in run["estimator"]]


# By name: a function of `n_jobs`.
N_JOBS = {
    "cross_val_score": lambda n: model_selection.cross_val_score(Logistic(), X, Y, cv=2, n_jobs=n),
    "cross_val_predict": lambda n: model_selection.cross_val_predict(
        neighbors.KNeighborsClassifier(), X, Y, cv=2, n_jobs=n
    ),
    "cross_validate": validated,
    "GridSearchCV": searched,
    "learning_curve": lambda n: model_selection.learning_curve(
        Logistic(), X, Y, train_sizes=[0.5, 1], cv=2, n_jobs=n
    )[2],
    "permutation_importance": lambda n: (
        inspection.permutation_importance(boosted(), X, Y, random_state=0, n_jobs=n).importances
    ),
    "RFECV": lambda n: feature_selection.RFECV(Logistic(), cv=2, n_jobs=n).fit(X, Y).ranking_,
    "Bagging": lambda n: (
        ensemble.BaggingClassifier(random_state=0, n_jobs=n).fit(X, Y).predict_proba(X)
    ),
    "random forest": lambda n: (
        ensemble.RandomForestClassifier(4, random_state=0, n_jobs=n).fit(X, Y).predict_proba(X)
    ),
    "Voting": lambda n: ensemble.VotingClassifier(voters(), n_jobs=n).fit(X, Y).predict(X),
    "Stacking": lambda n: (
        ensemble.StackingClassifier(voters(), cv=2, n_jobs=n).fit(X, Y).predict(X)
    ),
    "OneVsRest": lambda n: (
        multiclass.OneVsRestClassifier(Logistic(), n_jobs=n).fit(X, Y).predict(X)
    ),
    "MultiOutput": lambda n: (
        multioutput.MultiOutputRegressor(svm.SVR(), n_jobs=n).fit(X, X[:, :2]).predict(X)
    ),
    "CalibratedClassifierCV": lambda n: (
        calibration.CalibratedClassifierCV(Logistic(), cv=2, n_jobs=n).fit(X, Y).predict_proba(X)
    ),
    "ColumnTransformer": columns,
    "pairwise_distances": lambda n: metrics.pairwise_distances(X, metric="manhattan", n_jobs=n),
}
