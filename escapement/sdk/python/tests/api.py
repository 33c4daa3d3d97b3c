"""Prints the public API of the installed package. A compatible change keeps every line."""

import dataclasses
import importlib.util
import inspect
import re

import escapement

MADE = ("Kind", "ListedTask", "Page", "Request")  # only by the library


def parameters(name, function):
    given = inspect.signature(function).parameters.values()
    required = [one.name for one in given if one.default is one.empty]
    yield f"{name} requires {', '.join(required)}"
    for position, one in enumerate(given):
        yield f"{name} takes {one.name}"
        if one.kind is not one.KEYWORD_ONLY:
            yield f"{name} takes {one.name} at {position}"


def members(name, cls):
    yield from (f"{name} is {base.__name__}" for base in cls.__mro__)
    if dataclasses.is_dataclass(cls):
        yield from (f"{name}.{field.name}" for field in dataclasses.fields(cls))
    assigned = re.findall(r"\bself\.([a-z]\w*)(?::[^=\n]+)? = ", inspect.getsource(cls))
    yield from (f"{name}.{attribute}" for attribute in assigned)
    for member, value in inspect.getmembers(cls):
        if not member.startswith("_"):
            yield f"{name}.{member}"
        callable_by_users = not member.startswith("_") or (
            member == "__init__" and name not in MADE
        )
        if callable_by_users and inspect.isfunction(value):
            yield from parameters(f"{name}.{member}", value)


def exports(module, prefix=""):
    for export in module.__all__:
        name, thing = prefix + export, getattr(module, export)
        print(name, *(members if inspect.isclass(thing) else parameters)(name, thing), sep="\n")


exports(escapement)
if importlib.util.find_spec("escapement.testing"):  # 0.4.0 has none
    exports(importlib.import_module("escapement.testing"), "testing.")
