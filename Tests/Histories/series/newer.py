"""The model of `create stream` in the syntax of TDengine 3.4: a query runs when a window of the trigger closes."""

from collections import defaultdict
from dataclasses import dataclass, field, replace
from itertools import pairwise

from trigger_model import Window

from .streams import UNCHANGED, StreamModel, in_order
from .tables import END_OF_TIME, NEVER, Change, Row
from .windows import GAP_MAX, intervals, runs


@dataclass
class Group:
    """One partition of the trigger."""

    counted: dict[tuple, Row] = field(default_factory=dict)
    floors: dict[tuple, int] = field(default_factory=dict)
    """With `ignore_disorder`, the event time at which each row came. It counts in no interval that had ended before."""
    tables: dict[object, Row] = field(default_factory=dict)
    """A row of each table, for its tags."""
    former_keys: set[tuple] = field(default_factory=set)
    latest: int = NEVER
    first_time: int = END_OF_TIME
    filtered: dict[tuple, int] = field(default_factory=dict)
    """The times of the rows that `pre_filter` has left out, by their keys."""
    windows: dict[tuple, Window] = field(default_factory=dict)
    """The windows by their start, and their number among those with that start. Final runs are left out."""
    final_end: int = NEVER
    retired: list[Row] = field(default_factory=list)
    """The rows that lie only in final sessions, states, events or counts."""
    fresh: set[tuple] = field(default_factory=set)
    """The keys of the rows that have come since `max_delay` last passed, and since the last removal of rows."""
    has_lost_rows: bool = False
    """Whether a removal of rows without an event may have begun a window, which then opens later."""
    unsettled: set[int] = field(default_factory=set)
    """The starts of open windows that a removal of rows has closed without an event. They may still get one."""
    waiting: set[int] = field(default_factory=set)
    """Those of them that have closed since the partition's last insert or delete."""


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
        self.is_interval = stream.kind in ("interval", "sliding")
        self.allowed: dict[tuple, tuple] = {}
        """The results of the events of the statement."""
        self.last_now = NEVER
        """The time of the statement before, at which any running `max_delay` has begun."""

    def rows_of(self, partition: tuple) -> list[Row]:
        group = self.groups.get(partition, Group())
        return group.retired + in_order(group.counted.values())

    def threshold(self, partition: tuple) -> int:
        return self.groups[partition].latest - self.stream.watermark * self.unit

    def final_keys(self) -> list[tuple]:
        """Leaves out the windows that had been opened again before they expired."""
        windows = {(part, one.start): one for part, group in self.groups.items() for one in group.windows.values()}
        closed = (key for key in super().final_keys() if key not in windows or windows[key].is_closed)
        return [key for key in closed if key not in self.reopened and not self._may_await_closing(key)]

    def _may_await_closing(self, key: tuple) -> bool:
        """Whether a result that looks closed may belong to an open window."""
        stream = self.stream
        if stream.kind in ("session", "state", "event") and stream.has_open_events:
            # A late row moves the start of an open window, and the result of its former opening stays.
            return self._is_open(key, self.stored)
        if not stream.has_composite_key or stream.kind not in ("count", "state", "event"):
            return False
        # Windows that start at rows with one timestamp write the same row of the target.
        times = sorted(row.time for row in self._rows_from(key, self.stored))
        last = times.count(key[1]) - 1
        if last < 1:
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

    def start(self, history: list[Row], stored: list[Row]) -> dict[tuple, tuple]:
        self.stored, self.last_now = stored, self.now
        if not self.stream.has_history:
            self.earlier_ends = {row.table: row.time for row in sorted(stored, key=lambda row: row.time)}
            return {}
        self.take(Change(inserted=history), stored)
        # The last intervals of the history are computed although they are open.
        for partition, window in self._all_windows() if self.is_interval or self.stream.inner == "interval" else ():
            if not window.is_closed and window.is_long_enough:
                self._compute(partition, window)
        # So are its states that have a successor.
        for partition, group in self.groups.items() if self.stream.kind == "state" and not self.stream.inner else ():
            for window in list(group.windows.values())[:-1]:
                if not window.is_closed and self._is_long_enough(window):
                    self._compute(partition, window)
        return self.allowed

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        stream, self.allowed = self.stream, {}
        if stream.kind in ("session", "state", "event", "count") and self.first_kept != NEVER:
            if change.deleted or change.inserted or change.retagged:
                self.reopened = {key for key in self.shown.keys() - self.final if self._is_open(key, stored)}
            for partition in self.groups:
                self._retire(partition)
        if stream.has_delay and change.has_waited and stream.kind != "sliding":
            # The timers of one wait run before their output is written, so they read a target as it was before.
            self._pass_delay()
        self.stored, self.last_now = stored, self.now
        if change.retagged and stream.reads_tag(change.retagged[1]):
            self._retag(*change.retagged)
        for partition in [*self.groups] if change.dropped else ():
            self._forget(partition, change.dropped)
        if stream.keys and (change.retagged or change.dropped):
            self._end_partitions()
        if change.recalculated and change.recalculated[0] == stream.name:
            self._recalculate(*change.recalculated[1:])
        for partition in {stream.partition(row) for row in change.inserted + change.deleted}:
            own = [
                [row for row in rows if stream.partition(row) == partition]
                for rows in (change.inserted, change.deleted)
            ]
            self._take(partition, *own)
        return self.allowed

    def _retire(self, partition: tuple) -> None:
        """Sets the final runs aside. A window that is too short for `true_for` becomes final, too."""
        group = self.groups[partition]
        end, final = self.final_rows([*group.windows.values()], in_order(group.counted.values()))
        if final:
            for window in group.windows.values():
                if window.start in group.unsettled:
                    self.doubts.add_row(window.rows[0])
            group.final_end = end
            group.retired += [group.counted.pop(row.key) for row in final]
            group.windows = self._windows(partition)

    def _retag(self, table: int, tag: str, value: str) -> None:
        """Open windows go on under the new tags, and closed ones stay."""
        stream = self.stream
        for partition in [partition for partition, group in self.groups.items() if table in group.tables]:
            group = self.groups[partition]
            retagged = {key: row._replace(**{tag: value}) for key, row in group.counted.items() if row.table == table}
            new = stream.partition(group.tables[table]._replace(**{tag: value}))
            if "tbname" in stream.keys:
                self.doubts.uncertain[new] |= self.doubts.uncertain.pop(partition, set())
                self.groups[new] = self.groups.pop(partition)
                group.former_keys.add(partition)
                group.counted, group.tables = retagged, {table: group.tables[table]._replace(**{tag: value})}
                group.windows = self._windows(new)
                continue
            for row in self.stored:
                if row.table == table and self.doubts.covers(partition, row.time):
                    # If it is open whether a row counts, it is also open whether it moves.
                    self.doubts.add_row(row)
            moved = {row.key for window in group.windows.values() if not window.is_closed for row in window.rows}
            # A virtual table may have lost a counted row together with its source.
            moved &= {row.key for row in self.stored}
            rows = [row for key, row in retagged.items() if key in moved] + self._filtered(partition, table)
            self._forget(partition, {table: ""})
            if rows:
                self._take(new, rows, [])

    def _filtered(self, partition: tuple, table: int) -> list[Row]:
        """The rows of a table in open windows that `pre_filter` leaves out. They still advance a watermark."""
        limit = self.threshold(partition)
        starts = [window.start for window in self.groups[partition].windows.values() if not window.is_closed]
        first = self.stream.starts_over(limit + 1)[0] + self.stream.shift if self.is_interval else min([limit, *starts])
        first = max(first, self.first_kept, self.earlier_ends.get(table, NEVER) + 1)
        return [row for row in self.stored if row.table == table and row.time >= first and not self.stream.passes(row)]

    def _forget(self, partition: tuple, tables: dict) -> None:
        """Takes the rows of some tables out of a partition."""
        group = self.groups[partition]
        if not group.tables.keys() & tables.keys():
            return
        group.tables = {table: row for table, row in group.tables.items() if table not in tables}
        if self.is_interval and not self.stream.has_ignore_empty:
            first_open = self.stream.starts_over(self.threshold(partition))[0]
            for key in self.released([*group.counted.values()], tables, first_open):
                del group.counted[key]
        group.counted = {key: row for key, row in group.counted.items() if row.table not in tables}
        group.windows = self._without_event(partition)

    def _end_partitions(self) -> None:
        """A partition ends with its last table, whether or not the stream has counted a row of that table."""
        for partition in self.groups.keys() - {*map(self.stream.partition, self.tables)}:
            latest = self.groups.pop(partition).latest
            self.dropped_ends[partition] = max(latest, self.dropped_ends.get(partition, NEVER))

    def _take(self, partition: tuple, inserted: list[Row], deleted: list[Row]) -> None:
        stream, group, limit = self.stream, self.groups[partition], self.threshold(partition)
        before, latest, began = group.windows, group.latest, group.first_time
        oldest = max(stream.history_start, latest - stream.expired_time * self.unit if stream.expired_time else NEVER)
        self.spread_doubts(inserted + deleted if stream.kind != "nested" else [], limit)
        for row in deleted:
            if not self._is_final_row(row, group, limit):
                group.counted.pop(row.key, None)
        if deleted and not stream.has_delete_recalc:
            before = self._without_event(partition)
        if deleted and inserted and stream.ignores_late and stream.kind != "nested":
            # New rows can join only the windows that the deletes of their statement leave.
            group.windows = self._windows(partition)
        open_starts = [window.start for window in before.values() if not window.is_closed and window.is_long_enough]
        for row in inserted:
            group.tables[row.table] = row
            if row.time < oldest or self._is_final_row(row, group, limit) or self._is_ignored(row, group, limit):
                continue
            if not self.is_interval and self.is_expired_and_late(row, limit, open_starts):
                continue
            group.latest = max(group.latest, row.time)
            if not group.counted.pop(row.key, None) and stream.ignores_late:
                group.floors[row.key] = limit
            if stream.passes(row):
                group.counted[row.key] = row
                group.fresh.add(row.key)
                group.first_time = min(group.first_time, row.time)
            else:
                group.filtered[row.key] = row.time
        if stream.kind == "nested":
            self._doubt_rereading(partition, inserted, deleted, limit)
        group.windows = self._windows(partition)
        self._close(partition, before, inserted, deleted, range(began, limit + 1))
        group.waiting.clear()
        if stream.kind == "state":
            # The rows of a closed window start no timer, even if a delete opens it again.
            group.fresh -= {row.key for window in group.windows.values() if window.is_closed for row in window.rows}
        if stream.has_open_events:
            self._open(partition, before, is_sure=not deleted and all(row.time > latest for row in inserted))
        if self.is_interval:
            self._compute_emptied(partition, before, bool(deleted), limit)
            if stream.has_delete_recalc and not stream.has_ignore_empty:
                self._compute_in_leading_gap(partition, deleted, limit)

    def _compute_in_leading_gap(self, partition: tuple, deleted: list[Row], limit: int) -> None:
        """A delete recomputes the windows of its rows. That is open for those in a gap that was too long to fill."""
        stream, group = self.stream, self.groups[partition]
        first = min((row.time for row in group.counted.values()), default=END_OF_TIME)
        length, shift = stream.length * self.unit, stream.shift
        for start in {start for row in deleted for start in stream.starts_over(row.time)}:
            times = (start + shift, start + shift + length - 1)
            if (start, 0) not in group.windows and group.first_time < start and times[1] < min(first, limit):
                self._compute(partition, Window(start, start + length, (), times, True), is_sure=False)

    def _doubt_rereading(self, partition: tuple, inserted: list[Row], deleted: list[Row], limit: int) -> None:
        """Nested windows may read the table again, which also has rows that they have not counted."""
        stream, group = self.stream, self.groups[partition]
        counted = group.counted
        first = min(
            (row.time for row in inserted + deleted if row.time >= limit or deleted or not stream.ignores_late),
            default=END_OF_TIME,
        )
        starts = {window.outer_start for window in group.windows.values()}
        sure_starts = starts - self.doubts.uncertain.get(partition, set())
        for row in [row for row in inserted + deleted if row.time <= limit]:
            start = max((start for start in sure_starts if start < row.time), default=min([row.time, *starts]))
            # Only an earlier row with a state tells that the outer window has lost no rows.
            earlier = [one for one in self.stored if one.table == row.table and one.time < start]
            first_time = min((one.time for one in earlier), default=start)
            start = max((one.time for one in earlier if one.s is not None), default=first_time)
            # The manual says neither when an outer window becomes final, nor whether a row on the watermark is late.
            may_be_final = start - stream.length * self.unit < self.first_kept
            if deleted:
                is_uncertain = may_be_final or (not stream.has_delete_recalc and row.time <= max(starts, default=NEVER))
            else:
                is_same = any(
                    one.key == row.key and one.s == row.s for window in group.windows.values() for one in window.rows
                )
                is_uncertain = (
                    (row.time == limit and not (is_same and stream.passes(row)))
                    if stream.ignores_late
                    else may_be_final and not self._is_in_live_intervals(partition, row)
                )
            is_whole = not stream.least_value and min(start, row.time, group.first_time) >= self.first_kept
            if is_uncertain and is_whole and not deleted and not stream.ignores_late:
                # No row of the partition has expired, so only the intervals that start before `keep` can be final.
                previous = max((one.time for one in counted.values() if one.time < row.time), default=row.time)
                self.doubts.add_range(partition, previous - stream.length * self.unit, self.first_kept - 1)
            elif is_uncertain:
                self.doubts.add_row(row)
        for row in inserted if not starts else ():
            # Before the first window, an ignored update may begin one, without events for the time that has passed.
            if row.key in group.filtered and row.key not in counted and stream.passes(row):
                self.doubts.add_row(row)
        for row in self.stored:
            if self.stream.partition(row) == partition and counted.get(row.key) != row:
                is_earlier = first <= row.time <= self.earlier_ends.get(row.table, NEVER)
                if (row.s != counted[row.key].s or not stream.passes(row)) if row.key in counted else is_earlier:
                    self.doubts.add_row(row)

    def _is_in_live_intervals(self, partition: tuple, row: Row) -> bool:
        """Whether the inner intervals that a row changes begin after a row with a state that has not expired."""
        if self.stream.inner != "interval" or self.stream.has_previous:
            return False
        times = [one.time for one in self.rows_of(partition) if one.s is not None and one in self.stored]
        times = [time for time in times if self.first_kept <= time < row.time]
        return bool(times) and times[0] <= self.stream.starts_over(times[-1])[0]

    def _open(self, partition: tuple, before: dict, is_sure: bool) -> None:
        """Computes the openings. The manual does not say whether a window opens again when its start moves."""
        follows_change, shown_starts = False, self._shown_starts(partition)
        for key, window in self.groups[partition].windows.items():
            is_new = key not in before or not self._is_long_enough(before[key])
            if (
                self._is_long_enough(window)
                and not window.is_closed
                and (is_new or not is_sure or follows_change or self.groups[partition].has_lost_rows)
            ):
                first = min((row.time for row in self._read(partition, window)), default=window.start)
                end = window.end if "interval" in (self.stream.kind, self.stream.inner) else window.start
                if self.stream.query in ("table", "%%tbname"):
                    first = end - self.is_interval
                is_first = window.start not in shown_starts and (partition, window.start) not in self.allowed
                opening = replace(window, end=end, times=(window.times[0], first))
                self._compute(
                    partition, opening, is_sure and is_new and is_first and self._has_begun(partition, window)
                )
            # A count window may still grow after the next one has opened.
            follows_change = self.stream.has_previous and self.stream.kind == "count" and before.get(key) != window

    def _shown_starts(self, partition: tuple) -> set[int]:
        """The times of a partition's results, also under the former tags of its table."""
        return {start for own, start in self.shown if own == partition or own in self.groups[partition].former_keys}

    def _has_begun(self, partition: tuple, window: Window) -> bool:
        """It is open whether intervals before the first remaining row are events."""
        group = self.groups[partition]
        floors = group.floors if self.is_interval else {}
        return any(max(row.time, floors.get(key, NEVER)) <= window.times[1] for key, row in group.counted.items())

    def _close(self, partition: tuple, before: dict, inserted: list[Row], deleted: list[Row], passed: range) -> None:
        """Computes the windows that have closed, and the closed ones that have changed.

        `passed` has the times from the partition's first row to its event time, both before the statement.
        """
        stream, group, limit = self.stream, self.groups[partition], passed.stop - 1
        times = [row.time for row in inserted + deleted]
        first_time = min((row.time for row in group.counted.values()), default=END_OF_TIME)
        # A row before all others makes events of the empty intervals between them, even if they were events before.
        former_start = min((window.start for window in before.values() if window.rows), default=END_OF_TIME)
        # One statement can both delete and update rows of a virtual table or of a target.
        deleted = deleted if stream.has_delete_recalc else []
        causes = [row.time for row in deleted + inserted * (not stream.ignores_late)]
        is_early = stream.has_history or stream.has_delay or stream.has_open_events
        # A change moves the numbers of all later rows, or the previous window of a later one.
        moves_later = (stream.kind == "count" and stream.step > 1 and bool(deleted)) or stream.has_previous
        # A session that a removal has closed is written at the latest when the event time advances.
        is_due = stream.kind == "session" and self.threshold(partition) > limit
        for key, window in group.windows.items():
            if not self._is_long_enough(window) or not window.is_closed:
                continue
            is_shown, follows = (partition, window.start) in self.shown, min(times) < window.start
            if window.start in group.unsettled and not is_shown:
                self._compute(partition, window, is_sure=is_due and window.start in group.waiting)
            if self.is_interval and self._is_final(window.start, limit):
                continue
            if self.is_interval and stream.ignores_late and not deleted and is_shown and window.times[1] < limit:
                # A row of an open interval is late for the closed ones that overlap it.
                if window.rows and window.start not in group.unsettled:
                    continue
            is_old = is_shown or window.start <= self.dropped_ends.get(partition, NEVER)
            if window.start < self.first_kept and not window.rows and is_old:
                # The result may be the final one of a dropped table.
                if is_early or not is_shown:
                    self._compute(partition, window, is_sure=False)
            elif key not in before and is_shown and not window.rows and window.times[1] in passed:
                # The result of a removed row has stayed in a gap that was too long to fill.
                self._compute(partition, window, is_sure=False)
            elif self._has_other_siblings(key, before, group.windows):
                self._compute(partition, window, is_sure=False)
            elif key in before and self._has_uncertain_outer(partition, before[key], window):
                self._compute(partition, window, is_sure=False)
            elif before.get(key) != window:
                # It is open whether intervals before the first remaining row are events, and whether a row that
                # joins an open window computes a closed one whose border it moves.
                is_late = (
                    stream.ignores_late
                    and not deleted
                    and window.times[1] < limit + (stream.kind == "nested")
                    and (self.is_interval or (key in before and before[key].is_closed))
                )
                self._compute(partition, window, not is_late and (bool(window.rows) or window.start >= first_time))
            elif window.start in group.unsettled or (
                not window.rows
                and follows
                and inserted
                and (is_early or not is_shown or first_time < window.start < former_start)
            ):
                self._compute(partition, window, is_sure=False)
            elif any((moves_later and t < window.start) or window.times[0] <= t <= window.times[1] for t in causes):
                self._compute(partition, window, is_sure=False)
            elif causes and stream.kind == "nested" and min(causes) <= limit:
                self._compute(partition, window, is_sure=False)

    def _has_other_siblings(self, key: tuple, before: dict, after: dict) -> bool:
        """Whether a window is unchanged, but shares its result with closed ones that have changed."""
        if (key[0], 1) not in before and (key[0], 1) not in after:
            return False
        old, new = ([one for one in each.values() if one.start == key[0] and one.is_closed] for each in (before, after))
        return after[key] in old and (old != new or before.get(key) != after[key])

    def _has_uncertain_outer(self, partition: tuple, old: Window, new: Window) -> bool:
        """Whether only the start of the outer window has moved, across an uncertain row that may divide it."""
        if old.outer_start == new.outer_start or replace(old, outer_start=new.outer_start) != new:
            return False
        first = min(old.outer_start, new.outer_start)
        return any(first <= time <= new.start for time in self.doubts.uncertain.get(partition, ()))

    def _compute_emptied(self, partition: tuple, before: dict, has_deleted: bool, limit: int) -> None:
        stream, windows = self.stream, self.groups[partition].windows
        if (stream.has_delay or stream.has_history) and (stream.has_delete_recalc or not has_deleted):
            # An open interval up to the last early result may be computed when it loses its last row.
            # An update also empties it if `pre_filter` leaves out the new row.
            last = max(self._shown_starts(partition), default=NEVER)
            for key, window in before.items():
                is_emptied = bool(window.rows) and not (key in windows and windows[key].rows)
                if is_emptied and not window.is_closed and window.start <= last:
                    self._compute(partition, window, is_sure=False)
        # A window that has lost its last row may be computed once more.
        for key in before.keys() - windows.keys():
            if (stream.has_ignore_empty or before[key].is_closed) and not self._is_final(key[0], limit):
                self._compute(partition, before[key], is_sure=False)

    def _without_event(self, partition: tuple) -> dict[tuple, Window]:
        """Returns the windows after a removal of rows that triggers nothing."""
        group, windows = self.groups[partition], self._windows(partition)
        group.fresh.clear()
        group.has_lost_rows = True
        # A window that waits for its event keeps waiting if another removal moves its start or splits it.
        owed = [one.start for one in group.windows.values() if not one.is_closed or one.start in group.waiting]
        first_owed = min(owed, default=END_OF_TIME)
        closed = {one.start for one in windows.values() if one.is_closed and one.end >= first_owed}
        group.unsettled |= closed
        group.waiting = set() if self.is_interval else closed
        return windows

    def _is_final(self, start: int, limit: int) -> bool:
        return start < self.first_kept and start + self.stream.length * self.unit - 1 + self.stream.shift <= limit

    def _is_final_row(self, row: Row, group: Group, limit: int) -> bool:
        if self.is_interval:
            return self._is_final(self.stream.starts_over(row.time)[-1], limit)
        return row.time <= group.final_end

    def _is_long_enough(self, window: Window) -> bool:
        return window.end - window.start >= self.stream.true_for * self.unit

    def _is_ignored(self, row: Row, group: Group, limit: int) -> bool:
        """Whether a row belongs to closed windows only, and the trigger ignores such rows."""
        stream = self.stream
        if not stream.ignores_late or row.time >= limit:
            return False
        if self.is_interval:
            return stream.starts_over(row.time)[-1] + stream.length * self.unit - 1 + stream.shift < limit
        return stream.kind == "nested" or not self.joins_open_window(row, group.windows.values())

    def _windows(self, partition: tuple) -> dict[tuple, Window]:
        stream, group, limit = self.stream, self.groups[partition], self.threshold(partition)
        rows, windows = in_order(group.counted.values()), {}
        if self.is_interval:
            found = intervals(stream, rows, group.first_time, limit, group.floors)
        else:
            found = runs(stream, rows, limit)
        if stream.variant == "extend(2)" and found and group.retired:
            start = min(found[0].start, group.final_end + 1)
            found[0] = replace(found[0], start=start, times=(start, found[0].end))
        for window in found:
            number = 0
            while (window.start, number) in windows:
                number += 1
            windows[window.start, number] = window
        return windows

    def _all_windows(self) -> list[tuple[tuple, Window]]:
        return [(partition, window) for partition, group in self.groups.items() for window in group.windows.values()]

    def _read(self, partition: tuple, window: Window) -> list[Row]:
        stream, (first, last) = self.stream, window.times
        rows = [row for row in self.stored if first <= row.time <= last and stream.partition(row) == partition]
        if stream.query == "table" and "" in partition:
            # `g = %%1` holds for no row if the tag is null.
            rows = []
        # An expired row is only retained for the windows that count it. It is open which version they see,
        # and whether they see the rows of other keys or sources.
        counted = self.groups[partition].counted
        is_joined = stream.has_composite_key or stream.is_on_virtual_table
        for row in rows:
            if (
                row.time < self.first_kept
                and counted.get(row.key) != row
                and (row.key in counted or (is_joined and stream.passes(row)))
            ):
                self.doubts.add_range(partition, window.start, last if stream.variant == "each_row" else window.start)
        rows = [row for row in rows if row.time >= self.first_kept or row.key in counted]
        return in_order(row for row in rows if stream.passes(row))

    def _compute(self, partition: tuple, window: Window, is_sure: bool = True) -> None:
        """Runs the query for an event. Unless the event is sure, the earlier results are allowed too."""
        if not window.rows:
            # It is open whether the watermark divides a gap that is too long to fill.
            times = [row.time for row in self.groups[partition].counted.values() if row.time < window.start]
            is_sure &= (
                window.start - max(times, default=self.groups[partition].first_time)
                < GAP_MAX * self.stream.step * self.unit
            )
        for start, result in self.outputs(window.start, window.end, self._read(partition, window)).items():
            earlier = () if is_sure else self.allowed.get((partition, start), (UNCHANGED,))
            self.allowed[partition, start] = (*earlier, result)

    def _pass_delay(self) -> None:
        """A timer of `max_delay` writes the open windows, and those that a removal of rows has closed."""
        first_kept, scale = self.first_kept, self.stream.scale
        if first_kept != NEVER:
            # The query sees the rows that had not expired when the timer was due.
            self.first_kept -= self.now - self.last_now - scale.unit_milliseconds // 4 * scale.ticks_per_millisecond
        for partition, group in self.groups.items():
            for window in group.windows.values():
                if window.is_long_enough and (not window.is_closed or window.start in group.unsettled):
                    has_grown = any(row.key in group.fresh for row in window.rows)
                    self._compute(partition, window, is_sure=has_grown and not window.is_closed)
            group.fresh.clear()
        self.first_kept = first_kept

    def _follows_expired_rows(self, partition: tuple, window: Window) -> bool:
        """Whether a nested window lies in the first closed outer window after expired rows."""
        if self.stream.kind != "nested" or self.groups[partition].first_time >= self.first_kept:
            return False
        rows = [row for row in self.rows_of(partition) if row.s is not None and row.time >= self.first_kept]
        return len({row.s for row in rows}) > 1 and rows[0].time >= window.outer_start

    def _recalculate(self, first: int, last: int) -> None:
        next_outers: dict[tuple, int] = {}
        successors: dict[tuple, int] = {}
        for partition, window in self._all_windows():
            is_reached = window.start <= last
            if self.stream.has_previous and not is_reached and window.rows and self._is_long_enough(window):
                # The window after a recomputed one is recomputed too.
                is_reached = window.start == successors.setdefault(partition, window.start)
            if self.stream.kind == "nested":
                # Nested windows are recomputed up to the end of the next outer window.
                outer = window.outer_start
                is_reached |= outer <= last or outer == next_outers.setdefault(partition, outer)
            overlaps = is_reached and window.start >= self.first_kept and window.end >= first
            if overlaps and window.is_closed and self._is_long_enough(window):
                has_begun = self._has_begun(partition, window) and not self._follows_expired_rows(partition, window)
                self._compute(partition, window, window.times[0] <= last and window.times[1] >= first and has_begun)
            elif window.start in self.groups[partition].waiting and window.is_closed and self._is_long_enough(window):
                # Any step of the partition may write a window that waits for its event.
                self._compute(partition, window, is_sure=False)
        for partition, group in self.groups.items() if self.stream.has_open_events else ():
            if group.has_lost_rows or self.stream.kind == "nested":
                self._open(partition, group.windows, is_sure=False)
