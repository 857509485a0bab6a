"""Queries on many machines. Weir plans the steps and computes each partition; Dask schedules them and moves the rows.

bars = weir.dask.sql("select last(price) from trades group by sym, bar(ts, 1m)", {"trades": "ticks/"})
bars.to_parquet("bars/")
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

try:
    import distributed  # noqa: F401
    import pyarrow  # noqa: F401
except ModuleNotFoundError as error:
    raise ImportError(f"this needs {error.name}: pip install 'weirdb[dask]'", name=error.name) from error

from .._session import Path
from . import _cluster, _verify
from ._graph import Graph
from ._job import GATHER_LIMIT, Job
from ._verify import Mismatch

__all__ = ["Mismatch", "apply", "explain", "sql"]


def sql(
    query: str,
    tables: Mapping[str, object],
    *,
    script: str = "",
    module_dirs: Iterable[Path] = (),
    timezone: str | None = None,
    ordered: bool = True,
    partitions: int | None = None,
    gather_limit: int = GATHER_LIMIT,
    meta: Any = None,
    verify: bool = False,
) -> Any:
    """The result of one `select`, as a lazy Dask frame.

    `tables` has Dask frames, paths of files, small frames and other values by their names. `script` runs before the
    query on each worker. Without `ordered`, only `order by` gives the rows an order, which can save a shuffle.
    `partitions` is the number of targets of each shuffle. `gather_limit` is the most bytes that one worker gets for a
    step that needs all rows. `meta` is a frame or a dict with the types of the result; a query whose columns depend on
    its rows runs at once without it. `verify` runs the query at once, also in this process, and raises `Mismatch` for a
    difference.
    """
    job, frames = Job.of(query, tables, script, module_dirs, timezone, is_ordered=ordered, gather_limit=gather_limit)
    return _start(job, frames, partitions, meta, verify)


def apply(
    function: str,
    query: str,
    tables: Mapping[str, object],
    *,
    by: str | Sequence[str],
    script: str = "",
    module_dirs: Iterable[Path] = (),
    timezone: str | None = None,
    partitions: int | None = None,
    gather_limit: int = GATHER_LIMIT,
    meta: Any = None,
    verify: bool = False,
) -> Any:
    """Calls a function of `script` with the rows of a query, and gives the tables that it returns as a Dask frame.

    Each call gets all rows of some values of the columns `by`, in their order. The other arguments are those of `sql`.
    """
    keys = (by,) if isinstance(by, str) else tuple(by)
    if not keys:
        raise ValueError("`by` needs at least one column")
    job, frames = Job.of(
        query, tables, script, module_dirs, timezone, function=function, keys=keys, gather_limit=gather_limit
    )
    return _start(job, frames, partitions, meta, verify)


def explain(
    query: str,
    tables: Mapping[str, object],
    *,
    script: str = "",
    module_dirs: Iterable[Path] = (),
    timezone: str | None = None,
    ordered: bool = True,
    partitions: int | None = None,
) -> str:
    """The steps of `sql`, each with its number of partitions. Nothing is computed, and no cluster starts."""
    job, frames = Job.of(query, tables, script, module_dirs, timezone, is_ordered=ordered)
    return Graph(job, frames, partitions).explain()


def _start(job: Job, frames: Mapping[str, Any], partitions: int | None, meta: Any, verify: bool) -> Any:
    graph = Graph(job, frames, partitions)
    result, schema = graph.result(meta, has_cluster=_cluster.prepare())
    if verify:
        result = result.persist()
        _verify.compare(job, frames, result.compute(), schema, checks_types=meta is None)
    return result
