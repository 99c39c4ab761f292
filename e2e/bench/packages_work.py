"""Times a task of each scientific package here and on a donor, and prints a table. See packages.ts."""

from __future__ import annotations

import importlib.metadata
import io
import statistics
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import lull
import numpy as np

REPEATS = 9

Task = Callable[[], object]


def floats(*shape: int) -> np.ndarray:
    return np.random.default_rng(1).random(shape)


def arithmetic() -> Task:
    x, y = floats(2, 2**18)
    return lambda: [(x * y + np.exp(x)).sum() for _ in range(10)]


def product() -> Task:
    matrix = floats(600, 600)
    return lambda: matrix @ matrix


def complex_product() -> Task:
    matrix = floats(400, 800).view(complex)
    return lambda: matrix @ matrix


def group_by() -> Task:
    import pandas as pd

    text = pd.DataFrame({"key": np.arange(60_000) % 100, "value": floats(60_000)}).to_csv()
    return lambda: pd.read_csv(io.StringIO(text)).groupby("key").value.mean()


def integration() -> Task:
    from scipy.integrate import solve_ivp

    return lambda: solve_ivp(lambda _, y: [y[1], (1 - y[0] ** 2) * y[1] - y[0]], (0, 200), [2, 0])


def forest() -> Task:
    from sklearn.ensemble import RandomForestClassifier

    rows = floats(2000, 10)
    return lambda: RandomForestClassifier(8, random_state=0).fit(rows, rows[:, 0] + rows[:, 1] > 1)


def plot() -> Task:
    from matplotlib.figure import Figure

    def save() -> None:
        figure = Figure()
        figure.subplots().plot(floats(1000))
        figure.savefig(io.BytesIO())

    return save


def blur() -> Task:
    from PIL import Image, ImageFilter

    image = Image.fromarray((floats(400, 400, 3) * 255).astype(np.uint8))
    return lambda: image.filter(ImageFilter.GaussianBlur(3)).save(io.BytesIO(), "png")


def program(source: str) -> Task:
    names: dict[str, Task] = {}
    exec(source, names)
    return names["run"]


WORK = [
    ("numpy", "arithmetic and exp", arithmetic),
    ("numpy", "a matrix product", product),
    ("numpy", "a complex matrix product", complex_product),
    ("pandas", "read_csv and a group-by", group_by),
    ("scipy", "solve_ivp", integration),
    ("scikit-learn", "fitting a random forest", forest),
    ("matplotlib", "saving a plot as PNG", plot),
    ("pillow", "blurring and saving an image", blur),
]


def seconds_of(call: Task) -> float:
    began = time.perf_counter()
    call()
    return time.perf_counter() - began


def measure(package: str, prepare: Callable[[], Task]) -> tuple[str, float]:
    """The version, and the shortest time, which other processes have disturbed least."""
    task = prepare()
    return importlib.metadata.version(package), min(seconds_of(task) for _ in range(REPEATS))


def compare(package: str, name: str, prepare: Callable[[], Task]) -> str:
    [(version, there)] = lull.map(lambda _: measure(package, prepare), [0])
    ratio = there / measure(package, prepare)[1]
    # Only the second follows a job that is certain to import the package.
    _, again = (seconds_of(lambda: lull.map(lambda _: callable(prepare()), [0])) for _ in range(2))
    return f"{package} {version}, {name}: {ratio:.1f} times native; another job takes {again:.1f} s"


def compare_program(file: Path) -> float:
    prepare = partial(program, file.read_text())
    [(_, there)] = lull.map(lambda _: measure("numpy", prepare), [0])
    ratio = there / measure("numpy", prepare)[1]
    print(f"{file.parent.name}/{file.name}: {ratio:.1f} times native", flush=True)
    return ratio


if __name__ == "__main__":
    for work in WORK:
        print(compare(*work), flush=True)
    ratios = [compare_program(file) for file in sorted(Path(__file__).parent.glob("numpy/*/*.py"))]
    print(f"NumPy programs, geometric mean: {statistics.geometric_mean(ratios):.2f} times native")
