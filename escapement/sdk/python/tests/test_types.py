"""Typed payloads and results."""

import sys
from dataclasses import dataclass
from datetime import UTC, datetime
from decimal import Decimal
from uuid import UUID, uuid4

import pytest
from conftest import block, working
from pydantic import BaseModel, Field, SecretStr

from escapement import Kind, Task, TaskFailedError
from escapement.testing import make_task


class Line(BaseModel):
    at: datetime
    tags: set[str] = set()
    big_id: int = Field(0, alias="bigId")


class Longer(Line):
    note: str = "kept?"


class Login(BaseModel):
    password: SecretStr


@dataclass
class Point:
    x: float


class Fraction:
    def __init__(self, top, bottom):
        self.top, self.bottom = top, bottom


class Fractions:
    def __init__(self, loses=False):
        self.loses = loses

    def encode(self, value):
        return [value.top, 1 if self.loses else value.bottom]

    def decode(self, data):
        return Fraction(*data)


def test_the_guides_dataclass_and_result_arrive_as_they_were(ledger, db, tasks):
    names = {"dataclass": dataclass, "UUID": UUID, "Decimal": Decimal, "tasks": tasks}
    exec(block("python", "class Refund"), names)  # noqa: S102
    refund, sent = names["refund"], names["Refund"](uuid4(), Decimal("0.10"))
    refund.handler(lambda task, _: task.data.amount * 3 if task.data == sent else 0.3)
    with working(tasks, ledger.url):
        refund.schedule(db, sent, id=1)
        assert refund.wait(db, 1, 120) == Decimal("0.30")
        assert tasks.list(db).tasks[0].data == sent

        refund.schedule(db, names["Refund"](uuid4(), Decimal(1)), id=2)
        with pytest.raises(TaskFailedError, match=r"QUARANTINED.*the result of order.refund"):
            refund.wait(db, 2, 120)
        db.execute(
            "select escapement.enqueue('/shop', 'order.refund/3', 'order.refund', '{}', 'default')"
        )
        with pytest.raises(TaskFailedError, match=r"QUARANTINED.*not of the kind's type.*amount"):
            refund.wait(db, 3, 120)
    assert vars(tasks.list(db).tasks[2])["data"] is None


def test_models_and_codecs_are_read_as_they_were_written(tasks):
    line = Line(at=datetime.now(UTC), tags={"a", "b"}, bigId=2**63 + 1)
    assert make_task(tasks.kind("lines", data=list[Line]), [line]).data == [line]
    assert make_task(tasks.kind("maybe", data=Point | None), None).data is None
    fraction = make_task(tasks.kind("fraction", data=Fractions()), Fraction(1, 3)).data
    assert vars(fraction) == {"top": 1, "bottom": 3}
    assert Kind[Line] and Task[Line]


@pytest.mark.parametrize(
    ("type", "value", "reason"),
    [
        (Login, Login(password="secret"), r"at value\['password'\]"),
        (Line, Longer(at=datetime.now(UTC)), "not read as it was written"),
        (Point, Point(float("nan")), "could not be read again"),
        (Point, Point("1"), "can't be written"),
        (Point, {"x": 1}, "is a Point, not a dict"),
        (Fractions(loses=True), Fraction(1, 3), r"at value\['bottom'\]"),
        (Fractions(), 1, "can't be written as JSON: .int. object has no"),
        (None, {"id": uuid4()}, "give the kind its type with data="),
    ],
)
def test_what_would_change_on_the_way_is_refused(tasks, type, value, reason):
    with pytest.raises((TypeError, ValueError), match=reason):
        tasks.kind("job", data=type).request(value)


@pytest.mark.parametrize("value", [{"a": (1, 2)}, {"a": {1: 2}}])
def test_plain_json_warns_once_of_tuples_and_of_numbers_as_keys(tasks, caplog, value):
    job = tasks.kind("job")
    job.request({"a": [1, 2.0, True, None, "x"]})
    assert caplog.text == ""
    job.request(value), job.request(value)
    assert caplog.text.count("is not read as it was written, at value['a']") == 1


def test_a_set_in_another_order_is_the_same_data(db, tasks):
    job = tasks.kind("job", data=set[int])
    job.declare(db)
    db.execute("select escapement.enqueue('/shop', 'job/1', 'job', '[2, 1]', 'default')")
    assert not job.schedule(db, {1, 2}, id=1).is_new


def test_a_type_without_pydantic_and_a_schedule_without_defaults_are_explained(tasks, monkeypatch):
    with pytest.raises(ValueError, match="give all fields a default"):
        tasks.kind("job", data=Point, every=60)
    with pytest.raises(ValueError, match="add cron or every"):
        tasks.kind("job", zone="UTC")
    monkeypatch.setitem(sys.modules, "pydantic", None)
    with pytest.raises(ImportError, match="needs Pydantic"):
        tasks.kind("job", data=Point)
