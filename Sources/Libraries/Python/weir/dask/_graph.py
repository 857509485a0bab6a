"""The steps of a plan as operations on Dask frames. Steps between two moves of rows are one task for each partition."""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Mapping
from typing import Any, NamedTuple

import cloudpickle
import dask
import dask.dataframe
import pandas
import pyarrow

from .._errors import refusal
from . import _frames, _shuffles
from ._job import Job, Plan, plan_of_task

# So many partitions of partial aggregates are merged in one.
_GROUP_FAN_IN = 16
_EMBEDDED_BYTES_MAX = 256 << 10
_DEALING = ("deal", "dealGroups")


class _Read(NamedTuple):
    """A partition of one of the frames of a task: a parcel, or with a schema the user's rows."""

    frame: str
    schema: Any = None
    # The input of a join, in a parcel that has the pieces of both.
    side: int | None = None


class _Call(NamedTuple):
    step: int
    inputs: tuple[_Call | _Read, ...]


@dataclasses.dataclass(frozen=True)
class _Task:
    """The work for one partition. It is no tuple, because Dask would look into that."""

    work: _Call | _Read
    frames: tuple[str, ...]
    digest: str
    target_count: int = 1
    is_last: bool = False
    # The types of the user's frame; None for a task that gives a parcel.
    schema: Any = None

    def run(self, number: Any, given: Job | bytes, *partitions: Any) -> Any:
        job = cloudpickle.loads(given) if isinstance(given, bytes) else given
        partition, frames = int(number.iloc[0, 0]), dict(zip(self.frames, partitions, strict=True))
        with plan_of_task(job, self.digest) as plan:
            offsets: list[int] = []

            def tables(work: _Call | _Read) -> list[Any]:
                if isinstance(work, _Read):
                    rows = frames[work.frame]
                    if work.schema is None:
                        return _frames.unpack(rows, work.side)
                    return [_frames.to_arrow(rows, work.schema)]
                # A step that deals within a task has one target.
                count = self.target_count if work is self.work else 1
                rows, offsets[:] = plan.run(work.step, partition, count, list(map(tables, work.inputs)))
                return [rows]

            [rows] = tables(self.work)
            if not len(rows):
                return _empty_parcel() if self.schema is None else _frames.empty_frame(self.schema)
        table = job.finish(rows) if self.is_last else rows.arrow()
        if self.schema is not None:
            return _frames.to_pandas(table, self.schema)
        return _frames.pack(table, offsets or [0, len(table)], partition)


def _empty_parcel() -> Any:
    return _frames.pack(None, [], 0)


def _number(partition: int) -> Any:
    return pandas.DataFrame({"partition": [partition]})


def _target(parcel: Any) -> Any:
    """The number of a partition after a shuffle; it does not matter for one without rows."""
    return _number(parcel.index[0] if len(parcel) else 0)


def _unchanged(rows: Any) -> Any:
    return rows


def _schemas(parcel: Any) -> Any:
    schemas = [_frames.empty_table(table.schema) for table in _frames.unpack(parcel)]
    return pandas.Series([_frames.to_bytes(table).to_pybytes() for table in schemas], dtype=object)


def _opened(parcel: Any, schema: Any) -> Any:
    tables = _frames.unpack(parcel)
    return _frames.to_pandas(tables[0], schema) if tables else _frames.empty_frame(schema)


def _fused(frame: Any) -> Any:
    """A frame with its final tasks for a cluster.

    `compute` does not fuse, and would schedule seven tasks for a partition instead of two. Optimizing also fixes the
    shuffle method, and the one for a single process loses rows on a cluster.
    """
    frame = frame.optimize()
    # Dask fails when it fuses a fused expression again, so the tasks are wrapped.
    graph, keys = _shuffles.with_local_fallback(frame.__dask_graph__()), frame.__dask_keys__()
    return dask.dataframe.from_graph(graph, frame._meta, frame.divisions, keys, "weir")


class _Stage(NamedTuple):
    """Work that has no tasks yet, with the frames that it reads."""

    work: _Call | _Read
    frames: dict[str, Any]
    partition_count: int

    @classmethod
    def reading(cls, frame: Any, schema: Any = None, side: int | None = None) -> _Stage:
        frame = frame.clear_divisions()
        return cls(_Read(frame._name, schema, side), {frame._name: frame}, frame.npartitions)


class Graph:
    """Plans a job. A query that cannot be computed apart is refused here."""

    def __init__(self, job: Job, frames: Mapping[str, Any], partitions: int | None) -> None:
        if partitions is not None and not (isinstance(partitions, int) and partitions > 0):
            raise ValueError(f"partitions must be a positive integer, got {partitions!r}")
        self._job, self._frames, self._partitions = job, frames, partitions
        self._shipped = dask.delayed(job, name=f"weir-job-{job.token}", traverse=False)
        plan = Plan(job)
        plan.close()
        self._plan, self._steps = plan, plan.steps
        self._stages: dict[int, _Stage] = {}
        self._shuffled_frames: set[str] = set()
        self._last = self._stage(len(self._steps) - 1)

    @functools.cached_property
    def _embedded(self) -> bytes | None:
        """A small job as bytes. A task with these stays with its shuffled rows.

        Dask runs a task on any worker that has one of its inputs, and all workers have the shipped job.
        """
        pickled: bytes = cloudpickle.dumps(self._job)
        return pickled if len(pickled) <= _EMBEDDED_BYTES_MAX else None

    def _is_whole(self, index: int) -> bool:
        step = self._steps[index]
        return step.kind == "gather" or step.kind == "map" and all(map(self._is_whole, step.inputs))

    def _stage(self, index: int) -> _Stage:
        if index not in self._stages:
            stage = self._new_stage(index)
            # A step with several readers would otherwise run in the tasks of each.
            if sum(step.inputs.count(index) for step in self._steps) > 1:
                stage = _Stage.reading(self._parcels(stage))
            self._stages[index] = stage
        return self._stages[index]

    def _new_stage(self, index: int) -> _Stage:
        step = self._steps[index]
        if step.kind == "files":
            return _Stage(_Call(index, ()), {}, len(step.details) or 1)
        if step.kind == "append":
            parcels = [self._parcels(self._stage(number)) for number in step.inputs]
            return _Stage.reading(dask.dataframe.concat(parcels, ignore_unknown_divisions=True))
        if step.kind == "frame":
            name, *columns = step.details
            frame, schema = self._frames[name], self._job.schemas[name]
            labels = dict(zip(schema.names, frame.columns, strict=True))
            chosen = frame[[labels[column] for column in columns]]
            # The tasks have to know the number of partitions. Dask joins narrow files once a step reads them.
            chosen = self._map(_unchanged, chosen, meta=chosen._meta).optimize(fuse=False)
            inputs = [_Stage.reading(chosen, pyarrow.schema(map(schema.field, columns)))]
        elif step.kind == "gather":
            inputs = [self._gathered(self._stage(step.inputs[0]))]
        else:
            inputs = self._inputs(index)
        frames = {name: frame for stage in inputs for name, frame in stage.frames.items()}
        count = max((stage.partition_count for stage in inputs), default=1)
        return _Stage(_Call(index, tuple(stage.work for stage in inputs)), frames, count)

    def _inputs(self, index: int) -> list[_Stage]:
        """The inputs of a step, after they have moved. Both sides of a join get the same number of targets."""
        numbers = self._steps[index].inputs
        dealing = [number for number in numbers if self._steps[number].kind in _DEALING]
        count = max(map(self._target_count, dealing), default=1)
        shuffled = iter(self._shuffled([self._stage(number) for number in dealing], count))
        inputs = []
        for number in numbers:
            stage = self._stage(number)
            if number in dealing:
                stage = next(shuffled)
            elif self._is_whole(number) and not self._is_whole(index):
                stage = self._broadcast(stage)
            inputs.append(stage)
        return inputs

    def _target_count(self, index: int) -> int:
        fan_in = _GROUP_FAN_IN if self._steps[index].kind == "dealGroups" else 1
        return self._partitions or -(-self._stage(index).partition_count // fan_in)

    def _broadcast(self, stage: _Stage) -> _Stage:
        """A stage of one partition that runs once. Without the concatenation, Dask fuses it into each reader."""
        parts = [self._parcels(stage), dask.dataframe.from_pandas(_empty_parcel(), npartitions=1)]
        return _Stage.reading(dask.dataframe.concat(parts, ignore_unknown_divisions=True).repartition(npartitions=1))

    def _gathered(self, stage: _Stage) -> _Stage:
        return stage if stage.partition_count == 1 else _Stage.reading(self._parcels(stage).repartition(npartitions=1))

    def _shuffled(self, stages: list[_Stage], count: int) -> list[_Stage]:
        """Both sides of a join share one shuffle. Dask would send the targets of two to different workers."""
        if count == 1:
            return list(map(self._gathered, stages))
        sides = [self._parcels(stage, target_count=count).assign(side=side) for side, stage in enumerate(stages)]
        parcels = dask.dataframe.concat(sides, ignore_unknown_divisions=True)
        shuffled = parcels.set_index("target", divisions=list(range(count + 1)))
        inputs = [_Stage.reading(shuffled, side=side) for side in range(len(stages))]
        self._shuffled_frames.update(inputs[0].frames)
        return inputs

    def _parcels(self, stage: _Stage, **options: Any) -> Any:
        if isinstance(stage.work, _Read):
            # The pieces of a union get the numbers of their new partitions.
            numbers = self._numbers(stage.partition_count)
            return self._map(_renumbered, numbers, stage.frames[stage.work.frame], meta=_empty_parcel())
        return self._tasks(stage, _empty_parcel(), **options)

    def _tasks(self, stage: _Stage, meta: Any, **options: Any) -> Any:
        task = _Task(stage.work, tuple(stage.frames), self._plan.digest, **options)
        # Dask holds back the tasks of a source such as `_numbers` while a worker has others. So it would unpack a
        # whole shuffle into memory before any of its partitions is used.
        shuffled = [frame for name, frame in stage.frames.items() if name in self._shuffled_frames]
        if not shuffled:
            numbers = self._numbers(stage.partition_count)
            return self._map(task.run, numbers, self._shipped, *stage.frames.values(), meta=meta)
        numbers = self._map(_target, shuffled[0], meta=_number(0)[:0])
        return self._map(task.run, numbers, self._embedded or self._shipped, *stage.frames.values(), meta=meta)

    @staticmethod
    def _numbers(count: int) -> Any:
        return dask.dataframe.from_map(_number, range(count), meta=_number(0)[:0])

    @staticmethod
    def _map(function: Any, *arguments: Any, meta: Any) -> Any:
        options = {"align_dataframes": False, "enforce_metadata": False, "clear_divisions": True}
        return dask.dataframe.map_partitions(function, *arguments, meta=meta, **options)

    def result(self, meta: Any, has_cluster: bool) -> tuple[Any, Any]:
        """The user's frame, and its Arrow schema."""
        frame, schema = self._result(meta, has_cluster)
        if has_cluster:
            return _fused(frame), schema
        # Dask takes the columns of a frame with several sources for unrelated, and would align them by their index.
        # This step hides the sources, and makes no task.
        return frame.repartition(npartitions=frame.npartitions), schema

    def _result(self, meta: Any, has_cluster: bool) -> tuple[Any, Any]:
        if meta is not None:
            schema = _frames.schema_of(dask.dataframe.utils.make_meta(meta))
        elif self._plan.knows_columns:
            schema = self._plan.shape.arrow().schema
        else:
            parcels = self._tasks(self._last, _empty_parcel(), is_last=True)
            parcels = (_fused(parcels) if has_cluster else parcels).persist()
            schema = self._common_schema(self._map(_schemas, parcels, meta=pandas.Series(dtype=object)).compute())
            return self._map(functools.partial(_opened, schema=schema), parcels, meta=_frames.meta_of(schema)), schema
        return self._tasks(self._last, _frames.meta_of(schema), is_last=True, schema=schema), schema

    def _common_schema(self, found: Any) -> Any:
        schemas = [_frames.from_bytes(data).schema for data in found]
        if not schemas:
            return self._job.finish(self._plan.shape).schema
        try:
            return pyarrow.unify_schemas(schemas, promote_options="permissive")
        except pyarrow.ArrowException as error:
            raise refusal("type", f"the partitions of the result have different types: {error}") from error

    def explain(self) -> str:
        lines = ["step  partitions"]
        shown: dict[int, int] = {}
        for index, step in enumerate(self._steps):
            inputs = [shown[number] for number in step.inputs]
            if not step.text and len(inputs) == 1:
                shown[index] = inputs[0]
                continue
            shown[index] = len(lines)
            origin = "" if inputs in ([], [len(lines) - 1]) else f" (of {', '.join(map(str, inputs))})"
            lines.append(f"{len(lines):<4}  {self._stages[index].partition_count:<10}  {step.text.strip()}{origin}")
        return "\n".join(lines)


def _renumbered(number: Any, parcel: Any) -> Any:
    return parcel.assign(source=int(number.iloc[0, 0]))
