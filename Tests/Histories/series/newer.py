"""The model of `create stream` in the syntax of TDengine 3.4: a query runs when a window of the trigger closes."""

from collections import defaultdict
from dataclasses import dataclass, field
from itertools import pairwise

from trigger_model import Window

from .streams import UNCHANGED, StreamModel
from .tables import END_OF_TIME, NEVER, Change, Row

EMPTY_WINDOWS_MAX = 400


@dataclass
class Group:
    """One partition of the trigger."""

    counted: dict[tuple, Row] = field(default_factory=dict)
    tables: dict[object, Row] = field(default_factory=dict)
    """A row of each table, for its tags."""
    latest: int = NEVER
    first_time: int = END_OF_TIME
    windows: dict[int, Window] = field(default_factory=dict)
    unsettled: set[int] = field(default_factory=set)
    """The starts of open windows that a removal of rows has closed without an event. They may still get one."""


class NewerModel(StreamModel):
    def __init__(self, stream):
        super().__init__(stream)
        self.groups: dict[tuple, Group] = defaultdict(Group)
        self.dropped_ends: dict[tuple, int] = {}
        """The latest time of each partition that has ended with its last table."""
        self.earlier_ends: dict[object, int] = {}
        """The last time of each table that had rows before a stream without `fill_history`."""
        self.reopened: set[tuple] = set()
        """The results of windows that a delete or a late row has opened again before they expired."""
        self.stored: list[Row] = []
        """The rows of the source before the statement."""
        self.is_interval = stream.kind in ("interval", "sliding")
        # A sliding trigger, and a count window with a step above 1, ignore late rows ("Operations and Limits").
        always_ignores = stream.kind == "sliding" or (stream.kind == "count" and stream.step > 1)
        self.ignores_late = stream.has_ignore_late or always_ignores
        if stream.kind in ("period", "nested") or stream.has_open_events or stream.has_previous or stream.variant:
            self.doubt()

    def threshold(self, partition: tuple) -> int:
        return self.groups[partition].latest - self.stream.watermark * self.unit

    def final_keys(self) -> list[tuple]:
        """Leaves out the windows that had been opened again before they expired."""
        windows = {(part, start): one for part, group in self.groups.items() for start, one in group.windows.items()}
        closed = (key for key in super().final_keys() if key not in windows or windows[key].is_closed)
        return [key for key in closed if key not in self.reopened and not self._may_await_closing(key)]

    def _may_await_closing(self, key: tuple) -> bool:
        """Whether a result that looks closed may belong to an open window."""
        stream = self.stream
        if stream.kind in ("session", "state", "event") and stream.has_open_events:
            # A late row moves the start of an open window, and the result of its former opening stays.
            return self._is_open(key, self.stored)
        # Windows that start at rows with one timestamp write the same row of the target.
        times = sorted(row.time for row in self._rows_from(key, self.stored))
        last = times.count(key[1]) - 1
        if last < 1 or stream.kind not in ("count", "state", "event"):
            return False
        if stream.kind == "count":
            return min(times[last + stream.length - 1 :], default=END_OF_TIME) >= self.threshold(key[0])
        return self._is_open((key[0], key[1] + 1), self.stored)

    def _rows_from(self, key: tuple, stored: list[Row]) -> list[Row]:
        stream = self.stream
        return [row for row in stored if row.time >= key[1] and stream.passes(row) and stream.partition(row) == key[0]]

    def _is_open(self, key: tuple, stored: list[Row]) -> bool:
        """Needs no windows of the model, so it holds in spite of doubts."""
        stream, later = self.stream, self._rows_from(key, stored)
        if stream.kind == "session":
            times, gap = sorted(row.time for row in later), stream.length * self.unit
            end = next((a for a, b in pairwise(times) if b - a > gap), max(times, default=NEVER))
            return bool(times) and end + gap >= times[-1] - stream.watermark * self.unit
        later = [row for row in later if row.time <= self.threshold(key[0])]
        if stream.kind == "event":
            return not any(row.v is not None and row.v < 4 for row in later)
        if stream.kind == "count":
            return len(later) < stream.length
        return len({row.s for row in later} - {None}) < 2

    def start(self, stored: list[Row]) -> dict[tuple, tuple]:
        self.stored = stored
        if not self.stream.has_history:
            self.earlier_ends = {row.table: row.time for row in sorted(stored, key=lambda row: row.time)}
            return {}
        allowed = self.take(Change(inserted=stored), stored)
        # The last intervals of the history are computed although they are open.
        return allowed | (self._open_windows(stored) if self.is_interval else {})

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        stream, allowed, early = self.stream, {}, {}
        is_run = stream.kind in ("session", "state", "event", "count")
        if is_run and self.doubts and (change.deleted or change.inserted or change.retagged):
            self.reopened = {key for key in self.shown.keys() - self.final_keys() if self._is_open(key, stored)}
        if change.retagged and stream.reads_tag(change.retagged[1]):
            allowed = self._retag(*change.retagged, stored)
        for partition in [*self.groups] if change.dropped else ():
            self._forget(partition, change.dropped, stored)
        if stream.has_delay and change.has_waited and stream.kind != "sliding":
            allowed = {key: (UNCHANGED, *results) for key, results in self._open_windows(stored).items()}
            allowed |= self._unsettled_windows(stored)
            # The timers of one wait run before their output is written, so they read a target as it was before.
            early = self._open_windows(self.stored) if stream.is_chained else {}
            if stream.true_for:
                self.doubt()
        if change.recalculated and change.recalculated[0] == stream.name:
            allowed = self._recalculate(*change.recalculated[1:], stored)
        for partition in {stream.partition(row) for row in change.inserted + change.deleted}:
            own = [
                [row for row in rows if stream.partition(row) == partition]
                for rows in (change.inserted, change.deleted)
            ]
            allowed |= self._take(partition, *own, stored)
        for key, results in early.items():
            allowed[key] += results * (UNCHANGED in allowed[key])
        self.stored = stored
        return allowed

    def _retag(self, table: int, tag: str, value: str, stored: list[Row]) -> dict:
        """Open windows go on under the new tags, and closed ones stay."""
        stream, allowed = self.stream, {}
        for partition in [partition for partition, group in self.groups.items() if table in group.tables]:
            group = self.groups[partition]
            retagged = {key: row._replace(**{tag: value}) for key, row in group.counted.items() if row.table == table}
            new = stream.partition(group.tables[table]._replace(**{tag: value}))
            if partition in self.doubts:
                # If it is open whether a row counts, it is also open whether it moves.
                self.doubt(new, self.doubts[partition])
            if "tbname" in stream.keys:
                self.groups[new] = self.groups.pop(partition)
                group.counted, group.tables = retagged, {table: group.tables[table]._replace(**{tag: value})}
                group.windows = self._windows(new)
                continue
            moved = {row.key for window in group.windows.values() if not window.is_closed for row in window.rows}
            rows = [row for key, row in retagged.items() if key in moved] + self._filtered(partition, table, stored)
            self._forget(partition, {table: ""}, stored)
            if rows:
                allowed |= self._take(new, rows, [], stored)
        return allowed

    def _filtered(self, partition: tuple, table: int, stored: list[Row]) -> list[Row]:
        """The rows of a table in open windows that `pre_filter` leaves out. They still advance a watermark."""
        limit = self.threshold(partition)
        starts = [window.start for window in self.groups[partition].windows.values() if not window.is_closed]
        first = self._starts(limit + 1)[0] + self._shift if self.is_interval else min([limit, *starts])
        first = max(first, self.first_kept, self.earlier_ends.get(table, NEVER) + 1)
        return [row for row in stored if row.table == table and row.time >= first and not self.stream.passes(row)]

    def _forget(self, partition: tuple, tables: dict, stored: list[Row]) -> None:
        """A partition ends with its last table."""
        group = self.groups[partition]
        if not group.tables.keys() & tables.keys():
            return
        group.tables = {table: row for table, row in group.tables.items() if table not in tables}
        if self.is_interval and not self.stream.has_ignore_empty:
            first_open = self._starts(self.threshold(partition))[0]
            for key in self.released([*group.counted.values()], tables, first_open):
                del group.counted[key]
        group.counted = {key: row for key, row in group.counted.items() if row.table not in tables}
        group.windows = self._without_event(partition)
        if self.stream.keys and not group.tables:
            self.dropped_ends[partition] = max(group.latest, self.dropped_ends.get(partition, NEVER))
            del self.groups[partition]
            if "tbname" not in self.stream.keys:
                # A table without rows may still have these tags.
                self.doubt(partition)

    def _take(self, partition: tuple, inserted: list[Row], deleted: list[Row], stored: list[Row]) -> dict:
        stream, group, limit = self.stream, self.groups[partition], self.threshold(partition)
        before, latest, old_runs = group.windows, group.latest, self._runs(partition)
        oldest = max(stream.history_start, latest - stream.expired_time * self.unit if stream.expired_time else NEVER)
        final_end = NEVER if self.is_interval else self.final_end(before.values())
        if any(row.time <= final_end for row in inserted + deleted) and stream.length > stream.step:
            self.doubt(partition)
        for row in deleted:
            if row.time > final_end and not (self.is_interval and self._is_final(self._starts(row.time)[-1], limit)):
                group.counted.pop(row.key, None)
        if deleted and not stream.has_delete_recalc:
            before = self._without_event(partition)
        for row in inserted:
            group.tables[row.table] = row
            if row.time < oldest or row.time <= final_end or self._is_ignored(row, partition, limit):
                continue
            if self.is_interval and self._is_final(self._starts(row.time)[-1], limit):
                continue
            open_starts = [window.start for window in before.values() if not window.is_closed]
            if not self.is_interval and self.is_expired_and_late(row, limit, open_starts):
                self.doubt(partition)
            if stream.kind == "state" and row.s is None:
                self.doubt(partition)
            group.latest = max(group.latest, row.time)
            group.counted.pop(row.key, None)
            if stream.passes(row):
                group.counted[row.key] = row
                group.first_time = min(group.first_time, row.time)
        if self.doubts.get(None) == END_OF_TIME:
            return {}
        group.windows, new_runs = self._windows(partition), self._runs(partition)
        changed = [window for start, window in group.windows.items() if before.get(start) != window]
        times, allowed = [row.time for row in inserted + deleted], {}
        # A window that is too short for `true_for` becomes final, too.
        for start in old_runs.keys() | new_runs.keys():
            old, new = old_runs.get(start), new_runs.get(start)
            if start < self.first_kept and old != new and (old.is_closed if old else new.end < limit):
                self.doubt(partition)
        first_time = min((row.time for row in group.counted.values()), default=END_OF_TIME)
        for window in group.windows.values():
            is_reached = any(window.times[0] <= time <= window.times[1] for time in times)
            # A change moves the numbers of all later rows, or begins the intervals before the first remaining one.
            is_shifted = stream.kind == "count" and stream.step > 1 and bool(deleted)
            # A result of the history may be from a time at which its window was open.
            is_new = (partition, window.start) not in self.shown or stream.has_history
            is_begun = self.is_interval and not window.rows and is_new
            follows = min(times) < window.start
            is_reached |= is_shifted and follows
            if window.start in group.unsettled and window.is_closed and (partition, window.start) not in self.shown:
                allowed[partition, window.start] = (UNCHANGED, self._compute(partition, window, stored))
            if self._is_final(window.start, limit) if self.is_interval else window.end <= final_end:
                continue
            is_shown = (partition, window.start) in self.shown
            is_old = is_shown or window.start <= self.dropped_ends.get(partition, NEVER)
            if window.start < self.first_kept and not window.rows and is_old:
                # The result may be the final one of a dropped table.
                may_change = stream.has_history or stream.has_delay or not is_shown
                results = (self._compute(partition, window, stored),) * may_change
                allowed[partition, window.start] = (UNCHANGED, *results)
                continue
            if window.is_closed and window in changed:
                # It is open whether intervals before the first remaining row are events.
                is_optional = self.is_interval and not window.rows and window.start < first_time
                results = (self._compute(partition, window, stored),) + (UNCHANGED,) * is_optional
                allowed[partition, window.start] = results
            elif window.is_closed and (window.start in group.unsettled or (is_begun and follows and inserted)):
                allowed[partition, window.start] = (UNCHANGED, self._compute(partition, window, stored))
            elif window.is_closed and is_reached and (stream.has_delete_recalc if deleted else not self.ignores_late):
                allowed[partition, window.start] = (UNCHANGED, self._compute(partition, window, stored))
        is_early = stream.has_delay or stream.has_history
        for start, window in before.items() if is_early and stream.has_delete_recalc and self.is_interval else ():
            # `max_delay` or the history has computed this open window, and `delete_recalc` computes it again.
            # An update also empties it if `pre_filter` leaves out the new row.
            is_emptied = bool(window.rows) and not (start in group.windows and group.windows[start].rows)
            if (deleted or is_emptied) and not window.is_closed and (partition, start) in self.shown:
                allowed.setdefault((partition, start), (UNCHANGED, self._compute(partition, window, stored)))
        if self.is_interval and stream.has_ignore_empty:
            # A window that has lost its last row may be computed once more.
            for start in [start for start in before.keys() - group.windows.keys() if not self._is_final(start, limit)]:
                allowed[partition, start] = (UNCHANGED, self._compute(partition, before[start], stored))
        return allowed

    def _without_event(self, partition: tuple) -> dict[int, Window]:
        """Returns the windows after a removal of rows that triggers nothing."""
        group, windows = self.groups[partition], self._windows(partition)
        first_open = min(
            (start for start, window in group.windows.items() if not window.is_closed), default=END_OF_TIME
        )
        group.unsettled |= {start for start, window in windows.items() if window.is_closed and window.end >= first_open}
        return windows

    def _is_final(self, start: int, limit: int) -> bool:
        return start < self.first_kept and start + self.stream.length * self.unit - 1 + self._shift <= limit

    def _is_ignored(self, row: Row, partition: tuple, limit: int) -> bool:
        """Whether a row belongs to closed windows only, and the trigger ignores such rows."""
        if not self.ignores_late or row.time >= limit:
            return False
        if self.is_interval:
            ends = [start + self.stream.length * self.unit - 1 + self._shift for start in self._starts(row.time)]
            if min(ends) < limit <= max(ends):
                self.doubt(partition, row.time)
            return max(ends) < limit
        windows = self.groups[partition].windows.values()
        closed_end = max((window.end for window in windows if window.is_closed), default=NEVER)
        open_start = min((window.start for window in windows if not window.is_closed), default=END_OF_TIME)
        if closed_end < row.time < open_start or open_start <= row.time <= closed_end or self.stream.true_for:
            self.doubt(partition)
        # A state or count window ends at its last row. A later row behind the watermark lies in no window.
        is_after = self.stream.kind in ("state", "count") and all(window.end < row.time for window in windows)
        return row.time < open_start or is_after

    @property
    def _shift(self) -> int:
        """The spans of a sliding trigger include their end, and not their start."""
        return int(self.stream.kind == "sliding")

    def _starts(self, time: int) -> range:
        return self.starts_over(time - self._shift)

    def _runs(self, partition: tuple) -> dict[int, Window]:
        if self.stream.kind not in ("session", "state", "event", "count"):
            return {}
        rows = sorted(self.groups[partition].counted.values(), key=lambda row: row.key)
        return {window.start: window for window in self.runs(rows, self.threshold(partition))}

    def _windows(self, partition: tuple) -> dict[int, Window]:
        stream, group, limit = self.stream, self.groups[partition], self.threshold(partition)
        if not self.is_interval:
            least = stream.true_for * self.unit
            return {start: run for start, run in self._runs(partition).items() if run.end - start >= least}
        rows = sorted(group.counted.values(), key=lambda row: row.key)
        members, length, step = defaultdict(list), stream.length * self.unit, stream.step * self.unit
        for row in rows:
            for start in self._starts(row.time):
                members[start].append(row)
        if not stream.has_ignore_empty and group.first_time != END_OF_TIME:
            first_open = limit - length + 2 - self._shift
            starts = range(self._starts(group.first_time)[0], max([first_open, *members]), step)
            if len(starts) > EMPTY_WINDOWS_MAX:
                # The gap before a far row is too long to fill, and later rows are late within it.
                self.doubt(partition)
            else:
                members |= {start: [] for start in starts if start not in members}
        spans = {start: (start + self._shift, start + self._shift + length - 1) for start in members}
        return {s: Window(s, s + length, tuple(members[s]), span, span[1] <= limit) for s, span in spans.items()}

    def _compute(self, partition: tuple, window: Window, stored: list[Row]) -> tuple:
        stream, (first, last) = self.stream, window.times
        rows = [row for row in stored if first <= row.time <= last and stream.partition(row) == partition]
        if stream.query == "table" and "" in partition:
            # `g = %%1` holds for no row if the tag is null.
            rows = []
        if any(row.time < self.first_kept and row not in window.rows for row in filter(stream.passes, rows)):
            # An expired row is only retained for the windows that count it.
            self.doubt(partition, window.start)
        return self.result(window.end, sorted(filter(stream.passes, rows), key=lambda row: row.key))

    def _open_windows(self, stored: list[Row]) -> dict:
        return {
            (partition, start): (self._compute(partition, window, stored),)
            for partition, group in self.groups.items()
            for start, window in group.windows.items()
            if not window.is_closed
        }

    def _unsettled_windows(self, stored: list[Row]) -> dict:
        """A timer of `max_delay` also writes the windows that a removal of rows has closed."""
        return {
            (partition, start): (UNCHANGED, self._compute(partition, window, stored))
            for partition, group in self.groups.items()
            for start, window in group.windows.items()
            if window.is_closed and start in group.unsettled
        }

    def _recalculate(self, first: int, last: int, stored: list[Row]) -> dict:
        allowed = {}
        for partition, group in self.groups.items():
            for start, window in group.windows.items():
                if window.is_closed and self.first_kept <= start <= last and window.end >= first:
                    results = (self._compute(partition, window, stored),)
                    # It is open whether intervals before the first remaining row are events.
                    has_begun = any(row.time <= window.times[1] for row in group.counted.values())
                    is_sure = window.times[0] <= last and window.times[1] >= first and has_begun
                    allowed[partition, start] = results if is_sure else (UNCHANGED, *results)
        return allowed
