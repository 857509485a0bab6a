"""The exceptions of the package."""

from __future__ import annotations

import contextlib
import functools
import os
import sys
from collections.abc import Callable
from typing import ParamSpec, TypeVar

# The starts of the paths of the frames that users need not see.
OWN_FILES: tuple[str, ...] = (os.path.dirname(__file__) + os.sep, contextlib.__file__)

_Parameters = ParamSpec("_Parameters")
_Result = TypeVar("_Result")


class Error(RuntimeError):
    """An error of a script or of a value. Its text has the source line and a caret.

    `kind` is `syntax`, `name`, `type` and so on. `line` and `column` count from 1, and are None outside of a script.
    `cause` names the reason for code that reacts to it, such as `missing-table`; it is None for most errors.
    """

    __module__ = "weir"
    cause: str | None = None
    # Identifies the exception of a Python function that the script has failed with.
    _exception_number = 0

    def __init__(
        self,
        text: str,
        kind: str = "runtime",
        message: str | None = None,
        line: int | None = None,
        column: int | None = None,
    ) -> None:
        super().__init__(text)
        self.kind = kind
        self.message = text if message is None else message
        self.line = line
        self.column = column


class ParseError(Error):
    """A script has syntax errors, so none of it has run."""

    __module__ = "weir"


class Interrupted(Error):
    """A script was stopped by its `timeout`, by the `time_limit` of its policy, or by `Session.interrupt`."""

    __module__ = "weir"


class Warning(UserWarning):
    """A warning or notice of a statement. `name` is the name of a warning, such as `column-order`, or None."""

    __module__ = "weir"

    def __init__(self, text: str, name: str | None = None) -> None:
        super().__init__(text)
        self.name = name


def with_short_traceback(function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
    """Removes the package's frames from the traceback of an `Error`, whose text has its place in the script."""

    @functools.wraps(function)
    def call(*arguments: _Parameters.args, **options: _Parameters.kwargs) -> _Result:
        try:
            return function(*arguments, **options)
        except Error as error:
            rest = error.__traceback__
            while rest and rest.tb_frame.f_code.co_filename.startswith(OWN_FILES):
                rest = rest.tb_next
            error.__traceback__ = rest
            # A bare `raise` adds no frame, but Python 3.10 would restore the whole traceback.
            if sys.version_info < (3, 11):
                raise error
            raise

    return call


def refusal(kind: str, message: str, cause: str | None = None) -> Error:
    """An error that has no location, in the form of the library's errors."""
    error = Error(f"{kind} error: {message}", kind, message)
    error.cause = cause
    return error
