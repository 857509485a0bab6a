"""The model of `create stream` in the syntax of TDengine 3.3: the target follows the query over the counted rows."""

from collections import defaultdict
from dataclasses import dataclass
from itertools import pairwise

from .streams import UNCHANGED, StreamModel
from .tables import END_OF_TIME, NEVER, Change, Row

GAP_MAX = 1_000_000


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
        self.earlier_end = NEVER
        """The last time of the rows that were there before the stream, and that it does not count."""
        self.windows: dict[tuple, tuple[tuple, bool]] = {}
        """The result of each window, and whether the window is closed."""
        self.stale: set[tuple] = set()
        """Windows that still show rows of dropped tables."""
        self.known: set[tuple] = set()
        self.loading: dict[tuple, int] = {}
        """The last time of each partition that began with expired rows. It decides which of its windows are final."""
        if stream.kind == "interp" or stream.trigger == "force_window_close" or stream.fill == "linear":
            self.doubt()
        if stream.is_chained and stream.has_ignore_update:
            # A result that is written again with the same values counts twice, but reading cannot tell that.
            self.doubt()

    def threshold(self, partition: tuple | None = None) -> int:
        return self.loading.get(partition, self.latest) - self.stream.watermark * self.unit

    def start(self, stored: list[Row]) -> dict[tuple, tuple]:
        if not self.stream.has_history:
            self.earlier_end = max((row.time for row in stored), default=NEVER)
            return {}
        if self.stream.trigger == "continuous_window_close" and stored:
            self.doubt(until=max(row.time for row in stored))
        return self.take(Change(inserted=stored), stored)

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        stream, limit, before = self.stream, self.threshold(), self.windows
        retagged = [row for row in stored if change.retagged and row.table == change.retagged[0]]
        moved = retagged if change.retagged and stream.reads_tag(change.retagged[1]) else []
        touched = [row.time for row in change.inserted if row.time < limit or row.time <= self.earlier_end]
        touched += [row.time for row in change.deleted + moved]
        if touched and min(touched) - stream.length * self.unit <= self.earlier_end:
            # A window that is computed again may also count the rows from before the stream.
            self.doubt(until=self.earlier_end)
        known = set(self.known)
        arrived = change.inserted + (self._moving_rows(change) if moved else [])
        self._note_loading(arrived, may_begin=not moved)
        limits = {partition: self.threshold(partition) for partition in self.loading}
        self._count(change, limit, bool(moved))
        self._advance_loading(arrived)
        if self.doubts.get(None) == END_OF_TIME:
            return {}
        self.windows = self._windows()
        changed = [key for key in before.keys() | self.windows.keys() if before.get(key) != self.windows.get(key)]
        if change.dropped:
            self.stale.update(changed)
            return {}
        allowed = {key: (UNCHANGED, self._shown(key)) for key in self.stale if change.inserted or touched}
        for key in changed:
            if key in self.stale and stream.trigger == "at_once" and before.get(key, [0])[0] == self._shown(key):
                continue
            allowed[key] = (self._shown(key),)
            if stream.has_delay and not self.windows.get(key, (None, False))[1]:
                allowed[key] += (UNCHANGED,)
            self.stale.discard(key)
        if stream.has_delay and change.has_waited:
            # A window that has lost a table is written only if an earlier change still waits for its delay.
            # The timers of a script run at the end of its wait, so the delay for their output only begins then.
            for key, (result, is_closed) in self.windows.items():
                allowed[key] = (result,) + (UNCHANGED,) * (key in self.stale or (key in changed and not is_closed))
        for key in [key for key in allowed if key[1] < self.first_kept]:
            results = allowed[key]
            self._spare_if_final(key, allowed, before, limits.get(key[0], limit), change)
            if stream.keys and key[0] not in known and key not in self.shown and results != allowed[key]:
                # A new partition has lost no rows, so its first statement may write windows that start before `keep`.
                allowed[key] += results
        return allowed

    def _spare_if_final(self, key: tuple, allowed: dict, before: dict, limit: int, change: Change) -> None:
        stream = self.stream
        if stream.kind == "rows":
            if key[1] not in (row.time for row in change.inserted):
                allowed[key] = (UNCHANGED,)
        elif stream.kind == "interval":
            if key[1] + stream.length * self.unit > limit:
                return
            if stream.fill and key not in self.shown and not change.deleted and not change.retagged:
                # A gap before the next window is filled although it has expired.
                allowed[key] += (UNCHANGED,) * any(row.time < limit for row in change.inserted)
            else:
                allowed[key] = (UNCHANGED,)
            if (stream.fill and allowed[key][0] is UNCHANGED) or len(allowed[key]) > 1:
                self.doubt(key[0])
        elif before.get(key) != self.windows.get(key):
            result, is_closed = self.windows.get(key, (None, False))
            is_final = before[key][1] if key in before else (is_closed and result[0] < limit)
            if is_final:
                self.doubt(key[0])

    def _moving_rows(self, change: Change) -> list[Row]:
        """The rows that a change of tags brings into another partition, with their new tags."""
        stream, (table, tag, value) = self.stream, change.retagged
        if not stream.moves_rows:
            return []
        rows = [each.row for each in self.counted if each.row.table == table and not self._is_final(each.row)]
        if stream.kind == "interval":
            rows = [row for row in rows if not self._is_in_final_intervals(row)]
        return [row._replace(**{tag: value}) for row in rows]

    def _is_in_final_intervals(self, row: Row) -> bool:
        start, limit = self.starts_over(row.time)[-1], self.threshold(self.stream.partition(row))
        return start < self.first_kept and start + self.stream.length * self.unit <= limit

    def _note_loading(self, rows: list[Row], may_begin: bool) -> None:
        for partition in {self.stream.partition(row) for row in rows} if self.stream.keys else ():
            own = [row for row in rows if self.stream.partition(row) == partition]
            expired = [row.time < self.first_kept for row in own]
            if may_begin and partition not in self.known and any(expired) and not self.stream.has_ignore_late:
                self.loading[partition] = NEVER
            if partition in self.loading and not (all(expired) and all(map(self.stream.passes, own))):
                # It is open at which row the loading ends.
                self.doubt(partition, self.first_kept)
            if any(map(self.stream.passes, own)):
                self.known.add(partition)

    def _count(self, change: Change, limit: int, moves_rows: bool) -> None:
        stream, gone = self.stream, {row.key for row in change.deleted}
        self.counted = [each for each in self.counted if each.row.key not in gone or self._is_final(each.row)]
        for partition in (
            {stream.partition(each.row) for each in self.counted} if change.dropped and stream.fill else ()
        ):
            rows = [each.row for each in self.counted if stream.partition(each.row) == partition]
            released = self.released(rows, change.dropped, self.starts_over(self.threshold(partition))[0])
            self.counted = [each for each in self.counted if each.row.key not in released]
        self.counted = [each for each in self.counted if each.row.table not in change.dropped]
        if moves_rows and stream.moves_rows and stream.kind != "rows":
            table, tag, value = change.retagged
            for row in [each.row for each in self.counted if each.row.table == table]:
                if stream.partition(row) in self.doubts:
                    # If it is open whether a row counts, it is also open whether it moves.
                    self.doubt(stream.partition(row._replace(**{tag: value})), self.doubts[stream.partition(row)])
                if stream.kind != "interval" and stream.partition(row) in self.loading:
                    # The last window of a loading partition is not final, although other tables have closed it.
                    self.doubt(stream.partition(row._replace(**{tag: value})))
            for each in [each for each in self.counted if each.row.table == table and not self._is_final(each.row)]:
                each.row = each.row._replace(**{tag: value})
                if each.row.time < self.first_kept or self._is_final(each.row):
                    self.doubt(stream.partition(each.row), self.first_kept)
        admitted = [row for row in change.inserted if not self._is_late(row, limit) and not self._is_final(row)]
        for row in change.inserted if stream.has_ignore_late and stream.kind != "interval" else ():
            if row.time < limit and self.has_doubts((stream.partition(row), row.time)):
                # If the update may count or not, its version under former tags may go or stay.
                for each in self.counted:
                    if each.row.key == row.key:
                        self.doubt(stream.partition(each.row))
        for row in admitted:
            self._add(row, limit)
        for row in change.inserted:
            self.latest = max(self.latest, row.time)

    def _advance_loading(self, rows: list[Row]) -> None:
        for row in rows:
            if (partition := self.stream.partition(row)) in self.loading:
                self.loading[partition] = max(self.loading[partition], row.time)
        for partition in {self.stream.partition(row) for row in rows} & self.loading.keys():
            if self.loading[partition] >= self.first_kept or partition not in self.known:
                del self.loading[partition]

    def _is_final(self, row: Row) -> bool:
        """Whether a row lies in a final session, state, event or count, or before one."""
        stream, partition = self.stream, self.stream.partition(row)
        if stream.kind in ("interval", "rows", "interp") or self.first_kept == NEVER:
            return False
        gap = stream.length * self.unit if stream.kind == "session" else 0
        closed = [
            (key[1], result[0])
            for key, (result, is_closed) in self.windows.items()
            if key[0] == partition and is_closed
        ]
        is_final = any(start < self.first_kept and row.time <= end - gap for start, end in closed)
        if is_final and (stream.length > stream.step or partition in self.loading or "s" in stream.keys):
            self.doubt(None if "s" in stream.keys else partition)
        return is_final

    def _shown(self, key: tuple) -> tuple | None:
        result, is_closed = self.windows.get(key, (None, False))
        return result if is_closed or self.stream.trigger == "at_once" else None

    def _is_late(self, row: Row, limit: int) -> bool:
        """Whether `ignore expired 1` drops a row that would join no open session, state, event or count."""
        if not self.stream.has_ignore_late or self.stream.kind == "interval" or row.time >= limit:
            return False
        partition = self.stream.partition(row)
        own = {key[1]: window for key, window in self.windows.items() if key[0] == partition}
        closed_end = max((result[0] for result, is_closed in own.values() if is_closed), default=NEVER)
        open_start = min((start for start, (_, is_closed) in own.items() if not is_closed), default=END_OF_TIME)
        # The manual does not say whether a row counts that would join a closed session to an open one.
        is_bridge = self.stream.kind == "session" and 0 < open_start - row.time <= self.stream.length * self.unit
        if is_bridge:
            self.doubt(partition)
        if closed_end < row.time < open_start or open_start <= row.time <= closed_end or "s" in self.stream.keys:
            self.doubt(None if "s" in self.stream.keys else partition)
        if self.stream.kind in ("state", "count") and own and row.time > max(result[0] for result, _ in own.values()):
            # The row is behind the watermark and lies in no window.
            return True
        return row.time < open_start

    def _is_elsewhere(self, old: Row, new: Row) -> bool:
        """Whether two versions of a row have other tags, and therefore other partitions."""
        return self.stream.partition(old._replace(s=new.s)) != self.stream.partition(new)

    def _add(self, row: Row, limit: int) -> None:
        partition = self.stream.partition(row)
        open_starts = [key[1] for key, (_, is_closed) in self.windows.items() if key[0] == partition and not is_closed]
        own_limit = self.threshold(partition) if partition in self.loading else limit
        if self.stream.kind not in ("interval", "rows") and self.is_expired_and_late(row, own_limit, open_starts):
            self.doubt(None if "s" in self.stream.keys else partition)
        floor = limit if self.stream.has_ignore_late and self.stream.kind == "interval" else NEVER
        if self.stream.kind == "state" and row.s is None:
            self.doubt()
        for each in [] if self.stream.has_ignore_update else self.counted:
            # A closed window under former tags keeps the version that it has counted.
            if each.row.key == row.key and not (self._is_elsewhere(each.row, row) and self._is_late(each.row, limit)):
                each.ceiling = min(each.ceiling, floor)
        self.counted = [each for each in self.counted if each.ceiling > each.floor]
        self.counted.append(Counted(row, floor))

    def _windows(self) -> dict[tuple, tuple[tuple, bool]]:
        stream, partitions, windows = self.stream, defaultdict(list), {}
        for each in sorted(self.counted, key=lambda each: each.row.key):
            if stream.passes(each.row):
                partitions[stream.partition(each.row)].append(each)
        for partition, counted in partitions.items():
            found = (
                self._intervals(counted) if stream.kind == "interval" else self._runs([each.row for each in counted])
            )
            windows |= {(partition, start): window for start, window in found.items()}
        return windows

    def _intervals(self, counted: list[Counted]) -> dict[int, tuple[tuple, bool]]:
        stream, members = self.stream, defaultdict(list)
        length, step = stream.length * self.unit, stream.step * self.unit
        for each in counted:
            for start in self.starts_over(each.row.time):
                if each.floor < start + length <= each.ceiling:
                    members[start].append(each.row)
        found = {s: (self.result(s + length, rows), s + length <= self.threshold()) for s, rows in members.items()}
        shown = sorted(start for start in found if found[start][1] or stream.trigger == "at_once")
        if stream.fill and stream.has_delay:
            self.doubt()
        for before, after in pairwise(shown) if stream.fill else ():
            fills = {"prev": found[before][0][1:], "next": found[after][0][1:], "null": (None, None, "")}
            values = fills.get(stream.fill, (0, 0, "z"))
            for start in range(before + step, after, step) if after - before < GAP_MAX * step else ():
                found[start] = ((start + length, *values), True)
        return found

    def _runs(self, rows: list[Row]) -> dict[int, tuple[tuple, bool]]:
        kind = self.stream.kind
        if kind == "rows":
            return {row.time: (self.fitted((row.time, row.s, row.v, row.w)), True) for row in rows}
        # An event or a count closes when the threshold is after its last row, and not on it as in 3.4.
        windows = self.runs(rows, self.threshold() - (kind in ("event", "count")))
        if kind == "event" and windows and not (windows[-1].rows[-1].v is not None and windows[-1].rows[-1].v < 4):
            return self._results(windows[:-1]) | {windows[-1].start: (None, False)}
        return self._results(windows)

    def _results(self, windows: list) -> dict[int, tuple[tuple, bool]]:
        gap = self.stream.length * self.unit if self.stream.kind == "session" else 0
        if len({window.start for window in windows}) < len(windows):
            # Copies of a row under `ignore update 1` begin several windows at one time.
            self.doubt()
        return {window.start: (self.result(window.end + gap, window.rows), window.is_closed) for window in windows}
