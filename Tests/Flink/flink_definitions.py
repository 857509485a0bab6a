"""Random streams, engines and grouped queries, and rows for them with nulls, gaps and several keys.

The definitions on `ENDS` meet signed zeros, the ends of each type, and groups of one row.
"""

import datetime
import random
from collections.abc import Iterator

TABLES = """create database power; use power;
create stable meters (ts timestamp, i int, l bigint, d double, f float, b bool, s varchar(9)) tags (g int, street varchar(9));
share streamTable(1:0, `ts`i`l`d`f`b`s`g`street, [TIMESTAMP, INT, LONG, DOUBLE, FLOAT, BOOL, STRING, INT, SYMBOL]) as trades
"""  # noqa: E501


def rows(chance: random.Random, count: int) -> str:
    """A CSV file for both tables."""
    lines, time = ["ts,i,l,d,f,b,s,g,street,tbname"], datetime.datetime(2024, 5, 1, 23, 50, 3)
    tags = [("1", "north"), ("1", "south"), ("2", "north"), ("", "")]
    while len(lines) <= count:
        time += datetime.timedelta(milliseconds=chance.choices([1, 250, 1000, 5000, 90_000], [2, 8, 8, 3, 1])[0])
        for table in chance.sample(range(len(tags)), chance.randint(1, 2)):
            values = [chance.randint(-9, 20), chance.randint(0, 10**10), round(chance.uniform(1, 9), 3)]
            values += [round(chance.uniform(0, 2), 1), chance.choice(["true", "false"]), chance.choice("abc")]
            cells = ["" if chance.random() < 0.15 else str(value) for value in values]
            lines.append(",".join([time.isoformat(" ", "milliseconds"), *cells, *tags[table], f"m{table}"]))
    return "\n".join(lines) + "\n"


class Definitions:
    def __init__(self, chance: random.Random) -> None:
        self.chance, self.pick = chance, chance.choice

    def number(self, depth: int = 1) -> str:
        if depth == 0 or self.chance.random() < 0.5:
            return self.pick("iildf")
        left, right = self.number(depth - 1), self.pick([self.number(0), "3", "2.5"])
        return self.pick(
            [f"({left} {self.pick('+-*/')} {right})", f"(i % {self.pick(['4', 'g', '-3'])})", f"(-{left})"]
        )

    def condition(self, depth: int = 2) -> str:
        if depth > 0 and self.chance.random() < 0.6:
            left, right = self.condition(depth - 1), self.condition(depth - 1)
            return self.pick([f"({left} and {right})", f"({left} or {right})", f"({left} or {right})", f"(not {left})"])
        sign = self.pick(["<", "<=", ">", ">=", "!="])
        tests = [f"{self.number()} {sign} {self.pick(['5', '0.3', self.number(0)])}", f's {sign} "b"', "b", "f != 0.3"]
        tests += [
            "i in (1, 2, 3, 5, 8, 13)",
            's in ("a", "c")',
            "d between 2 and 7",
            "l is not null",
            "i not in (0, 4)",
        ]
        return f"({self.pick(tests)})"

    def metrics(self, is_series: bool) -> list[str]:
        names = ["count", "sum", "avg", "min", "max", "std"] + (["spread", "stddev"] if is_series else [])
        plain = [f"{name}({self.number()})" for name in self.chance.sample(names, 4)]
        return [*plain, self.pick([f"wavg({self.number(0)}, d)", "sum(i) / count(d)", "max(i) - min(i)"])]

    def items(self, is_series: bool) -> str:
        metrics = [*self.metrics(is_series), self.pick(["count(*)", "min(s)", "max(ts)"])]
        return ", ".join(f"{metric} as c{index}" for index, metric in enumerate(metrics))

    def where(self) -> str:
        return f" where {self.condition()}" if self.chance.random() < 0.8 else ""

    def window(self, slides: bool = False) -> str:
        step, unit = self.pick([(5, "s"), (7, "s"), (1500, "a"), (1, "m"), (1, "d")])
        offset, size = self.pick(["", ", 250a", ", 1s"]), step * self.pick([1, 1, 2, 3])
        interval = f"interval({size}{unit}{offset})" + (f" sliding({step}{unit})" if slides or size > step else "")
        return self.pick([interval, interval, f"session(ts, {self.pick(['1s', '5s', '1m'])})"])

    def stream(self, name: str) -> str:
        keys = self.pick(["", " partition by tbname", " partition by street, g", " partition by s"])
        query = f"select _wstart, _wend, {self.items(True)} from meters{self.where()}{keys} {self.window()}"
        return f"create stream {name} into {name} as {query};"

    def triggered(self, name: str) -> str:
        keys = self.pick(["", " partition by tbname", " partition by street, g"])
        trigger = f"{self.window(slides=True)} from meters{keys} stream_options(pre_filter({self.condition()}))"
        query = f"select _twstart, _twduration, _twrownum, {self.items(True)} from %%trows"
        return f"create stream {name} {trigger} into {name} as {query};"

    def engine(self, name: str) -> str:
        step, keys = self.pick([700, 7000, 60_000, 130_000]), self.pick([[], ["street"], ["s", "g"]])
        names = ["time", *keys, "c0", "c1", "c2", "c3", "c4"]
        types = ["TIMESTAMP", *("INT" if key == "g" else "STRING" for key in keys), *["DOUBLE"] * 5]
        options = f'closed="{self.pick(["left", "right"])}", useWindowStartTime={self.pick(["true", "false"])}'
        options += ", keyColumn=" + "".join(f"`{key}" for key in keys) if keys else ""
        return (
            f'createTimeSeriesEngine(name="{name}", windowSize={step * self.pick([1, 1, 3])}, step={step}, '
            f"metrics=<[{', '.join(self.metrics(False))}]>, dummyTable=trades, timeColumn=`ts, {options}, "
            f"outputTable=table(1:0, `{'`'.join(names)}, [{', '.join(types)}]));"
        )

    def query(self, name: str, is_series: bool) -> str:
        keys = self.pick(["street", "s, b", "g, i % 3"])
        table, ending = (
            ("meters" if is_series else "trades"),
            self.pick(["", " having sum(i) < 900", " order by c0 desc"]),
        )
        return f"{name} = select {self.items(is_series)} from {table}{self.where()} group by {keys}{ending};"

    def some(self, count: int) -> Iterator[str]:
        """Definitions with the names `d0`, `d1` and so on."""
        kinds = [self.stream, self.triggered, self.engine]
        kinds += [lambda name: self.query(name, True), lambda name: self.query(name, False)]
        return (kinds[index % len(kinds)](f"d{index}") for index in range(count))


ENDS = """create database ends; use ends;
create table limits (ts timestamp, c tinyint, h smallint, i int, l bigint, f float, d double, id int);
extremes = table(1:0, `ts`c`h`i`l`f`d`id, [TIMESTAMP, CHAR, SHORT, INT, LONG, FLOAT, DOUBLE, INT])
"""
INTEGER_BITS = {"c": 8, "h": 16, "i": 32, "l": 64}


def integer_ends(bits: int) -> list[int]:
    """The least value of each type is its null."""
    half = 2 ** (bits - 2)
    return [sign * number for number in (0, 1, 2, half, half + 1, 2 * half - 2, 2 * half - 1) for sign in (1, -1)]


def end_rows(chance: random.Random, count: int) -> str:
    """A CSV file for both tables of `ENDS`."""
    pools: list[list[object]] = [[*integer_ends(bits), ""] for bits in INTEGER_BITS.values()]
    pools += [[0.0, -0.0, 1.5, -1.5, large, -large, small, ""] for large, small in ((3e38, 2e-38), (1e308, 3e-308))]
    lines = [[10**12 + row, *(chance.choice(pool) for pool in pools), row] for row in range(count)]
    return "ts,c,h,i,l,f,d,id\n" + "".join(",".join(map(str, line)) + "\n" for line in lines)


class EndDefinitions:
    """Queries on `ENDS`. They add no fractions, because a sum that cancels depends on the order of its rows."""

    def __init__(self, chance: random.Random) -> None:
        self.chance, self.pick = chance, chance.choice

    def integer(self, is_series: bool) -> str:
        """Time-series tables compute in DOUBLE, so only their remainder is exact."""
        left, right = self.pick("chil"), self.pick([*"chil", "3", "(-3)", "4611686018427387905"])
        return f"({left} {'%' if is_series else self.pick('+-*/%%')} {right})"

    def real(self) -> str:
        return self.pick(["d", "f", "(-d)", "(d * 0)"])

    def query(self, name: str, is_series: bool) -> str:
        integers = [self.integer(is_series) for _ in range(3)]
        metrics = ["count(*)", f"min({integers[0]})", f"count({integers[1]})", f"max({self.real()})"]
        metrics.append(f"{'max' if is_series else 'sum'}({integers[2]})")
        keys = self.pick(["id", "id", self.real(), "d, f", self.pick("chil"), self.integer(is_series)])
        if keys == "id":
            metrics.append(f"{'stddev' if is_series else 'std'}(h)")
        tests = [f"{self.real()} in (0.0, 1.5)", "d = 0 or d = 1.5", "f != 0", f"{self.integer(is_series)} >= 0"]
        where = self.pick(["", f" where {self.pick(tests)}"])
        items = ", ".join(f"{metric} as c{index}" for index, metric in enumerate(metrics))
        return f"{name} = select {items} from {'limits' if is_series else 'extremes'}{where} group by {keys};"

    def some(self, count: int) -> Iterator[str]:
        """Queries with the names `e0`, `e1` and so on, in both dialects."""
        return (self.query(f"e{index}", index % 3 == 2) for index in range(count))
