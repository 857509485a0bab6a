"""Random streams of both syntaxes, and their text.

Every target has the columns `ts`, `e` (the end of the window), `s` (a count), `v` (a sum), `w` (a string) and `f`.
So a stream can read the target of another one as it reads a source table.
"""

import random
from dataclasses import dataclass, field
from functools import cached_property

from .tables import NEVER, Row, Scale, is_virtual

NARROW_WIDTH = 2
FEATURES = {
    name: 1
    for name in """older newer interval session state event count rows interp sliding period nested fill filter
    watermark ignore_late ignore_update expired_time delete_recalc delete_output history delay forced open_events
    previous variant subtable expression column_key other_query narrow_target same_database chain
    child_source""".split()
}
OLDER_KINDS = ["interval", "interval", "interval", "session", "state", "event", "count", "rows", "interp"]
NEWER_KINDS = ["interval", "interval", "interval", "session", "state", "event", "count", "sliding", "period", "nested"]
KEYS = {
    "tbname": lambda row: row.tbname,
    "host": lambda row: row.host,
    "g": lambda row: row.g,
    "s": lambda row: "" if row.s is None else row.s,
    "concat(host, '_')": lambda row: row.host + "_",
}


@dataclass
class Definition:
    """A stream. Lengths count units of the `scale`."""

    name: str
    scale: Scale
    source: str
    is_newer: bool
    kind: str
    is_chained: bool = False
    has_one_table: bool = False
    """Whether each partition has the rows of a single table."""
    database: str = "a"
    keys: tuple = ()
    length: int = 2
    step: int = 2
    offset: int = 0
    true_for: int = 0
    inner: str = ""
    trigger: str = "window_close"
    fill: str = ""
    watermark: int = 0
    expired_time: int = 0
    least_value: int = 0
    history_start: int = NEVER
    query: str = "%%trows"
    variant: str = ""
    """A rarer option or query of the newer syntax."""
    flags: set[str] = field(default_factory=set)

    def __getattr__(self, name):
        """`has_narrow_target` and the like tell whether `flags` has the rest of the name."""
        if name.startswith("has_"):
            return name[4:] in self.flags
        raise AttributeError(name)

    @cached_property
    def label(self) -> str:
        return f"{'newer' if self.is_newer else 'older'} {self.kind}"

    @property
    def target(self) -> str:
        return f"{self.database}.{self.name}"

    @property
    def is_super_table(self) -> bool:
        return bool(self.keys) or not self.is_newer

    @property
    def is_on_virtual_table(self) -> bool:
        return is_virtual(self.source)

    @property
    def moves_rows(self) -> bool:
        """Whether a stream of the older syntax counts the rows of a table again under its new tags."""
        return not (self.has_ignore_late or self.has_ignore_update or self.is_on_virtual_table)

    @property
    def writes_passed_windows(self) -> bool:
        """Whether a state or count window that may continue is written when the watermark passes its last row."""
        return not self.is_newer and self.kind in ("state", "count") and bool(self.keys) and self.trigger != "at_once"

    @property
    def has_windows(self) -> bool:
        return self.kind not in ("rows", "interp", "period")

    @property
    def reads_state(self) -> bool:
        return self.is_newer or self.kind in ("state", "rows", "interp") or "s" in self.keys

    @property
    def has_unordered_ties(self) -> bool:
        """TDengine gives the rows of several children with one timestamp no order ("Functions", `last`).

        Weir takes the order in which the children were created. In a target that depends on when it was written.
        """
        return self.is_chained and not self.has_one_table

    @property
    def ignores_late(self) -> bool:
        """A sliding trigger, and a count window with a step above 1, always do ("Operations and Limits")."""
        return self.has_ignore_late or self.kind == "sliding" or ("count" in (self.kind, self.inner) and self.step > 1)

    @property
    def seen_columns(self) -> list[str]:
        """The columns of a virtual table whose changes the stream sees.

        A trigger that ignores late rows and names columns sees only those. A period has no late rows.
        """
        named = ["s"] * (self.kind in ("state", "nested")) + ["v"] * bool(self.least_value or self.kind == "event")
        if named and self.is_newer and self.has_ignore_late and self.kind != "period":
            return named
        return ["s"] * self.reads_state + ["v"] + ["w"] * (self.kind != "interp")

    @property
    def seen_sources(self) -> set[int]:
        """The indices of the sources of `seen_columns`."""
        return {int(column == "v") for column in self.seen_columns}

    @cached_property
    def shift(self) -> int:
        """The spans of a sliding trigger include their end, and not their start."""
        return int(self.kind == "sliding")

    def starts_over(self, time: int) -> range:
        """The starts of the intervals that contain a time."""
        unit, time = self.scale.unit, time - self.shift
        length, step, offset = self.length * unit, self.step * unit, self.offset * unit
        return range((time - length - offset) // step * step + step + offset, time + 1, step)

    def partition(self, row: Row) -> tuple:
        return tuple([KEYS[key](row) for key in self.keys])

    def passes(self, row: Row) -> bool:
        return not self.least_value or (row.v is not None and row.v >= self.least_value)

    def reads_tag(self, tag: str) -> bool:
        return any(key == tag or f"({tag}," in key for key in self.keys)

    def aggregates(self, rows: list[Row]) -> tuple:
        """Returns the columns `s`, `v` and `w` for the rows of a window."""
        values, words = [row.v for row in rows if row.v is not None], [row.w for row in rows if row.w]
        word = "" if not words else words[-1] if self._takes_last else max(words)
        return len(rows), sum(values) if values else None, word

    @cached_property
    def reading(self) -> str:
        """The query for the target's rows: child, keys, start, end, and the other columns."""
        names = [f"k{index}" for index in range(len(self.keys))]
        if self.is_newer and not (self.has_declared_tags or self.has_narrow_target):
            names = ["tag_tbname" if key == "tbname" else key for key in self.keys]
        keys = "".join(f"{name}, " for name in names)
        return f"select tbname, {keys}cast(ts as bigint), cast(e as bigint), s, v, w, f from {self.target}"

    def statements(self) -> list[str]:
        create = self._newer_text() if self.is_newer else self._older_text()
        if not self.has_narrow_target:
            return [create]
        columns = f"ts timestamp, e timestamp, s bigint, v bigint, w varchar({NARROW_WIDTH}), f bigint"
        keys = [f"k{index} {'bigint' if key == 's' else 'nchar(200)'}" for index, key in enumerate(self.keys)]
        if not self.is_newer:
            return [f"create stable {self.target} ({', '.join([columns, *keys])}) tags (group_id bigint)", create]
        return [f"create table {self.target} ({columns})" + (f" tags ({', '.join(keys)})" if keys else ""), create]

    @cached_property
    def _takes_last(self) -> bool:
        return self.has_one_table and not self.has_ignore_update

    @property
    def _time(self) -> str:
        return "ts" if self.is_chained else self.scale.time_column

    @property
    def _table(self) -> str:
        return self.source if self.is_chained else f"d.{self.source}"

    @property
    def _items(self) -> str:
        word, value = "last" if self._takes_last else "max", "min" if self.has_unordered_ties else "first"
        last = "cast(10 * twa(v) as bigint)" if self.has_twa else f"{value}(v)"
        return f"count(*) s, sum(v) v, {self._fitted(f'{word}(w)')}, {last} f"

    def _fitted(self, string: str) -> str:
        """The item for the column `w`. A string that is too long for the target would suspend the stream."""
        return f"substr({string}, 1, {NARROW_WIDTH}) w" if self.has_narrow_target else f"{string} w"

    def _window(self, kind: str) -> str:
        length, step = self.scale.length(self.length), self.scale.length(self.step)
        offset = f", {self.scale.length(self.offset)}" if self.offset else ""
        true_for = f" true_for({self.scale.length(self.true_for)})" if self.true_for else ""
        event = "start with v > 5 end with v < 4"
        return {
            "interval": f"interval({length}{offset}) sliding({step})",
            "session": f"session({self._time}, {length})",
            "state": "state_window(s)" + f" {self.variant}" * self.variant.startswith("extend") + true_for,
            "event": f"event_window({event}){true_for}" if self.is_newer else f"event_window {event}",
            "count": f"count_window({self.length}, {self.step})",
            "rows": "",
            "interp": f"every({length})",
            "sliding": f"sliding({length})",
            "period": f"period({length})",
        }[kind]

    def _older_text(self) -> str:
        trigger = f"max_delay {self.scale.unit_milliseconds // 4}a" if self.has_delay else self.trigger
        options = [f"trigger {trigger}"] + [f"watermark {self.scale.length(self.watermark)}"] * bool(self.watermark)
        options += ["ignore expired 1"] * self.has_ignore_late + ["ignore update 1"] * self.has_ignore_update
        options += ["fill_history 1"] * self.has_history
        items = {
            "rows": f"{self._time} ts, {self._time} e, s, v, {self._fitted('w')}, v f",
            "interp": "_irowts ts, _irowts e, interp(s) s, interp(v) v, 'i' w, interp(v) f",
        }.get(self.kind, f"_wstart ts, _wend e, {self._items}")
        keys = [f"{key} k{index}" for index, key in enumerate(self.keys)]
        clauses = [f"where v >= {self.least_value}"] * bool(self.least_value)
        clauses += [f"partition by {', '.join(keys if self.has_declared_tags else self.keys)}"] * bool(keys)
        clauses += [self._window(self.kind)]
        clauses += [f"fill({self.fill})"] * bool(self.fill)
        head = f"create stream {self.name} {' '.join(options)} into {self.target}"
        if self.has_declared_tags:
            head += f" tags ({', '.join(f'k{index} nchar(4)' for index in range(len(keys)))})"
            head += f" subtable(concat('{self.name}_', k0))" * self.has_subtable
        else:
            items = ", ".join([items, *keys])
        return f"{head} as select {items} from {self._table} {' '.join(clauses)}".rstrip()

    def _newer_text(self) -> str:
        if self.kind == "nested":
            window = f"window (state_window(s) extend(1) as lot, {self._window(self.inner)})"
        else:
            window = self._window(self.kind)
        options = {
            f"watermark({self.scale.length(self.watermark)})": self.watermark,
            f"expired_time({self.scale.length(self.expired_time)})": self.expired_time,
            f"pre_filter(v >= {self.least_value})": self.least_value,
            f"max_delay({self.scale.unit_milliseconds // 4}a)": self.has_delay,
            "fill_history" + f"({self.history_start})" * (self.history_start != NEVER): self.has_history,
            "ignore_disorder": self.has_ignore_late,
            "delete_recalc": self.has_delete_recalc,
            "delete_output_table": self.has_delete_output,
            "ignore_nodata_trigger": self.has_ignore_empty,
            "event_type(window_open | window_close)": self.has_open_events,
            self.variant: self.variant in ("force_output", "flush_on_outer_close"),
        }
        chosen = " | ".join(option for option, is_chosen in options.items() if is_chosen)
        clauses = [window, f"from {self._table}"] + [f"partition by {', '.join(self.keys)}"] * bool(self.keys)
        clauses += [f"stream_options({chosen})"] * bool(chosen) + [f"into {self.target}"]
        clauses += [f"output_subtable(concat('{self.name}_', %%1))"] * self.has_subtable
        tags = [
            f"k{index} nchar({200 if self.has_narrow_target else 4}) as %%{index + 1}"
            for index in range(len(self.keys))
        ]
        if tags and (self.has_declared_tags or self.has_narrow_target):
            clauses.append(f"tags ({', '.join(tags)})")
        bounds = {
            "sliding": "_tprev_ts ts, _tcurrent_ts e",
            "period": "cast(_tlocaltime / 1000000 as timestamp) ts, cast(_tlocaltime / 1000000 as timestamp) e",
        }.get(self.kind, "_twstart ts, _twend e")
        items = self._items
        if self.has_previous:
            items = f"{items.rpartition(', ')[0]}, cast(_tpre_wstart as bigint) f"
        if self.variant in ("each_row", "force_output"):
            bounds = f"{self._time} ts, {self._time} e" if self.variant == "each_row" else bounds
            items = f"s, v, {self._fitted('w')}, v f"
        within = f"{self._time} >= _twstart and {self._time} {'<' if self.kind == 'interval' else '<='} _twend"
        rows = {
            "%%trows": "%%trows",
            "limit": "%%trows limit 1000",
            "%%tbname": f"%%tbname where {within}",
            "table": f"{self._table} where {within}"
            + "".join(f" and {key} = %%{index + 1}" for index, key in enumerate(self.keys)),
        }[self.query]
        return f"create stream {self.name} {' '.join(clauses)} as select {bounds}, {items} from {rows}"


def draw(chance: random.Random, features, name: str, scale: Scale, source: str, is_super_table: bool) -> Definition:
    """Returns a stream that TDengine's manual allows. A `source` with a database is the target of another stream."""

    def pick(feature: str, share: float = 0.35) -> bool:
        return chance.random() < share and feature in features

    is_newer = chance.choice([form for form in ("older", "newer") if form in features] or ["older", "newer"]) == "newer"
    kinds = [kind for kind in (NEWER_KINDS if is_newer else OLDER_KINDS) if kind in features]
    stream = Definition(name, scale, source, is_newer, chance.choice(kinds or ["interval"]), is_chained="." in source)
    kind, flags = stream.kind, stream.flags
    if is_super_table:
        choices = [("tbname",)] if stream.is_chained else [("tbname",), ("tbname",), ("tbname", "host")]
        if kind in ("interval", "session", "rows", "sliding", "period"):
            choices += [()] if stream.is_chained else [(), ("host",), ("host",), ("g",)]
            if not stream.is_chained and pick("expression"):
                choices = [("concat(host, '_')",)]
        stream.keys = chance.choice(choices)
    stream.has_one_table = not is_super_table or "tbname" in stream.keys
    if not is_newer and kind in ("interval", "session") and pick("column_key", 0.15):
        stream.keys += ("s",)
    stream.inner = chance.choice(["count", "interval"]) if kind == "nested" else ""
    if "interval" in (kind, stream.inner):
        stream.length, stream.step = chance.choice([(1, 1), (2, 2), (2, 2), (4, 4), (4, 2), (3, 1), (3, 2), (16, 4)])
        stream.offset = int(stream.step > 1 and chance.random() < 0.2)
    elif "count" in (kind, stream.inner):
        stream.length, stream.step = chance.choice([(2, 2), (3, 3), (2, 1), (3, 1), (3, 2)] + [(1, 1)] * is_newer)
    else:
        stream.length = stream.step = chance.choice([1, 2, 3])
    stream.watermark = chance.choice([1, 2, 5]) if pick("watermark") else 0
    stream.least_value = 3 if pick("filter", 0.25) else 0
    stream.database = "d" if pick("same_database") else "a"
    flags.update(flag for flag in ("ignore_late", "history") if pick(flag))
    flags.update(flag for flag in ("delay", "narrow_target") if pick(flag, 0.15))
    if stream.keys in [("tbname",), ("host",)] and pick("subtable"):
        flags.add("subtable")
    (_finish_newer if is_newer else _finish_older)(stream, chance, pick)
    return stream


def _finish_older(stream: Definition, chance: random.Random, pick) -> None:
    kind, flags = stream.kind, stream.flags
    stream.trigger = chance.choice(["at_once", "window_close"] * 3 + ["continuous_window_close"] * (kind == "interval"))
    if pick("ignore_update", 0.2):
        flags.add("ignore_update")
    if kind == "count":
        stream.watermark = stream.watermark or 1
        flags.add("ignore_late")
    if kind == "interval" and pick("fill"):
        stream.fill = chance.choice(["null", "prev", "next", "linear", "value, 0, 0, 'z', 0"])
    if kind in ("rows", "interp"):
        stream.trigger, stream.watermark = "at_once", 0
        flags -= {"delay", "ignore_late", "ignore_update"}
        stream.fill = chance.choice(["prev", "next", "linear", "null"]) if kind == "interp" else ""
    if kind == "interval" and stream.length == stream.step and stream.fill in ("", "null") and pick("forced", 0.25):
        stream.trigger = "force_window_close"
        flags &= {"narrow_target"}
        if stream.has_one_table and chance.random() < 0.5:
            flags.add("twa")
    if stream.keys and "s" not in stream.keys and not stream.has_narrow_target and chance.random() < 0.4:
        flags.add("declared_tags")
    if stream.has_delay:
        stream.trigger = "window_close"


def _finish_newer(stream: Definition, chance: random.Random, pick) -> None:
    kind, flags = stream.kind, stream.flags
    has_windows = kind not in ("sliding", "period")
    if kind in ("state", "event") and chance.random() < 0.25:
        stream.true_for = 1
    stream.expired_time = chance.choice([3, 8]) if pick("expired_time", 0.2) else 0
    if pick("delete_recalc", 0.5):
        flags.add("delete_recalc")
    if stream.keys == ("tbname",) and pick("delete_output", 0.5):
        flags.add("delete_output")
    if chance.random() < 0.4:
        flags.add("ignore_empty")
    if chance.random() < 0.2 or any("(" in key for key in stream.keys):
        flags.add("declared_tags")
    flags.update(flag for flag in ("open_events", "previous") if pick(flag, 0.12) and has_windows)
    if stream.has_history and chance.random() < 0.2:
        stream.history_start = chance.randint(30, 40) * stream.scale.unit
    if pick("other_query"):
        reads_table = has_windows and kind != "nested" and not stream.least_value
        others = ["table"] + ["%%tbname"] * ("tbname" in stream.keys)
        stream.query = chance.choice(["limit"] + others * reads_table)
    if pick("variant", 0.2) and not stream.has_previous:
        own = {"state": ["extend(1)", "extend(2)"], "nested": ["flush_on_outer_close"]}.get(kind, [])
        stream.variant = chance.choice(own * 2 + ["each_row", "force_output"])
    if kind == "period":
        flags.discard("history")
        stream.history_start = NEVER
