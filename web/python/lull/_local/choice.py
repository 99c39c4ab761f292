"""Chooses which of a pool's waiting calls are sent to donors.

Local workers take calls from the front of the queue, and donors from the back.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator

from lull._local.task import Span, Task
from lull._local.task_tracker import TaskTracker

# Donors first get the calls that workers will reach after these times. Problems then show early,
# instead of when workers and donors meet in the middle of the queue.
_PROBE_SECONDS = (10, 40, 160)


def spans_for_donors(tracker: TaskTracker, current: Task, size: int) -> Iterator[Span]:
    """Yields ranges of up to `size` waiting calls to offer to donors, in order of preference."""
    # All of them use the same code as the task `current`, because the worker that is running
    # `current` will serialize them.
    workload = current.workload
    if not workload.was_offered:
        yield from _probes(tracker, current, size)
    # Donors are slower, so the calls that are about to begin locally are not offered.
    left = sum(task.offered_from - task.next_row for task in _offerable(tracker, current))
    left -= tracker.processes * size
    backwards = _offerable(tracker, current, backwards=True)
    # Each worker runs its own task, so donors take calls from one task per worker in turn.
    while tasks := list(itertools.islice(backwards, tracker.processes)):
        while tasks := [task for task in tasks if task.offered_from > task.next_row]:
            for task in tasks:
                end = task.offered_from
                start = max(end - (size if task.is_divisible else 1), task.next_row)
                if (left := left - (end - start)) < 0:
                    return
                task.offered_from = start
                if not any(start < one.end and one.start < end for one in task.probes):
                    yield Span(task, start, end)


def _offerable(tracker: TaskTracker, current: Task, backwards: bool = False) -> Iterator[Task]:
    for task in reversed(tracker.tasks.values()) if backwards else tracker.tasks.values():
        is_open = task.offered_from > task.next_row and not (task.local_reason or task.is_cancelled)
        if is_open and task.workload is current.workload and task.has_code_of(current):
            yield task


def _probes(tracker: TaskTracker, current: Task, size: int) -> Iterator[Span]:
    """Yields a few ranges of calls near the front of the queue, to send to donors as a trial.

    Local workers reach these calls soon, so Lull learns early whether donors' results are usable.
    """
    rows_per_second = tracker.processes / current.workload.seconds_per_row
    targets, passed = [int(seconds * rows_per_second) for seconds in _PROBE_SECONDS], 0
    for task in _offerable(tracker, current):
        count, ahead = task.offered_from - task.next_row, tracker.processes
        while targets and (target := max(targets[0], ahead)) < passed + count:
            del targets[0]
            start = task.next_row + max(target - passed, 0)
            end = min(start + (size if task.is_divisible else 1), task.offered_from)
            if all(one.end <= start for one in task.probes):
                task.probes = *task.probes, Span(task, start, end)
                yield task.probes[-1]
        if not targets:
            return
        passed += count
