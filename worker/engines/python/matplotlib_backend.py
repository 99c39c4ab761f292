"""Matplotlib's backend in the sandbox. Pyodide's own draws into a page, and there is none."""

import sys

from matplotlib._pylab_helpers import Gcf
from matplotlib.backend_bases import FigureManagerBase
from matplotlib.backends.backend_agg import FigureCanvasAgg


class FigureManager(FigureManagerBase):
    def show(self):
        print(
            "Lull: donors have no screen. To get a figure, call plt.savefig() before plt.show().",
            file=sys.stderr,
        )

    @classmethod
    def pyplot_show(cls, *, block=None):
        """As when the user closes the windows: the next plot starts with an empty figure."""
        if manager := Gcf.get_active():
            manager.show()
        if block is not False:
            Gcf.destroy_all()


class FigureCanvas(FigureCanvasAgg):
    manager_class = FigureManager
