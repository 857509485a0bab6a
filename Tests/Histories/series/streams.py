"""The part of a stream's model that both syntaxes share.

After each statement a model says which results must have changed, and to what. All others must be as they were. Where
the manuals leave the answer open, it has *doubts* about some windows. Those are only compared between the two runs.
"""

from collections.abc import Iterable

from trigger_model import Window

from .definitions import NARROW_WIDTH, Definition
from .doubts import Doubts
from .tables import END_OF_TIME, NEVER, Change, Row
from .windows import ends_event

# A target is a dictionary from (partition, start) to (end, count, sum, string). `UNCHANGED` and None, for no row, are
# also among the allowed results.
UNCHANGED = "unchanged"


def in_order(rows: Iterable[Row]) -> list[Row]:
    return sorted(rows, key=lambda row: row.key)


def interpolated(first: tuple, last: tuple, part: int, whole: int) -> tuple:
    """Interpolates integers linearly, and cuts the results toward zero."""
    return tuple(None if None in (a, b) else int(a + (b - a) * part / whole) for a, b in zip(first, last, strict=True))


class StreamModel:
    def __init__(self, stream: Definition):
        self.stream, self.unit = stream, stream.scale.unit
        self.first_kept, self.now = NEVER, NEVER
        self.tables: list[Row] = []
        """A row of each table of the source, for its tags."""
        self.stored: list[Row] = []
        """The rows of the source before the statement."""
        self.doubts = Doubts(stream, self.rows_of)
        self.shown: dict[tuple, tuple] = {}
        """The target before the statement."""
        self.stale: set[tuple] = set()
        """In the 3.3 syntax, the windows that still show rows of dropped tables."""
        self.final: set[tuple] = set()
        """The `final_keys` before the statement."""

    def start(self, history: list[Row], stored: list[Row]) -> dict[tuple, tuple]:
        """Returns the allowed results after `create stream`. `history` has the stored rows that a trigger sees."""
        return self.take(Change(inserted=history), stored) if self.stream.has_history else {}

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        """Returns the allowed results of the windows that may change. `stored` has the source's rows afterwards."""
        raise NotImplementedError

    def rows_of(self, partition: tuple) -> list[Row]:
        """The rows that the stream has counted, in the order of their time."""
        raise NotImplementedError

    def threshold(self, partition: tuple) -> int:
        """The latest timestamp less the watermark. Without event time, each result counts as closed."""
        return END_OF_TIME

    def outputs(self, start: int, end: int, rows: list[Row]) -> dict[int, tuple]:
        """The results of a trigger's query by their timestamp. The last one with a timestamp replaces the others."""
        if self.stream.variant == "each_row":
            return {row.time: self.row_result(row.time, row) for row in rows}
        if self.stream.variant == "force_output":
            # A super table returns its rows one child after another.
            rows = sorted(rows, key=lambda row: row.table)
            return {start: self.row_result(end, rows[-1]) if rows else (end, None, None, "")}
        return {start: self.result(end, rows)}

    def row_result(self, end: int, row: Row) -> tuple:
        return self.fitted((end, row.s, row.v, row.w))

    def result(self, end: int, rows: list[Row]) -> tuple:
        return self.fitted((end, *self.stream.aggregates(rows)))

    def fitted(self, result: tuple) -> tuple:
        return (*result[:3], result[3][:NARROW_WIDTH]) if self.stream.has_narrow_target else result

    def released(self, rows: list[Row], tables, first_open: int) -> set[tuple]:
        """The keys of the final rows that a partition forgets when some of its tables leave it.

        Of the final intervals only the last one is the neighbour of later ones. No other takes its place.
        """
        if self.first_kept == NEVER:
            return set()
        starts_over, shift = self.stream.starts_over, self.stream.shift
        first_live = min(first_open, starts_over(self.first_kept - 1 + shift)[-1] + self.stream.step * self.unit)
        final = [row for row in rows if row.time - shift < first_live]
        floor = max((starts_over(row.time)[-1] for row in final), default=NEVER)
        return {row.key for row in final if row.time - shift < floor} if any(r.table in tables for r in rows) else set()

    def final_rows(self, windows: list[Window], rows: list[Row]) -> tuple[int, list[Row]]:
        """Returns the end of the last final window, and the rows that no later window needs."""
        final = [window for window in windows if window.is_closed and window.start < self.first_kept]
        if not final:
            return NEVER, []
        last = final[-1].rows[self.stream.step - 1 if self.stream.kind == "count" else -1]
        gap = self.stream.length * self.unit if self.stream.kind == "session" else 0
        # The copies of a row under `ignore update 1` have one key, and a window may begin between them.
        return final[-1].end + gap, rows[: [*map(id, rows)].index(id(last)) + 1]

    def spread_doubts(self, rows: list[Row], limit: int) -> None:
        """A late change among doubtful windows is uncertain too, if it matters which of them are closed."""
        if self.stream.kind not in ("interval", "sliding") and (self.stream.ignores_late or self.first_kept != NEVER):
            for row in rows:
                if row.time <= limit and self.doubts.reaches(self.stream.partition(row), row.time):
                    self.doubts.add_row(row)

    def joins_open_window(self, row: Row, windows: Iterable[Window]) -> bool:
        """An open state or count window ends at its last row, and an event without an end goes on."""
        gap = self.stream.length * self.unit if self.stream.kind == "session" else 0
        for window in windows:
            goes_on = self.stream.kind == "event" and not ends_event(window.rows[-1].v)
            if not window.is_closed and window.start - gap <= row.time and (goes_on or row.time <= window.end + gap):
                return True
        return False

    def is_expired_and_late(self, row: Row, limit: int, open_starts: list[int]) -> bool:
        """Whether a row could only begin a window that is final at once, or move the start of one behind `keep`."""
        border = min([limit, *open_starts])
        if self.stream.kind == "session" and border - self.stream.length * self.unit <= row.time < min(
            border, self.first_kept
        ):
            # The row lies before the open sessions, but it would join one, and those accept rows of any age.
            self.doubts.add_row(row)
        return row.time < min(self.first_kept, border)

    def final_keys(self) -> list[tuple]:
        """The results that are surely final. This needs no windows of the model, so it holds in spite of doubts."""
        stream, final = self.stream, []
        if stream.variant == "each_row" or self.first_kept == NEVER:
            # The results of `each_row` have the times of rows, which do not tell their windows.
            return []
        if stream.is_newer:
            shows_open = stream.has_delay or stream.has_open_events or stream.kind == "nested"
        else:
            shows_open = stream.has_delay or stream.trigger == "at_once" or stream.writes_passed_windows
        for key, (end, *_) in self.shown.items():
            if key[1] >= self.first_kept:
                continue
            limit = self.threshold(key[0])
            if shows_open and stream.kind in ("count", "nested"):
                is_closed = False
            elif stream.kind in ("state", "event", "count", "interp") or (shows_open and stream.kind == "session"):
                # The result of an open window does not tell its end, but the start of the next one does.
                later = (other for other in self.shown if other[0] == key[0] and end < other[1] < limit)
                has_next = any(key in self.stale or other not in self.stale for other in later)
                is_closed = has_next if shows_open else end < limit
            elif stream.kind == "session":
                is_closed = end + stream.length * self.unit * stream.is_newer < limit
            else:
                is_closed = end <= limit or stream.kind in ("rows", "period")
            if is_closed:
                final.append(key)
        return final
