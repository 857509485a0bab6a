"""A model of one partition of a stream of the newer form. After each statement it finds all windows anew.

Times are milliseconds. A row is (time, state, value).
"""

from dataclasses import dataclass, field, replace
from itertools import groupby

END_OF_TIME = 1 << 62


@dataclass(frozen=True)
class Window:
    start: int
    end: int
    rows: tuple
    # The first and the last time of `%%trows`.
    times: tuple
    is_closed: bool
    is_long_enough: bool = True
    previous: int | None = None
    outer_start: int = 0


def run_of(rows, is_closed, is_long_enough=True):
    times = (rows[0][0], rows[-1][0])
    return Window(*times, tuple(rows), times, is_closed, is_long_enough)


# A rule gives the windows of some rows, when the time of the rows less the watermark has reached `limit`.


def intervals(length, step, shift=0):
    """`shift` is 1 for `sliding`, whose spans include their end."""

    def rule(rows, limit):
        first = (rows[0][0] - shift - length) // step * step + step
        for start in range(first, max(rows[-1][0] - shift, limit - length) + 2, step):
            times = (start + shift, start + shift + length - 1)
            own = tuple(row for row in rows if times[0] <= row[0] <= times[1])
            if times[0] <= rows[-1][0] or times[1] <= limit:
                yield Window(start, start + length, own, times, times[1] <= limit)

    return rule


def sessions(gap):
    def rule(rows, limit):
        cuts = [0] + [i for i in range(1, len(rows)) if rows[i][0] - rows[i - 1][0] > gap] + [len(rows)]
        return [run_of(rows[a:b], rows[b - 1][0] + gap < limit) for a, b in zip(cuts, cuts[1:], strict=False)]

    return rule


def states(least=0):
    def rule(rows, limit):
        runs = [list(run) for _, run in groupby(rows, lambda row: row[1])]
        return [run_of(r, r is not runs[-1] and r[-1][0] < limit, r[-1][0] - r[0][0] >= least) for r in runs]

    return rule


def events(starts, ends):
    def rule(rows, limit):
        run = []
        for row in rows:
            if run or starts(row[2]):
                run.append(row)
                if ends(row[2]):
                    yield run_of(run, row[0] <= limit)
                    run = []
        if run:
            yield run_of(run, False)

    return rule


def counts(size, step):
    def rule(rows, limit):
        runs = [rows[first : first + size] for first in range(0, len(rows), step)]
        return [run_of(run, len(run) == size and run[-1][0] <= limit) for run in runs]

    return rule


def within_states(inner, flushes=False):
    """`window (state_window(…) extend(1) as outer, inner)`"""

    def rule(rows, limit):
        runs = [list(run) for _, run in groupby([row for row in rows if row[0] <= limit], lambda row: row[1])]
        for index, run in enumerate(runs):
            has_ended = index + 1 < len(runs)
            last = runs[index + 1][0][0] - 1 if has_ended else run[-1][0]
            for window in inner(run, last):
                times = (max(window.times[0], run[0][0]), min(window.times[1], last))
                is_closed = window.is_closed or (flushes and has_ended)
                yield replace(window, times=times, is_closed=is_closed, outer_start=run[0][0]), index

    return rule


@dataclass
class Options:
    watermark: int = 0
    expiry: int = END_OF_TIME
    first_time: int = 0
    least_value: int = 0
    ignores_late: bool = False
    ignores_empty: bool = False
    counts_deleted: bool = False
    has_delay: bool = False
    reads_previous: bool = False
    events: tuple = ("close",)


@dataclass
class Partition:
    """`compute` is called with the event, the window and `%%trows`."""

    rule: object
    is_nested: bool
    options: Options
    compute: object
    table: dict = field(default_factory=dict)
    counted: dict = field(default_factory=dict)
    latest: int = 0
    closings: int = 0
    opened: set = field(default_factory=set)
    closed: set = field(default_factory=set)

    def insert(self, rows):
        """A row that is late here lies in closed windows only."""
        options, latest = self.options, self.latest
        for row in rows:
            self.table[row[0]] = row
            if row[0] < max(options.first_time, latest - options.expiry) or (options.ignores_late and row[0] < latest):
                continue
            self.latest = max(self.latest, row[0])
            if row[2] >= options.least_value:
                self.counted[row[0]] = row
        self.fire()

    def delete(self, time):
        del self.table[time]
        self.counted.pop(time, None)
        self.fire(is_silent=not self.options.counts_deleted)

    def recalculate(self, first, last):
        for window, _ in self.windows():
            if window.is_closed and window.is_long_enough and window.times[0] <= last and window.times[1] >= first:
                self.emit("close", window)

    def close_early(self, needs_rows):
        """Computes the windows that are still open, as `max_delay` and the end of the history do."""
        windows = self.windows()
        for window, scope in windows:
            if not window.is_closed and scope == windows[-1][1] and (window.rows or not needs_rows):
                self.emit("close", window)

    def close_without_watermark(self):
        """Computes the open states that another one follows, as the end of the history does."""
        for (window, _), (later, _) in zip(self.windows(), self.windows(END_OF_TIME), strict=True):
            if later.is_closed and later.is_long_enough and not window.is_closed:
                self.emit("close", window)

    def windows(self, limit=None):
        """Pairs of a window and the number of its outer window."""
        rows = sorted(self.counted.values())
        found = self.rule(rows, limit or self.latest - self.options.watermark) if rows else []
        pairs = list(found) if self.is_nested else [(window, 0) for window in found]
        result, previous = [], {}
        for window, scope in pairs:
            if window.rows or not self.options.ignores_empty:
                result.append((replace(window, previous=previous.get(scope)), scope))
                if window.is_long_enough and self.options.reads_previous:
                    previous[scope] = window.start
        return result

    def fire(self, is_silent=False):
        windows = [(window, scope) for window, scope in self.windows() if window.is_long_enough]
        last_rows = {scope: window.start for window, scope in windows if window.rows}
        for window, scope in windows:
            key = (window.start, window.outer_start)
            if key not in self.opened and window.start <= last_rows[scope] and not is_silent:
                self.opened.add(key)
                self.emit("open", window)
        closed = [window for window, _ in windows if window.is_closed]
        for window in closed:
            if window not in self.closed and not is_silent:
                self.emit("close", window)
        self.closed = set(closed)

    def emit(self, event, window):
        first, last = window.times
        rows = [row for row in sorted(self.table.values()) if first <= row[0] <= last]
        rows = [row for row in rows if row[2] >= self.options.least_value]
        self.closings += event == "close"
        if event in self.options.events:
            self.compute(event, window, rows[:1] if event == "open" else rows)
