"""The application for INSTALLED_APPS. It has `tasks`, and `Backend` for django.tasks."""

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from escapement import Tasks
    from escapement.django._backend import Backend

    tasks: Tasks
    """The project's kinds."""

__all__ = ["Backend", "tasks"]


def __getattr__(name: str) -> Any:
    # Django imports this module before the settings are complete, and before 6.0 it has no tasks.
    if name == "tasks":
        from escapement.django._project import project

        return project().tasks
    if name == "Backend":
        from escapement.django._backend import Backend

        return Backend
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
