"""Stands in for a gateway with open jobs. Each batch is computed by a fresh interpreter."""

import http.server
import json
import threading

from lull._typed_json import load_typed, to_typed
from lull._values.encoder import Encoder


def sent(gateway, count, job=0):
    gateway.until(lambda: gateway.jobs[job:] and gateway.jobs[job].size >= count)
    return gateway.jobs[job]


def encoded(index, value):
    return {"index": index, "value": to_typed({"lull:python": Encoder({}).encode(value)}, "")}


class Job:
    def __init__(self, spec):
        self.spec, self.batches, self.lines, self.ended_by = spec, [], [], None
        self.releases = []

    @property
    def size(self):
        return sum(map(len, self.batches))


class OpenGateway(http.server.ThreadingHTTPServer):
    """Without a `donor`, the test itself gives the results, by `deliver`."""

    def __init__(self, donor):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.donor, self.jobs, self.objects = donor, [], []
        self.refusal, self.reason, self.network = None, "", None
        self.features = {"encodedValues": True}
        self.changed = threading.Condition()
        self._computing = threading.Lock()

    def until(self, condition):
        with self.changed:
            assert self.changed.wait_for(condition, timeout=120)

    def deliver(self, job, *lines):
        """The line None cuts the connection."""
        with self.changed:
            job.lines += lines
            self.changed.notify_all()

    def add(self, job, items):
        with self.changed:
            first = job.size
            job.batches.append(items)
            self.changed.notify_all()
        if self.donor:
            # Before the response, as a result may well overtake it.
            self.deliver(job, *self._compute(job.spec, list(enumerate(items, first)))[::-1])
        return first

    def _compute(self, spec, items):
        files = [("data", path, number) for path, number in spec["shared"].items()]
        files += [("package", self.objects[n][0], n) for n in spec.get("packages", ())]
        shared = [{"role": r, "path": path, "content": self.objects[n][1]} for r, path, n in files]
        semantics = {"version": 3, "seed": f"{len(self.jobs):08x}" * 8, "seeded": False}
        with self._computing:
            return self.donor(
                code=spec["code"], args=None, shared=shared, semantics=semantics, items=items
            )


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.path == "/":
            self.respond(
                {"site": "http://localhost", "network": self.server.network, **self.server.features}
            )
        elif self.path == "/uploads":
            self.respond([])
        elif self.path.startswith("/python-packages/"):
            self.respond(False)
        elif self.path.endswith("/results?form=encoded&order=completed"):
            self.stream(self.job())
        else:
            self.respond({"state": "running", "reason": self.server.reason})

    def do_POST(self):
        server, action = self.server, self.path.rpartition("/")[2]
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if server.refusal:
            self.respond({"code": "bad-input", "message": server.refusal}, 400)
        elif len(body) > 20 * 2**20:
            self.respond({"code": "bad-input", "message": "Item 0 is too large."}, 400)
        elif action.startswith("objects"):
            server.objects.append((self.path.partition("name=")[2], body))
            self.respond(len(server.objects) - 1)
        elif action == "jobs":
            job = Job(load_typed(body))
            server.jobs.append(job)
            server.add(job, job.spec["inputs"])
            self.respond({"id": server.jobs.index(job)})
        elif action == "release":
            self.job().releases.append(json.loads(body))
            server.deliver(self.job())
            self.respond({})
        elif action == "inputs" and self.job().ended_by:
            self.respond({"code": "job-ended", "message": "The job is closed."}, 409)
        elif action == "inputs":
            self.respond(server.add(self.job(), load_typed(body)["items"]))
        else:
            self.job().ended_by = action
            server.deliver(self.job())
            self.respond({})

    def job(self):
        return self.server.jobs[int(self.path.split("/")[2])]

    def begin(self, status):
        self.send_response_only(status)
        self.send_header("Transfer-Encoding", "chunked")
        self.send_header("Connection", "close")
        self.end_headers()

    def write(self, value):
        text = json.dumps(value) + "\n"
        self.wfile.write(f"{len(text):x}\r\n{text}\r\n".encode())

    def respond(self, value, status=200):
        self.begin(status)
        self.write(value)
        self.wfile.write(b"0\r\n\r\n")

    def stream(self, job):
        self.begin(200)
        sent = 0

        def is_over():
            return job.ended_by == "cancel" or (job.ended_by == "close" and sent >= job.size)

        while not is_over():
            with self.server.changed:
                self.server.changed.wait_for(lambda: job.lines[sent:] or is_over())  # noqa: B023
            for line in job.lines[sent:]:
                if line is None:
                    job.lines.remove(None)
                    return
                self.write(line)
                sent += 1
        self.wfile.write(b"0\r\n\r\n")
