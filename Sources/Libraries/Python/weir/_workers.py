"""The end of a forked worker of `multiprocessing`, which leaves without running its parent's functions of `atexit`."""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Callable

_registered_process: int | None = None


def at_end(function: Callable[[], None]) -> None:
    """Calls `function` after the threads and finalizers of a forked worker. Only the first call there has an effect."""
    global _registered_process
    processes = sys.modules.get("multiprocessing")
    if processes is None or processes.parent_process() is None or _registered_process == os.getpid():
        return
    _registered_process = os.getpid()
    if processes.get_start_method(allow_none=True) != "spawn":
        from multiprocessing.util import Finalize

        Finalize(None, _after_threads, args=(function,), exitpriority=-sys.maxsize)


def _after_threads(function: Callable[[], None]) -> None:
    if not threading.main_thread().is_alive():
        function()
        return
    # An older Python joins the worker's threads after its finalizers, and has no public hook behind that.
    join_threads = vars(threading)["_shutdown"]

    def end() -> None:
        join_threads()
        function()

    vars(threading)["_shutdown"] = end
