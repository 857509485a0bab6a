"""The cluster: the user's, or a local one."""

from __future__ import annotations

import os
from typing import Any

import dask
import distributed

from .._errors import refusal
from ._job import VERSION, other_version

# Dask holds its default client only weakly.
_local: Any = None


def prepare() -> bool:
    """Starts a local cluster unless there is a client or another scheduler, and checks the versions of the workers.

    Returns whether there is a cluster.
    """
    global _local
    try:
        client = distributed.get_client()
    except ValueError:
        if dask.config.get("scheduler", None):
            return False
        loopback = "127.0.0.1"
        client = _local = distributed.Client(
            n_workers=len(os.sched_getaffinity(0)),
            threads_per_worker=1,
            host=loopback,
            dashboard_address=f"{loopback}:0",
            worker_dashboard_address=f"{loopback}:0",
        )
    # A lambda travels by value, so it also runs where the wheel lacks this module.
    for worker, version in client.run(lambda: __import__("weir").__version__, on_error="return").items():
        if isinstance(version, ImportError):
            raise refusal("unsupported", f"the worker {worker} cannot import Weir: {version}")
        # A worker that does not answer may be restarting. Each task checks the version again.
        if isinstance(version, str) and version != VERSION:
            raise other_version(f"the worker {worker}", version, VERSION)
    return True
