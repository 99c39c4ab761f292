"""Drives the real gateway on a network in virtual time (web/terminal/testing/test-gateway.ts)."""

import json
import threading

from lull._transport.typed_json import load_typed, to_typed
from lull._values.encoder import Encoder

STEP_MS = 20
# Clients run in real time, so the network's clock must not race ahead of them.
STEP_SECONDS = 0.004
DONOR_CORES = 4
LONG_ITEM_MS = 60_000


def sent(gateway, count, job=0):
    gateway.until(lambda: gateway.jobs[job:] and gateway.jobs[job].size >= count)
    return gateway.jobs[job]


def encoded(index, value):
    return {"index": index, "value": to_typed({"lull:python": Encoder({}).encode(value)}, "")}


def _untyped(value):
    return load_typed(json.dumps(value))


class Job:
    def __init__(self, call, id):
        self._call, self.id = call, id
        self.items, self.lines = {}, {}
        """By index: what the donor has received, and what it is to return."""

    spec = property(lambda self: self._call("logged", self.id, "spec"))
    batches = property(lambda self: self._call("logged", self.id, "batches"))
    ended_by = property(lambda self: self._call("logged", self.id, "endedBy"))
    release = property(lambda self: self._call("release", self.id))
    withdrawn = property(lambda self: self._call("withdrawn", self.id))
    computed_locally = property(lambda self: self._call("computedLocally", self.id))
    resumption = property(lambda self: self._call("resumption", self.id))
    size = property(lambda self: sum(self.batches))


class OpenGateway:
    """Time stands still while `donor` computes. Without one, the test calls `deliver`."""

    def __init__(self, request, donor):
        self._request, self.donor = request, donor
        self.objects = set()
        """The paths and contents of the shared files that have reached the donor."""
        self._jobs, self._running = {}, {}
        self._stepped, self._stopped = threading.Condition(), threading.Event()
        self._clock = threading.Thread(target=self._run, daemon=True)

    def __enter__(self):
        self.url = self.call("start", DONOR_CORES)
        self._clock.start()
        return self

    def __exit__(self, *_):
        self._stopped.set()
        self._clock.join()
        assert self.call("stop") == []

    def call(self, method, *args):
        """Calls a method of TestGateway."""
        with self._stepped:
            return _untyped(self._request(method=method, args=list(args)))

    @property
    def jobs(self):
        return [self._job(id) for id in self.call("jobIds")]

    def until(self, condition):
        with self._stepped:
            assert self._stepped.wait_for(condition, timeout=120)

    def deliver(self, job, *lines):
        """The donor returns these once it runs their items."""
        # Long items get a part and a core each, so a few can finish in any order.
        took = {"tookMs": LONG_ITEM_MS if len(lines) <= DONOR_CORES else 0}
        job.lines.update({line["index"]: {**line, **took} for line in lines})

    def _job(self, id):
        return self._jobs.setdefault(id, Job(self.call, id))

    def _run(self):
        try:
            while not self._stopped.wait(STEP_SECONDS):
                self._step()
        finally:
            # If a step has failed, clients get an error instead of waiting for ever.
            self.call("stop")

    def _step(self):
        self._running.update(self.call("advance", STEP_MS))
        for number, span in list(self._running.items()):
            if all(lines := self._results(span)):
                self.call("finish", number, _untyped(lines))
                del self._running[number]
        with self._stepped:
            self._stepped.notify_all()

    def _results(self, span):
        job = self._job(span["job"])
        job.items.update(span["items"])
        self.objects.update((file["path"], file["content"]) for file in span["shared"])
        if self.donor:
            return self.donor(**span, interpreter=job.id)
        return [job.lines.get(index) for index, _ in span["items"]]
