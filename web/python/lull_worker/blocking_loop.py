"""`asyncio.run` for synchronous code. Pyodide's event loop is the browser's and cannot block."""

from __future__ import annotations

import asyncio
import inspect
import time
from typing import Any, Callable


class _TimerSelector:
    """The sandbox has no I/O, so only timers can wake a loop."""

    def select(self, timeout: float | None) -> list[Any]:
        if timeout is None:
            raise RuntimeError(
                "asyncio.run() would wait forever: its tasks wait for each other or for "
                "JavaScript. To await JavaScript, make the job's function async instead."
            )
        if timeout > 0:
            time.sleep(timeout)
        return []


class _BlockingLoop(asyncio.BaseEventLoop):
    _selector = _TimerSelector()

    def _process_events(self, events: list[Any]) -> None:
        pass

    def _write_to_self(self) -> None:
        pass

    def run_in_executor(self, executor: Any, func: Callable[..., Any], *args: Any) -> Any:  # type: ignore[override]
        """There are no threads, so the function runs at once."""
        future = self.create_future()
        try:
            future.set_result(func(*args))
        except Exception as error:
            future.set_exception(error)
        return future


def run_blocking(browser_loop: asyncio.AbstractEventLoop, main: Any) -> Any:
    """Replaces `run_until_complete` of Pyodide's loop, which its `asyncio.run` calls too."""
    if not inspect.iscoroutine(main):
        raise RuntimeError("run_until_complete() takes only a coroutine here. Use asyncio.run().")
    running = asyncio._get_running_loop()
    asyncio._set_running_loop(None)
    try:
        with asyncio.Runner(loop_factory=_BlockingLoop) as runner:
            return runner.run(main)
    finally:
        asyncio._set_running_loop(running)
