"""The rules that divide the rows of one partition into windows."""

from dataclasses import replace
from itertools import groupby

from trigger_model import Window, counts, events, sessions

from .definitions import Definition
from .tables import NEVER, Row

GAP_MAX = 1_000_000
"""The number of windows in the longest gap that a stream fills (`docs/limits.md`)."""


def starts_event(value: int | None) -> bool:
    return value is not None and value > 5


def ends_event(value: int | None) -> bool:
    return value is not None and value < 4


def runs(stream: Definition, rows: list[Row], limit: int) -> list[Window]:
    """Returns the windows of rows in the order of their time, whatever their length. `limit` is the event time."""
    if not rows:
        return []
    if stream.kind == "state":
        # Without a watermark, the next state closes the window of a trigger even at the same timestamp.
        return _states(rows, limit + (stream.is_newer and not stream.watermark), stream.variant)
    if stream.kind == "nested":
        return _nested(stream, [row for row in rows if row.time <= limit], limit)
    if stream.kind == "session":
        return sessions(stream.length * stream.scale.unit)(rows, limit)
    rule = events(starts_event, ends_event) if stream.kind == "event" else counts(stream.length, stream.step)
    return list(rule(rows, limit))


def _states(rows: list[Row], limit: int, extension: str) -> list[Window]:
    """A row without a state belongs to the window that surrounds it, or that is extended over it."""
    stated = [index for index, row in enumerate(rows) if row.s is not None]
    groups, windows = [list(group) for _, group in groupby(stated, lambda index: rows[index].s)], []
    for number, group in enumerate(groups):
        first, last, has_next = group[0], group[-1], number + 1 < len(groups)
        if extension == "extend(1)":
            last = (groups[number + 1][0] if has_next else len(rows)) - 1
        if extension == "extend(2)":
            first = groups[number - 1][-1] + 1 if number else 0
        start, end = rows[first].time, rows[last].time
        if extension == "extend(1)" and has_next:
            end = max(end, rows[last + 1].time - 1)
        if extension == "extend(2)" and number:
            start = min(start, rows[first - 1].time + 1)
        windows.append(Window(start, end, tuple(rows[first : last + 1]), (start, end), has_next and end < limit))
    return windows


def _nested(stream: Definition, rows: list[Row], limit: int) -> list[Window]:
    windows, outers = [], _states(rows, 0, "extend(1)")
    for outer in outers:
        has_ended = outer is not outers[-1]
        if stream.inner == "count":
            inners = counts(stream.length, stream.step)(outer.rows, outer.end)
        else:
            inners = intervals(stream, outer.rows, outer.start, outer.end, floors={})
        for inner in inners:
            times = max(inner.times[0], outer.start), min(inner.times[1], outer.end if has_ended else limit)
            is_closed = inner.is_closed or (has_ended and stream.variant == "flush_on_outer_close")
            # A window that its outer window cuts short opens, but never closes.
            windows.append(
                replace(
                    inner,
                    times=times,
                    is_closed=is_closed,
                    is_long_enough=is_closed or not has_ended,
                    outer_start=outer.start,
                )
            )
    return windows


def intervals(stream: Definition, rows: list[Row], first_time: int, limit: int, floors: dict) -> list[Window]:
    """Returns the intervals of a trigger that have rows, and the empty ones from `first_time` onwards.

    A row counts in no interval that ends before the time that `floors` has for its key.
    """
    length, step, shift = stream.length * stream.scale.unit, stream.step * stream.scale.unit, stream.shift
    members: dict[int, list[Row]] = {}
    for row in rows:
        for start in stream.starts_over(row.time):
            if start + shift + length > floors.get(row.key, NEVER):
                members.setdefault(start, []).append(row)
    if not stream.has_ignore_empty:
        after = stream.starts_over(first_time)[0]
        for border in sorted([*members, stream.starts_over(limit + 1)[0]]):
            for start in range(after, border, step) if border - after < GAP_MAX * step else ():
                members.setdefault(start, [])
            after = max(after, border)
    spans = {start: (start + shift, start + shift + length - 1) for start in sorted(members)}
    return [Window(s, s + length, tuple(members[s]), span, span[1] <= limit) for s, span in spans.items()]
