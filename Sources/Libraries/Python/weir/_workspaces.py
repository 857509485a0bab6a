"""The workspaces of this process. A data directory has one writing workspace, which later connections join."""

from __future__ import annotations

import os
import threading
import time
from collections import deque
from ctypes import byref

from . import _callbacks, _homes, _subscription
from ._callbacks import Functions, Raised, SessionHandle
from ._errors import refusal
from ._native import Options, check, lib

_RETRY_SECONDS = 0.001


class Workspace:
    """The Python state that the sessions of a workspace share."""

    def __init__(self, written_home: bytes | None, settings: object) -> None:
        self.process = os.getpid()
        self.written_home = written_home and os.path.realpath(written_home)
        self.settings = settings
        self.raised: Raised = deque(maxlen=64)
        self.functions: set[Functions] = set()
        self.worker_home: str | None = None
        # The sessions that have not ended, by their identity. Finalizers change it, so no lock can guard it.
        self._sessions: dict[int, SessionHandle] = {}

    def enter(self, other: SessionHandle, inherits: bool) -> SessionHandle | None:
        """Opens a session beside `other`; None if the library refuses."""
        handle = SessionHandle()
        # It counts before it is open, so that a session which ends meanwhile does not take itself for the last one.
        self._sessions[id(handle)] = handle
        try:
            (lib.weir_open_beside if inherits else lib.weir_join)(other, byref(handle))
        finally:
            if not handle:
                self.leave(handle)
        return handle or None

    def leave(self, handle: SessionHandle) -> None:
        """Forgets a session that has ended."""
        self._sessions.pop(id(handle), None)
        # Jobs and engines of the workspace may still call the functions of a closed session.
        if self._sessions:
            return
        for functions in self.functions.copy():
            functions.forget()
        self.raised.clear()
        home, self.worker_home = self.worker_home, None
        if home:
            _homes.remove(home)

    def _join(self) -> SessionHandle | None:
        """Opens a session beside any that is not closing; None if all are."""
        for other in self._sessions.copy().values():
            if other and not other.is_closing:
                if handle := self.enter(other, inherits=False):
                    return handle
                check(not other.is_closing)
        return None

    def _is_open(self) -> bool:
        return any(handle and not handle.is_closing for handle in self._sessions.copy().values())

    def _is_stuck(self) -> bool:
        return any(handle.is_stuck and not handle.shut_down(0) for handle in self._sessions.copy().values())

    def _has_ended(self) -> bool:
        return all(handle.is_closing and handle.shut_down(0) for handle in self._sessions.copy().values())

    def _writes_to(self, home: bytes | None) -> bool:
        if not home or not self.written_home:
            return False
        both_exist = os.path.exists(home) and os.path.exists(self.written_home)
        return os.path.samefile(home, self.written_home) if both_exist else home == self.written_home


# The lock guards the list, and makes the search and the opening one step.
_writers: list[Workspace] = []
_lock = threading.RLock()


def _forget_parent() -> None:
    global _writers, _lock
    _writers, _lock = [], threading.RLock()


os.register_at_fork(after_in_child=_forget_parent)


def open_session(wanted: Workspace, options: Options) -> tuple[SessionHandle, Workspace]:
    """Opens `wanted`, or joins the writer of its home. If that writer is closing, it waits for the end."""
    while True:
        with _lock:
            _writers[:] = [writer for writer in _writers if not writer._has_ended()]
            writer = next((writer for writer in _writers if writer._writes_to(wanted.written_home)), None)
            if writer is None:
                first = SessionHandle()
                check(lib.weir_open(byref(options), byref(first)))
                wanted._sessions[id(first)] = first
                if wanted.written_home:
                    _writers.append(wanted)
                return first, wanted
            if writer.settings == wanted.settings:
                if handle := writer._join():
                    return handle, writer
            elif writer._is_open():
                raise refusal("io", "the home is open with other `module_dirs` or `config`; close its sessions first")
        # The end of the workspace may wait for the calling function or handler.
        if writer._is_stuck() or _callbacks.is_in_function() or _subscription.is_in_handler():
            raise refusal("io", "the home is closing, and waits for a Python function; connect after that has returned")
        time.sleep(_RETRY_SECONDS)
