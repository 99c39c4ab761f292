"""Computes one job from standard input, as worker/engines/python/program.py does."""

import json
import os
import pathlib
import random
import sys
import tempfile
import types

import lull_worker
from lull._typed_json import load_typed, to_typed

job = load_typed(sys.stdin.buffer.read())
os.urandom = random._urandom = random.Random(job["semantics"]["seed"]).randbytes

with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    for file in job["shared"]:
        path = pathlib.Path(file["path"])
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(file["content"])
    worker = lull_worker.Worker(lambda value: None, job["semantics"]["seeded"], False)
    module = sys.modules["job"] = types.ModuleType("job")
    module.__file__ = "job.py"
    exec(job["code"], vars(module))
    worker.prepare(module, None)
    saved = [None]
    task = types.SimpleNamespace(
        checkpoint=lambda state: saved.append(worker.checkpoint(state, [sys._getframe(1)]))
    )
    results = []
    for index, item in job["items"]:
        task.restored = worker.begin_item(index, saved[-1])
        item = worker.decode_input(item["lull:python"]) if isinstance(item, dict) else item
        value = module.run(item, task)
        try:
            value = worker.end_item(index, value)
        except RuntimeError as error:
            results.append(
                {"index": index, "error": {"name": "RuntimeError", "message": str(error)}}
            )
            continue
        value = worker.encode_result(value)
        results.append({"index": index, "value": {"lull:python": value}})
    print(json.dumps(to_typed(results, "results")), file=sys.__stdout__)
