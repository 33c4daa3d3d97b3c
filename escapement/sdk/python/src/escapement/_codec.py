"""Writes payloads and results as JSON, and checks that they would be read as they were."""

import dataclasses
import json
import logging
from collections.abc import Callable
from typing import Any, Protocol, TypeVar

T = TypeVar("T")

log = logging.getLogger("escapement")


class Codec(Protocol[T]):
    """Converts between a value and what the module json can write."""

    def encode(self, value: T, /) -> Any: ...
    def decode(self, data: Any, /) -> T: ...


class Format:
    """The data or the result of one kind."""

    def __init__(self, kind: str, option: str, given: Any) -> None:
        """`given` is a type, a Codec, or None for plain JSON."""
        self._what = f"the {option} of {kind}"
        self._fix = f"give the kind its type with {option}=…"
        self._is_plain = given is None
        self._has_warned = False
        is_model = dataclasses.is_dataclass(given) or hasattr(given, "model_fields")
        # A parametrized model of Pydantic also takes instances of its generic class.
        self._class = (
            given if is_model and isinstance(given, type) and "[" not in given.__name__ else None
        )
        self.read: Callable[[bytes | str], Any] = json.loads
        self._write: Callable[[Any], str] = to_json
        if not isinstance(given, type | str) and hasattr(given, "decode"):
            self.read = lambda text: given.decode(json.loads(text))
            self._write = lambda value: to_json(given.encode(value))
        elif given is not None:
            try:
                from pydantic import TypeAdapter
            except ImportError:
                raise ImportError(f"the type of {self._what} needs Pydantic; install it") from None
            adapter: Any = TypeAdapter(given)
            self.read = adapter.validate_json
            self._write = lambda value: adapter.dump_json(
                value, by_alias=True, round_trip=True, warnings="error"
            ).decode()

    def write(self, value: object) -> str:
        """Raises TypeError or ValueError."""
        if self._class and not isinstance(value, self._class):
            raise TypeError(
                f"{self._what} is a {self._class.__name__}, not a {type(value).__name__}"
            )
        try:
            text = self._write(value)
        except Exception as error:  # noqa: BLE001 - a codec may raise anything
            fix = "; " + self._fix if self._is_plain else ""
            refusal = TypeError if isinstance(error, TypeError) else ValueError
            raise refusal(f"{self._what} can't be written as JSON: {_line(error)}{fix}") from None
        try:
            changed = None if self._has_warned else difference(value, self.read(text))
        except Exception as error:  # noqa: BLE001
            raise ValueError(f"{self._what} could not be read again: {_line(error)}") from None
        if changed is not None:
            problem = f"{self._what} is not read as it was written, at value{changed}"
            if not self._is_plain:
                raise ValueError(f"{problem}; change the value or its type")
            # Programs rely on writing tuples, and numbers as keys.
            self._has_warned = True
            log.warning("%s; use lists and text keys, or %s", problem, self._fix)
        return text

    def is_same(self, stored: bytes | None, text: str) -> bool:
        """Compares the values too, because the order of a set can differ between processes."""
        try:
            return stored is not None and any(
                difference(read(bytes(stored)), read(text)) is None
                for read in (json.loads, self.read)
            )
        except Exception:  # noqa: BLE001
            return False


def to_json(value: object) -> str:
    text = json.dumps(value, allow_nan=False, ensure_ascii=False, separators=(",", ":"))
    # Writes unpaired surrogates as JSON escapes; UTF-8 has no form for them.
    return text.encode(errors="backslashreplace").decode()


def difference(one: Any, other: Any) -> str | None:
    """The path to the first difference, or None. Unlike ==, it tells 1 from True."""
    if one is other:
        return None
    if isinstance(one, str | int | float):
        return None if one == other and isinstance(one, bool) == isinstance(other, bool) else ""
    parts, other_parts = _parts(one), _parts(other)
    if parts is None:
        return None if one == other else ""
    base = next((t for t in (dict, list, tuple) if isinstance(one, t)), type(one))
    if other_parts is None or not isinstance(other, base) or len(parts) < len(other_parts):
        return ""
    for key, part in parts.items():
        rest = difference(part, other_parts[key]) if key in other_parts else ""
        if rest is not None:
            return f"[{key!r}]{rest}"
    return None


def _parts(value: Any) -> dict[Any, Any] | None:
    if isinstance(value, dict):
        return value
    if isinstance(value, list | tuple):
        return dict(enumerate(value))
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if hasattr(value, "model_fields_set"):  # Pydantic
        fields = {name: getattr(value, name) for name in type(value).model_fields}
        return fields | (value.model_extra or {})
    compares_by_identity = not any("__eq__" in vars(one) for one in type(value).__mro__[:-1])
    return getattr(value, "__dict__", None) if compares_by_identity else None


def _line(error: Exception) -> str:
    return " ".join(str(error).split())
