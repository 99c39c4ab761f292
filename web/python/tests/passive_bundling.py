"""Holds the part of test_passive_bundles.py that runs in a worker, on the oldest Python too."""

import base64
import json
import sys
import warnings

from lull._base.errors import held_warnings
from lull._local.worker_loader import NativeLoader
from lull._options.front_ends import POOL
from lull._options.options import Options
from lull._protocol.guard_rules import GuardRules
from lull._shipping.call_bundle import CallBundle, Invocation, Moment
from lull._shipping.local_limits import LocalLimits
from lull._shipping.session import Session


def passive_bundle(function, *args):
    session = Session(Options(POOL, {"local": True}), None)
    session.local_limits = LocalLimits(True)
    call, modules = Invocation(function, args, {}), set(sys.modules)
    with held_warnings([]), warnings.catch_warnings():
        warnings.simplefilter("error")
        bundle = CallBundle(call, session, None, is_passive=True)
        item, _ = bundle.add(call, Moment(1, is_map=True), None)
        bundle.update_code()
    return bundle, item, sorted(set(sys.modules) - modules)


def job_for(function, *args):
    """Describes a job for the call in JSON, with the result that the call has in this process."""
    bundle, item, imported = passive_bundle(function, *args)
    job = {
        "code": GuardRules().declaration() + bundle.code,
        "item": base64.b64encode(item).decode(),
        "obstacle": bundle.obstacle,
        "imported": imported,
        "hooks": list(getattr(sys, "hooks_run", ())),
    }
    return json.dumps({**job, "expected": function(*args)})


def natively_loaded(function):
    job = passive_bundle(function)[0].job
    loader = NativeLoader()
    loader._paths = {alias: path for path, alias in job.file_aliases.items()}
    loader._importable = set()
    loader.extend(job.sources, job.output.getvalue(), job.first_lines)
    return loader.objects[job.numbers[id(function)]]
