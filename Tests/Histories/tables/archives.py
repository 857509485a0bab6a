"""The model of backups, and of the table that a restore must produce."""

from collections import Counter
from dataclasses import dataclass, field, replace

from tables.model import Order, Place, Table
from tables.schemes import Database
from tables.values import CLOCKS, NUMBERS, STRINGS, Column, cast, category, null
from tables.verdicts import Exemption, Refusal


@dataclass(frozen=True)
class Piece:
    """The copy of one partition. `table` is its table at that time."""

    table: Table
    place: Place
    columns: tuple[Column, ...]
    rows: list[tuple]
    is_filtered: bool = False

    @property
    def is_partial(self) -> bool:
        return len(self.rows) < len(self.table.partitions[self.place]) or len(self.columns) < len(self.table.columns)


@dataclass(frozen=True)
class Copy:
    """The backup of one table: its latest definition, and the pieces by their paths."""

    table: Table
    pieces: dict[str, Piece]
    is_whole: bool


@dataclass(frozen=True)
class Archive:
    """The backup of one database in one folder."""

    database: Database
    copies: dict[str, Copy] = field(default_factory=dict)
    earlier: dict[str, Copy] | None = None
    """The copies from before a backup that has failed. Each table may have either version."""
    is_doubtful: bool = False
    """A backup has failed, or a file was damaged, and `checkBackup` has not declared the rest sound."""
    is_damaged: bool = False

    def names(self) -> list[str]:
        return sorted({*self.copies, *(self.earlier or ())})

    def versions(self, name: str) -> list[Copy | None]:
        return [self.copies.get(name), *([self.earlier.get(name)] if self.earlier is not None else [])]


class Restoration:
    """Computes a table from a live one and pieces. Raises a Refusal where no table would reproduce the pieces."""

    def __init__(self, live: Table, pieces: list[Piece], policy: str, is_output: bool = False):
        self.live, self.pieces, self.is_output = live, pieces, is_output
        self.exemption: Exemption | None = None
        self.rows = [row for piece in pieces for row in self._converted(piece)]
        for level, at in live.levels:
            if live.columns[at].type not in {"day": CLOCKS, "sym": STRINGS, "id": ("INT",)}[level.role]:
                raise Refusal(f"the column `{live.columns[at].name}` does not fit the scheme")
        if any(live.place(row) is None for row in self.rows):
            raise Refusal("a row of the backup has no partition")
        if policy != "add" and any(map(live.lacks_value, self.rows)):
            self.exemption = Exemption.OTHER_SCHEME

    def appending(self) -> Table:
        self._joined(self.live.emptied())
        table = self.live.appended(self.rows)
        if len(table.rows) < len(self.live.rows) + len(self.rows):
            self.exemption = Exemption.LIVE_ROWS
        return replace(table, order=Order.OPEN) if len(self.pieces) > 1 and self._moves_rows() else table

    def replacing(self, removes_others: bool) -> Table:
        """The pieces replace the live rows that would lie in their partitions."""
        kept = self.live.emptied() if removes_others else self.live
        for piece in self.pieces:
            kept = self._without(kept, piece)
        table = self._joined(kept)
        return replace(table, order=Order.OPEN) if self._moves_rows() else table

    def loses_rows(self, table: Table) -> bool:
        return bool(Counter(self.live.rows) - Counter(table.rows))

    def loses_unselected_rows(self, table: Table) -> bool:
        """Whether live rows go from a partition of which a query has copied only a part."""
        remaining = self.live
        for piece in self.pieces:
            remaining = self._without(remaining, piece) if piece.is_partial else remaining
        return bool(Counter(self.live.rows) - Counter(remaining.rows) - Counter(table.rows))

    def _joined(self, kept: Table) -> Table:
        table = kept.appended(self.rows)
        if len(table.rows) < len(kept.rows) + len(self.rows):
            raise Refusal("the restore would merge rows")
        return table

    def _moves_rows(self) -> bool:
        return not all(map(self._has_scheme_of, self.pieces))

    def _has_scheme_of(self, piece: Piece) -> bool:
        live, copied = self.live, piece.table
        same_columns = [self._live_position(piece, column) for column in copied.partitioning] == [
            at for _, at in live.levels
        ]
        return same_columns and live.database.extends(copied.database)

    def _live_position(self, piece: Piece, identity: int) -> int:
        index = next(index for index, column in enumerate(piece.columns) if column.identity == identity)
        return self._sources(piece).index(index)

    def _without(self, table: Table, piece: Piece) -> Table:
        if self._has_scheme_of(piece):
            return table.emptied([piece.place])
        levels = [level for level, _ in piece.table.levels]
        positions = [self._live_position(piece, column) for column in piece.table.partitioning]
        return table.filtered(
            lambda row: tuple(level.place(row[at]) for level, at in zip(levels, positions, strict=True)) != piece.place
        )

    def _sources(self, piece: Piece) -> list[int | None]:
        """Returns, for each live column, the index of its column in the piece: by identity, by name, or by position."""
        copied, columns = piece.columns, self.live.columns
        by_identity = {column.identity: index for index, column in enumerate(copied)}
        sources = [by_identity.get(column.identity) for column in columns]
        is_related = any(source is not None for source in sources)
        by_name = {column.name: index for index, column in enumerate(copied) if index not in sources}
        sources = [by_name.get(one.name) if at is None else at for one, at in zip(columns, sources, strict=True)]
        if len(set(sources) - {None}) == len(copied):
            return sources
        only_renamed = all(source in (None, index) for index, source in enumerate(sources))
        pairs = zip(copied, columns, strict=False)
        fits = all(old.name == new.name or category(old.type) == category(new.type) for old, new in pairs)
        if is_related or not only_renamed or not fits or len(copied) > len(columns):
            raise Refusal("a column of the backup is not in the table")
        self.exemption = self.exemption if self.is_output else Exemption.OTHER_COLUMNS
        return [index if index < len(copied) else None for index in range(len(columns))]

    def _converted(self, piece: Piece) -> list[tuple]:
        if piece.columns == self.live.columns:
            return piece.rows
        columns = []
        for column, at in zip(self.live.columns, self._sources(piece), strict=True):
            if at is None:
                columns.append([null(column.type)] * len(piece.rows))
                continue
            old, new, values = piece.columns[at].type, column.type, [row[at] for row in piece.rows]
            columns.append([cast(value, old, new) for value in values])
            if old != new and [cast(value, new, old) for value in columns[-1]] != values:
                raise Refusal(f"the type of `{column.name}` would change values")
            if old != new and not any(old in family and new in family for family in (NUMBERS, STRINGS)):
                self.exemption = Exemption.OTHER_COLUMNS
        return list(zip(*columns, strict=True))
