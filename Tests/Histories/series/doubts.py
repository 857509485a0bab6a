"""The results that the model does not predict. Each doubt belongs to one partition and one range of time."""

from collections import defaultdict
from collections.abc import Callable
from itertools import takewhile

from .definitions import Definition
from .tables import END_OF_TIME, NEVER, Row
from .windows import ends_event


class Doubts:
    """A row is *uncertain* if the manual does not say whether the stream counts it.

    The doubt then covers the windows that the row could change, up to the nearest borders that it cannot move.
    `rows_of` returns the rows that the model counts in a partition, in the order of their time.
    """

    def __init__(self, stream: Definition, rows_of: Callable[[tuple], list[Row]]):
        self.stream, self.rows_of = stream, rows_of
        self.uncertain: dict[tuple, set[int]] = defaultdict(set)
        """The times of the uncertain rows of each partition."""
        self._ranges: dict[tuple, set[tuple[int, int]]] = defaultdict(set)

    def add_row(self, row: Row) -> None:
        self.uncertain[self.stream.partition(row)].add(row.time)

    def add_range(self, partition: tuple, first: int, last: int) -> None:
        """Adds a doubt that ends with the statement."""
        self._ranges[partition].add((first, last))

    def begin_statement(self) -> None:
        self._ranges.clear()
        self.update()

    def update(self) -> None:
        """Adds the ranges that the uncertain rows affect among the present rows."""
        for partition, times in self.uncertain.items():
            rows = [row for row in self.rows_of(partition) if row.time not in times]
            for time in times:
                earlier = [row for row in reversed(rows) if row.time < time]
                self.add_range(partition, *self._reach(time, earlier, rows[len(earlier) :]))
            if (self.stream.fill or self.stream.inner == "interval") and times and not rows:
                # The gaps between uncertain rows have no certain neighbour to reach for.
                self.add_range(partition, min(times), max(times))

    def covers(self, partition: tuple, time: int) -> bool:
        return any(first <= time <= last for first, last in self._ranges.get(partition, ()))

    def reaches(self, partition: tuple, time: int) -> bool:
        """Whether a new row would lie in a doubt, or beside one."""
        if not self._ranges.get(partition):
            return False
        times = [row.time for row in self.rows_of(partition)]
        before = max((other for other in times if other <= time), default=NEVER)
        after = min((other for other in times if other >= time), default=END_OF_TIME)
        return any(first <= after and before <= last for first, last in self._ranges[partition])

    def _reach(self, time: int, earlier: list[Row], later: list[Row]) -> tuple[int, int]:
        """Returns the first and last time that a row affects. Both lists begin with the nearest row."""
        stream, length = self.stream, self.stream.length * self.stream.scale.unit
        margin = length if stream.kind in ("interval", "sliding", "session") or stream.inner == "interval" else 0
        if stream.kind == "session":
            rows = _within_gaps(time, earlier, length) + _within_gaps(time, later, length)
        elif stream.kind == "nested":
            is_count = stream.inner == "count"
            stateless = len(list(takewhile(lambda row: row.s is None, later)))
            rows = earlier[: stream.length if is_count else 1]
            rows += _first_state(later) if is_count else later[: stateless + 1]
        elif stream.kind == "state":
            rows, margin = _first_state(earlier) + _first_state(later), margin + (stream.variant == "extend(2)")
            rows += earlier[len(_first_state(earlier)) :][:1] * (stream.variant == "extend(2)")
        elif stream.kind == "event":
            rows = _before_end(earlier) + later[: len(_before_end(later)) + 1]
        elif stream.kind == "count":
            # With a step above 1, one more row moves all later borders.
            rows = earlier[: stream.length - 1] + (later if stream.step > 1 else later[: stream.length - 1])
        else:
            has_gaps = stream.fill or (stream.is_newer and not earlier)
            if stream.fill and stream.kind == "interval":
                # A row in the same windows does not shield the gap beyond them.
                earlier = [row for row in earlier if stream.starts_over(row.time)[0] < stream.starts_over(time)[0]]
                later = [row for row in later if stream.starts_over(row.time)[-1] > stream.starts_over(time)[-1]]
            rows = earlier[:1] + later[:1] if has_gaps else []
        times = [time, *(row.time for row in rows)]
        if stream.kind in ("interval", "sliding") and stream.variant != "each_row":
            return stream.starts_over(min(times))[0], max(times)
        return min(times) - margin, max(times) + margin * (stream.kind != "nested" or stream.variant == "each_row")


def _within_gaps(time: int, rows: list[Row], gap: int) -> list[Row]:
    for index, row in enumerate(rows):
        if abs(row.time - time) > gap:
            return rows[:index]
        time = row.time
    return rows


def _first_state(rows: list[Row]) -> list[Row]:
    state = next((row.s for row in rows if row.s is not None), None)
    return list(takewhile(lambda row: row.s in (state, None), rows))


def _before_end(rows: list[Row]) -> list[Row]:
    return list(takewhile(lambda row: not ends_event(row.v), rows))
