"""Random joins and subqueries give the rows that DuckDB gives, on tables without nulls."""

import csv
import os
import random
import subprocess

import duckdb
import pytest

from conftest import BINARY

SEED = int(os.environ.get("WEIR_TEST_SEED", "1"))
QUERY_COUNT = 120 * int(os.environ.get("WEIR_TEST_SCALE", "1"))
TABLES = {"a": 400, "b": 150, "c": 40, "d": 12, "e": 5}
WORDS = ["red", "green", "blue", "grey", "black"]


class Queries:
    """Writes queries that both languages read alike. No null reaches a comparison: there the two differ."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def source(self, table):
        columns = ", ".join(f"{table}_{name}" for name in ("id", "k", "v", "w"))
        return self.random.choice(
            [table] * 4
            + [
                f"(select {columns} from {table} where {table}_v > 10) as {table}",
                f"(select {table}_id, {table}_k, {table}_v * 2, {table}_w from {table}) as {table} ({columns})",
                f"(select min({table}_id) as {table}_id, {table}_k, sum({table}_v) as {table}_v, {table}_w from {table}"
                f" group by {table}_k, {table}_w) as {table}",
            ]
        )

    def equality(self, first, second):
        left, right = self.random.choice([("k", "id"), ("id", "k"), ("k", "k"), ("id", "id"), ("v", "id")])
        return f"{first}_{left} = {second}_{right}"

    def filter(self, table):
        number = self.random.randrange(50)
        return self.random.choice(
            [
                f"{table}_v > {number}",
                f"{table}_v between {number} and {number + 20}",
                f"{table}_k in (1, 2, 3, {number})",
                f"{table}_w like '%re%'",
                f"{table}_w <> 'blue'",
                f"{table}_id % 3 = 1",
            ]
        )

    def condition(self, tables):
        first, second = self.random.choice(tables), self.random.choice(tables)
        others = [table for table in TABLES if table not in tables]
        kind = self.random.randrange(10)
        if kind < 3:
            return self.filter(first)
        if kind == 3 or not others:
            return f"(({self.filter(first)} and {self.filter(second)}) or {first}_v < {second}_k)"
        inner = self.random.choice(others)
        rows = f"from {self.source(inner)} where {self.equality(inner, first)}"
        rows += self.random.choice(["", f" and {self.filter(inner)}", f" and {inner}_v <> {second}_k"])
        return self.random.choice(
            [
                f"exists (select * {rows})",
                f"not exists (select 1 {rows})",
                f"{second}_k in (select {inner}_k {rows})",
                f"{second}_k not in (select {inner}_k {rows})",
                f"{second}_k in (select {inner}_id from {inner} where {self.filter(inner)})",
                f"{second}_k % 3 >= (select count(*) {rows})",
                f"{second}_v < (select max({inner}_v) {rows})",
                f"{second}_v > (select avg({inner}_v) from {inner})",
            ]
        )

    def query(self):
        tables = self.random.sample(list(TABLES), self.random.choice([1, 2, 2, 3, 3, 4, 5]))
        source, conditions = self.source(tables[0]), []
        has_commas = self.random.random() < 0.5
        for index, table in enumerate(tables[1:], 1):
            equality = self.equality(self.random.choice(tables[:index]), table)
            if has_commas:
                source += f", {self.source(table)}"
                conditions.append(equality)
            else:
                source += f" join {self.source(table)} on {equality}"
        conditions += [self.condition(tables) for _ in range(self.random.randint(1, 2))]
        self.random.shuffle(conditions)
        rest = f"from {source} where {' and '.join(conditions)}"
        first, second = self.random.choice(tables), self.random.choice(tables)
        return self.random.choice(
            [
                f"select {first}_id as p, {second}_w as q {rest}",
                f"select {first}_w, count(*) as n, sum({second}_v) as total {rest} group by {first}_w",
            ]
        )


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("is_stored", [False, True])
def test_random_queries_agree_with_duckdb(tmp_path, is_stored):
    chance = random.Random(SEED)
    peer = duckdb.connect()
    script = ['db = database("dfs://t", HASH, [INT, 3])']
    for table, count in TABLES.items():
        lines = [f"{table}_id,{table}_k,{table}_v,{table}_w"]
        lines += [f"{row},{chance.randrange(30)},{chance.randrange(60)},{chance.choice(WORDS)}" for row in range(count)]
        (tmp_path / f"{table}.csv").write_text("\n".join(lines) + "\n")
        peer.execute(f"create table {table} as from '{tmp_path / table}.csv'")
        script.append(f'{table} = loadText("{table}.csv")')
        if is_stored:
            script.append(f"{table} = db.createPartitionedTable({table}, `{table}, `{table}_k).append!({table})")
    generator = Queries(SEED + is_stored)
    queries = [generator.query() for _ in range(QUERY_COUNT)]
    script += [f'r = {query}\nsaveText(r, "{index}.csv")' for index, query in enumerate(queries)]
    (tmp_path / "queries.dos").write_text("\n".join(script) + "\n")
    ended = subprocess.run([BINARY, "--home", "home", "queries.dos"], cwd=tmp_path, capture_output=True, text=True)
    assert ended.returncode == 0, ended.stderr

    filled = 0
    for index, query in enumerate(queries):
        expected = sorted([str(cell) for cell in row] for row in peer.execute(query).fetchall())
        with (tmp_path / f"{index}.csv").open() as file:
            assert sorted(list(csv.reader(file))[1:]) == expected, query
        filled += bool(expected)
    assert filled > QUERY_COUNT // 2
