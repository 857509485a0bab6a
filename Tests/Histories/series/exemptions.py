"""The exemptions from the checks, each with the rule behind it. `doubts.py` explains the doubts of the model."""

from .definitions import Definition
from .tables import Change, Database


def forbids_pause(stream: Definition, reader: Definition) -> bool:
    """A stream is not paused if a reader of its target would tell one batch from many.

    TDengine defines late rows, updates and the closing of windows by the order of the writes ("Stream Processing").
    """
    is_convergent = reader.trigger == "at_once" and not (reader.has_ignore_late or reader.has_ignore_update)
    return reader.is_newer or not is_convergent or stream.has_delete_output


def forbids_reader(reader: Definition, upstreams: list[Definition]) -> bool:
    """A period does not read what the clock causes, and no result is that of one among rows without an order.

    Timers that pass between two statements of a script are made up for stream by stream (`docs/triggers.md`).
    """
    picks_rows = reader.kind == "rows" or reader.variant in ("each_row", "force_output")
    return (reader.kind == "period" and any(map(_is_timed, upstreams))) or (picks_rows and reader.has_unordered_ties)


def needs_statement_before_wait(reader: Definition, upstreams: list[Definition]) -> bool:
    """A `max_delay` begins when its rows come, and a script runs timers only at a time-series statement.

    So the output of one timer starts the next one later if nothing is read between two waits (see the reference).
    """
    return reader.has_delay and any(map(_is_timed, upstreams))


def _is_timed(stream: Definition) -> bool:
    return stream.kind == "period" or stream.has_delay or stream.trigger == "force_window_close"


def forbids_composite_key(stream: Definition) -> bool:
    """TDengine 3.3 takes no state, event or count window there ("Stream Processing"), and Weir no nested ones."""
    return stream.kind == "nested" or (not stream.is_newer and stream.kind in ("state", "event", "count"))


def forbids_expired_row(streams: list[Definition], database: Database, table: str, time: int) -> bool:
    """A virtual table joins the expired rows of its sources only until a flush, unless a window retains them.

    No window retains rows from before its stream. TDengine rejects expired rows ("Data Ingestion"), and
    The reference has Weir's rule.
    """
    virtual = [each for each in streams if each.is_on_virtual_table]
    if time >= database.first_kept or all(each.has_windows and not each.has_earlier_rows for each in virtual):
        return False
    others = {source for child in database.readers([table]).values() for source in child.sources} - {table}
    return any(row.time == time and row.tbname in others for row in database.rows.values())


def needs_flush_before_stream(database: Database) -> bool:
    """Rows older than `keep` are visible until a flush, so the history of a new stream would depend on flushes.

    TDengine rejects such rows ("Data Ingestion"); the reference has Weir's rule. A virtual table also joins them
    with the expired rows of its other sources that no flush has removed yet (see the reference).
    """
    has_expired_rows = any(row.time < database.first_kept for row in database.rows.values())
    return bool(database.too_old) or (database.virtual is not None and has_expired_rows)


def may_change_expired(stream: Definition, key: tuple, change: Change, first_kept: int, limit: int) -> bool:
    """Only windows become final. Without them a row gives the result at its time, or the points up to its neighbours.

    The reference has these rules for `keep`; TDengine's manual defines `interp` by the rows beside a point. It
    defines `fill(next)` and `fill(linear)` by the window after a gap, which still grows if it ends after `limit`.
    """
    if stream.kind == "interval" and stream.fill in ("next", "linear") and not change.deleted:
        times = [row.time for row in change.inserted if stream.partition(row) == key[0]]
        return any(time + stream.length * stream.scale.unit > limit for time in times)
    if stream.kind == "interp":
        return bool(change.retagged) or any(row.time >= first_kept for row in change.inserted + change.deleted)
    return stream.kind == "rows" and any(row.time == key[1] for row in change.inserted)
