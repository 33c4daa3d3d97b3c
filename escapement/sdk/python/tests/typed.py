"""mypy checks this file. It reports an `ignore` that is not needed."""

from dataclasses import dataclass
from decimal import Decimal
from typing import Any, assert_type

import psycopg
from sqlalchemy.ext.asyncio import AsyncSession
from sqlalchemy.orm import Session

from escapement import Kind, Scheduled, Task, Tasks


@dataclass
class Refund:
    amount: Decimal


tasks = Tasks("shop")
refund = tasks.kind("refund", data=Refund, result=Decimal)
plain: Kind = tasks.kind("plain")


@refund.handler
async def pay(task: Task[Refund], session: AsyncSession) -> Decimal:
    assert_type(await refund.schedule(session, task.data, id=1), Scheduled)
    await refund.schedule(session, {"amount": 1})  # type: ignore[call-overload]
    refund.schedule(session, task.data)  # type: ignore[unused-coroutine]
    return task.data.amount


@plain.handler
def run(task: Task, connection: psycopg.Connection[Any], session: Session = Session()) -> None:  # noqa: B008
    assert_type(refund.wait(connection, 1, timeout=5), Decimal)
    assert_type(plain.schedule(session, task.data["anything"]), Scheduled)
