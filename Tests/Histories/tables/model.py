"""The model of a table: lists of rows by partition. A table is never changed in place, so a backup is a reference."""

from collections import Counter
from dataclasses import dataclass, field, replace
from enum import IntEnum
from functools import cached_property

from tables.schemes import Database
from tables.values import Column, nulls_first
from tables.verdicts import Refusal

Place = tuple
"""A partition: one sort key for each level. A table without partitions has the one place `()`."""


class Order(IntEnum):
    """How much the manual says about the order of rows within a partition, after the latest change.

    The model adopts an order that it could not predict. That order must then stay until the table is written again.
    """

    FIXED = 0
    WITHIN_EQUAL_KEYS = 1
    OPEN = 2


@dataclass(frozen=True)
class Table:
    identity: int
    kind: str
    """`stored` in a database; or `mvcc`, `keyed`, `shared` (a shared keyed table), `stream`, `async stream`."""
    columns: tuple[Column, ...]
    database: Database | None = None
    partitioning: tuple[int, ...] = ()
    """The identities of the partitioning columns; none for a dimension table."""
    key: tuple[int, ...] = ()
    """The identities of the sort columns, or of the columns of the primary key."""
    keeps: str = "ALL"
    """Which of the rows with one key a partition keeps: ALL, FIRST or LAST."""
    partitions: dict[Place, list[tuple]] = field(default_factory=dict)
    order: Order = Order.FIXED

    @cached_property
    def rows(self) -> list[tuple]:
        return [row for place in sorted(self.partitions) for row in self.partitions[place]]

    @property
    def engine(self) -> str | None:
        return self.database and self.database.engine

    @property
    def is_stream(self) -> bool:
        return self.kind.endswith("stream")

    @property
    def is_sequential(self) -> bool:
        return bool(self.partitioning) and self.database.is_sequential

    @cached_property
    def positions(self) -> dict[int, int]:
        return {column.identity: index for index, column in enumerate(self.columns)}

    @cached_property
    def levels(self) -> list:
        """Each level with the position of its column."""
        levels = self.database.levels if self.partitioning else ()
        return [(level, self.positions[column]) for level, column in zip(levels, self.partitioning, strict=True)]

    def named(self, identities) -> list[Column]:
        return [self.columns[self.positions[identity]] for identity in identities]

    def with_role(self, role: str) -> Column | None:
        return next((column for column in self.columns if column.role == role), None)

    def is_key(self, column: Column) -> bool:
        return column.identity in self.partitioning or column.identity in self.key

    def place(self, row: tuple) -> Place | None:
        place = tuple([level.place(row[position]) for level, position in self.levels])
        return None if None in place else place

    def path(self, place: Place) -> str:
        return "".join(f"/{level.label(part)}" for (level, _), part in zip(self.levels, place, strict=True))

    def values(self, row: tuple, identities) -> tuple:
        return tuple([row[self.positions[identity]] for identity in identities])

    def lacks_value(self, row: tuple) -> bool:
        """Whether a VALUE level does not list the row's value."""
        return any(
            level.kind == "VALUE" and level.place(row[position]) not in level.given for level, position in self.levels
        )

    def grouped(self, rows) -> dict[Place | None, list[tuple]]:
        groups = {}
        for row in rows:
            groups.setdefault(self.place(row), []).append(row)
        return groups

    def written(self, partitions: dict[Place, list[tuple]], order: Order = Order.FIXED) -> "Table":
        """Returns the table with other rows in some partitions."""
        partitions = {place: rows for place, rows in (self.partitions | partitions).items() if rows}
        least = Order.WITHIN_EQUAL_KEYS if self.engine in ("TSDB", "PKEY") else Order.FIXED
        return replace(self, partitions=partitions, order=max(self.order, order, least))

    def emptied(self, places=None) -> "Table":
        return self.written({place: [] for place in (self.partitions if places is None else places)})

    def admitted(self, rows: list[tuple], policy: str) -> list[tuple]:
        """Refuses rows without a partition, or drops those that `skip` skips. `policy` is `newValuePartitionPolicy`."""
        if policy != "skip":
            for level, position in self.levels:
                if level.kind == "VALUE" and any(level.place(row[position]) is None for row in rows):
                    raise Refusal("a VALUE level takes no null (S01001)")
        if policy == "fail" and any(map(self.lacks_value, rows)):
            raise Refusal("a value has no partition, and the policy is `fail`")
        for row in rows:
            for level, position in self.levels:
                place = level.place(row[position])
                if level.kind == "VALUE" and policy == "skip" and place not in level.given:
                    break
                if place is None:
                    raise Refusal("a row lies outside of the partition scheme")
        return [row for row in rows if self.place(row) is not None and (policy == "add" or not self.lacks_value(row))]

    def appended(self, rows: list[tuple]) -> "Table":
        """Each row must have a partition. A row that replaces another takes its position."""
        changed = {}
        for place, new in self.grouped(rows).items():
            changed[place] = self._without_duplicates(self.partitions.get(place, []) + new)
        return self.written(changed)

    def _without_duplicates(self, rows: list[tuple]) -> list[tuple]:
        if self.keeps == "ALL":
            return rows
        by_key = {}
        keep = by_key.__setitem__ if self.keeps == "LAST" else by_key.setdefault
        for row in rows:
            keep(self.values(row, self.key), row)
        return list(by_key.values())

    def upserted(self, rows: list[tuple], key: tuple[int, ...], nulls: tuple | None, sorting: tuple) -> "Table":
        """The first row with the key gets the values, but for those in `nulls`. Other rows are appended."""
        changed, order = {}, Order.FIXED
        for place, new in self.grouped(rows).items():
            merged = list(self.partitions.get(place, []))
            first = {self.values(row, key): index for index, row in reversed(list(enumerate(merged)))}
            for row in new:
                index = first.setdefault(self.values(row, key), len(merged))
                if index == len(merged):
                    merged.append(row)
                elif nulls is None:
                    merged[index] = row
                else:
                    merged[index] = tuple(b if b != n else a for a, b, n in zip(merged[index], row, nulls, strict=True))
            if sorting and place in self.partitions:
                merged.sort(key=lambda row: [nulls_first(value) for value in self.values(row, sorting)])
            elif sorting and self.partitions:
                order = Order.OPEN
            changed[place] = self._without_duplicates(merged)
        return self.written(changed, Order.OPEN if self.key and key != self.key else order)

    def filtered(self, keeps) -> "Table":
        return self.written({place: list(filter(keeps, rows)) for place, rows in self.partitions.items()})

    def updated(self, rows: list[tuple]) -> "Table":
        """Returns the table with a new row for each of its rows. A row whose partitioning column changed moves."""
        keys = self.partitioning + self.key
        moves = any(self.values(old, keys) != self.values(new, keys) for old, new in zip(self.rows, rows, strict=True))
        if any(self.place(row) is None for row in rows):
            raise Refusal("an updated row would have no partition")
        table = self.emptied().appended(rows)
        if len(table.rows) < len(rows):
            raise Refusal("the update would merge rows")
        return replace(table, order=Order.OPEN) if moves and self.database else table

    def reshaped(self, columns, convert) -> "Table":
        """Returns the table with other columns. `convert` makes the new row from the old one."""
        partitions = {place: [convert(row) for row in rows] for place, rows in self.partitions.items()}
        return replace(self, columns=tuple(columns), partitions=partitions)

    def settled(self, seen: list[tuple]) -> "Table | None":
        """Returns the table with the rows in the order seen, or None if these rows or their order are wrong."""
        if self.order == Order.FIXED:
            return self if seen == self.rows else None
        if seen != self.rows and Counter(seen) != Counter(self.rows):
            return None
        table = replace(self, partitions=self.grouped(seen), order=Order.FIXED)
        if table.rows != seen or self.order == Order.WITHIN_EQUAL_KEYS and table._by_key() != self._by_key():
            return None
        return table if self.engine != "TSDB" or self.keeps == "ALL" or table._ascends_in_time() else None

    def _by_key(self) -> dict:
        groups = {}
        for place, rows in self.partitions.items():
            for row in rows:
                groups.setdefault((place, self.values(row, self.key)), []).append(row)
        return groups

    def _ascends_in_time(self) -> bool:
        """TSDB keeps the rows of a sort key in the order of the last sort column."""
        latest = {}
        for place, rows in self.partitions.items() if len(self.key) > 1 else ():
            for row in rows:
                *sort_key, time = self.values(row, self.key)
                if nulls_first(time) < latest.get((place, *sort_key), ()):
                    return False
                latest[(place, *sort_key)] = nulls_first(time)
        return True
