"""Gives Django's test database a ledger."""

import sys
from typing import Any

from django.apps import AppConfig, apps
from django.db import DatabaseError, connections
from django.db.models.signals import post_migrate, pre_migrate
from django.db.transaction import atomic

from escapement._sql import sqlstate
from escapement.django._project import project
from escapement.testing import install

REAL_LEDGER = "55000"


class EscapementConfig(AppConfig):  # type: ignore[misc]
    name = "escapement.django"
    label = "escapement"

    def ready(self) -> None:
        project()
        # A data migration may schedule tasks. Django also sends post_migrate when it has flushed
        # the database after a TransactionTestCase.
        for signal in (pre_migrate, post_migrate):
            signal.connect(_install_in_tests)


def _install_in_tests(app_config: Any, using: str, **_: Any) -> None:
    # Django has no public way to ask whether setup_test_environment() was called.
    state = getattr(sys.modules.get("django.test.utils"), "_TestState", None)
    if not hasattr(state, "saved_data") or using != project().alias:
        return
    # The signals come once for each application.
    first = next(one for one in apps.get_app_configs() if one.models_module)
    if app_config is first and connections[using].vendor == "postgresql":
        project().discover()
        try:
            with atomic(using):
                install(project().tasks, connections[using])
        except DatabaseError as error:
            if sqlstate(error) != REAL_LEDGER:  # the tests use an existing database
                raise
