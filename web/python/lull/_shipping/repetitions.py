"""Tells a call from the earlier ones that may have drawn from the same `generators[n]`.

The script cannot see which generator a call picks, so it goes by the calls alone. The result then
depends neither on chunks nor on where they run. Repetition 0 draws what a loop draws.
"""

from __future__ import annotations

import functools

from lull._base.digests import digest_of
from lull._base.occurrences import Undo
from lull._shipping.call_bundle import Invocation
from lull._shipping.call_seeds import Seed, captured_seed, plain_outline
from lull._shipping.captures import Capture, SentVariables

LATER_FUNCTION_MIN = 2**52
"""From this number on, a repetition says that another function has had the same item."""


def repetitions_of(
    call: Invocation, capture: Capture, sent: SentVariables, seed: Seed | None, undo: Undo | None
) -> list[int]:
    """One for each call of a chunk, or none if they reach no collection. `seed` is the option's."""
    values = [variable.seen for variable in capture.variables]
    firsts = [value.generators[0] for value in values if len(value.generators) > 1]
    if not firsts:
        return []
    counter = seed or captured_seed([generator for generator, _ in firsts])
    rankers = {state: seed or captured_seed([generator]) for generator, state in firsts}
    code = [sent.outline(definition).digest for definition in capture.definitions]
    function = digest_of(code, sent.fingerprint(_parts_of(call.function)).digest)
    common = digest_of(function, [value.digest for value in values])
    repetitions = []
    for row in call.args if call.kwargs is None else [call.args]:
        # A call that is equal in everything is certain to pick the same generator.
        arguments = sent.fingerprint((row, call.kwargs or {})).digest
        count = counter.repetition(digest_of(common, arguments), undo)
        # Another function that gets the same item is likely to.
        item = sent.fingerprint(row[:1] or call.kwargs).digest
        ranks = [ranker.rank(state + item, function) for state, ranker in rankers.items()]
        if any(ranks):
            digest = digest_of(ascii(plain_outline(call.function)), ranks, count)
            count = LATER_FUNCTION_MIN + int(digest, 16) % LATER_FUNCTION_MIN
        repetitions.append(count)
    return repetitions


def _parts_of(function: object) -> object:
    """Equal partials have different pickles once somebody has looked at the attributes of one."""
    if type(function) is functools.partial:
        return function.func, function.args, function.keywords
    return function
