"""Databases and their partition schemes: the partition of a value, the order of partitions, and their paths."""

from bisect import bisect_right
from dataclasses import dataclass
from functools import cache
from random import Random

from tables.values import KEYS, vector

TYPES = {"day": "DATE", "sym": "SYMBOL", "id": "INT"}
BOUNDS = {
    "day": ["2023.12.01", "2023.12.31", "2024.01.02", "2024.01.15", "2024.03.01"],
    "sym": ["A", "a", "b", "c", "d"],
    "id": [-5, 1, 2, 5, 20],
}
# A SEQ table is loaded from a file with six rows, whose ids count from 0. So a row's id tells its partition.
SEQ_PARTITIONS, SEQ_ROWS = 3, 2


@dataclass(frozen=True, slots=True)
class Level:
    """One level of a scheme. `given` holds the values, the bounds, the lists, or the number of partitions."""

    kind: str
    role: str
    given: tuple | int
    by_month: bool = False

    def place(self, value):
        """The sort key of the value's partition, or None if it has none. A VALUE level is taken to have each value."""
        if value is None or value == "":
            return None
        if self.role == "day":
            value = value[:7] + "M" if self.by_month else value[:10]
        if self.kind == "VALUE":
            return value
        if self.kind == "RANGE":
            index = bisect_right(self.given, value)
            return index - 1 if 0 < index < len(self.given) else None
        if self.kind == "HASH":
            return (murmur2(value) if self.role == "sym" else value % (1 << 32)) % self.given
        if self.kind == "SEQ":
            return value // SEQ_ROWS
        return next((index for index, members in enumerate(self.given) if value in members), None)

    def label(self, place) -> str:
        """The name of a partition in paths."""
        if self.kind == "VALUE":
            return str(place).replace(".", "")
        if self.kind == "RANGE":
            return f"{self.given[place]}_{self.given[place + 1]}".replace(".", "")
        return {"HASH": "Key", "LIST": "List", "SEQ": "Part"}[self.kind] + str(place)

    def literal(self, values) -> str:
        return vector(values, "STRING" if self.role == "sym" else TYPES[self.role])

    def arguments(self) -> str:
        if self.kind == "LIST":
            return f"LIST, [{', '.join(map(self.literal, self.given))}]"
        if self.kind == "HASH":
            return f"HASH, [{TYPES[self.role]}, {self.given}]"
        return f"{self.kind}, {self.given if self.kind == 'SEQ' else self.literal(self.given)}"

    def extends(self, earlier: "Level") -> bool:
        """Whether this level could be the earlier one with partitions added."""
        if (self.kind, self.role, self.by_month) != (earlier.kind, earlier.role, earlier.by_month):
            return False
        if self.kind == "RANGE":
            return self.given[: len(earlier.given)] == earlier.given
        return self.kind == "VALUE" or self.given == earlier.given


@dataclass(frozen=True, slots=True)
class Database:
    levels: tuple[Level, ...]
    engine: str

    @property
    def is_sequential(self) -> bool:
        return self.levels[0].kind == "SEQ"

    def extends(self, earlier: "Database") -> bool:
        if self.engine != earlier.engine or len(self.levels) != len(earlier.levels):
            return False
        return all(map(Level.extends, self.levels, earlier.levels))

    def creation(self, path: str) -> str:
        scheme = self.levels[0].arguments()
        if len(self.levels) > 1:
            scheme = f"COMPO, [{', '.join(f'database(, {level.arguments()})' for level in self.levels)}]"
        return f'database("{path}", {scheme}' + (")" if self.engine == "OLAP" else f', engine="{self.engine}")')


def random_level(chance: Random, kind: str, role: str) -> Level:
    """The scheme may lack some of the values that rows have, and lists those of VALUE and LIST in any order."""
    values = chance.sample(KEYS[role], len(KEYS[role]))
    if kind == "VALUE":
        by_month = role == "day" and chance.random() < 0.25
        values = list(dict.fromkeys(value[:7] + "M" for value in values)) if by_month else values
        return Level(kind, role, tuple(values[: chance.randint(1, len(values))]), by_month)
    if kind == "RANGE":
        return Level(kind, role, tuple(BOUNDS[role][chance.choice([0, 0, 0, 1]) : chance.choice([3, 4, 5, 5])]))
    if kind == "HASH":
        return Level(kind, role, chance.choice([2, 3]))
    return Level(kind, role, (tuple(values[:2]), tuple(values[2 : chance.choice([3, 5, 5])])))


def random_levels(chance: Random, kinds: list[str], count: int) -> tuple[Level, ...]:
    roles = chance.sample(list(KEYS), count)
    if "day" not in roles and chance.random() < 0.3:
        roles[0] = "day"
    chosen = [(chance.choice(kinds), role) for role in roles]
    return tuple(random_level(chance, "RANGE" if pair == ("HASH", "day") else pair[0], pair[1]) for pair in chosen)


@cache
def murmur2(text: str) -> int:
    """The 32-bit MurmurHash2 with seed 0, by which HASH levels place strings."""
    data, factor, mask = text.encode(), 0x5BD1E995, 0xFFFFFFFF
    state, whole = len(data), len(data) // 4 * 4
    for start in range(0, whole, 4):
        word = int.from_bytes(data[start : start + 4], "little") * factor & mask
        state = (state * factor ^ (word ^ word >> 24) * factor) & mask
    if data[whole:]:
        state = (state ^ int.from_bytes(data[whole:], "little")) * factor & mask
    state = (state ^ state >> 13) * factor & mask
    return state ^ state >> 15
