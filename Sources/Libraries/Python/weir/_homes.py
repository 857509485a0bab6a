"""Temporary homes of the workers of `multiprocessing`. A pool kills its workers, so their parent removes the homes."""

from __future__ import annotations

import os
import sys


def worker_home() -> str | None:
    """A new directory in a worker; None in any other process."""
    parent = sys.modules["multiprocessing"].parent_process() if "multiprocessing" in sys.modules else None
    if parent is None:
        return None
    import tempfile

    return tempfile.mkdtemp(prefix=f"weir-{parent.pid}-{os.getpid()}-")


def remove(home: str) -> None:
    import shutil

    try:
        shutil.rmtree(home)
    except OSError as error:
        print(f"weir: {error}", file=sys.stderr)


def _has_ended(process: int) -> bool:
    """Asks with the signal 0, which is not sent. macOS has no `/proc`."""
    try:
        os.kill(process, 0)
    except (ProcessLookupError, OverflowError):
        return True
    except PermissionError:
        return False
    return False


def remove_homes_of_ended_workers() -> None:
    if "multiprocessing" not in sys.modules:
        return
    import glob
    import tempfile

    for home in glob.glob(os.path.join(glob.escape(tempfile.gettempdir()), f"weir-{os.getpid()}-[0-9]*-*")):
        worker = os.path.basename(home).split("-")[2]
        if worker.isdecimal() and _has_ended(int(worker)) and os.lstat(home).st_uid == os.getuid():
            remove(home)
