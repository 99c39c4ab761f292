"""Turns what a donor sends into a call's value or exception. Nothing in it is trusted."""

from __future__ import annotations

import abc
import errno
import re
import sys
from typing import Any

from lull._base.errors import (
    UNPICKLE_REMEDY,
    ItemError,
    LullError,
    RemoteTraceback,
    broken_pool,
    describe_failure,
    printable,
)
from lull._protocol.effects import has_only
from lull._protocol.report import RAISED, Report, parse_report
from lull._receiving.result_decoder import Outcome, ResultDecoder
from lull._values.instances import class_kind, find_class, new_instance, receive_attribute
from lull._values.registry import require_type
from lull._values.shapes import exact_str

# Donors run a newer Python, in which these exceptions have other names.
_RENAMED_EXCEPTIONS = {("re", "PatternError"): re.error}


class _Quiet:
    __slots__ = ()

    def __init_subclass__(cls) -> None:
        """Keeps the `__init_subclass__` of a subclass's other bases from running."""


def _quiet_subclass(name: str, bases: list[Any], namespace: dict[str, Any]) -> Any:
    """Creates a subclass without running its bases' `__init_subclass__` or their metaclass's code.

    Either might register the new class somewhere.
    """
    metaclass = max((type(base) for base in bases), key=lambda one: len(one.__mro__))
    standard: Any = abc.ABCMeta if issubclass(metaclass, abc.ABCMeta) else type
    return standard.__new__(metaclass, name, (_Quiet, *bases), namespace)


class OutcomeDecoder(ResultDecoder):
    """Decodes a donor's result for a pool's call into its exact value, or the exception it raised.

    If the value could only be approximated, the call fails.
    """

    def outcome(self, job: str, line: dict[str, Any], name: str, chunk_size: int | None) -> Outcome:
        try:
            outcome = super().outcome(job, line, name, chunk_size)
            if "error" in line:
                return outcome._replace(error=self._item_error(line["index"], line["error"], name))
            if outcome.error is not None:
                raise outcome.error
            if has_only(value := outcome.value, RAISED):
                return outcome._replace(error=self._exception(parse_report(value[RAISED])))
            if chunk_size is not None and len(require_type(value, list)) != chunk_size:
                raise ValueError("It has the wrong number of values.")
            return outcome
        except Exception as error:
            message = f"The result of {name}() cannot be received. {error}"
            return Outcome(job, line, error=LullError(printable(message), "unreadable"))

    def permits(self, cls: type) -> bool:
        return super().permits(cls) or class_kind(cls) == "exception"

    def build(self, tag: str, parts: list[Any]) -> Any:
        value = super().build(tag, parts)
        if tag == "class" and not isinstance(value, type) and parts[3] != "namedtuple":
            module, qualname = parts[1], exact_str(parts[2])
            raise LullError(
                f"{module}.{qualname} is not one of the classes that results may have. "
                f"Define it outside the function, or return plain values. {UNPICKLE_REMEDY}"
            )
        return value

    def _item_error(self, index: int, error: dict[str, Any], name: str) -> Exception:
        texts = {**self.failure(error), "input": None}
        if texts["name"] == "RecursionError":
            # The call overflowed the browser's stack, so no interpreter was left to report it.
            return RecursionError(texts["message"])
        failure = ItemError(index, texts)
        # The message omits the call's index in the job, which means nothing to the caller.
        failure.args = (f"{name}() failed: {describe_failure(texts)}",)
        return failure

    def _exception(self, report: Report) -> Exception:
        arguments = report.arguments
        if report.errno_name in errno.errorcode.values():
            arguments = (getattr(errno, str(report.errno_name)), *arguments[1:])
        error: Exception = new_instance(self._exception_class(report.classes), arguments)
        _mark_source_as_remote(error, report.attributes)
        for name, value in report.attributes.items():
            receive_attribute(error, name, value)
        # A donor must not replace these methods, which libraries call when they re-raise.
        if any(callable(report.attributes.get(name)) for name in ("add_note", "with_traceback")):
            raise ValueError("Its exception is malformed.")
        cause = RemoteTraceback(self.traceback(report.traceback))
        BaseException.__setattr__(error, "__cause__", cause)
        if not report.in_initializer:
            return error
        broken = broken_pool("The initializer failed on a donor.")
        broken.__cause__ = error
        return broken

    def _exception_class(self, names: list[tuple[int | None, str, str]]) -> Any:
        """Returns the class for a donor's exception, given the names of its class and bases.

        It is never one like SystemExit, with which a donor could end the program unnoticed.
        """
        found = [self._find(*name) for name in names]
        bases = [cls for cls in found if issubclass(type(cls), type) and issubclass(cls, Exception)]
        if bases and bases[0] is found[0]:
            return bases[0]
        # No handler can name a class that is not loaded here, but one can name its bases.
        _, module, qualname = names[0]
        name, namespace = printable(qualname.rpartition(".")[2]), {"__module__": printable(module)}
        return _quiet_subclass(name, bases or [Exception], namespace)

    def _find(self, number: int | None, module: str, qualname: str) -> Any:
        if number is not None:
            return self._objects.get(number)
        return find_class(module, qualname) or _RENAMED_EXCEPTIONS.get((module, qualname))


def _mark_source_as_remote(error: Exception, attributes: dict[str, Any]) -> None:
    """Puts the file name of a donor's SyntaxError in angle brackets, if IPython is loaded.

    IPython would otherwise show a line of the local file with that name.
    """
    if "IPython" in sys.modules and issubclass(type(error), SyntaxError):
        attributes.pop("filename", None)
        # Use the descriptor directly, so that no method of a subclass runs.
        filename = vars(SyntaxError)["filename"]
        name = filename.__get__(error)
        if issubclass(type(name), str):
            filename.__set__(error, f"<{str.strip(name, '<>')}>")
