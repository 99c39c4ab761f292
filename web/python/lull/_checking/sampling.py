"""Chooses the results that a cross-check recomputes."""

from __future__ import annotations


def sample(size: int, count: int) -> list[int]:
    """Returns up to `count` evenly spaced positions below `size`, the most revealing ones first.

    Those are the last, the first and the middle one, because a difference such as an integer
    overflow is likeliest at the ends of the input.
    """
    steps = max((count := min(count, size)) - 1, 1)
    order = dict.fromkeys(step for step in (0, steps, steps // 2, *range(count)) if step < count)
    return [size - 1 - (size - 1) * step // steps for step in order]
