"""Serializes waiting calls for donors inside a worker, so donors get that worker's variables."""

from __future__ import annotations

import io
import linecache
import os
import pickle
import time
from collections.abc import Iterator

from lull._base.errors import LullError, held_warnings
from lull._base.generators import is_generator
from lull._jobs.job_code import BundleCode
from lull._jobs.pieces import ItemSplitter, SplitItem
from lull._local.calls import Calls
from lull._local.messages import EncodedCalls, EncodingOrder, Packed, Precondition
from lull._local.worker_answers import state_digests
from lull._local.worker_code import WorkerCode
from lull._local.worker_streams import LocalStreams
from lull._protocol.call_context import PackedKeys
from lull._shipping.call_bundle import CallBundle, Moment
from lull._shipping.local_limits import LocalLimits
from lull._shipping.session import Session
from lull._traces.state import StateReader
from lull._transport.gateway import current_gateway
from lull._values.msgpack import pack

ORDER_BYTES_MAX = 48 * 2**20


def encode_order(
    order: EncodingOrder, code: WorkerCode, streams: LocalStreams, reader: StateReader
) -> EncodedCalls:
    began_at = time.perf_counter()
    if os.getcwd() != order.folder:
        raise LullError("Its workers have another working folder than the pool was created in.")
    linecache.cache.update(order.cells)
    session = Session(order.options, current_gateway())
    session.wheel_names, session.local_limits = order.wheel_names, LocalLimits(can_fork=True)
    session.is_for_donors = True
    moment, splitter = Moment(1, is_map=False), ItemSplitter()
    moment.mapped_generators = {id(one): one for one in code.roots.values() if is_generator(one)}
    bundle, items, size = None, list[tuple[SplitItem, Precondition]](), 0
    variables: dict[str, bytes] = {}
    with held_warnings([]):
        for part, keys, start in _ordered_parts(order, code):
            call, state = part.invocation(), reader.read(part.function, part.rows)
            bundle = bundle or CallBundle(call, session, None, is_passive=True)
            if (added := bundle.add(call, moment, None)) is None:
                break
            context = streams.donor_context(keys, start, start + len(part.rows))
            item = splitter.split(added[0], splitter.cut(pack(added[1].changes)), context)
            own, arguments = state_digests(state)
            # Equal variables share one dictionary, which is then pickled only once.
            variables = variables if own == variables else own
            numbers = [bundle.job.numbers.get(id(one)) for one in state.definitions]
            items.append(
                (item, Precondition(variables, arguments, numbers, bundle.file_aliases, context))
            )
            size += item.weight
            if size > ORDER_BYTES_MAX or time.perf_counter() - began_at > order.seconds_max:
                break
        assert bundle
        bundle.update_code()
    if bundle.obstacle:
        raise LullError(bundle.obstacle)
    seconds = time.perf_counter() - began_at
    return EncodedCalls(BundleCode.of(bundle), items, seconds)


def _ordered_parts(
    order: EncodingOrder, code: WorkerCode
) -> Iterator[tuple[Calls, PackedKeys | None, int]]:
    stream = io.BytesIO(order.calls)
    unpickler, unpacked = pickle.Unpickler(stream), dict[int, Calls]()
    while stream.tell() < len(order.calls):
        body, start, end = unpickler.load()
        if type(body) is Packed:
            calls = unpacked[id(body)] = unpacked.get(id(body)) or code.unpack(body)
            yield calls.part(start, end), body.keys, start
        else:
            yield body, None, start
