"""The calls of the library into Python: printing, and functions that scripts call. They come on threads of Weir."""

from __future__ import annotations

import contextlib
import ctypes
import itertools
import threading
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any

from . import _native, _notices
from ._convert import Converter
from ._errors import Error
from ._native import Handle, c_string, lib
from ._values import to_python


def _print(context: int | None, start: int, length: int) -> None:
    print(ctypes.string_at(start, length).decode(errors="replace"))


def _notify(context: int | None, start: int, length: int) -> None:
    text = ctypes.string_at(start, length).decode(errors="replace")
    if text.startswith(_notices.PREFIX):
        _notices.deliver(text.removeprefix(_notices.PREFIX))
    else:
        print(text)


# The last exceptions of functions, each with its number for `weir_fail_with`.
Raised = deque[tuple[int, BaseException]]


class _Stopped(BaseException):
    """Raised inside a function whose script is stopped."""


class _Function:
    def __init__(self, function: Callable[..., object], names: list[str], owner: Functions) -> None:
        self.function, self.names, self.owner = function, names, owner

    def __call__(self, arguments: list[Handle]) -> object:
        """Arguments after an omitted one are passed by name, so that the function's own defaults apply."""
        given = sum(1 for _ in itertools.takewhile(bool, arguments))
        later = zip(self.names[given:], arguments[given:], strict=False)
        named = {name: to_python(argument) for name, argument in later if argument}
        return self.function(*map(to_python, arguments[:given]), **named)


# The functions of all open workspaces, by the number that the library has as their context.
_functions: dict[int, _Function] = {}
_numbers = itertools.count(1)
# The functions that the library has released. It may hold locks then, so the next caller of a session drops them.
_released: deque[int] = deque()
# For each thread that is inside a function: its owner, and whether the owner's running script has called it.
_running: dict[int, tuple[Functions, bool]] = {}


def _invoke(number: int, arguments: Any, count: int, result: Any) -> None:
    function, thread = _functions[number], threading.get_ident()
    is_outermost = thread not in _running
    try:
        # The handles outlive the entry in `_running`: Python would ignore a `_Stopped` that is raised in `__del__`.
        handles = [Handle(lib.weir_retain(argument)) for argument in arguments[:count]]
        try:
            if is_outermost:
                _running[thread] = function.owner, lib.weir_in_task(function.owner.session)
            value = function(handles)
        finally:
            if is_outermost:
                _running.pop(thread, None)
        handle = function.owner.convert(value)
        result[0] = lib.weir_retain(handle)
    except BaseException as exception:
        function.owner.fail(exception)


PRINT, NOTIFY, _INVOKE = _native.Output(_print), _native.Output(_notify), _native.Function(_invoke)
_RELEASE = _native.Release(_released.append)


# The receivers of the values that running scripts show, by the number that the library has as their context.
_receivers: dict[int, Callable[[Any], None]] = {}


def _show(number: int, value: int) -> None:
    # A stopped script may outlast the wait of its caller.
    if receiver := _receivers.get(number):
        receiver(to_python(Handle(lib.weir_retain(value))))


_SHOW = _native.Show(_show)


@contextlib.contextmanager
def showing(receiver: Callable[[Any], None] | None) -> Iterator[tuple[object, int]]:
    """The `weir_show` and the context that call `receiver`."""
    number = next(_numbers)
    if receiver:
        _receivers[number] = receiver
    try:
        yield (_SHOW if receiver else None), number
    finally:
        _receivers.pop(number, None)


def drop_released() -> None:
    while _released:
        try:
            number = _released.popleft()
        except IndexError:
            return
        if function := _functions.pop(number, None):
            function.owner.numbers.discard(number)


def is_in_function() -> bool:
    return threading.get_ident() in _running


class SessionHandle(ctypes.c_void_p):
    """Owns a `weir_session`. Other threads may use it until it is unreachable, so only then is it freed."""

    _shutdown, _close = lib.weir_shutdown, lib.weir_close
    is_closing = False
    # Whether `close` has given up waiting for a Python function.
    is_stuck = False

    def shut_down(self, milliseconds: int) -> bool:
        """Closes the session, and tells whether it has ended in time."""
        self.is_closing = True
        return bool(self._shutdown(self, milliseconds))

    def __del__(self) -> None:
        # A session that is stuck in a function is left to the end of the process.
        if self._shutdown(self, 0):
            self._close(self)


class Functions:
    """The Python functions that one session has handed to scripts. Each is kept while a script or value has it."""

    def __init__(self, session: SessionHandle, raised: Raised) -> None:
        self.session = session
        self._raised = raised
        self.numbers: set[int] = set()

    def convert(self, value: object) -> Handle:
        return Converter(self.make, self.session)(value)

    def make(self, function: Callable[..., object], name: str | None = None) -> Handle:
        """A function of the language that calls `function`."""
        names, parameters = _parameters(function)
        number = next(_numbers)
        self.numbers.add(number)
        _functions[number] = _Function(function, names, self)
        if name is None:
            own_name = getattr(function, "__name__", "")
            name = own_name if own_name.isidentifier() else "python"
        signature = c_string(f"{name}({', '.join(parameters)})", "a name")
        return Handle.of(lib.weir_new_owned_function, self.session, signature, _INVOKE, number, _RELEASE)

    def is_empty(self) -> bool:
        return not self.numbers

    def forget(self) -> None:
        while self.numbers:
            _functions.pop(self.numbers.pop(), None)

    def fail(self, exception: BaseException) -> None:
        """Fails the running call, and keeps the exception as the cause of the script's error."""
        try:
            detail = exception.message if isinstance(exception, Error) else str(exception)
        except Exception:
            detail = "(its text cannot be shown)"
        message = type(exception).__name__ + (f": {detail}" if detail else "")
        if isinstance(exception, (TypeError, ValueError, AttributeError)) and "Vector" in detail:
            message += "; a query passes whole columns, unless the function is registered with `per_row=True`"
        number = next(_numbers) % (2**31 - 1) + 1
        if not isinstance(exception, _Stopped):
            self._raised.append((number, exception))
        lib.weir_fail_with(message.replace("\0", "").encode(errors="replace"), number)

    def cause(self, error: Error) -> BaseException | None:
        """The exception that a script has failed with."""
        return dict(self._raised.copy()).get(error._exception_number)

    def is_running(self, everywhere: bool) -> bool:
        """Tells whether the running script, or with `everywhere` also a job or handler, is inside a function."""
        return any(owner is self and (is_in_task or everywhere) for owner, is_in_task in _running.copy().values())

    def stop(self, everywhere: bool = False) -> None:
        """Raises an exception in the functions of the running script, since a loop in Python sees no stop flag."""
        for thread, (owner, is_in_task) in _running.copy().items():
            if owner is self and (is_in_task or everywhere) and thread != threading.get_ident():
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(_Stopped))


def _parameters(function: Callable[..., object]) -> tuple[list[str], list[str]]:
    """The names of the positional parameters, and all parameters as a signature of the language has them."""
    import inspect

    try:
        declared = inspect.signature(function).parameters.values()
    except (TypeError, ValueError):
        return [], ["args..."]
    positional = [each for each in declared if each.kind in (each.POSITIONAL_ONLY, each.POSITIONAL_OR_KEYWORD)]
    parameters = [each.name if each.default is each.empty else f"[{each.name}]" for each in positional]
    rest = [f"{each.name}..." for each in declared if each.kind == each.VAR_POSITIONAL]
    return [each.name for each in positional], parameters + rest
