"""Reads and replaces an argument that may be given by position or by name."""

from __future__ import annotations

from typing import Any, NamedTuple

CallArguments = tuple[tuple[Any, ...], dict[str, Any]]


class Parameter(NamedTuple):
    position: int
    name: str

    def value_in(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        """None if it is omitted."""
        return args[self.position] if len(args) > self.position else kwargs.get(self.name)

    def replaced_in(
        self, args: tuple[Any, ...], kwargs: dict[str, Any], value: Any
    ) -> CallArguments:
        if len(args) > self.position:
            return (*args[: self.position], value, *args[self.position + 1 :]), kwargs
        return args, {**kwargs, self.name: value}
