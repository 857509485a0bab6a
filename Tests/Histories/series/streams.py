"""The part of a stream's model that both syntaxes share.

After each statement a model says which results must have changed, and to what. All others must be as they were. Where
the manuals leave the answer open, it has *doubts* about some windows. Those are only compared between the two runs.
"""

from trigger_model import Window, counts, events, sessions, states

from .definitions import NARROW_WIDTH, Definition
from .tables import END_OF_TIME, NEVER, Change, Row

# A target is a dictionary from (partition, start) to (end, count, sum, string). `UNCHANGED` and None, for no row, are
# also among the allowed results.
UNCHANGED = "unchanged"


class StreamModel:
    def __init__(self, stream: Definition):
        self.stream, self.unit = stream, stream.scale.unit
        self.first_kept = NEVER
        self.doubts: dict[tuple | None, int] = {}
        """The last doubtful start, by partition. The key None stands for all partitions."""
        self.shown: dict[tuple, tuple] = {}
        """The target before the statement."""
        if stream.has_composite_key and stream.kind not in ("interval", "sliding", "session"):
            # Rows with one timestamp may compete for a result, or lie in several windows.
            self.doubt()

    def take(self, change: Change, stored: list[Row]) -> dict[tuple, tuple]:
        """Returns the allowed results of the windows that may change. `stored` has the source's rows afterwards."""
        raise NotImplementedError

    def threshold(self, partition: tuple) -> int:
        """The latest timestamp less the watermark."""
        raise NotImplementedError

    def doubt(self, partition: tuple | None = None, until: int = END_OF_TIME) -> None:
        """Only intervals without `fill` are independent of their neighbours."""
        if self.stream.kind not in ("interval", "sliding", "rows") or self.stream.fill:
            until = END_OF_TIME
        self.doubts[partition] = max(until, self.doubts.get(partition, NEVER))

    def has_doubts(self, key: tuple) -> bool:
        return bool(self.doubts) and key[1] <= max(self.doubts.get(None, NEVER), self.doubts.get(key[0], NEVER))

    def result(self, end: int, rows: list[Row]) -> tuple:
        return self.fitted((end, *self.stream.aggregates(rows)))

    def fitted(self, result: tuple) -> tuple:
        return (*result[:3], result[3][:NARROW_WIDTH]) if self.stream.has_narrow_target else result

    def starts_over(self, time: int) -> range:
        """The starts of the intervals that contain a time."""
        length, step, offset = (self.unit * n for n in (self.stream.length, self.stream.step, self.stream.offset))
        return range((time - length - offset) // step * step + step + offset, time + 1, step)

    def released(self, rows: list[Row], tables, first_open: int) -> set[tuple]:
        """The keys of the final rows that a partition forgets when some of its tables leave it.

        Of the final intervals only the last one is the neighbour of later ones. No other takes its place.
        """
        if self.first_kept == NEVER:
            return set()
        first_live = min(first_open, self.starts_over(self.first_kept - 1)[-1] + self.stream.step * self.unit)
        shift = int(self.stream.kind == "sliding")
        final = [row for row in rows if row.time - shift < first_live]
        floor = max((self.starts_over(row.time - shift)[-1] for row in final), default=NEVER)
        return {row.key for row in final if row.time - shift < floor} if any(r.table in tables for r in rows) else set()

    def runs(self, rows: list[Row], limit: int) -> list[Window]:
        """The sessions, states, events or counts among rows in the order of their time, whatever their length."""
        stream = self.stream
        rule = {
            "session": lambda: sessions(stream.length * self.unit),
            "state": lambda: states(),
            "event": lambda: events(lambda v: v is not None and v > 5, lambda v: v is not None and v < 4),
            "count": lambda: counts(stream.length, stream.step),
        }[stream.kind]()
        return list(rule(rows, limit)) if rows else []

    def final_end(self, windows) -> int:
        """The last time in a final window, which is one that is closed and starts before `first_kept`."""
        return max((w.end for w in windows if w.is_closed and w.start < self.first_kept), default=NEVER)

    def is_expired_and_late(self, row: Row, limit: int, open_starts: list[int]) -> bool:
        """Whether a row could only begin a window that is final at once, or move the start of one behind `keep`."""
        return row.time < min(self.first_kept, limit, *open_starts)

    def final_keys(self) -> list[tuple]:
        """The results that are surely final. This needs no windows of the model, so it holds in spite of doubts."""
        stream, final = self.stream, []
        if stream.variant == "each_row":
            # These results have the times of rows, which do not tell their windows.
            return []
        if stream.is_newer:
            shows_open = stream.has_delay or stream.has_open_events or stream.kind == "nested"
        else:
            shows_open = stream.has_delay or stream.trigger == "at_once"
        for key, (end, *_) in self.shown.items():
            if key[1] >= self.first_kept:
                continue
            limit = self.threshold(key[0])
            if shows_open and stream.kind in ("count", "nested"):
                is_closed = False
            elif stream.kind in ("state", "event", "count", "interp") or (shows_open and stream.kind == "session"):
                # The result of an open window does not tell its end, but the start of the next one does.
                has_next = any(other[0] == key[0] and end < other[1] < limit for other in self.shown)
                is_closed = has_next if shows_open else end < limit
            elif stream.kind == "session":
                is_closed = end + stream.length * self.unit * stream.is_newer < limit
            else:
                is_closed = end <= limit or stream.kind in ("rows", "period")
            if is_closed:
                final.append(key)
        return final
