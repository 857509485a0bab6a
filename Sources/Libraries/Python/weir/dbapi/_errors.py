"""The exceptions of PEP 249."""

from __future__ import annotations

from .. import _errors
from .._errors import Warning as Warning


class Error(_errors.Error):
    """The base of the errors of this module. It has the attributes of `weir.Error`."""

    __module__ = "weir.dbapi"


class InterfaceError(Error):
    """A connection or cursor is closed."""

    __module__ = "weir.dbapi"


class DatabaseError(Error):
    """A statement has failed."""

    __module__ = "weir.dbapi"


class DataError(DatabaseError):
    """A value has the wrong type or shape, or is out of range."""

    __module__ = "weir.dbapi"


class OperationalError(DatabaseError):
    """A statement was interrupted, lacked memory or a file, or met the exception of a function."""

    __module__ = "weir.dbapi"


class IntegrityError(DatabaseError):
    """An `assert` has failed. A duplicate key is no error: its row replaces the old one."""

    __module__ = "weir.dbapi"


class InternalError(DatabaseError):
    """PEP 249 requires this class. No error has it."""

    __module__ = "weir.dbapi"


class ProgrammingError(DatabaseError):
    """A statement has a syntax error, an unknown name or wrong parameters."""

    __module__ = "weir.dbapi"


class NotSupportedError(DatabaseError):
    """Weir lacks a feature, or cannot roll a statement back."""

    __module__ = "weir.dbapi"


_CLASSES: dict[str, type[Error]] = {
    **dict.fromkeys(["syntax", "name", "arguments", "immutable", "operator"], ProgrammingError),
    **dict.fromkeys(["type", "shape", "value", "range", "overflow"], DataError),
    "assertion": IntegrityError,
    "unsupported": NotSupportedError,
}


class _Translation:
    """Gives a `weir.Error` the class that its kind has in PEP 249."""

    def __enter__(self) -> None:
        return None

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if not isinstance(error, _errors.Error) or isinstance(error, Error):
            return
        is_conflict: bool = error.cause == "write-conflict"
        own = (OperationalError if is_conflict else _CLASSES.get(error.kind, OperationalError))(str(error))
        vars(own).update(vars(error))
        raise own from error.__cause__


translated: _Translation = _Translation()
