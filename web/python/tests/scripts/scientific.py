"""Written for a process pool, with pandas, SciPy, scikit-learn and Matplotlib."""

import io
from multiprocessing import Pool

import matplotlib.pyplot as plt
import numpy as np
import pandas as pd
from PIL import Image
from scipy import optimize, sparse
from sklearn import datasets, model_selection, svm


def totals(text):
    return pd.read_csv(io.StringIO(text)).groupby("key")["value"].agg(["sum", "size"])


def cost(x):
    return (x[0] - 1) ** 2 + (x[1] + 1) ** 2


def scores(model):
    return model_selection.cross_val_score(model, *datasets.load_iris(return_X_y=True), cv=2)


def squares(matrix):
    return matrix @ matrix, sparse.coo_matrix(matrix)


def draw(height):
    plt.bar([0], [height])
    png = io.BytesIO()
    plt.savefig(png)
    return Image.open(png), Image.open(png).quantize(4)


if __name__ == "__main__":
    plt.style.use("ggplot")
    plt.rcParams["figure.figsize"] = 2, 1
    with Pool() as pool:
        options = dict(updating="deferred", rng=1, maxiter=2, popsize=3, polish=False)
        print(optimize.differential_evolution(cost, [(-2, 2)] * 2, workers=pool.map, **options).x)
        tables = [f"key,value\na,{2**31 - 1}\nb,{n}\na,{2**31 - 1}\n" for n in (0, 1)]
        # Each new function or type takes a new job, for which donors load all libraries again.
        types = [svm.SVC(), sparse.csr_array((1, 1))]
        pool.apply(len, [[totals, scores, squares, draw, types]])
        print(pd.concat(pool.map(totals, tables)))
        print(pool.map(scores, [svm.SVC(C=0.1), svm.SVC(C=10)]))
        for matrix in pool.apply(squares, [sparse.csr_array(np.array([[0.0, 2], [3, 0]]))]):
            print(type(matrix), matrix.toarray())
        for image in pool.apply(draw, [3]):
            print(image.mode, image.size, image.convert("RGB").getpixel((100, 50)))
