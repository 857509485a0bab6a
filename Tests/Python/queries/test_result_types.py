"""The type and the values of an assembled result do not depend on the order of its groups, columns or partitions, and
decimals give the values that doubles give."""

import itertools

import pytest

from damaged_home import succeed, weir

# The first group is flat and negative, the second has fractions, the third only nulls, and the last is large.
AMOUNTS = [["-2", "-2", "-2"], ["19.99", "0.49", "3.25"], ["", "", ""], ["9000000.5", "8000000.25", "7.75"]]
FUNCTIONS = """
defg height(x) { if (max(x) == min(x)) return 0; return last(x) - min(x) }
def shifted(x) { if (max(x) == min(x)) return take(0, size(x)); return x - min(x) }
defg large(x) { if (max(x) > 100) return 2000000000; return max(x) }
"""
# Each gives a table with the columns `id` and `r`, or a matrix with a column for each group.
QUERIES = [
    "select id, case when sum(x) < 0 then 0 else x end as r from t context by g",
    "select id, shifted(x) as r from t context by g",
    "select id, large(x) as r from t context by g",
    "select min(id) as id, coalesce(sum(x), 0) as r from t group by g",
    "select min(id) as id, height(x) as r from t group by g",
    "select min(id) as id, large(x) as r from t group by g",
    "select min(id) as id, case when sum(x) > 0 then max(x) end as r from t group by g",
    "select min(id) as id, max(x * 1000) as r from t group by g",
    "select id, lag(x, 1, 0) over (partition by g order by id) as r from t",
    "select id, height(x) over (partition by g) as r from t",
    "select id, moving(height, x, 2) as r from t context by g",
    "select id, contextby(shifted, x, g) as r from (select * from t)",
    "unpivot((select height(x) from t pivot by one, name), , `g0`g1`g2`g3).rename!(`id`r)",
]
MATRICES = [
    "moving(height, m, 2)",
    "rolling(height, m, 2)",
    "byColumn(shifted, m)",
    "regroup(m, 1 1 1, height)",
    "contextby(shifted, m, 1 1 1)",
]
SOURCES = {
    "memory": "t = rows",
    "partitions": "t = database(, VALUE, 0..3).createPartitionedTable(rows, `t, `place).append!(rows)",
}


def results(directory, order, convert, source):
    """Returns the type and the values of each result, in the order of the groups."""
    groups = [group for group in order for _ in range(3)]
    amounts = str([amount for group in order for amount in AMOUNTS[group]]).replace("'", '"')
    lines = [
        FUNCTIONS,
        f"amounts = {convert.format(amounts)}; groups = {groups}",
        'rows = table(3 * groups + til(12) % 3 as id, groups as g, "g" + groups as name, take(1, 12) as one,'
        " til(12) / 3 as place, amounts as x)",
        source,
        "m = amounts $ 3:4",
        'def show(r) { print(typestr(r) + ": " + concat(string(round(double(r), 5)), " ")) }',
        *(f"r = {query}; show(exec r from r order by id)" for query in QUERIES),
        *(f"show(flatten({matrix}[isort({list(order)})]))" for matrix in MATRICES),
    ]
    (directory / "types.dos").write_text("\n".join(lines))
    found = [line.split(": ") for line in succeed(directory / "types.dos").splitlines()]
    return dict(zip(QUERIES + MATRICES, found, strict=True))


@pytest.mark.optimised
@pytest.mark.parametrize("source", SOURCES)
def test_no_order_changes_a_result_and_decimals_agree_with_doubles(source, tmp_path):
    first = {}
    for convert in ("double({})", "decimal32({}, 2)", "decimal128({}, 3)"):
        first[convert] = results(tmp_path, range(4), convert, SOURCES[source])
        assert not [query for query, (kind, _) in first[convert].items() if "ANY" in kind]
        for order in list(itertools.permutations(range(4)))[5::6]:
            assert results(tmp_path, order, convert, SOURCES[source]) == first[convert], order
        for query, (_, values) in first[convert].items():
            assert values == first["double({})"][query][1], query


@pytest.mark.parametrize(
    "text",
    [
        "take(0, 2) join 0.25 0.5",
        "unionAll(table([1] as x), table([0.25] as x))",
        "unpivot(table(decimal32([1], 1) as a, decimal32([0.25], 2) as b), , `a`b)",
        "mr(sqlDS(<select * from t>), part -> table([iif(part.x[0] < 1, 0, 0.25)] as x), , unionAll)",
    ],
)
def test_a_function_widens_its_first_type(text, tmp_path):
    table = "t = database(, VALUE, 0 1).createPartitionedTable(table([0] as x), `t, `x).append!(table(0 1 as x))\n"
    (tmp_path / "first.dos").write_text(table + text)
    done = weir("--warnings-as-errors", tmp_path / "first.dos")
    assert (done.returncode, done.stderr) == (0, "") and "0.25" in done.stdout
