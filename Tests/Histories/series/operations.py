"""The operations of a history. Each changes the model of the tables and adds steps to a plan, which runs later."""

import random
from dataclasses import dataclass, field
from typing import NamedTuple

from running import SWITCHED_OFF, swarm

from . import definitions, exemptions
from .definitions import Definition
from .drivers import Keep, Lines
from .tables import NEVER, Change, Child, Database, Family, Row, Scale, is_virtual

LOGICAL = {
    **dict(create_stream=30, insert=22, look=3, write_lines=10, late=5, replace=3, too_old=3, reset_clock=1),
    **dict(ahead=0.5, far_future=0.5, refused=0.7, update=1, delete=5, wait=4, shorten_keep=0.7, set_tag=2.5),
    **dict(add_column=1, drop_column=1, widen=2, drop_child=2, drop_source=0.3, drop_stream=0.4, recalculate=1.5),
    **dict(create_topic=1.5),
}
PHYSICAL = dict(flush=7, compact=1.5, restart=1.5, kill=1.5, pause=3, resume=4, verify=0.5)
VIRTUAL = dict(link=2)
FEATURES = dict.fromkeys("keep loading normal_table partial null_state off_grid served automatic_flush".split(), 1)
FIRST_UNIT = 30
STREAMS = ["o1", "o2", "o3"]
CHILDREN = ["c1", "c1", "c2", "c2", "c3"]
VIRTUAL_CHILDREN = ["v1", "v2"]
HOSTS = ["web1", "web2", "web1", "web10", "web10", "web1" + "0" * 14]
WORDS = ["a", "b", "ab", "abc", "cde", "cdefghijklmnopqrst"]
# The smallest value of these types is the null of the script language, so storing it widens a column.
SMALLEST = {"tinyint": -(1 << 7), "smallint": -(1 << 15), "int": -(1 << 31)}


@dataclass
class Step:
    """One request, and the state of the model after it. `request` is None for a step without a statement."""

    operation: str
    request: object
    must_fail: bool
    change: Change
    rows: dict[tuple, Row]
    too_old: frozenset
    now: int
    first_kept: int
    streams: list[Definition]
    paused: frozenset
    orphans: frozenset
    """The streams whose source table has been dropped."""
    topics: dict[str, str]
    aligned: dict[tuple, Row]
    """The rows of the virtual tables."""
    touched: list[tuple]
    """The keys among these at which a source has changed."""
    sources: dict[str, tuple]
    """The identities of the two sources of each virtual table. A dropped source is None."""
    tables: list[Row]
    """A row without values for each table, with its tags."""
    readings: dict[str, str] = field(default_factory=dict)
    """The queries that read the source tables, if this step checks them."""

    @property
    def is_physical(self) -> bool:
        return self.operation in PHYSICAL


class Anchor(NamedTuple):
    """The state from which an operation draws its times and strings."""

    cursor: int
    now: int
    first_kept: int
    rows: list[Row]
    widths: dict[str, dict[str, int]]


class Plan:
    """`anchors` has the anchor of each step that ran before. So a step keeps its rows when others are shrunk away."""

    def __init__(self, seed: int, anchors: dict[float, Anchor]):
        chance = random.Random(f"series {seed}")
        self.weights = swarm(chance, LOGICAL | PHYSICAL, always=("create_stream", "insert", "look", "flush"))
        self.features = swarm(chance, definitions.FEATURES) | swarm(chance, FEATURES, ["keep"] * (seed % 3 == 0))
        self.is_served = chance.random() < 0.5 and "served" in self.features
        precision, ticks = chance.choice([("ms", 1)] * 6 + [("us", 1000), ("ns", 1_000_000)])
        self.scale = Scale(1_000_000, ticks, "_ts") if self.is_served else Scale(1000, ticks, "ts")
        self.precision, unit = precision, self.scale.unit
        self.keep = chance.choice([6, 10, 16]) * unit if "keep" in self.features else None
        is_loading = chance.random() < 0.5 and "loading" in self.features and self.keep
        self.cursor = FIRST_UNIT * unit
        self.start = self.cursor + unit // 2 + (self.keep + 8 * unit if is_loading else 0)
        self.database = Database(self.start, self.start - self.keep if self.keep else NEVER)
        size = chance.choice([200, 1000, 4000])
        self.settings = {"timeSeriesJournalSize": size} if "automatic_flush" in self.features else {}
        self.threads = chance.choice(["1", "2", "4"])
        # The type of the columns `s` and `v`. The line protocol writes BIGINT.
        self.integer = "bigint" if self.is_served else chance.choice([*SMALLEST, *["bigint"] * 5])
        self.repeats_keys = chance.random() < 0.4
        # The line protocol writes no composite key, and such a table is no source of a virtual one.
        shape = "" if self.is_served else chance.choice(["virtual", "virtual", "composite", "", ""])
        self.has_virtual_tables = shape == "virtual" and shape not in SWITCHED_OFF
        self.key_type = (
            chance.choice(["int", "varchar(4)"]) if shape == "composite" and shape not in SWITCHED_OFF else ""
        )
        if self.has_virtual_tables:
            self.weights |= swarm(chance, VIRTUAL)
        self.steps: list[Step] = []
        self.streams: dict[str, Definition] = {}
        self.paused, self.orphans, self.topics = set(), set(), {}
        self._anchors, self._operation = anchors, "start"
        options = f" keep {self._keep_text()}" if self.keep and not self.is_served else ""
        self._add(f"create database d precision '{precision}' duration {self.scale.length(chance.choice([2, 8, 999]))}")
        self.steps[-1].request += options
        self._add(f"create database a precision '{precision}'")
        self._add("use d")
        if self.keep and self.is_served:
            self._add(Keep(self.database.first_kept // ticks))

    def apply(self, operation: str, chance: random.Random) -> bool:
        """Adds the steps of an operation. Returns False if the state gives it nothing to do."""
        database, key = self.database, chance.random()
        if key not in self._anchors:
            widths = {name: dict(family.widths) for name, family in database.families.items()}
            self._anchors[key] = Anchor(
                self.cursor, database.now, database.first_kept, [*database.rows.values()], widths
            )
        self._anchor, self._chance, self._operation = self._anchors[key], chance, operation
        count = len(self.steps)
        getattr(self, f"_{operation}")()
        return len(self.steps) > count

    def finish(self) -> None:
        self._operation = "resume"
        for name in sorted(self.paused):
            self._resume_stream(name)
        self._operation = "look"
        self._look()

    def _add(self, request, change: Change | None = None, must_fail: bool = False, reads: bool = False) -> None:
        database = self.database
        state = dict(database.rows), frozenset(database.too_old), database.now, database.first_kept
        readers = [*self.streams.values()], frozenset(self.paused), frozenset(self.orphans), dict(self.topics)
        change = change or Change()
        written = change.inserted + change.deleted if database.virtual else []
        touched = {(row.time, each.identity, 0) for row in written for each in database.readers([row.tbname]).values()}
        aligned = database.aligned() if change != Change() else self.steps[-1].aligned if self.steps else {}
        virtual = aligned, sorted(touched), database.sources()
        self.steps.append(
            Step(self._operation, request, must_fail, change, *state, *readers, *virtual, database.tables())
        )
        for name, family in database.families.items() if reads else ():
            names = ("tbname, host, g" if name == "m" else "tbname, '', ''") + (", x" if "x" in family.spares else "")
            self.steps[-1].readings[name] = (
                f"select cast({self.scale.time_column} as bigint), s, v, w, {names} from {name}"
            )

    # Writes

    def _insert(self) -> None:
        self._write(self._in_order())

    def _write_lines(self) -> None:
        if self.is_served:
            self._write(self._in_order() if self._chance.random() < 0.8 else self._earlier(), as_lines=True)

    def _late(self) -> None:
        self._write(self._earlier() + (self._in_order() if self._chance.random() < 0.2 else []))

    def _replace(self) -> None:
        if rows := [row for row in self._anchor.rows if row.time >= self._anchor.first_kept]:
            row = self._chance.choice(rows[-self._chance.choice([3, 100]) :])
            values = {"s": row.s, "v": row.v, "w": row.w} if self._chance.random() < 0.15 else None
            self._write([(row.tbname, row.time)], values=values, key=row.k)

    def _too_old(self) -> None:
        if self.keep:
            unit = self.scale.unit
            time = self._anchor.first_kept // unit * unit - self._chance.randint(0, 8) * unit
            self._write([(self._table(), time)] + (self._in_order() if self._chance.random() < 0.2 else []))

    def _reset_clock(self) -> None:
        self._write([(self._table(), self._chance.randint(5, 6) * self.scale.unit)])

    def _ahead(self) -> None:
        self._write([(self._table(), self._anchor.cursor + self._chance.randint(20, 30) * self.scale.unit)])

    def _far_future(self) -> None:
        self._write([(self._table(), self.scale.far + self._chance.randint(0, 5) * self.scale.unit)])

    def _in_order(self) -> list[tuple[str, int]]:
        chance, unit, time = self._chance, self.scale.unit, self._anchor.cursor
        if "loading" not in self.features:
            time = max(time, self._anchor.first_kept // unit * unit + unit)
        places, table = [], self._table()
        for _ in range(chance.choice([1, 1, 1, 2, 2, 3, 5])):
            time += chance.choice([0, 1, 1, 1, 1, 2, 2, 4]) * unit
            table = self._table() if chance.random() < 0.3 else table
            places.append((table, time + (chance.choice([0, 0, -1, 1]) if "off_grid" in self.features else 0)))
        self.cursor = max(self.cursor, time)
        return places

    def _earlier(self) -> list[tuple[str, int]]:
        unit, time = (
            self.scale.unit,
            self._anchor.cursor - self._chance.choice([1, 1, 2, 3, 5, 8, 13]) * self.scale.unit,
        )
        return [(self._table(), max(time, self._anchor.first_kept // unit * unit + unit))]

    def _table(self) -> str:
        return self._chance.choice(CHILDREN + ["t", "t"] * ("normal_table" in self.features))

    def _string(self, table: str, column: str, may_widen: bool = False) -> str:
        width = self._anchor.widths.get("t" if table == "t" else "m", {}).get(column, 2 if column == "w" else 4)
        strings = [text for text in (WORDS if column == "w" else HOSTS) if len(text) <= width or may_widen]
        return self._chance.choice(strings)

    def _second_key(self) -> int | str:
        return self._chance.choice([0, 1, 2] if self.key_type == "int" else ["a", "b", "ab"]) if self.key_type else 0

    def _write(
        self, places: list[tuple[str, int]], as_lines: bool = False, values: dict | None = None, key: object = None
    ) -> None:
        chance, database = self._chance, self.database
        parts, inserted, written, usings = [], [], [], {}
        for table, _ in () if as_lines else places:
            self._family(table)
        for table, time, k in dict.fromkeys((*place, self._second_key() if key is None else key) for place in places):
            may_widen = as_lines and chance.random() < 0.3 and "m" in self._anchor.widths
            host, g = self._string(table, "host", may_widen), chance.choice("pq")
            state = chance.choice([time // self.scale.unit // 3 % 3] * 2 + [chance.randint(0, 2)])
            smallest = SMALLEST.get(self.integer, 0)
            given = values or {"s": state or smallest, "v": chance.randint(0, 9) or smallest}
            given = values or {**given, "w": self._string(table, "w", may_widen)}
            omitted = chance.choice(["v", "w"] + ["s"] * ("null_state" in self.features) + [""] * 10)
            if as_lines and table == "t":
                continue
            if exemptions.forbids_expired_row([*self.streams.values()], database, table, time):
                continue
            if time < database.first_kept and not self._is_read(table):
                continue
            is_first_line = as_lines and "m" not in database.families
            if is_first_line:
                database.families["m"] = Family({"w": 0, "host": 0})
            family, child = self._family(table), database.child(table)
            if (
                "partial" in self.features
                and not is_first_line
                and not (child and (time, child.identity, k) in database.too_old)
            ):
                given = {name: value for name, value in given.items() if name != omitted}
            if "x" in family.spares:
                given = {**given, "x": time % 7}
            if self.key_type:
                given = {"k": k, **given}
            lengths = {"w": len(given.get("w", "")), "host": 0 if child else len(host)}
            if any(length > family.widths[column] for column, length in lengths.items()):
                if not as_lines:
                    continue
                family.widths = {column: max(length, family.widths[column]) for column, length in lengths.items()}
                family.has_exact_widths = False
            if not child:
                usings[table] = f" using m (host, g) tags ('{host}', '{g}')"
                database.add_child(table, host, g)
            row = database.store(table, time, given)
            inserted.append(row)
            written.append(row.only(given))
            for version in [*self._earlier_versions(given), given]:
                using = usings.get(table, "")
                parts.append(self._line(row, version) if as_lines else self._values(row, version, using))
        if as_lines and parts:
            request = Lines({"us": "u"}.get(self.precision, self.precision), "\n".join(text for _, text in parts))
        elif parts:
            heads = [head for head, _ in parts]
            texts = [text if heads[i - 1 : i] == [head] else f"{head} {text}" for i, (head, text) in enumerate(parts)]
            request = f"insert into {' '.join(texts)}"
        if parts:
            reads = any(row.time < database.first_kept for row in inserted)
            self._add(request, Change(inserted=inserted, written=written), reads=reads)

    def _readers(self, table: str) -> list[Definition]:
        """The streams that were created on the super table or normal table that holds the rows of a table."""
        return [
            each for each in self.streams.values() if not each.is_chained and (each.source == "t") == (table == "t")
        ]

    def _is_read(self, table: str) -> bool:
        """Whether a table surely takes a row that is older than `keep`."""
        live = [each for each in self._readers(table) if each.name not in self.orphans]
        return any(not each.is_on_virtual_table or self._has_sources(each.source) for each in live)

    def _has_sources(self, table: str) -> bool:
        return bool(self.database.virtual) and not self._lacks_source(table)

    def _earlier_versions(self, given: dict) -> list[dict]:
        """Other values for the key of a row, earlier in its statement. No reader sees them."""
        if not self.repeats_keys or self._chance.random() < 0.5:
            return []
        return [{name: 7 if name in ("s", "v") else value for name, value in given.items()}]

    def _values(self, row: Row, given: dict, using: str) -> tuple[str, str]:
        cells = ", ".join("null" if value in (None, "") else repr(value) for value in given.values())
        return f"{row.tbname}{using} ({self.scale.time_column}, {', '.join(given)}) values", f"({row.time}, {cells})"

    def _line(self, row: Row, given: dict) -> tuple[str, str]:
        fields = ",".join(f'w="{value}"' if name == "w" else f"{name}={value}i" for name, value in given.items())
        return "", f"m,dev={row.tbname},host={row.host}{f',g={row.g}' * bool(row.g)} {fields} {row.time}"

    def _family(self, table: str) -> Family:
        """Returns the schema of a table, after a statement that creates it if it is missing."""
        database, name = self.database, "t" if table == "t" else "m"
        if name not in database.families:
            has_spares = "drop_column" in self.weights
            values = f"s {self.integer}, v {self.integer}, w varchar(2)"
            key = f"k {self.key_type} primary key, " if self.key_type else ""
            columns = f"({self.scale.time_column} timestamp, {key}{'x bigint, ' * has_spares}{values})"
            database.families[name] = Family({"w": 2, "host": 4}, spares={"x", "y"} if has_spares else set())
            if name == "t":
                database.add_child("t")
                self._add(f"create table t {columns}")
            else:
                self._add(f"create stable m {columns} tags ({'y int, ' * has_spares}host nchar(4), g nchar(1))")
        return database.families[name]

    def _refused(self) -> None:
        """Statements that must fail and change nothing."""
        table, time = self._table(), self._anchor.cursor + 3 * self.scale.unit
        if not self.database.child(table):
            return
        name, key = ("k, ", f"{self._second_key()!r}, ") if self.key_type else ("", "")
        head = f"insert into {table} ({self.scale.time_column}, {name}s, v, w) values ({time}, {key}1, 9, 'a')"
        requests = [f"{head} ({time + 1}, {key}1, 9, '{'z' * 500}')", f"{head} (-1, {key}1, 9, 'a')"]
        requests += [f"{head} ({time + 1}, null, 1, 9, 'a')"] * bool(key)
        requests += [f"{head} c9 using m (host) tags ('{'z' * 500}') ({self.scale.time_column}) values ({time})"]
        if self.keep and not self._readers(table):
            requests.append(f"{head} ({self.database.first_kept - self.scale.unit}, {key}1, 9, 'a')")
        name = "t" if table == "t" else "m"
        if name in self.topics.values():
            requests.append(f"alter table {name} drop column v")
        if any(stream.source == name and stream.name not in self.orphans for stream in self.streams.values()):
            requests.append(f"alter table {name} drop column v")
        if self.is_served and table != "t":
            requests += [Lines("ms", f'm,dev=c9,host={"z" * 40} w="{"z" * 40}" 1\nm,dev={table} v="no number" 2')]
        self._add(self._chance.choice(requests), must_fail=True, reads=True)

    def _update(self) -> None:
        table, first, last = self._range()
        first = max(first, self.database.first_kept)
        rows = [row for row in self.database.rows_of(table) if first <= row.time <= last and row.v is not None]
        if rows := [row for row in rows if row.v >= 0]:
            new = [self.database.store(row.tbname, row.time, {"k": row.k, "v": 9 - row.v}) for row in rows]
            condition = f"{self._between(first, last)} and v >= 0"
            change = Change(inserted=new, written=[row.only(["v"]) for row in new])
            self._add(f"update {table} set v = 9 - v where {condition}", change)

    def _delete(self) -> None:
        table, first, last = self._range()
        if rows := [row for row in self.database.rows_of(table) if first <= row.time <= last]:
            self.database.remove(rows)
            self._add(f"delete from {table} where {self._between(first, last)}", Change(deleted=rows))

    def _range(self) -> tuple[str, int, int]:
        chance, rows = self._chance, self._anchor.rows
        if not rows:
            return "m", 0, -1
        row = chance.choice(rows[-chance.choice([4, 100]) :])
        table = "m" if chance.random() < 0.25 and row.tbname != "t" else row.tbname
        before, after = chance.choice([(0, 0)] * 5 + [(0, 1), (2, 0), (3, 3), (20, 0), (0, 99)])
        return table, max(0, row.time - before * self.scale.unit), row.time + after * self.scale.unit

    def _between(self, first: int, last: int) -> str:
        column = self.scale.time_column
        return f"{column} = {first}" if first == last else f"{column} >= {first} and {column} <= {last}"

    # The clock

    def _wait(self) -> None:
        database, unit, keep = self.database, self.scale.unit, self.keep or 6 * self.scale.unit
        lead = self._chance.choice([0, unit, keep - 4 * unit, keep - 2 * unit, keep - unit, keep + unit])
        now = max(self._anchor.now + unit, self._anchor.cursor + lead + unit // 2)
        if now <= database.now or (self.is_served and not self.keep):
            return
        if any(exemptions.needs_statement_before_wait(each, self._upstreams(each)) for each in self.streams.values()):
            self._add("show streams")
        milliseconds, database.now = (now - database.now) // self.scale.ticks_per_millisecond, now
        database.first_kept = now - self.keep if self.keep else NEVER
        if self.is_served:
            self._add(Keep(database.first_kept // self.scale.ticks_per_millisecond))
        else:
            self._add(f"sleep({milliseconds})", Change(has_waited=True))

    def _shorten_keep(self) -> None:
        if self.keep and self.keep > 4 * self.scale.unit and not self.is_served:
            self.keep = self.keep // self.scale.unit // 2 * self.scale.unit
            self.database.first_kept = self.database.now - self.keep
            self._add(f"alter database d keep {self._keep_text()}")

    def _keep_text(self) -> str:
        return self.scale.length(self.keep // self.scale.unit)

    # Schemas

    def _child(self) -> str:
        return self._chance.choice(CHILDREN + VIRTUAL_CHILDREN * 5 * self.has_virtual_tables)

    def _set_tag(self) -> None:
        table, tag = self._child(), self._chance.choice(["host", "host", "g"])
        value = self._string(table, "host") if tag == "host" else self._chance.choice(["p", "q", "p", "q", ""])
        child = self.database.child(table)
        if not child or getattr(child, tag) == value:
            return
        if len(value) <= (4 if is_virtual(table) else self.database.families["m"].widths["host"]):
            setattr(child, tag, value)
            self.database.rewrite(table, **{tag: value})
            text = f"alter table {table} set tag {tag} = {repr(value) if value else 'null'}"
            self._add(text, Change(retagged=(child.identity, tag, value)))

    def _add_column(self) -> None:
        name, column = self._chance.choice([("m", "x"), ("m", "y"), ("t", "x")])
        if (family := self.database.families.get(name)) and column not in family.spares:
            family.spares.add(column)
            self._add(f"alter table {name} add {'column x bigint' if column == 'x' else 'tag y int'}")

    def _drop_column(self) -> None:
        name, column = self._chance.choice([("m", "x"), ("m", "y"), ("t", "x")])
        if (family := self.database.families.get(name)) and column in family.spares:
            family.spares.remove(column)
            if column == "x":
                self.database.rewrite(name, x=None)
            self._add(f"alter table {name} drop {'column x' if column == 'x' else 'tag y'}")

    def _widen(self) -> None:
        name, column = self._chance.choice([("m", "w"), ("m", "host"), ("m", "host"), ("t", "w")])
        width = self._chance.choice([5, 20])
        if (family := self.database.families.get(name)) and family.widths[column] < width:
            # The line protocol may have rounded the widths up.
            family.widths[column] = width = width if family.has_exact_widths else 100
            change = f"column w varchar({width})" if column == "w" else f"tag host nchar({width})"
            self._add(f"alter table {name} modify {change}")

    def _drop_child(self) -> None:
        table = self._child()
        if not is_virtual(table):
            self._drop(table)
        elif self.database.child(table):
            self.orphans |= {name for name, stream in self.streams.items() if stream.source == table}
            self._add(f"drop vtable {table}", Change(dropped={self.database.virtual.pop(table).identity: table}))

    def _drop_source(self) -> None:
        self._drop(self._chance.choice("mt"))

    def _drop(self, table: str) -> None:
        database, family = self.database, self.database.family_of(table)
        if not family or (table != "m" and table not in family.children):
            return
        for topic in [topic for topic, source in self.topics.items() if source == table]:
            self._look()
            del self.topics[topic]
            self._add(f"drop topic {topic}")
        names = [*family.children] if table == "m" else [table]
        dropped = {family.children.pop(name).identity: name for name in names}
        database.remove(database.rows_of(table))
        database.families.pop(table, None)
        self.orphans |= {name for name, stream in self.streams.items() if stream.source in (table, *names)}
        change = Change(dropped=dropped, relinked=frozenset(database.readers(names)))
        self._add(f"drop {'stable' if table == 'm' else 'table'} {table}", change)

    # Virtual tables

    def _link(self) -> None:
        """Creates a virtual child, or gives its column `v` another source."""
        self._link_table(self._chance.choice(VIRTUAL_CHILDREN))

    def _link_table(self, name: str) -> None:
        chance, database = self._chance, self.database
        first, second, host, g = (
            chance.choice(CHILDREN),
            chance.choice(CHILDREN),
            chance.choice("12"),
            chance.choice("pq"),
        )
        child = database.child(name)
        # A source has to have the type of its column.
        if not child and self._family("m").widths["w"] != 2:
            return
        if database.virtual is None:
            database.virtual = {}
            columns = f"ts timestamp, s {self.integer}, v {self.integer}, w varchar(2)"
            self._add(f"create stable vm ({columns}) tags (host nchar(4), g nchar(1)) virtual 1")
        for table in (second,) if child else (first, second):
            self._family(table)
            if not database.child(table):
                database.add_child(table, f"web{host}", g)
                self._add(f"create table {table} using m (host, g) tags ('web{host}', '{g}')")
        if self.streams and exemptions.needs_flush_before_stream(database):
            self._add("flush database d")
        if child:
            child.sources = child.sources[0], second
            text = f"alter vtable {name} alter column v set {second}.v"
        else:
            database.table_count += 1
            database.virtual[name] = Child(database.table_count, f"web{host}", g, (first, second))
            sources = f"s from {first}.s, v from {second}.v, w from {first}.w"
            text = f"create vtable {name} ({sources}) using vm tags ('web{host}', '{g}')"
        has_rows = child or database.rows_of(first) or database.rows_of(second)
        self._add(text, Change(relinked=frozenset([name] if has_rows else [])))

    def _prepare_virtual(self, source: str) -> bool:
        """Creates the missing virtual tables. Returns whether a new stream can read the source."""
        database = self.database
        for name in VIRTUAL_CHILDREN if database.virtual is None else ():
            self._link_table(name)
        return any(source in (name, "vm") for name in database.virtual or {}) and not self._lacks_source(source)

    def _lacks_source(self, table: str) -> bool:
        """Whether a table is virtual, and cannot be read because one of its sources has been dropped."""
        children = [child for name, child in (self.database.virtual or {}).items() if table in (name, "vm")]
        return not all(self.database.child(source) for child in children for source in child.sources)

    # Streams and topics

    def _create_stream(self) -> None:
        chance, features = self._chance, self.features
        name, upstream = chance.choice(STREAMS), self.streams.get(chance.choice(STREAMS))
        sources = ["m"] * 4 + ["t"] * 2 * ("normal_table" in features) + ["c1"] * ("child_source" in features)
        if self.has_virtual_tables:
            sources = ["vm"] * 4 + ["v1", "m"]
        source = chance.choice(sources + ["chain"] * 4 * ("chain" in features))
        is_super_table = source in ("m", "vm")
        if source == "chain":
            # The model learns the rows of a target by reading them, which it cannot do for expired ones.
            if not upstream or (upstream.database == "d" and self.keep):
                return
            source, is_super_table = upstream.target, upstream.is_super_table
        if self.is_served:
            features = features.keys() - {"delay", "forced", "period"}
        stream = definitions.draw(chance, features, name, self.scale, source, is_super_table)
        if name in self.streams or (source == "c1" and not self.database.child("c1")):
            return
        if source == "m" and "m" not in self.database.families and self.is_served and "write_lines" in self.weights:
            return
        if exemptions.forbids_reader(stream, self._upstreams(stream)):
            return
        if self.key_type and not stream.is_chained:
            if exemptions.forbids_composite_key(stream):
                return
            stream.flags.add("composite_key")
        if stream.is_on_virtual_table:
            if not self._prepare_virtual(source):
                return
        elif not stream.is_chained:
            self._family(source)
        if self.database.rows and not stream.is_chained:
            stream.flags.add("earlier_rows")
        for other in self._upstreams(stream):
            self._resume_stream(other.name)
        *preparations, create = stream.statements()
        if exemptions.needs_flush_before_stream(self.database):
            preparations.insert(0, "flush database d")
        for text in preparations:
            self._add(text)
        self.streams[name] = stream
        self._add(create)

    def _upstreams(self, stream: Definition) -> list[Definition]:
        direct = [other for other in self.streams.values() if other.target == stream.source]
        return direct + [further for other in direct for further in self._upstreams(other)]

    def _drop_stream(self) -> None:
        stream = self.streams.get(self._chance.choice(STREAMS))
        if stream and not any(other.source == stream.target for other in self.streams.values()):
            self._look()
            del self.streams[stream.name]
            self.paused.discard(stream.name)
            self.orphans.discard(stream.name)
            self._add(f"drop stream {stream.name}")
            self._add(f"drop {'stable' if stream.is_super_table else 'table'} {stream.target}")

    def _recalculate(self) -> None:
        stream, (_, first, last) = self.streams.get(self._chance.choice(STREAMS)), self._range()
        if stream is None or stream.name in self.orphans or self._lacks_source(stream.source):
            return
        if stream.is_newer and stream.kind != "period" and last >= 0:
            change = Change(recalculated=(stream.name, first, last + 1))
            self._add(f"recalculate stream {stream.name} from {first} to {last + 1}", change)

    def _create_topic(self) -> None:
        source = self._chance.choice("mmt")
        name = f"topic_{source}{len(self.steps)}"
        if source in self.database.families and source not in self.topics.values():
            self.topics[name] = source
            time = f"cast({self.scale.time_column} as bigint)"
            self._add(f"create topic {name} as select {time} moment, v from {source} where v >= 3")

    def _look(self) -> None:
        self._add(None, reads=True)

    # Physical operations

    def _flush(self) -> None:
        self._add(self._chance.choice(["flush database d"] * 4 + ["trim database d", "flush database a"]))

    def _compact(self) -> None:
        self._add(f"compact database {self._chance.choice('dda')}")

    def _restart(self) -> None:
        self._add(None)

    def _kill(self) -> None:
        self._add(None)

    def _verify(self) -> None:
        if (name := self._chance.choice(STREAMS)) in self.streams:
            self._add(f'verifyStream("{name}")')

    def _pause(self) -> None:
        stream = self.streams.get(self._chance.choice(STREAMS))
        if stream and stream.name not in self.paused:
            readers = [other for other in self.streams.values() if stream in self._upstreams(other)]
            if not any(exemptions.forbids_pause(stream, reader) for reader in readers):
                self.paused.add(stream.name)
                self._add(f"{'stop' if stream.is_newer else 'pause'} stream {stream.name}")

    def _resume(self) -> None:
        self._resume_stream(self._chance.choice(STREAMS))

    def _resume_stream(self, name: str) -> None:
        if name in self.paused:
            self.paused.remove(name)
            self._add(f"{'start' if self.streams[name].is_newer else 'resume'} stream {name}")
            self.steps[-1].operation = "resume"
