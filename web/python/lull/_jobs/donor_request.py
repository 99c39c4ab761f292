"""Submits the calls of one `map` or `submit` to donors, for pools without `local=True`."""

from __future__ import annotations

import contextlib
import types
from collections.abc import Iterable, Iterator
from typing import Any, Callable

from lull._base.errors import LullError
from lull._jobs.call import Call, CallFuture
from lull._jobs.dispatcher import Dispatcher
from lull._jobs.request import Request, chunks_of
from lull._random.discovery import generators_in
from lull._shipping.call_bundle import Invocation


class DonorRequest(Request):
    """The calls of one `map`, `submit` or Dask graph, in a pool that runs them only on donors."""

    def __init__(self, dispatcher: Dispatcher, *inputs: Iterable[object]) -> None:
        dispatcher.begin_request()
        super().__init__(dispatcher, *inputs)
        self._dispatcher = dispatcher

    def declare(self, function: Callable[..., Any], is_only: bool = False) -> None:
        """Captures a function's code and variables now, although its calls will be submitted later.

        `is_only` promises that this map calls no other function.
        """
        with contextlib.suppress(LullError), self._dispatcher.encoding:
            bundle, _, capture = self._dispatcher.encode(Invocation(function, (), {}), self._moment)
            seeds = self._prepare(bundle, capture).seeds
            if is_only:
                self._moment.pinned, self._seeds = (bundle, capture), seeds

    @contextlib.contextmanager
    def mapping(self) -> Iterator[None]:
        """Batches the calls that a map submits in the `with` block, and cancels them on Ctrl-C."""
        with self._dispatcher.batching(), self.calls.blocking():
            yield

    def submit(self, invocation: Invocation, position: int = 0) -> CallFuture:
        """Serializes a call, queues it for donors, and returns its future.

        `position`, such as a task's place in a Dask graph, gives equal calls different random seeds
        that do not depend on the order of submission.
        """
        if self.calls.is_interrupted:
            raise LullError("The calls were cancelled by an interrupt.", "job-ended")
        dispatcher = self._dispatcher
        future = dispatcher.create_future(self.calls)
        with dispatcher.batching():
            try:
                with dispatcher.encoding:
                    call = self._encode(invocation, position, future)
            except LullError as error:
                future.fail(error)
            else:
                dispatcher.submit(call)
        return future

    def copies_generator(self, function: Callable[..., Any]) -> bool:
        """Whether each chunk of a map would get its own copy of a random generator in `function`.

        This happens if a partial or a bound method holds several, or one with `streams=False`.
        """
        count = 0 if type(function) is types.FunctionType else len(generators_in(function))
        return count > (1 if self._encoder.options.has_streams else 0)

    def submit_chunks(
        self, function: Callable[..., Any], rows: Iterable[tuple[Any, ...]], size: int
    ) -> Iterator[CallFuture]:
        for chunk in chunks_of(function, rows, size):
            yield self.submit(Invocation(function, chunk, None))

    def _encode(self, invocation: Invocation, position: int, future: CallFuture) -> Call:
        bundle, item, capture = self._dispatcher.encode(invocation, self._moment)
        if bundle.obstacle and self._encoder.options.files.is_strict:
            # Later calls must not inherit the function that is refused.
            self._dispatcher.renew()
            bundle.refuse_obstacle()
        prepared = self._prepare(bundle, capture)
        streams = self._streams(invocation, position, prepared.seeds, prepared)
        split = self._dispatcher.splitter.split(item, prepared.changes, prepared.pack(streams))
        call = Call(invocation, future, bundle, split, prepared.decoder)
        call.on_draws = streams.on_draws
        call.identity = self._identify(invocation, item, prepared, streams)
        return call
