"""Delivers the results of `lull.map` in order, whether from donors or saved by `resume=`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Callable

from lull._base.errors import LullError, warn
from lull._protocol.effects import NO_EFFECTS
from lull._receiving.receiver import Expected, Receiver
from lull._receiving.result_decoder import Outcome, ResultDecoder
from lull._resume.identity import CallIdentity
from lull._transport.lines import follow_results

_IN_JOURNAL: list[Any] = [None]


class ItemStream:
    """Reads each item's value or error for one `lull.map`, and writes the item's output files."""

    def __init__(self, receiver: Receiver, decoder: ResultDecoder) -> None:
        self._receiver, self._decoder, self._gateway = receiver, decoder, receiver.session.gateway
        self.needs_donors = True
        self._plain = Expected("", decoder)
        self._expected: dict[int, Expected] = {}
        """Maps an item's index to what is needed to decode, check and save its result.

        Only items that `resume=` saves or `cross_check=` recomputes have an entry.
        """
        self.arrived: dict[int, Outcome] = {}
        """The values and errors received so far with `resume=`, by index.

        The contents of their output files stay in the `resume=` folder until they are written.
        """

    def look_up(self, identify: Callable[[int], CallIdentity], count: int) -> None:
        """Loads an earlier run's results for a map's first `count` items, if `resume=` has any."""
        indexes = range(len(self._expected), count)
        new = [Expected("", self._decoder, identity=identify(at)) for at in indexes]
        self._receiver.look_up(new, self._receiver.session.files.workspace)
        for index, item in zip(indexes, new):
            self._expected[index] = item
            if outcome := self._receiver.replay(item):
                self._hold(index, outcome)
        self.needs_donors = len(self.arrived) < count

    def compare(self, index: int, compare: Callable[[object], Exception | None]) -> None:
        item = self._expected.setdefault(index, Expected("", self._decoder))
        item.compare = compare
        if index in self.arrived:
            self.arrived[index] = item.compared(self.arrived[index])

    def read(self, job: str) -> Iterator[Outcome]:
        return self._reordered(job) if self._receiver.saved else self._streamed(job)

    def write_files(self, outcome: Outcome) -> None:
        item = self._expected.get(index := outcome.line["index"], self._plain)
        if outcome.effects.written is _IN_JOURNAL:
            written = self._receiver.reload(item).effects.written
            outcome = outcome._replace(effects=outcome.effects._replace(written=written))
        self._receiver.write(item, outcome)
        if index in self.arrived:
            # A second reading of the results must not write the files again.
            self.arrived[index] = outcome._replace(effects=NO_EFFECTS)

    def _streamed(self, job: str) -> Iterator[Outcome]:
        last = -1
        for form in ("encoded", "typed"):
            query = f"form={form}&acknowledge=off"
            outcomes = self._receive(job, query, lambda at: at > last)  # noqa: B023
            for outcome in outcomes:
                if isinstance(error := outcome.error, ImportError) and form == "encoded":
                    warn(
                        f"{error.name} is not installed here, so results arrive as lists and dicts."
                    )
                    break
                last = outcome.line["index"]
                yield outcome
            else:
                return

    def _reordered(self, job: str) -> Iterator[Outcome]:
        """Yields a job's results in input order, but saves each for `resume=` as it arrives.

        The order matters because the items' output files are written in it.
        """
        query = "form=encoded&order=completed&acknowledge=off&attached=on"
        arrived, turn, ending = self.arrived, 0, None
        try:
            for outcome in (
                self._receive(job, query, lambda at: at not in arrived) if self.needs_donors else ()
            ):
                self._hold(outcome.line["index"], outcome)
                while turn in arrived:
                    yield arrived[turn]
                    turn += 1
            self.needs_donors = False
        except LullError as error:
            if (ending := error).code != "job-ended":
                raise
        yield from (arrived[index] for index in sorted(arrived)[turn:])
        if ending is not None:
            raise ending

    def _receive(self, job: str, query: str, is_new: Callable[[int], bool]) -> Iterator[Outcome]:
        for line in follow_results(self._gateway, f"/jobs/{job}/results?{query}", is_new):
            yield self._receiver.receive(self._expected.get(line["index"], self._plain), job, line)

    def _hold(self, index: int, outcome: Outcome) -> None:
        effects = outcome.effects
        if self._expected[index].is_saved and effects.written:
            effects = effects._replace(written=_IN_JOURNAL)
        self.arrived[index] = outcome._replace(
            line={**outcome.line, "index": index}, effects=effects
        )
