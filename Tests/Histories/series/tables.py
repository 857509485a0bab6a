"""The model of the source tables: their schemas, their rows and the clock."""

from dataclasses import dataclass, field
from operator import attrgetter
from typing import NamedTuple

NEVER, END_OF_TIME = -(1 << 70), 1 << 70


class Row(NamedTuple):
    """A row with the tags of its table. The first three fields are those of `trigger_model`. A null string is ""."""

    time: int
    s: int | None
    v: int | None
    w: str
    table: object
    """The identity of the table. A recreated table has a new one."""
    tbname: str
    host: str = ""
    g: str = ""
    x: int | None = None
    k: int | str = 0
    """The second column of a composite key."""

    key = property(attrgetter("time", "table", "k"))

    def only(self, columns) -> "Row":
        """The row with null in its other columns."""
        return self._replace(**{name: null for name, null in dict(s=None, v=None, w="").items() if name not in columns})


@dataclass(frozen=True)
class Scale:
    """The time line of one history. Rows and windows lie on whole units, and the clock half a unit after them."""

    unit_milliseconds: int
    ticks_per_millisecond: int
    time_column: str

    @property
    def unit(self) -> int:
        return self.unit_milliseconds * self.ticks_per_millisecond

    @property
    def far(self) -> int:
        """A timestamp in 2128. More than a million windows lie before it, which no stream fills."""
        return 5 * 10**12 * self.ticks_per_millisecond

    def length(self, units: int) -> str:
        return f"{units * self.unit_milliseconds // 1000}s"


@dataclass
class Child:
    identity: int
    host: str = ""
    g: str = ""
    sources: tuple[str, ...] = ()
    """For a virtual table: the table of its columns `s` and `w`, and that of `v`."""

    def blank_row(self, name: str, time: int) -> Row:
        return Row(time, None, None, "", self.identity, name, self.host, self.g)


@dataclass
class Family:
    """The super table `m` with its children, or the normal table `t` as its own only child."""

    widths: dict[str, int]
    """The lengths of the strings that the column `w` and the tag `host` take."""
    has_exact_widths: bool = True
    """False after the line protocol has chosen a width, which may be more than it needed."""
    spares: set[str] = field(default_factory=set)
    """Which of the column `x` and the tag `y` exist. No stream reads them."""
    children: dict[str, Child] = field(default_factory=dict)


@dataclass
class Change:
    """The effect of one statement on the rows of a source."""

    inserted: list[Row] = field(default_factory=list)
    deleted: list[Row] = field(default_factory=list)
    retagged: tuple[int, str, str] | None = None
    """The identity of a child, a tag, and its new value."""
    dropped: dict[int, str] = field(default_factory=dict)
    """The names of the dropped tables, by their identity."""
    has_waited: bool = False
    recalculated: tuple[str, int, int] | None = None
    """A stream, and the first and last time of `recalculate stream`."""
    relinked: frozenset = frozenset()
    """The virtual tables that show other rows without a write, because their sources have changed."""
    repeated: list[Row] = field(default_factory=list)
    """The results that a stream may have written once more, which reading its target cannot tell."""
    written: list[Row] = field(default_factory=list)
    """The inserted rows with only the values that the statement names, which `ignore update 1` counts."""
    uncertain: list[Row] = field(default_factory=list)
    """The rows of which the manual does not say whether, or with which values, a stream counts them from now on."""


@dataclass
class Database:
    """The database `d`. `rows` also has the expired rows, since the results of streams outlive them."""

    now: int
    first_kept: int = NEVER
    families: dict[str, Family] = field(default_factory=dict)
    rows: dict[tuple, Row] = field(default_factory=dict)
    too_old: set[tuple] = field(default_factory=set)
    """The keys of the rows that had expired when they were inserted."""
    table_count: int = 0
    virtual: dict[str, Child] | None = None
    """The children of the virtual super table `vm`, once that exists."""

    def family_of(self, table: str) -> Family | None:
        return self.families.get("t" if table == "t" else "m")

    def child(self, table: str) -> Child | None:
        if is_virtual(table):
            return (self.virtual or {}).get(table)
        family = self.family_of(table)
        return family and family.children.get(table)

    def add_child(self, table: str, host: str = "", g: str = "") -> None:
        self.table_count += 1
        self.family_of(table).children[table] = Child(self.table_count, host, g)

    def rows_of(self, table: str) -> list[Row]:
        return [row for row in self.rows.values() if belongs(row, table)]

    def readers(self, tables) -> dict[str, Child]:
        """The virtual tables that have one of some tables as a source."""
        return {name: child for name, child in (self.virtual or {}).items() if set(child.sources) & set(tables)}

    def tables(self) -> list[Row]:
        groups = [family.children for family in self.families.values()] + [self.virtual or {}]
        return [child.blank_row(name, NEVER) for children in groups for name, child in children.items()]

    def sources(self) -> dict[str, tuple]:
        return {
            name: tuple(source and source.identity for source in map(self.child, child.sources))
            for name, child in (self.virtual or {}).items()
        }

    def aligned(self) -> dict[tuple, Row]:
        """The rows of the virtual tables: one for each timestamp of any of their sources."""
        rows = {}
        for name, child in (self.virtual or {}).items():
            for row in [row for row in self.rows.values() if row.tbname in child.sources]:
                new = child.blank_row(name, row.time)
                new = rows.get(new.key, new)
                new = new._replace(s=row.s, w=row.w) if row.tbname == child.sources[0] else new
                rows[new.key] = new._replace(v=row.v) if row.tbname == child.sources[1] else new
        return rows

    def store(self, table: str, time: int, values: dict) -> Row:
        """Stores a row. Columns without a value keep that of the row that it replaces."""
        child = self.child(table)
        old = self.rows.get((time, child.identity, values.get("k", 0))) if time >= self.first_kept else None
        row = (old or child.blank_row(table, time))._replace(**values)
        self.rows[row.key] = row
        if time < self.first_kept:
            self.too_old.add(row.key)
        return row

    def remove(self, rows: list[Row]) -> None:
        for row in rows:
            del self.rows[row.key]
            self.too_old.discard(row.key)

    def rewrite(self, table: str, **values) -> None:
        self.rows.update({row.key: row._replace(**values) for row in self.rows_of(table)})


def is_virtual(table: str) -> bool:
    return table.startswith("v")


def belongs(row: Row, table: str) -> bool:
    return row.tbname[0] == {"m": "c", "vm": "v"}[table] if table in ("m", "vm") else row.tbname == table
