"""How far a worker trusts, and how exactly it must keep, each kind of value.

Donors run the submitter's code anyway, so they may unpickle. What they return is untrusted, and
uses a closed set of types, which pages can also read.
"""

from __future__ import annotations

import collections
import functools
import math
import types
from typing import Any, Callable, NamedTuple

from lull._base.errors import warn
from lull._base.modules import is_own_module, is_standard_module
from lull._protocol.effects import WITH_EFFECTS, has_only
from lull._protocol.report import RAISED, Report
from lull._values.budget import Budget
from lull._values.data_objects import reduce_data_object
from lull._values.decoder import Decoder
from lull._values.encoder import Encoder, page_label
from lull._values.instances import find_class, is_record_class
from lull._values.library_results import reduce_library_result
from lull._values.registry import Reduced, UnsupportedValue, register
from lull._values.scipy_values import reduce_function_object
from lull._values.standard import reduce_standard
from lull_worker.effect_recorder import ResultWithEffects
from lull_worker.input_files import InputFiles, InputPath, input_path
from lull_worker.notices import log_once
from lull_worker.placeholders import DonorLoader
from lull_worker.result_pickler import dump_result

register("input-path", input_path, str)

_HOOKS_NOTICE = "Lull: {} is returned with all its attributes. Only unpickle=True calls its {}."


@functools.lru_cache(256)
def _pickling_hooks(cls: type) -> set[str]:
    names = ("__getstate__", "__setstate__", "__reduce__", "__reduce_ex__")
    hooks = {name: getattr(cls, name, None) for name in names}
    return {
        name
        for name, hook in hooks.items()
        # The standard library's only restore the attributes.
        if isinstance(hook, types.FunctionType) and not is_standard_module(hook.__module__)
    }


def _is_restorable(cls: type) -> bool:
    return is_own_module(cls.__module__) or is_record_class(cls)


class _Pickled(NamedTuple):
    data: bytes
    label: str


class PeerDecoder(Decoder):
    """For checkpoints and results, which other donors wrote."""

    def permits(self, cls: type) -> bool:
        return _is_restorable(cls)


class InputDecoder(PeerDecoder):
    """For items and args, which the author of the code wrote."""

    def __init__(self, loader: DonorLoader, files: InputFiles) -> None:
        super().__init__(loader.objects)
        self._loader, self._files = loader, files

    def admit(self, tree: list[Any], encoded_bytes: int) -> Budget:
        """Any part may be a pickle, so there is nothing to validate."""
        return Budget(math.inf)

    def build(self, tag: str, parts: list[Any]) -> Any:
        if tag == "file-path":
            return self._files.add(*parts)
        return self._loader.unpickle(parts[0]) if tag == "pickle" else super().build(tag, parts)


class WorkerEncoder(Encoder):
    """`reduce_foreign` handles the JavaScript objects that Pyodide exposes."""

    encodes_models = True
    """Such as splines and estimators, which a receiver may lack the library for."""

    def __init__(
        self, loader: DonorLoader, reduce_foreign: Callable[[Any], Reduced | None]
    ) -> None:
        super().__init__(loader.numbers)
        self._loader, self._reduce_foreign = loader, reduce_foreign

    def reduce(self, value: Any) -> Reduced | None:
        if reduced := self._reduce_foreign(value) or reduce_library_result(value):
            return reduced
        if self.encodes_models and self.reference(value) is None:
            reduced = reduce_function_object(value) or reduce_data_object(value)
        return reduced or super().reduce(value)


class ResultEncoder(WorkerEncoder):
    def attributes(self, value: Any) -> dict[str, Any]:
        """The client never calls `__setstate__`, so a class that has one keeps all attributes."""
        if not self._loader.uses_getstate:
            return super().attributes(value)
        cls: type = type(value)
        hooks = _pickling_hooks(cls)
        applies = "__getstate__" in hooks and not hasattr(cls, "__setstate__")
        state = value.__getstate__() if applies else None
        if hooks and type(state) is not dict and is_own_module(cls.__module__):
            log_once(_HOOKS_NOTICE.format(cls.__name__, " and ".join(sorted(hooks))))
        return state if type(state) is dict else super().attributes(value)

    def encode(self, value: Any) -> bytes:
        if type(value) is not ResultWithEffects:
            return super().encode(self._pickled(value))
        try:
            return super().encode({WITH_EFFECTS: (self._pickled(value.value), value.effects)})
        except UnsupportedValue as error:
            del error.path[-2:]
            raise

    def _pickled(self, value: Any) -> Any:
        if not self._loader.pickles_results:
            return value
        if has_only(value, RAISED):
            # Pages read the rest, and they load no pickles.
            report = Report(*value[RAISED])
            arguments, attributes = (
                self._pickled(report.arguments),
                self._pickled(report.attributes),
            )
            return {RAISED: tuple(report._replace(arguments=arguments, attributes=attributes))}
        return _Pickled(dump_result(value, self._loader.numbers), page_label(value))

    def reduce(self, value: Any) -> Reduced | None:
        if type(value) is _Pickled:
            return "pickle", *value
        is_new_method = type(value) is types.MethodType and self.reference(value) is None
        if is_new_method and self.reference(value.__func__) is not None:
            return "method", value.__func__, value.__self__
        if isinstance(value, OSError) and value.errno is not None:
            warn("A result has an OSError, whose errno and subclass follow the donor's numbering.")
        if type(value) is collections.defaultdict:
            factory = value.default_factory
            if self.reference(factory) is None and reduce_standard(factory) is None:
                # Code never travels back to the submitter, so a missing key raises there.
                return "defaultdict", dict(value), None
        return super().reduce(value)


class CheckpointEncoder(WorkerEncoder):
    """Refuses what would be restored as a substitute."""

    def reduce(self, value: Any) -> Reduced | None:
        if isinstance(value, InputPath):
            return "input-path", str(value)
        reduced = super().reduce(value)
        if reduced is not None and reduced[0] == "class" and reduced[1] is None:
            is_global = find_class(value.__module__, value.__qualname__) is value
            if not is_global or not _is_restorable(value):
                raise UnsupportedValue(
                    f"is an instance of {value.__name__}, which another donor cannot restore "
                    "(use a class defined at the top level of your code)"
                )
        return reduced
