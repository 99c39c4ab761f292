"""The job that `lull check-packages` runs for Matplotlib."""

import io

import matplotlib
import matplotlib.pyplot as plt


def run(_: object) -> tuple[str, dict[str, tuple[object, object]]]:
    figure, axes = plt.subplots(figsize=(2, 2), dpi=100)
    axes.bar([0], [1], color="red")
    axes.set_title("Lull", color="blue", weight="bold")
    png = io.BytesIO()
    figure.savefig(png, format="png")
    plt.close(figure)
    png.seek(0)
    pixels = plt.imread(png)[:, :, :3]
    return matplotlib.__version__, {
        "the picture's size": (pixels.shape[:2], (200, 200)),
        "the bar's colour": (pixels[100, 100].tolist(), [1, 0, 0]),
        "the title's visibility": ([0, 0, 1] in pixels.reshape(-1, 3).tolist(), True),
    }
