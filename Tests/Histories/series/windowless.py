"""The models of streams without windows: one result for each row, or for each point of `interp`."""

from itertools import pairwise

from .streams import UNCHANGED, StreamModel, in_order, interpolated
from .tables import NEVER, Change, Row
from .windows import GAP_MAX


class RowModel(StreamModel):
    """Of the rows of a partition with one timestamp, that of the last table gives the result."""

    def __init__(self, stream):
        super().__init__(stream)
        self.counted: dict[tuple, Row] = {}
        self.earlier: dict[tuple, tuple] = {}
        """The partitions of the rows that were there before the stream."""

    def start(self, history: list[Row], stored: list[Row]) -> dict[tuple, tuple]:
        self.earlier = {row.key: self.stream.partition(row) for row in stored}
        return super().start(history, stored)

    def rows_of(self, partition: tuple) -> list[Row]:
        return in_order(row for row in self.counted.values() if self.stream.partition(row) == partition)

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        stream, allowed = self.stream, {}
        self.counted = {key: row for key, row in self.counted.items() if row.table not in change.dropped}
        removed = [self.counted.pop(row.key) for row in change.deleted + change.inserted if row.key in self.counted]
        added = list(filter(stream.passes, change.inserted))
        self.counted |= {row.key: row for row in added}
        for row in [row for row in removed if row.time >= self.first_kept] + added:
            partition = stream.partition(row)
            rivals = [
                one for one in self.counted.values() if one.time == row.time and stream.partition(one) == partition
            ]
            results = tuple(self.row_result(row.time, one) for one in in_order(rivals))
            if stream.has_composite_key and row not in added:
                # The result is recomputed from the stored rows, which may be older than the stream.
                others = [one for one in stored if one.time == row.time and self.earlier.get(one.key) == partition]
                uncounted = [one for one in others if one.key not in self.counted and stream.passes(one)]
                earlier = tuple(self.row_result(row.time, one) for one in uncounted)
                allowed[partition, row.time] = (results or (None,)) + earlier
            elif stream.has_composite_key or row.time < self.first_kept:
                # It is open which of these rows wins.
                allowed[partition, row.time] = results
            else:
                allowed[partition, row.time] = results[-1:] or (None,)
        return allowed


class PointModel(RowModel):
    """`interp` has a point at each multiple of its step between the first and the last row of a partition."""

    def __init__(self, stream):
        super().__init__(stream)
        self.points: dict[tuple, tuple] = {}
        self.latest: dict[tuple, int] = {}

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        stream, before = self.stream, self.points
        inserted, deleted = change.inserted, change.deleted
        self.counted = {key: row for key, row in self.counted.items() if row.table not in change.dropped}
        for row in deleted + inserted:
            if row.time >= self.first_kept:
                self.counted.pop(row.key, None)
        for row in filter(stream.passes, in_order(inserted)):
            latest = self.latest.get(stream.partition(row), NEVER)
            if row.time >= self.first_kept or row.time > latest:
                self.counted[row.key] = row
                self.latest[stream.partition(row)] = max(latest, row.time)
            elif all(other.time <= row.time for other in self.rows_of(stream.partition(row))):
                # It is open whether a row is the latest if the later ones have been deleted or replaced.
                self.doubts.add_row(row)
        self.points = {
            (partition, time): (time, *values, "i")
            for partition in self.latest
            for time, values in self._points(self.rows_of(partition)).items()
        }
        changed = [key for key in before.keys() | self.points.keys() if before.get(key) != self.points.get(key)]
        return {key: (UNCHANGED if change.dropped else self.points.get(key),) for key in changed}

    def _points(self, rows: list[Row]) -> dict[int, tuple]:
        step = self.stream.length * self.unit
        # The row with the least composite key stands for its timestamp.
        values = {row.time: (row.s, row.v) for row in reversed(rows)}
        points = {time: own for time, own in values.items() if time % step == 0}
        for first, last in pairwise(sorted(values)):
            for time in range(first // step * step + step, last, step) if last - first < GAP_MAX * step else ():
                linear = interpolated(values[first], values[last], time - first, last - first)
                fills = {"prev": values[first], "next": values[last], "null": (None, None), "linear": linear}
                points[time] = fills[self.stream.fill]
        return points
