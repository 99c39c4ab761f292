"""The donor's side of Python jobs. It runs in the sandbox."""

from __future__ import annotations

import base64
import contextlib
import functools
import importlib
import json
import os
import pathlib
import random
import sys
import tempfile
import time
import zlib
from collections.abc import Iterable, Sequence
from types import FrameType
from typing import Any, Callable

from lull._base.modules import is_installed
from lull._protocol.call_context import CallContext
from lull._protocol.effects import SKIPPED, WITH_EFFECTS, WORKSPACE_FILE, TraceError, has_only
from lull._protocol.guard_rules import GuardRules, declared_rules
from lull._protocol.increments import split_code
from lull._protocol.job_args import JobArgs
from lull._protocol.revision import REVISION
from lull._protocol.warning_filters import ignore_pyodide_warnings, import_filters
from lull._shipping.changed_variables import ChangedVariables
from lull._traces.buffers import ATOM_TYPES
from lull._traces.ownership import is_own_module_object
from lull._values.msgpack import unpack
from lull._values.registry import Reduced
from lull_worker.blocking_loop import run_blocking
from lull_worker.call_files import CallFiles
from lull_worker.call_guard import CallGuard
from lull_worker.caller_emulation import emulate_caller, take_job_file
from lull_worker.calls import CallRunner, CallTask
from lull_worker.codecs import CheckpointEncoder, InputDecoder, PeerDecoder, ResultEncoder
from lull_worker.diagnostics.local_generators import LocalGenerators
from lull_worker.diagnostics.missing_imports import MissingImports
from lull_worker.diagnostics.process_traits import (
    assign_process_id,
    repeat_early_lookups,
    watch_process,
)
from lull_worker.donor_package import DonorPackage
from lull_worker.durations import forget_readings, measure_durations
from lull_worker.effect_recorder import (
    LOOKUPS,
    EffectLogger,
    EffectRecorder,
    ItemRecorder,
    OutputRecorder,
    ResultWithEffects,
)
from lull_worker.folder_layout import mirror_folders
from lull_worker.input_files import InputFiles
from lull_worker.item_randomness import ItemRandomness
from lull_worker.kept_files import FileKeeper
from lull_worker.linalg_errors import raise_linalg_errors
from lull_worker.loaded_code import LoadedCode
from lull_worker.local_time import read_time_zone
from lull_worker.missing_features import (
    name_missing_features,
    watch_missing_features,
)
from lull_worker.notices import differences, for_submitter, log_once
from lull_worker.numerics.adaptation import adapt_numpy
from lull_worker.numerics.overflow_reports import OverflowReports
from lull_worker.placeholders import (
    PLACEHOLDER_CLASSES,
    DonorLoader,
    forget_swallowed_use,
    raise_swallowed_use,
    refuse_use,
)
from lull_worker.platform_errors import check_float_errors, watch_platform_errors
from lull_worker.preloading import import_for_reuse, renew_authentication_key
from lull_worker.recursive_caches import allow_recursive_caches
from lull_worker.strftime import portable_strftime
from lull_worker.trace_guard import TraceGuard
from lull_worker.use_chain import UseChain
from lull_worker.wide_hash import refused_hash, wide_hash
from lull_worker.withheld_libraries import withhold_libraries

__all__ = ["REVISION", "Worker", "call_runner", "load", "record_effects", "run_blocking"]
__all__ += ["import_filters", "import_numpy", "pickle_results", "refuse_programs"]
__all__ += ["skip_items", "take_contexts", "track_draws", "track_uses"]
__all__ += ["job_args_of", "measure_durations", "read_time_zone"]
__all__ += ["keep_generators", "match_local_generators"]

_UNKNOWN_NUMPY_NOTICE = (
    "Lull: this NumPy's default integer has 32 bits and overflows silently. Use the site's NumPy "
    "or dtype=np.int64."
)
_CROSS_CHECK_ADVICE = (
    " To compare a few items with your own Python, use lull.map(...).cross_check(), or "
    "`lull map --cross-check 3`."
)
_CHECKPOINT_NOTICE = (
    "Lull: checkpoints are skipped once an item has written an output, which they would lose. "
    "Write files at the end."
)

_loader = DonorLoader()
_call_files: CallFiles
_overflows: OverflowReports | None = None
_takes_contexts = False
_changes = ChangedVariables(_loader)
_output: OutputRecorder | None = None
_worker: Worker
_code: LoadedCode | None = None
_guard: CallGuard | TraceGuard | None = None
_runner: CallRunner | None = None


def load(
    sources: list[str], data: str = "", file: str | None = None, lines: Sequence[int] = ()
) -> Any:
    """Called by the module that lull.py generates. Returns its `run`."""
    global _code
    repeat_early_lookups()
    sources = [source[1:-1] for source in sources]
    if _takes_contexts:
        path = None if file is None else pathlib.Path(file).absolute()

        def load_own() -> None:
            _loader.extend(sources, path.read_bytes() if path else base64.b64decode(data), lines)

        load_own()
        _code = LoadedCode(_loader, load_own)
        return None
    _loader.sources, _loader.first_lines = sources, lines
    _loader.unpickle(base64.b64decode(data) if file is None else pathlib.Path(file).read_bytes())
    if (guard := _guard) is None:
        return _loader.entry_point

    def run(item: Any, task: Any) -> Any:
        if type(item) not in ATOM_TYPES:
            guard.begin(None, ((item,), {}))
        return _loader.entry_point(item, task)

    return run


def take_contexts() -> None:
    """Called before `load`, in a job whose calls bring a `CallContext`, with any further code."""
    global _takes_contexts
    _takes_contexts = True


def record_effects(**settings: Any) -> None:
    """Called before `load`, so that modules find their files in place."""
    global _output
    _arrange_files(**settings)
    _worker.use_recorder(_output := OutputRecorder(_call_files, _worker.is_checked))


def unsent_handler(message: str) -> object:
    """Stands in for a log handler that only the submitter has, and fails the call that uses it."""
    import logging

    class UnsentHandler(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            refuse_use(message)

    return UnsentHandler()


def pickle_results() -> None:
    _loader.pickles_results = True


def skip_items(flags: str) -> None:
    """Those whose results the client has from an earlier run."""
    _loader.skipped = zlib.decompress(base64.b64decode(flags))


def track_uses(is_checked: bool) -> None:
    _call_files.use_chain = UseChain(is_checked)


def track_draws() -> None:
    _worker.randomness.track_draws()


def keep_generators(inherited: dict[str, bytes]) -> None:
    """For `streams=False`. `inherited` has the states of the script's seeded default generators."""
    _worker.randomness.keep_generators(inherited)


def match_local_generators(has_streams: bool, has_seed: bool) -> None:
    """For `local=True`: a call draws what it would draw in a local worker, or reports otherwise."""
    _worker.randomness.match_local_workers(has_streams, has_seed)


def refuse_programs() -> None:
    """The code of stored jobs calls this. Programs are now refused in every job."""


def call_runner(initializer: int | None, *_stored: object, **_also_stored: object) -> Any:
    """The `run` of a job whose items are calls. `initializer` is the number of a loaded object.

    The code of stored jobs passes further arguments.
    """
    global _runner
    _loader.uses_getstate = _output is not None
    start = None if initializer is None else _loader.objects[initializer]
    if start is not None and _takes_contexts:
        start = functools.partial(_changes.initialize, start)
    _call_files.begin()
    runner = _runner = CallRunner(_loader, start, _overflows, _worker.randomness)

    def run(call: tuple[Any, ...], task: Any) -> Any:
        if _guard is not None:
            _guard.begin(call[0], call[1:])
        return runner.run(call, CallTask(task, _worker.resume_generators))

    return run


@functools.cache
def import_numpy() -> OverflowReports | None:
    """Several jobs may start from the state that this leaves, so it must depend on none of them."""
    sys.modules["random"] = random
    importlib.import_module("numpy.random")
    # A wheel of the user's may have other internals.
    with contextlib.suppress(ImportError, AttributeError):
        raise_linalg_errors()
    return adapt_numpy()


def _arrange_files(outputs: Iterable[str] = (), reports_reads: bool = False, **layout: Any) -> None:
    _call_files.end()
    mirror_folders(**layout)
    # What a call reads depends on its interpreter's caches, so honest donors would disagree.
    _call_files.configure(list(outputs), reports_reads and not _worker.is_checked)


def _seed_default_generators() -> None:
    random.seed()
    if "numpy.random" in sys.modules:
        sys.modules["numpy.random"].seed()


def _item_recorder(rules: GuardRules | None, keeps_files: bool) -> EffectRecorder:
    description = take_job_file(WORKSPACE_FILE)
    settings = json.loads(description) if description else rules and rules.layout
    if settings:
        _arrange_files(**settings)
    elif rules is None:
        return FileKeeper(_call_files) if keeps_files else EffectLogger(_call_files)
    return ItemRecorder(_call_files, settings["outputs"] if settings else [])


def _start_guard(rules: GuardRules, retire: Callable[[], None]) -> None:
    global _guard
    differences.are_refused = True
    if rules.counterpart == "local worker":
        _guard = TraceGuard(_call_files, _worker.randomness.managed_ids)
    else:
        _guard = CallGuard(rules, _loader, retire)
    watch_missing_features()
    watch_platform_errors()


def _replace_hash() -> None:
    replacement = refused_hash if isinstance(_guard, TraceGuard) else wide_hash
    _loader.hash = vars(sys.modules["job"])["hash"] = replacement


def _watch_imports() -> None:
    """Libraries look for their settings and write their caches when they load, which is no loss."""
    bootstrap = vars(importlib)["_bootstrap"]
    load_module = bootstrap._load_unlocked
    load_library = _call_files.unrecorded(load_module)

    def load_watched(spec: Any) -> Any:
        module = (load_library if str(spec.origin).startswith("/lib/") else load_module)(spec)
        if is_own_module_object(module):
            vars(module).setdefault("hash", _loader.hash)
            if isinstance(_guard, TraceGuard):
                _guard.on_import(module)
        return module

    bootstrap._load_unlocked = load_watched


def job_args_of(args: Any) -> JobArgs:
    return JobArgs(args, _loader.objects.values(), PLACEHOLDER_CLASSES)


class Worker:
    """Created before the job's module runs. `seeded` and `checked` describe the job.

    Several jobs may start from one, so all that depends on their files belongs in `begin_job`.

    `sandbox` has the functions of program.ts.
    """

    def __init__(
        self,
        reduce_foreign: Callable[[Any], Reduced | None],
        seeded: bool,
        checked: bool,
        sandbox: Any,
    ) -> None:
        global _call_files, _overflows, _worker
        _worker, self.is_checked = self, checked
        # The journal comes first, so that it sees paths after their translation.
        journal = sandbox.fileJournal()
        _call_files = CallFiles(journal, emulate_caller(sandbox.windowsPaths))
        self._files = InputFiles(_call_files)
        self._decode_input = InputDecoder(_loader, self._files).decode
        self._decode_untrusted = PeerDecoder(_loader.objects).decode
        self.encode_result = ResultEncoder(_loader, reduce_foreign).encode
        self._encode_checkpoint = CheckpointEncoder(_loader, reduce_foreign).encode
        self._changed_by_item: dict[int, list[str]] = {}
        self._restored: list[Any] = [None]
        """The parts of the item's checkpoint: its state, its generators, and its printed text."""
        os.environ["PYTHONTZPATH"] = os.path.abspath(".lull/zoneinfo")
        vars(time)["strftime"] = portable_strftime
        name_missing_features()
        ignore_pyodide_warnings()
        allow_recursive_caches()
        watch_process(is_repeatable=seeded or checked)
        # Imported in the middle of an item, these would seed themselves differently in each worker.
        sys.modules["random"] = random
        _seed_default_generators()
        _overflows = import_numpy() if is_installed("numpy") else None
        self.randomness = ItemRandomness(_loader, seeded, checked)

    def preload(self, modules: Iterable[str]) -> bool:
        """Returns whether other jobs may start from the resulting state."""
        return import_for_reuse(modules, self.randomness.entropy)

    def renew(self) -> None:
        """For each job that starts from a copy of this, as after a fork."""
        assign_process_id()
        _seed_default_generators()
        renew_authentication_key()

    def begin_job(
        self, code: str, retire: Callable[[], None], is_former: bool, keeps_files: bool
    ) -> None:
        """`retire` has the interpreter replaced before the next item.

        A job `is_former` if it is from Lull 0.6.0 or earlier. It keeps the `hash` of 32 bits.
        """
        differences.is_former_job = is_former
        withhold_libraries()
        if rules := declared_rules(code):
            _start_guard(rules, retire)
        elif _overflows is not None:
            _overflows.discard_arrays = retire
        if not is_former:
            _replace_hash()
            _watch_imports()
        # The Python client's code brings the names that it uses.
        if '("lull_worker")' not in code:
            sys.meta_path.append(DonorPackage())
        self.use_recorder(_item_recorder(rules, keeps_files))
        self._recorder.begin()

    def use_recorder(self, recorder: EffectRecorder) -> None:
        self._recorder = recorder
        if isinstance(_guard, TraceGuard):
            recorder.remember_inputs((*LOOKUPS, "read"), _guard.may_have_cached)
        elif _guard is not None:
            recorder.remember_inputs(LOOKUPS, _guard.may_have_cached)

    def decode_untrusted(self, data: bytes) -> Any:
        """A reduce step gets an item's value without its effects."""
        value = self._decode_untrusted(data)
        return value[WITH_EFFECTS][0] if has_only(value, WITH_EFFECTS) else value

    def prepare(self, module: Any, args: Any) -> None:
        self._files.keep()
        self._recorder.end_initializer()
        self._module, self._args, self._engine = module, args, sys._getframe(1).f_globals
        sys.meta_path.append(MissingImports(module))
        self._on_load()

    def decode_input(self, data: bytes) -> Any:
        if _code is None:
            return self._decode_input(data)
        code, call = split_code(data)
        context = CallContext(*unpack(code))
        code, changes = context.code, context.changes
        if (
            isinstance(_guard, TraceGuard)
            and _guard.mutation
            and not (_code.is_current(code) and _changes.is_applied(changes))
        ):
            _changes.apply([])
            _code.discard()
            _guard.mutation = ""
        if not _code.is_current(code):
            # Code loads on top of the variables as the job has them.
            if _changes.apply([]):
                self._on_load()
            _code.require(code, self._on_load)
        if _changes.apply(changes):
            self._on_load()
        self._start(context)
        return self._decode_input(call)

    def _on_load(self) -> None:
        if _guard is not None:
            check_float_errors(includes_general_filters=False)
            _guard.on_load()
        self.randomness.discover(
            [self._module, self._args, *_loader.objects.values()], self._engine
        )

    def checkpoint(self, state: Any, callers: Iterable[FrameType]) -> list[bytes] | None:
        """None if resuming from this state could change the item's result."""
        raise_swallowed_use()
        if _overflows is not None and _overflows.has_failed():
            return None
        encoded = self._encode_checkpoint(state)
        if self._recorder.has_written_outputs:
            log_once(_CHECKPOINT_NOTICE)
            return None
        if not self._local_generators.can_resume_from(encoded, callers):
            return None
        others = self.randomness.snapshot(), *([_output.printed()] if _output else ())
        return [encoded, *map(self._encode_checkpoint, others)]

    def placeholder(self, index: int) -> bytes | None:
        """The result of an item that is skipped."""
        is_skipped = index < len(_loader.skipped) and _loader.skipped[index]
        return self.encode_result({SKIPPED: True}) if is_skipped else None

    def begin_item(self, index: int, checkpoint: list[bytes] | None) -> Any:
        """Returns the state that the item resumes from."""
        self._index, self._checkpoint = index, checkpoint
        self._files.remove()
        if index == 0 and "numpy" in sys.modules and _overflows is None:
            print(_UNKNOWN_NUMPY_NOTICE + for_submitter(_CROSS_CHECK_ADVICE, ""), file=sys.stderr)
        # A call starts once it has brought its code.
        state = self._start(None) if _code is None else None
        self._recorder.begin()
        return state

    def _start(self, context: CallContext | None) -> Any:
        if self.is_checked:
            # Only the first item to need a temporary name would draw a seed for its generator.
            vars(tempfile)["_name_sequence"] = None
            forget_readings()
        self.randomness.begin_item(self._index, context)
        self._local_generators = LocalGenerators(self.randomness.saved_ids())
        self._restored = [self.decode_untrusted(part) for part in self._checkpoint or ()] or [None]
        return self._restored[0]

    def abandon_item(self, error: BaseException) -> BaseException:
        """Returns the error to report: a refusal, if a limit of donors may have caused it."""
        forget_swallowed_use()
        if _overflows is not None:
            _overflows.abandon_call()
        self._recorder.abandon_call()
        try:
            if _guard is not None and not isinstance(error, TraceError):
                _guard.end(None, error)
        except TraceError as refusal:
            return refusal
        return error

    def end_item(self, index: int, value: Any) -> Any:
        """Returns the item's result."""
        raise_swallowed_use()
        if _overflows is not None:
            _overflows.end_call()
        self._local_generators.report_draws()
        fields, result = self.randomness.end_item(index), self._recorder.end_call(value)
        if _guard is not None:
            _call_files.check_result(value)
            fields.update(_guard.end(value, _runner.raised if _runner else None))
            # If an item's result was lost, its repetition finds the change already made.
            if changed := fields.get("changed") or self._changed_by_item.get(index):
                fields["changed"] = self._changed_by_item[index] = changed
        if fields:
            result = result if type(result) is ResultWithEffects else ResultWithEffects(result, {})
            result.effects.update(fields)
        return result

    def resume_generators(self) -> Any:
        """When the code first asks for the state of its checkpoint, which this returns."""
        (state, *others), self._restored = self._restored, self._restored[:1]
        if others:
            self.randomness.restore(others[0])
        if others[1:] and _output:
            _output.replace_printed(others[1])
        return state
