"""The model of `create stream` in the syntax of TDengine 3.3: the target follows the query over the counted rows."""

from collections import defaultdict
from dataclasses import dataclass
from itertools import pairwise

from trigger_model import Window

from .streams import UNCHANGED, StreamModel, in_order, interpolated
from .tables import END_OF_TIME, NEVER, Change, Row
from .windows import GAP_MAX, ends_event, runs


@dataclass
class Counted:
    """A row, which counts in the intervals that end after `floor` and not after `ceiling`."""

    row: Row
    floor: int = NEVER
    ceiling: int = END_OF_TIME


class OlderModel(StreamModel):
    def __init__(self, stream):
        super().__init__(stream)
        self.counted: list[Counted] = []
        self.latest = NEVER
        self.table_latest: dict[object, int] = {}
        """The latest time that the stream has had from each table, before the statement."""
        self.history_end = NEVER
        """The last time of the history under `continuous_window_close`."""
        self.earlier: set[tuple] = set()
        """The keys of the rows that were there before the stream, and that it does not count."""
        self.runs: dict[tuple, list[Window]] = {}
        """The sessions, states, events or counts of each partition that are not final."""
        self.final_ends: dict[tuple, int] = {}
        self.retired: dict[tuple, list[Row]] = defaultdict(list)
        """The rows that lie only in the final ones."""
        self.windows: dict[tuple, tuple[tuple, bool]] = {}
        """The result of each window, and whether the window is closed, or passed and written like a closed one."""
        self.orphaned: set[tuple] = set()
        """The results among `stale`, before the statement."""
        self.owed: dict[tuple, tuple] = {}
        """The allowed results of the stale windows that have become final."""
        self.filled: set[tuple] = set()
        """The windows without rows."""
        self.seen: dict[tuple, Row] = {}
        """The rows of the source before the statement."""
        self.known: set[tuple] = set()
        self.new: set[tuple] = set()
        """The partitions that begin with the statement."""
        self.loading: dict[tuple, int] = {}
        """The last time of each partition that began with expired rows. It decides which of its windows are final."""

    def rows_of(self, partition: tuple) -> list[Row]:
        return self.retired[partition] + self._live_rows(partition)

    def _live_rows(self, partition: tuple) -> list[Row]:
        stream = self.stream
        return in_order(
            each.row for each in self.counted if stream.partition(each.row) == partition and stream.passes(each.row)
        )

    def threshold(self, partition: tuple | None = None) -> int:
        return self.loading.get(partition, self.latest) - self.stream.watermark * self.unit

    def start(self, history: list[Row], stored: list[Row]) -> dict[tuple, tuple]:
        if not self.stream.has_history:
            self.earlier = {row.key for row in stored}
        allowed = super().start(history, stored)
        if self.stream.trigger == "continuous_window_close" and self.stream.has_history:
            # The history also has results for its open windows.
            self.history_end = max((row.time for row in history if self.stream.passes(row)), default=NEVER)
            self.windows = self._windows()
            allowed = {key: (self._shown(key),) for key in self.windows}
        return allowed

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        owed = self._retire()
        self.orphaned = self.stale & self.shown.keys()
        stream, limit, before = self.stream, self.threshold(), self.windows
        retagged = [row for row in stored if change.retagged and row.table == change.retagged[0]]
        moved = retagged if change.retagged and stream.reads_tag(change.retagged[1]) else []
        self._doubt_earlier_rows(change, moved, stored)
        uncertain = {row.key for row in change.uncertain}
        for each in self.counted if uncertain else ():
            if each.row.key in uncertain:
                # The row may have been counted under former tags.
                self.doubts.add_row(each.row)
        for row in change.repeated if stream.has_ignore_update else ():
            if not self._is_late(row, limit) or self.doubts.covers(stream.partition(row), row.time):
                self.doubts.add_row(row)
        self.spread_doubts(change.inserted + change.deleted, limit)
        arrived = change.inserted + (self._moving_rows(change) if moved else [])
        self.new = {*map(stream.partition, arrived)} - self.known if stream.keys else set()
        self._note_loading(arrived, may_begin=not moved)
        limits = {partition: self.threshold(partition) for partition in self.loading}
        self._count(change, limit, bool(moved))
        self._advance_loading(arrived)
        self.seen = {row.key: row for row in stored}
        self.windows = self._windows()
        changed = [key for key in before.keys() | self.windows.keys() if before.get(key) != self.windows.get(key)]
        if change.dropped:
            self.stale.update(changed)
            return owed
        allowed = {
            key: (UNCHANGED, self._shown(key)) for key in self.stale if change.inserted or change.deleted or moved
        }
        for key in changed:
            if key in self.stale and stream.trigger == "at_once" and before.get(key, [0])[0] == self._shown(key):
                continue
            was_hidden = key not in before or not (before[key][1] or self._shows_open(key[1]))
            if key in self.orphaned and was_hidden and self._shown(key) is None:
                # The result of a dropped table stays until another window with its start is written.
                continue
            if stream.writes_passed_windows and key in self.windows and self._shown(key) is None:
                # A window that continues keeps its result until the watermark passes it again.
                allowed[key] = (UNCHANGED,)
                continue
            allowed[key] = (self._shown(key),)
            if stream.has_delay and not self.windows.get(key, (None, False))[1]:
                allowed[key] += (UNCHANGED,)
            self.stale.discard(key)
        if stream.has_delay and change.has_waited:
            # A window that has lost a table is written only if an earlier change still waits for its delay.
            # The timers of a script run at the end of its wait, so the delay for their output only begins then.
            for key, (result, is_closed) in self.windows.items():
                may_stay = key in self.stale or (key in changed and not is_closed)
                # A late row does not fill an expired gap, and a timer need not make up for that.
                may_stay |= key in self.filled and key not in changed and key[1] < self.first_kept
                allowed[key] = (result,) + (UNCHANGED,) * may_stay
        for key in [key for key in allowed if key[1] < self.first_kept and stream.kind == "interval"]:
            results = allowed[key]
            self._spare_if_final(key, allowed, limits.get(key[0], limit), change)
            if key[0] in self.new and key not in self.shown and results != allowed[key]:
                # A new partition has lost no rows, so its first statement may write windows that start before `keep`.
                allowed[key] += results
        if stream.fill and stream.has_delay:
            self._doubt_open_gaps(before)
            for key, (result, is_closed) in self.windows.items():
                # A window beside a gap may be written before its delay has passed.
                allowed[key] = allowed.get(key, (UNCHANGED,)) + (result,) * (not is_closed)
        return owed | allowed

    def _retire(self) -> dict:
        """Sets the final runs aside. Returns the results that a drop has changed, and that may still be written."""
        for partition, windows in self.runs.items():
            if not windows or windows[0].start >= self.first_kept:
                continue
            rows = self._live_rows(partition)
            end, final = self.final_rows(self._runs(rows, self.threshold(partition)), rows)
            if final:
                self.final_ends[partition] = end
                self.retired[partition] += final
                gone = {*map(id, final)}
                self.counted = [each for each in self.counted if id(each.row) not in gone]
                self.runs[partition] = [window for window in windows if id(window.rows[0]) not in gone]
                for key in {(partition, window.start) for window in windows if id(window.rows[0]) in gone}:
                    result, _ = self.windows.pop(key)
                    if key in self.stale:
                        self.stale.remove(key)
                        self.owed[key] = (UNCHANGED, result)
        return self.owed

    def _doubt_earlier_rows(self, change: Change, moved: list[Row], stored: list[Row]) -> None:
        """A window that is computed again may also count the rows from before the stream.

        Count, event and state windows are computed only from the rows that the stream has received.
        """
        if not self.earlier or self.stream.kind in ("count", "event", "state"):
            return
        touched = [row for row in change.inserted if row.time < self.threshold() or row.key in self.earlier]
        touched += change.deleted + moved
        stream, length = self.stream, self.stream.length * self.unit
        for row in [row for row in stored if row.key in self.earlier] if touched else ():
            if stream.kind == "interval" and not stream.fill:
                starts = set(stream.starts_over(row.time))
                is_near = any(starts.intersection(stream.starts_over(other.time)) for other in touched)
            else:
                is_near = min(other.time for other in touched) - length <= max(self.earlier)[0]
            if is_near:
                self.doubts.add_row(row)

    def _doubt_open_gaps(self, before: dict) -> None:
        """The manual does not say when `max_delay` fills the gap before an open window."""
        for windows in (before, self.windows):
            for partition, start in [key for key, (_, is_closed) in windows.items() if not is_closed]:
                earlier = [key[1] for key in windows if key[0] == partition and key[1] < start]
                self.doubts.add_range(partition, max(earlier, default=start) + 1, start - 1)

    def _spare_if_final(self, key: tuple, allowed: dict, limit: int, change: Change) -> None:
        stream = self.stream
        if key[1] + stream.length * self.unit > limit:
            if key in self.filled and key in self.orphaned:
                # A gap does not replace the expired result of a dropped table.
                allowed[key] = (UNCHANGED,)
            return
        if stream.fill and key not in self.shown and not change.deleted:
            # A gap before the next window is filled although it has expired.
            allowed[key] += (UNCHANGED,) * (bool(change.retagged) or any(row.time < limit for row in change.inserted))
        elif stream.fill in ("next", "linear") and key in self.filled and change.inserted:
            allowed[key] += (UNCHANGED,)
        else:
            allowed[key] = (UNCHANGED,)

    def _moving_rows(self, change: Change) -> list[Row]:
        """The rows that a change of tags brings into another partition, with their new tags."""
        stream, (table, tag, value) = self.stream, change.retagged
        if not stream.moves_rows:
            return []
        rows = [each.row for each in self.counted if each.row.table == table and each.ceiling == END_OF_TIME]
        return [row._replace(**{tag: value}) for row in rows if not self._is_final(row)]

    def _floor(self, row: Row) -> int:
        """The time up to which the ends of the final intervals of a row's partition go."""
        return min(self.threshold(self.stream.partition(row)), self.first_kept - 1 + self.stream.length * self.unit)

    def _note_loading(self, rows: list[Row], may_begin: bool) -> None:
        for partition in {self.stream.partition(row) for row in rows} if self.stream.keys else ():
            own = [row for row in rows if self.stream.partition(row) == partition]
            expired = [row.time < self.first_kept for row in own]
            if may_begin and partition not in self.known and any(expired):
                self.loading[partition] = NEVER
            if partition in self.loading and not (all(expired) and all(map(self.stream.passes, own))):
                # It is open at which row the loading ends.
                for row in own:
                    if row.time < min(self.first_kept, self.threshold()):
                        self.doubts.add_row(row)
            if any(map(self.stream.passes, own)):
                self.known.add(partition)

    def _count(self, change: Change, limit: int, moves_rows: bool) -> None:
        stream, gone = self.stream, {row.key for row in change.deleted}
        self._remove([each for each in self.counted if each.row.key in gone])
        for partition in (
            {stream.partition(each.row) for each in self.counted} if change.dropped and stream.fill else ()
        ):
            rows = [each.row for each in self.counted if stream.partition(each.row) == partition]
            released = self.released(rows, change.dropped, self.stream.starts_over(self.threshold(partition))[0])
            self.counted = [each for each in self.counted if each.row.key not in released]
        self.counted = [each for each in self.counted if each.row.table not in change.dropped]
        arrived, left = change.inserted, change.deleted
        if moves_rows and stream.moves_rows:
            table, tag, value = change.retagged
            arrived = self._moving_rows(change)
            left = [each.row for each in self.counted if each.row.table == table and each.ceiling == END_OF_TIME]
            for row in self.seen.values():
                if row.table == table and self.doubts.covers(stream.partition(row), row.time):
                    # If it is open whether a row counts, it is also open whether it moves.
                    self.doubts.add_row(row)
                    self.doubts.add_row(row._replace(**{tag: value}))
        for row in arrived + left if stream.fill else ():
            if not self._is_final(row) and stream.starts_over(row.time)[0] + stream.length * self.unit <= self._floor(
                row
            ):
                # It is open whether `fill` sees the change in those of its intervals that are final.
                self.doubts.add_row(row)
        for row in arrived:
            self._add(row, limit, is_moved=moves_rows)
        for row in change.inserted:
            self.latest = max(self.latest, row.time)
            self.table_latest[row.table] = max(self.table_latest.get(row.table, NEVER), row.time)
        self.table_latest = {table: time for table, time in self.table_latest.items() if table not in change.dropped}

    def _advance_loading(self, rows: list[Row]) -> None:
        for row in rows:
            if (partition := self.stream.partition(row)) in self.loading:
                self.loading[partition] = max(self.loading[partition], row.time)
        for partition in {self.stream.partition(row) for row in rows} & self.loading.keys():
            if self.loading[partition] >= self.first_kept or partition not in self.known:
                del self.loading[partition]

    def _is_final(self, row: Row) -> bool:
        """Whether a row lies only in final intervals, or before the end of the last final run."""
        if self.stream.kind == "interval":
            return self.stream.starts_over(row.time)[-1] + self.stream.length * self.unit <= self._floor(row)
        return row.time <= self.final_ends.get(self.stream.partition(row), NEVER)

    def _shown(self, key: tuple) -> tuple | None:
        result, is_closed = self.windows.get(key, (None, False))
        return result if is_closed or self._shows_open(key[1]) else None

    def _shows_open(self, start: int) -> bool:
        return self.stream.trigger == "at_once" or start <= self.history_end

    def _may_expire(self, row: Row) -> bool:
        """`ignore expired 1` tests only a row before the latest one of its own table, so a table may lag."""
        return self.stream.has_ignore_late and row.time < self.table_latest.get(row.table, NEVER)

    def _is_late(self, row: Row, limit: int) -> bool:
        """Whether `ignore expired 1` drops a row that would join no open session, state, event or count."""
        if not self._may_expire(row) or self.stream.kind == "interval" or row.time >= limit:
            return False
        return not self.joins_open_window(row, self.runs.get(self.stream.partition(row), []))

    def _add(self, row: Row, limit: int, is_moved: bool) -> None:
        stream, partition = self.stream, self.stream.partition(row)
        floor = limit if self._may_expire(row) and stream.kind == "interval" else NEVER
        versions = [] if stream.has_ignore_update else [each for each in self.counted if each.row.key == row.key]
        if row.time in self.doubts.uncertain.get(partition, ()):
            for each in versions:
                self.doubts.add_row(each.row)
        is_ignored = self._is_late(row, limit) or (partition not in self.new and self._is_final(row))
        # A change of tags moves the rows of an open window at any age.
        is_ignored = is_ignored or (not is_moved and self._is_too_old(row))
        # A closed window of another partition keeps the version that it has counted.
        removed = [each for each in versions if not self._is_late(each.row, limit)]
        for each in removed if is_ignored else ():
            if stream.partition(each.row) != partition:
                # It is open whether an ignored update takes its row out of the former partition.
                self.doubts.add_row(each.row)
        self._remove(removed, floor)
        if not is_ignored:
            spares_final = stream.kind == "interval" and partition not in self.new
            self.counted.append(Counted(row, max(floor, self._floor(row)) if spares_final else floor))

    def _is_too_old(self, row: Row) -> bool:
        if self.stream.kind == "interval" or row.time >= self.first_kept:
            return False
        partition = self.stream.partition(row)
        starts = [window.start for window in self.runs.get(partition, [])]
        return self.is_expired_and_late(row, self.threshold(partition), starts)

    def _remove(self, versions: list[Counted], floor: int = NEVER) -> None:
        """Takes rows out of the windows that are not final, and that end after `floor`."""
        for each in versions:
            if self.stream.kind == "interval":
                each.ceiling = min(each.ceiling, max(floor, self._floor(each.row)))
                if each.ceiling < self.stream.starts_over(each.row.time)[0] + self.stream.length * self.unit:
                    each.ceiling = NEVER
            elif not self._is_final(each.row):
                each.ceiling = NEVER
        self.counted = [each for each in self.counted if each.ceiling > max(each.floor, each.row.time)]

    def _windows(self) -> dict[tuple, tuple[tuple, bool]]:
        stream, partitions, windows = self.stream, defaultdict(list), {}
        self.runs, self.filled = {}, set()
        for each in sorted(self.counted, key=lambda each: each.row.key):
            if stream.passes(each.row):
                partitions[stream.partition(each.row)].append(each)
        for partition, counted in partitions.items():
            if stream.kind == "interval":
                found = self._intervals(partition, counted)
            else:
                self.runs[partition] = self._runs([each.row for each in counted], self.threshold())
                found = self._results(self.runs[partition])
            windows |= {(partition, start): window for start, window in found.items()}
        return windows

    def _intervals(self, partition: tuple, counted: list[Counted]) -> dict[int, tuple[tuple, bool]]:
        stream, members, limit = self.stream, defaultdict(list), self.threshold()
        length, step = stream.length * self.unit, stream.step * self.unit
        for each in counted:
            for start in stream.starts_over(each.row.time):
                if each.floor < start + length <= each.ceiling:
                    members[start].append(each.row)
        found = {s: (self.result(s + length, rows), s + length <= limit) for s, rows in members.items()}
        shown = sorted(start for start in found if found[start][1] or self._shows_open(start)) if stream.fill else []
        for before, after in pairwise(shown):
            first, last = found[before][0][1:], found[after][0][1:]
            values = {"prev": first, "next": last, "null": (None, None, "")}.get(stream.fill, (0, 0, "z"))
            for start in range(before + step, after, step) if after - before < GAP_MAX * step else ():
                if stream.fill == "linear":
                    values = (*interpolated(first[:2], last[:2], start - before, after - before), "")
                found[start] = ((start + length, *values), True)
                self.filled.add((partition, start))
        return found

    def _runs(self, rows: list[Row], limit: int) -> list[Window]:
        # An event or a count closes when the threshold is after its last row, and not on it as in 3.4.
        return runs(self.stream, rows, limit - (self.stream.kind in ("event", "count")))

    def _results(self, windows: list[Window]) -> dict[int, tuple[tuple | None, bool]]:
        gap, results = self.stream.length * self.unit if self.stream.kind == "session" else 0, {}
        for window in windows:
            if window.start in results:
                # Copies of a row under `ignore update 1` begin several windows at one time.
                self.doubts.add_row(window.rows[0])
            exists = self.stream.kind != "event" or ends_event(window.rows[-1].v)
            is_due = window.is_closed or (self.stream.writes_passed_windows and window.end < self.threshold())
            results[window.start] = self.result(window.end + gap, window.rows) if exists else None, is_due
        return results
