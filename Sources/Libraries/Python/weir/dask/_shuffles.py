"""Shuffles that run with every scheduler.

With a client, Dask chooses its peer-to-peer shuffle, whose tasks fail outside a worker. It does so before the user
names a scheduler, as in `compute(scheduler="sync")`. So each task gets a second function, which shuffles in memory.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from typing import Any

import distributed
import pandas
from dask.task_spec import Task
from distributed.shuffle._core import P2PBarrierTask, p2p_barrier

_PARCEL_COLUMNS = {"target", "source", "rows", "side"}


def is_on_worker() -> bool:
    try:
        distributed.get_worker()
    except ValueError:
        return False
    return True


def with_local_fallback(graph: Mapping[Any, Any]) -> dict[Any, Any]:
    """Returns the graph with new tasks for the shuffles of parcels. The user's own shuffles do not change."""
    tasks = dict(graph)
    barriers = {key: task for key, task in tasks.items() if _is_parcel_barrier(task)}
    for key, task in graph.items():
        if isinstance(task, Task) and not barriers.keys().isdisjoint(task.dependencies):
            tasks[key] = Task(key, _either(task.func, _unpack), *task.args)
    for key, barrier in barriers.items():
        collect = functools.partial(_collect, barrier.spec.column)
        tasks[key] = P2PBarrierTask(key, _either(barrier.func, collect), *barrier.args, spec=barrier.spec)
        for source in barrier.dependencies:
            tasks[source] = Task(source, _either(graph[source].func, _transfer), *graph[source].args)
    return tasks


def _is_parcel_barrier(task: Any) -> bool:
    """The shuffles of an earlier query have their fallback already, and so another function."""
    if not isinstance(task, P2PBarrierTask) or task.func is not p2p_barrier:
        return False
    return _PARCEL_COLUMNS <= set(getattr(task.spec, "meta", ()))


def _either(on_worker: Callable[..., Any], elsewhere: Callable[..., Any]) -> Callable[..., Any]:
    return functools.partial(_call_either, on_worker, elsewhere)


def _call_either(on_worker: Callable[..., Any], elsewhere: Callable[..., Any], *arguments: Any) -> Any:
    return (on_worker if is_on_worker() else elsewhere)(*arguments)


def _transfer(parcel: Any, shuffle: str, source: int) -> Any:
    return parcel


def _collect(column: str, shuffle: str, *parcels: Any) -> Any:
    return pandas.concat(parcels).set_index(column)


def _unpack(shuffle: str, target: int, pieces: Any) -> Any:
    return pieces[pieces.index == target].reset_index(drop=True)
