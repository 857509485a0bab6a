"""The models of the streams that follow the clock: `period` and `force_window_close`."""

from .streams import StreamModel, in_order
from .tables import NEVER, Change, Row


class ClockModel(StreamModel):
    def __init__(self, stream):
        super().__init__(stream)
        self.waiting: list[Row] = []
        self.clock = NEVER
        """The time up to which the events have been computed."""

    def start(self, history: list[Row], stored: list[Row]) -> dict[tuple, tuple]:
        self.clock = self.now
        return {}

    def rows_of(self, partition: tuple) -> list[Row]:
        return in_order(row for row in self.waiting if self.stream.partition(row) == partition)

    def pass_time(self, offset: int = 0) -> range:
        """Returns the times of the events since the last statement."""
        step, before, self.clock = self.stream.length * self.unit, self.clock, self.now
        return range((before - offset) // step * step + step + offset, self.now + 1, step)

    def remove(self, rows: list[Row], tables) -> None:
        keys = {row.key for row in rows}
        self.waiting = [row for row in self.waiting if row.key not in keys and row.table not in tables]


class PeriodModel(ClockModel):
    """An event has the rows that have arrived since the previous one."""

    def __init__(self, stream):
        super().__init__(stream)
        self.latest: dict[tuple, int] = {}

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        stream, allowed = self.stream, {}
        for time in self.pass_time():
            # The query reads the milliseconds of the clock as a timestamp of any precision.
            stamp = time // stream.scale.ticks_per_millisecond
            for partition in {*map(stream.partition, self.tables)} if stream.keys else [()]:
                if (rows := self.rows_of(partition)) or not stream.has_ignore_empty:
                    allowed |= {(partition, start): (one,) for start, one in self.outputs(stamp, stamp, rows).items()}
                    if len({row.time for row in rows}) < len(rows) or stream.variant == "force_output":
                        # The rows of an event have no order, which matters where the query picks one.
                        for row in rows:
                            others = [other for other in rows if other is not row]
                            picked = [row] if stream.variant else sorted([*others, row], key=lambda one: one.time)
                            for start, result in self.outputs(stamp, stamp, picked).items():
                                allowed[partition, start] += (result,)
            self.waiting = []
        for row in self.tables if change.retagged and "tbname" in stream.keys else ():
            self.waiting = [one._replace(host=row.host) if one.table == row.table else one for one in self.waiting]
        if stream.keys and (change.retagged or change.dropped):
            # A partition ends with its last table.
            partitions = {*map(stream.partition, self.tables)}
            self.waiting = [row for row in self.waiting if stream.partition(row) in partitions]
            self.latest = {key: time for key, time in self.latest.items() if key in {*map(self._identity, self.tables)}}
        latest = dict(self.latest)
        for row in change.inserted:
            partition = self._identity(row)
            if not stream.expired_time or row.time >= latest.get(partition, NEVER) - stream.expired_time * self.unit:
                self.latest[partition] = max(row.time, self.latest.get(partition, NEVER))
                self.waiting += [row] * stream.passes(row)
        return allowed

    def _identity(self, row: Row) -> tuple:
        """The partition of one table goes on under new tags."""
        return (row.table,) if "tbname" in self.stream.keys else self.stream.partition(row)


class ForcedModel(ClockModel):
    """An interval is computed once, when the clock passes its end."""

    def __init__(self, stream):
        super().__init__(stream)
        self.written: list[Row] = []
        """The remaining rows of the results. `fill` applies to the empty intervals of their partitions."""

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        stream, allowed = self.stream, {}
        for end in self.pass_time(stream.offset * self.unit):
            start = end - stream.length * self.unit
            begun = {*map(stream.partition, self.written)}
            for partition in begun | {*map(stream.partition, self.waiting)}:
                if rows := [row for row in self.rows_of(partition) if start <= row.time < end]:
                    allowed[partition, start] = (self.result(end, rows),)
                    self.written += rows
                elif stream.fill and partition in begun:
                    allowed[partition, start] = ((end, None, None, ""),)
        self.remove(change.deleted + change.inserted, change.dropped)
        gone = {row.key for row in change.deleted}
        for partition in {*map(stream.partition, self.written)} if change.dropped else ():
            rows = [row for row in self.written if stream.partition(row) == partition]
            gone |= self.released(rows, change.dropped, stream.starts_over(self.now)[0])
        self.written = [row for row in self.written if row.key not in gone and row.table not in change.dropped]
        self.waiting += filter(stream.passes, change.inserted)
        return allowed
