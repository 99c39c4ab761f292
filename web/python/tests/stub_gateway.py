"""Answers the requests of `lull.map` at once, for the hundreds of jobs that test values.

test_gateway_contract.py holds it to the real gateway's behaviour.
"""

import base64
import io
import json
import time

from lull._base.version import VERSION
from lull._transport.typed_json import load_typed

INFO = {"site": "http://localhost", "network": "digest", "version": VERSION}


class StubGateway:
    """Deals the items of a job out to `workers` fresh interpreters."""

    def __init__(self, donor):
        self.donor, self.workers, self.jobs = donor, 1, []
        self._listing, self._requirements = [], {}

    def add_site_package(self, name, version, requires=(), compiled=True):
        """The donor must have it already."""
        listed = dict(name=name, version=version, compiled=compiled, imports=[name], depends=[])
        self._listing.append(listed)
        self._requirements[name] = list(requires)

    def send(self, _address, method, path, body=None, *_, **__):
        """Replaces `lull._transport.gateway._send`."""
        lines = self._respond(method, path.partition("?")[0].split("/")[1:], body)
        return io.BytesIO("".join(json.dumps(line) + "\n" for line in lines).encode())

    def _respond(self, method, parts, body):
        if parts[0] in ("", "uploads"):
            return [[] if parts[0] else INFO]
        if parts[0] == "python-packages":
            return [self._requirements.get(parts[1]) if parts[1:] else self._listing]
        if parts == ["jobs"]:
            self.jobs.append(_spec_of(body))
            return [{"id": len(self.jobs) - 1}]
        if parts[2:] == ["results"]:
            return self._results(int(parts[1]))
        assert (method, parts[2:]) in [("GET", []), ("POST", ["acknowledge"])]
        return [{"state": "running", "reason": ""}]

    def _results(self, number):
        spec = self.jobs[number]
        inputs = spec["inputs"]
        items = list(enumerate(range(*inputs["range"]) if "range" in inputs else inputs))
        semantics = {"version": 5, "seed": f"{int(spec.get('seed', 1000 + number)):08x}" * 8}
        semantics |= {"seeded": "seed" in spec, "secretSeed": f"{number:064x}"}
        semantics["epochMs"] = time.time() * 1000
        files = [("data", path, data) for path, data in spec["shared"].items()]
        files += [("package", wheel.name, wheel.bytes()) for wheel in spec.get("packages", ())]
        shared = [{"role": role, "path": path, "content": data} for role, path, data in files]
        job = dict(code=spec["code"], args=spec.get("args"), shared=shared, semantics=semantics)
        parts = [self.donor(**job, items=items[i :: self.workers]) for i in range(self.workers)]
        return sorted(sum(parts, []), key=lambda result: result["index"])


def _spec_of(body):
    """See parse-job-with-files.ts."""
    if isinstance(body, bytes):
        return load_typed(body)
    read = io.BytesIO(b"".join(body)).read
    head = json.loads(read(int.from_bytes(read(4), "big")))
    text = read(head["jobBytes"])
    shared = {path: read(size) for path, size in head["shared"]}
    attached = {"$bytes": [*map(read, head["bytes"])], "$file": [*map(read, head["files"])]}

    def inlined(found):
        for tag in attached:
            if isinstance(found.get(tag), int):
                found[tag] = base64.b64encode(attached[tag][found[tag]]).decode()
        return found

    return {**load_typed(json.dumps(json.loads(text, object_hook=inlined))), "shared": shared}
