"""What the ledger is told of an attempt that has not completed its task."""

import traceback
from typing import NamedTuple

from escapement._task import PermanentError, Snooze

MAX_CAUSES = 8
MAX_CHARACTERS = 6000  # the ledger keeps 8 KiB


class Failure(NamedTuple):
    """The arguments of worker_fail()."""

    error: str | None = None
    snooze: float | None = None
    retry: bool = True


RELEASE = Failure(snooze=0)
# Reported after a success too, until the ledger has once answered that the task is done.
UNCOMMITTED = Failure(
    "the worker's `transaction` has not committed;"
    " use sessionmaker(engine).begin, or Django's atomic() with AUTOCOMMIT"
)


def causes(error: BaseException, *, implicit: bool = False) -> list[BaseException]:
    """The error and what it wraps. With `implicit`, also the errors that were being handled."""
    found = [error]
    for one in found:
        inner = [one.__cause__, *(one.exceptions if isinstance(one, BaseExceptionGroup) else ())]
        if implicit and not one.__suppress_context__:
            inner.append(one.__context__)
        for cause in inner:
            if cause is not None and len(found) < MAX_CAUSES and all(cause is not f for f in found):
                found.append(cause)
    return found


def decision(error: BaseException | None, depth: int = 0) -> PermanentError | Snooze | None:
    """An ORM or a TaskGroup may have wrapped it. A snooze hides no other error of its group."""
    if error is None or depth == MAX_CAUSES:
        return None
    if isinstance(error, PermanentError | Snooze):
        return error
    if not isinstance(error, BaseExceptionGroup):
        return decision(error.__cause__, depth + 1)
    members = [decision(one, depth + 1) for one in error.exceptions]
    permanent = next((one for one in members if isinstance(one, PermanentError)), None)
    return permanent or (members[0] if all(members) else None)


def describe(error: BaseException) -> str:
    """The first line has the message and its root cause, because lists show only that line."""
    chain = causes(error, implicit=True)
    share = MAX_CHARACTERS // len(chain)
    parts = [
        _message(one)[: share // 3].rstrip()
        + "\n"
        + "".join(traceback.format_tb(one.__traceback__, limit=-10))[-2 * share // 3 :]
        for one in chain
    ]
    root = causes(error)[-1]
    first, _, rest = parts[0].partition("\n")
    root_line = _message(root).partition("\n")[0][:300]
    # Django and SQLAlchemy repeat the message of the driver.
    if root is not error and root_line.split(": ", 1)[-1] not in first:
        parts[0] = f"{first} (caused by {root_line})\n{rest}"
    text = "Caused by ".join(parts)
    return text.replace("\0", "\ufffd").encode(errors="replace").decode()


def _message(error: BaseException) -> str:
    return "".join(traceback.format_exception_only(error))
