"""Runs items that are calls: a function with its arguments."""

from __future__ import annotations

import errno
import functools
from typing import Any, Callable

from lull._protocol.call_context import lacks_task, with_item_task
from lull._protocol.report import RAISED, Report
from lull._random.entropy import task_random
from lull._values.instances import attributes_of, content_of
from lull._values.registry import UnsupportedValue
from lull_worker.codecs import ResultEncoder
from lull_worker.diagnostics.error_notes import add_error_notes, is_out_of_memory
from lull_worker.item_randomness import ItemRandomness
from lull_worker.numerics.overflow_reports import OverflowReports
from lull_worker.placeholders import DonorLoader
from lull_worker.tracebacks import format_traceback

_TRACEBACK_FRAMES_MAX = 50
_TRACEBACK_CHARS_MAX = 20_000


class CallTask:
    """An item's task, for a call. Its checkpoint can be read only once its code has loaded."""

    def __init__(self, task: Any, restore: Callable[[], Any]) -> None:
        self._task, self._restore = task, restore

    def __getattr__(self, name: str) -> Any:
        return self._restore() if name == "restored" else getattr(self._task, name)

    def for_item(self, index: int, args: Any) -> CallTask:
        self.index, self.args = index, args
        return self

    def random(self) -> float:
        return task_random()


class CallRunner:
    """Created once all of the job has loaded, since the initializer may replace its globals."""

    def __init__(
        self,
        loader: DonorLoader,
        initializer: Callable[[], Any] | None,
        overflows: OverflowReports | None,
        randomness: ItemRandomness,
    ) -> None:
        self._randomness = randomness
        self._loader, self._overflows = loader, overflows
        self.raised: Exception | None = None
        """The exception that the last call's result stands for, if any."""
        self._failure: dict[str, Any] | None = None
        self._calls = 0
        if initializer is not None:
            self._initialize(initializer)

    def run(self, call: tuple[Any, ...], task: CallTask) -> Any:
        function, args, kwargs = call
        first_args = args[0] if kwargs is None and args else args
        if lacks_task(function, first_args, kwargs or ()):
            function = functools.partial(function, task=task)
        function = with_item_task(function, first_args, task.for_item)
        self.raised = None
        return self._call(function, args, kwargs)

    def _call(
        self, function: Callable[..., Any], args: tuple[Any, ...], kwargs: dict[str, Any] | None
    ) -> Any:
        if self._failure is not None:
            return self._failure
        self._calls += 1
        try:
            if kwargs is None:
                values: list[Any] = []
                for row in args:
                    self._randomness.begin_row(len(values))
                    values.append(self._checked(function(*row)))
                return values
            return self._checked(function(*args, **kwargs))
        except Exception as error:
            if self._calls > 1 and is_out_of_memory(error):
                raise  # The engine has the call retried in a fresh interpreter.
            self.raised = error
            return self._report(error, in_initializer=False)

    def _checked(self, value: Any) -> Any:
        if self._overflows is not None:
            self._overflows.end_call()
        return value

    def _initialize(self, initializer: Callable[[], Any]) -> None:
        try:
            self._checked(self._randomness.run_initializer(initializer))
        except Exception as error:
            self._failure = self._report(error, in_initializer=True)

    def _report(self, error: Exception, in_initializer: bool) -> dict[str, Any]:
        if self._overflows is not None:
            self._overflows.abandon_call()
        add_error_notes(error, is_call=True)
        assert error.__traceback__ is not None
        frames = error.__traceback__.tb_next
        report = Report(
            [
                (self._loader.numbers.get(id(cls)), cls.__module__, cls.__qualname__)
                for cls in type(error).__mro__
            ],
            tuple(self._sendable(value) for value in content_of(error)),
            {name: self._sendable(value) for name, value in attributes_of(error).items()},
            errno.errorcode.get(error.errno or 0) if isinstance(error, OSError) else None,
            format_traceback(error, frames, _TRACEBACK_FRAMES_MAX)[-_TRACEBACK_CHARS_MAX:],
            in_initializer,
        )
        return {RAISED: tuple(report)}

    def _sendable(self, value: Any) -> Any:
        """An exception that holds a file or the like still arrives, with its repr instead."""
        encoder = ResultEncoder(self._loader, lambda _: None)
        encoder.encodes_models = False
        try:
            encoder.encode(value)
        except UnsupportedValue:
            return repr(value)
        return value
