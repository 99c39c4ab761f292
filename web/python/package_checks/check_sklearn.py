"""The job that `lull check-packages` runs for scikit-learn."""

import sklearn
from sklearn.cluster import KMeans
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LinearRegression
from sklearn.model_selection import cross_val_score
from sklearn.svm import SVC


def run(_: object) -> tuple[str, dict[str, tuple[object, object]]]:
    points = [[x] for x in (*range(9), *range(100, 109))]
    labels = [0] * 9 + [1] * 9
    line = LinearRegression().fit(points, [2 * x + 1 for [x] in points])
    forest = RandomForestClassifier(10, random_state=0).fit(points, labels)
    centres = KMeans(2, random_state=0).fit(points).cluster_centers_
    return sklearn.__version__, {
        "the regression's slope": (line.coef_.round(6).tolist(), [2]),
        "the forest's prediction": (forest.predict([[3], [103]]).tolist(), [0, 1]),
        "the clustering": (sorted(centres.ravel().round(6).tolist()), [4, 104]),
        "the cross-validation": (cross_val_score(SVC(), points, labels, cv=3).tolist(), [1, 1, 1]),
    }
