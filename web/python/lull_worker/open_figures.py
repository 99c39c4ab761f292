"""Finds the plots that a loop would have left in pyplot, for the script to show or save."""

from __future__ import annotations

import functools
import sys
import weakref
from typing import Any

from lull._base.import_hooks import when_imported

_drawn: weakref.WeakSet[Any] = weakref.WeakSet()


def watch_figures() -> None:
    when_imported("matplotlib.figure", _watch_drawing)


def close_unsaved_figures() -> bool:
    """Returns whether pyplot had a plot that was neither saved nor otherwise drawn."""
    if (helpers := sys.modules.get("matplotlib._pylab_helpers")) is None:
        return False
    figures = [manager.canvas.figure for manager in helpers.Gcf.get_all_fig_managers()]
    unsaved = [one for one in figures if one.axes and one not in _drawn]
    for figure in unsaved:
        helpers.Gcf.destroy_fig(figure)
    return bool(unsaved)


def _watch_drawing(module: Any) -> None:
    draw = module.Figure.draw

    @functools.wraps(draw)
    def draw_watched(figure: Any, *args: Any, **kwargs: Any) -> Any:
        _drawn.add(figure)
        return draw(figure, *args, **kwargs)

    module.Figure.draw = draw_watched
