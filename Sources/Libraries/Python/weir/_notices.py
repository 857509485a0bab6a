"""Warnings and notices. They go to `sys.stderr`, or on request through the module `warnings`."""

from __future__ import annotations

import contextlib
import re
import sys
import threading
import warnings
from ctypes import c_void_p
from types import FrameType

from ._errors import OWN_FILES, Warning
from ._native import lib

PREFIX = "weir: "

# For each thread, its running calls that want warnings, outermost first: their sessions and their notices so far.
_collecting: dict[int, list[tuple[c_void_p, list[str]]]] = {}


def deliver(text: str) -> None:
    """Gives a notice to the call that has caused it, on any thread."""
    threads = _collecting.copy()
    served = (call for calls in threads.values() for call in calls.copy() if lib.weir_in_task(call[0]))
    own = threads.get(threading.get_ident())
    if call := own[-1] if own else next(served, None):
        call[1].append(text)
    else:
        print(PREFIX + text, file=sys.stderr)


def warn(name: str, text: str) -> None:
    """A warning of the package, in the form of the library's."""
    deliver(f"warning: {text} [{name}]")


class AsWarnings:
    """Issues the notices of a call at its end. Only on the caller's thread can a filter turn one into an exception."""

    __slots__ = ("_session", "_texts")

    def __init__(self, session: c_void_p) -> None:
        self._session = session
        # None within another call of the same session, which gets the notices.
        self._texts: list[str] | None = None

    def __enter__(self) -> None:
        calls = _collecting.setdefault(threading.get_ident(), [])
        if not calls or calls[-1][0] is not self._session:
            self._texts = []
            calls.append((self._session, self._texts))

    def __exit__(self, failure: type[BaseException] | None, *_: object) -> None:
        if self._texts is None:
            return
        thread = threading.get_ident()
        _collecting[thread].pop()
        if not _collecting[thread]:
            del _collecting[thread]
        for text in self._texts:
            # A warning must not take the place of the call's own exception.
            with contextlib.suppress(Warning) if failure else contextlib.nullcontext():
                name = re.search(r" \[([a-z-]+)\]$", text, re.MULTILINE)
                warnings.warn(Warning(text, name[1] if name else None), stacklevel=_caller_level())


def _caller_level() -> int:
    """The `stacklevel` of the first frame outside of this package."""
    frame: FrameType | None = sys._getframe(1)
    level = 1
    while frame and frame.f_code.co_filename.startswith(OWN_FILES):
        frame, level = frame.f_back, level + 1
    return level
