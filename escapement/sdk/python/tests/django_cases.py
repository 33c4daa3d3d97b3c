"""Tests that test_django.py runs in its project."""

from datetime import timedelta

from asgiref.sync import async_to_sync
from django.contrib.auth.models import Permission
from django.db import IntegrityError, close_old_connections, connection, transaction
from django.tasks import default_task_backend, task
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
from django.tasks.signals import task_enqueued, task_finished, task_started
from django.test import TestCase, TransactionTestCase
from django.utils import timezone
from shop.models import Invoice
from shop.tasks import purge

from escapement.django import tasks
from escapement.testing import advance


@task(takes_context=True, queue_name="mail")
def add(context, one, other=0):
    Invoice.objects.create(order=context.attempt)
    return {"sum": one + other, "id": context.task_result.id}


@task
async def create_then_fail(order):
    await Invoice.objects.acreate(order=order)
    raise KeyError(order)


@task
def break_a_deferred_constraint():
    Permission.objects.create(content_type_id=987654)


@task
def create_after_commit():
    close_old_connections()
    transaction.on_commit(lambda: Invoice.objects.create(order=1))


def no_task():
    Invoice.objects.create(order=0)


class BackendTest(TestCase):
    def signals(self):
        sent = []
        for signal in (task_enqueued, task_started, task_finished):

            def receive(task_result, **_):
                sent.append(task_result.status)

            signal.connect(receive, weak=False)
            self.addCleanup(signal.disconnect, receive)
        return sent

    def test_a_deferred_task_has_a_context_a_result_and_signals(self):
        sent, at = self.signals(), timezone.now() + timedelta(hours=1)
        result = add.using(run_after=at).enqueue(1, other=2)
        advance(tasks, connection, timedelta(minutes=30))
        self.assertEqual(add.get_result(result.id).status, "READY")
        self.assertEqual(advance(tasks, connection, timedelta(minutes=30)), [])
        result = add.get_result(result.id)
        self.assertEqual(result.return_value, {"sum": 3, "id": result.id})
        self.assertEqual((result.attempts, result.args, result.task.run_after), (1, [1], at))
        self.assertTrue(result.enqueued_at <= result.started_at <= result.finished_at)
        self.assertEqual(sent, ["READY", "RUNNING", "SUCCESSFUL"])

    def test_an_async_task_that_fails_each_try_leaves_no_row(self):
        sent = self.signals()
        result = async_to_sync(create_then_fail.aenqueue)(5)
        self.assertEqual(len(advance(tasks, connection, 60)), 3)
        result.refresh()
        self.assertEqual((result.status, result.attempts), ("FAILED", 3))
        self.assertIs(result.errors[0].exception_class, KeyError)
        self.assertEqual(sent, ["READY", "RUNNING", "RUNNING", "RUNNING", "FAILED"])
        self.assertFalse(Invoice.objects.exists())

    def test_a_deferred_constraint_fails_the_attempt(self):
        break_a_deferred_constraint.enqueue()
        self.assertEqual([type(one) for one in advance(tasks, connection)], [IntegrityError])

    def test_hooks_run_once_after_an_attempt(self):
        create_after_commit.enqueue()
        with self.captureOnCommitCallbacks(execute=True):
            self.assertEqual(advance(tasks, connection), [])
            self.assertEqual(Invoice.objects.count(), 1)
        self.assertEqual(Invoice.objects.count(), 1)

    def test_unknown_results_and_priorities_are_refused(self):
        for id in ("", "\0", "0" * 36):
            with self.assertRaises(TaskResultDoesNotExist):
                default_task_backend.get_result(id)
        with self.assertRaises(InvalidTask):
            add.using(priority=1)

    def test_only_a_decorated_function_runs(self):
        kind = tasks._kinds["shop.tasks.default"]
        kind.schedule(connection, {"task": f"{__name__}.no_task"}, id=1)
        advance(tasks, connection)
        self.assertEqual(kind.find(connection, 1).state, "QUARANTINED")
        self.assertFalse(Invoice.objects.exists())

    def test_the_guides_schedule_runs_and_the_connection_stays_open(self):
        Invoice.objects.create(order=1)
        session = connection.connection
        self.assertEqual(advance(tasks, connection, timedelta(hours=25)), [])
        self.assertFalse(Invoice.objects.exists())
        self.assertIs(connection.connection, session)


class CommittingTest(TransactionTestCase):
    def test_the_ledger_is_empty(self):
        self.assertTrue(purge.schedule(connection, {}, id=1, delay=3600).is_new)

    def test_the_ledger_is_empty_again(self):
        self.test_the_ledger_is_empty()

    def test_a_task_commits(self):
        add.enqueue(1)
        self.assertEqual(advance(tasks, connection), [])
        self.assertEqual(Invoice.objects.count(), 1)
