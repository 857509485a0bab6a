"""The ways in which a query reaches a time-series table, their differences, and random queries for them."""

# The times lie around the end of summer time in Berlin. `fine.meters` has the same rows in microseconds.
SETUP = """create database fine precision 'us'
create stable plant.meters (ts timestamp, x double, k int, f float, s varchar(4)) tags (g int, hall varchar(4));
create stable fine.meters (ts timestamp, x double, k int, f float, s varchar(4)) tags (g int, hall varchar(4));
INSERTS
create table cask (ts timestamp, v int, f float, s varchar(4));
insert into cask values (1000, 3, 10.3, 'a') (2000, 8, 1, '') (3000, null, null, null);
share table(1 2 NULL as id, 4 9 6 as bound) as limits
set timezone 'Europe/Berlin'
"""
FIRST_SECOND = 1729983600


def setup(random):
    def value(*choices):
        return "null" if random.random() < 0.2 else random.choice(choices)

    inserts = []
    for child, tags in enumerate(["1, 'east'", "2, 'west'", "null, null"]):
        for step in range(child, 24, 2):
            numbers = f"{value(0.25, 2, 7.5)}, {value(-3, 2, 5, 9)}, {value(0.1, 10.3)}"
            text = value("'aa'", "'AA'", "'12'", "''")
            for database, ticks in [("plant", 10**3), ("fine", 10**6)]:
                row = f"({(FIRST_SECOND + step * 600) * ticks}, {numbers}, {text})"
                inserts.append(f"insert into {database}.m{child} using {database}.meters tags ({tags}) values {row};")
    return SETUP.replace("INSERTS", "\n".join(inserts))


def by_name(query, table):
    return query.format(table)


def by_subquery(query, table):
    return query.format(f"(select * from {table})")


def by_with(query, table):
    return f"with source as (select * from {table}) {query.format('source')}"


def by_two_withs(query, table):
    return f"with early as (select * from {table}), source as (select * from early) {query.format('source')}"


def by_copy(query, table):
    return f"copied = select * from {table};\n{query.format('copied')}"


def by_parameter(query, table):
    return f"def ask(given) {{ return {query.format('given')} }}\nask({table})"


def by_series_table(query, table):
    return query.format(f'seriesTable("{table}")')


WITH_SERIES_RULES = [by_name, by_subquery, by_with, by_two_withs]
WITH_SCRIPT_RULES = [by_copy, by_parameter, by_series_table]

# Each has a query on `cask`, and its columns by name, through `with`, and through a parameter or `seriesTable`.
# None stands for an error.
DIFFERENCES = {
    "division": ("select v / 2 from {}", [[1.5, 4, None]], [[1.5, 4, None]], [[1, 4, None]]),
    "null below a value": ("select v from {} where v < 5", [[3]], [[3]], [[3, None]]),
    "null unequal to a value": ("select v from {} where v != 3", [[8]], [[8]], [[8, None]]),
    "null outside a list": ("select v from {} where v not in (3, 4)", [[8]], [[8]], [[8, None]]),
    "a FLOAT beside a number": ("select v from {} where f = 10.3", [[3]], [[3]], [[]]),
    "a number beside a string": ("select v from {} where v < '05'", [[3]], [[3]], None),
    "windows": ("select count(*) from {} interval(2s)", [[1, 2]], [[1, 2]], None),
    "a literal NULL": ("select count(*) from {} where v = NULL", [[0]], [[1]], [[1]]),
    "an empty literal": ("select v from {} where s = ''", [[8]], [[8, None]], [[8, None]]),
    "functions": ("select last(v) from {}", [[8]], [[None]], [[None]]),
    "key columns": ("select count(*) from {} where v = 3 group by v", [[1]], [[3], [1]], [[3], [1]]),
}


class Queries:
    """Queries that both languages read. `is_series` keeps to what needs the rules of time-series tables."""

    def __init__(self, random, is_series, ticks_per_second):
        self.choose, self.is_series, self.ticks_per_second = random.choice, is_series, ticks_per_second

    def number(self):
        return self.choose(["k", "x", "g", "k / 2", "k / g", "abs(k / 4)", "x + k / 2"])

    def time(self):
        if self.is_series:
            # A result does not tell the two passes of the repeated hour apart, so no limit lies in that hour.
            ticks = (FIRST_SECOND + self.choose([1200, 12000])) * self.ticks_per_second
            return self.choose(["'2024-10-27 01:30:00'", "2024.10.27T03:10:00.000", "'2024-10-27T02:20:00Z'", ticks])
        return self.choose(["2024.10.27T02:30:00", "2024.10.27T02:10:00.000", "'2024-10-27 03:10:00'", "2024.10.27"])

    def test(self):
        sign, negation = self.choose(["<", "<=", "=", "!=", ">", ">="]), self.choose(["", "not "])
        tests = [
            f"{self.number()} {sign} {self.choose(['2', '2.5', '5 / 2', 'x'])}",
            f"{self.choose('kxg')} {sign} 2",
            f"ts {sign} {self.time()}",
            f"ts between {self.time()} and {self.time()}",
            f"{self.number()} {negation}between 1 and 5",
            f"{self.choose('kg')} {negation}in (2, 5)",
            f"k {negation}in (select {self.choose(['id', 'bound'])} from limits)",
            f"f {sign} 10.3",
            f"s {sign} 'aa'",
            f"hall {negation}in ('east', 'up')",
            f"s {negation}like '1%'",
        ]
        return self.choose(tests + [f"s {sign} 12", f"k {sign} '5'"] * self.is_series)

    def condition(self):
        form = self.choose(["{}", "{}", "{} and {}", "{} and {}", "{} or {}", "not ({} and {})", "not ({} or {})"])
        return form.format(self.test(), self.test())

    def query(self):
        number, condition, other = self.number(), self.condition(), self.condition()
        queries = [
            f"select ts, g, {number} as r from {{}} where {condition}",
            f"select ({condition}) as r, case when {other} then 1 else 0 end as q from {{}}",
            f"select count(*) as n, sum({number}) / 4 as r from {{}} where {condition}",
            f"select sum(k) / 2 as r, g from {{}} where {condition} group by g having max(k) < 9 order by g",
            f"select count(*) as n, sum(bound) as r from {{}} a join limits b on a.g = b.id where {condition}",
            f"select ts, k from {{}} limit {self.choose([1, 14])}",
        ]
        windows = [f"select count(*) as n, max({number}) as r from {{}} where {condition} interval(1d)"]
        return self.choose(queries + windows * self.is_series)
