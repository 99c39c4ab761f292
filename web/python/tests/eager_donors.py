"""Makes any work repay donors, and has workers wait for their answers instead of overtaking them.

`python eager_donors.py ROWS flags script.py` is `python -m lull` with these rules.
"""

import collections
import sys
import threading

import lull
from lull._local import offers, reporter, sender, task_tracker, worker_session
from lull._local.payoff import Payoff


def forget_accounts(patch):
    offers._offers_of_process.cache_clear()
    patch(reporter, "_said_lines", set())


def ask_eagerly(patch, rows, waits_for_answers=True, needs_warm_worker=True):
    """Patches the client so that it asks donors for any work.

    Workers begin once a pool has `rows` calls. With one process, the first three calls run locally.
    """
    forget_accounts(patch)
    patch(Payoff, "knows_pace", lambda *_: True)
    patch(Payoff, "repays_start", lambda *_: True)
    patch(Payoff, "allowance", lambda *_: 1e9)
    patch(offers, "is_worth_sending", lambda *_: True)
    for module in (offers, sender):
        patch(module, "rows_per_item", lambda _: 1)
    changed, poll = threading.Condition(), worker_session.WorkerSession.poll

    def notify_after(owner, name):
        def notifying(*args, method=getattr(owner, name)):  # noqa: B008
            try:
                return method(*args)
            finally:
                with changed:
                    changed.notify_all()

        patch(owner, name, notifying)

    added, add = collections.Counter(), task_tracker.TaskTracker.add
    patch(
        task_tracker.TaskTracker,
        "add",
        lambda pool, task: (add(pool, task), added.update({pool: task.rows}))[0],
    )
    for name in ("add", "_announce", "drop_spans", "close"):
        notify_after(task_tracker.TaskTracker, name)
    for name in ("_keep", "_lose"):
        notify_after(sender.Sender, name)

    def is_ready(pool):
        tasks = list(pool.tasks.values())
        waiting = sum(task.rows - task.next_row for task in tasks)
        has_all = added[pool] >= rows and waiting == sum(pool.waiting_rows.values())
        answers = (span.answer for task in tasks for span in list(task.spans.values()))
        return has_all and (all(answers) or not waits_for_answers)

    def poll_late(session, id, row):
        with changed:
            assert changed.wait_for(lambda: is_ready(session._tracker), 120)
        if not needs_warm_worker:
            session.report_work(id, 1, 0.001)
        return poll(session, id, row)._replace(next_stop=row + 1, wants_next_task=True)

    patch(worker_session.WorkerSession, "poll", poll_late)


if __name__ == "__main__":
    ask_eagerly(setattr, int(sys.argv.pop(1)))
    lull.launch()
