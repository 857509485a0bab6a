"""The equivalents of what users of DuckDB, pandas and IPython write, for the texts of errors."""

from __future__ import annotations

import re


def _by_name(advice: dict[str, str]) -> dict[str, str]:
    return {name: text for names, text in advice.items() for name in names.split()}


def _query(clauses: str) -> str:
    return f'write a query, as in `s.sql("{clauses}")`'


TABLE: dict[str, str] = _by_name(
    {
        "shape count num_rows num_columns": "write `len(t)` and `len(t.columns)`",
        "describe": 'write `t.df().describe()`, or `s.run("summary", t)`',
        "show": "write `print(t)`",
        "limit head tail slice": "write a slice such as `t[:10]`, or `limit 10` in the query",
        "filter where query": _query("select * from t where x > 0"),
        "select project": _query("select x, y from t"),
        "order sort sort_values order_by": _query("select * from t order by x"),
        "aggregate agg groupby group_by": _query("select sum(x) from t group by k"),
        "join merge": _query("select * from t join u on t.k = u.k"),
        "distinct unique": _query("select distinct * from t"),
        "dtypes schema description": "write `t.types` and `t.columns`",
        "column_names": "write `t.columns`",
        "to_csv write_csv": 'write `s.run("saveText", t, "a.csv")`, or `t.df().to_csv(…)`',
        "to_parquet write_parquet": 'write `s.run("parquet::saveParquet", t, "a.parquet")`, or `t.df().to_parquet(…)`',
        "to_df fetchdf fetch_df to_pandas": "write `t.df()`",
        "to_arrow to_arrow_table fetch_arrow_table": "write `t.arrow()`",
        "to_polars": "write `t.pl()`",
        "fetchone": "write `t.first()`",
        "fetchmany": "write `t[:10].fetchall()`",
        "fetchnumpy to_numpy": 'write `numpy.asarray(t["x"])` for a column',
        "create to_table create_view to_view": 'write `s["name"] = t`',
        "insert_into": 'write `s.append("name", t)`',
    }
)

SESSION: dict[str, str] = _by_name(
    {
        "execute query from_query": "write `s.sql(query, parameters)` or `s.run(script)`; `weir.dbapi` has cursors",
        "executemany": "write `s.append(table, frame)`, or use `weir.dbapi`",
        "cursor commit rollback begin": "use `weir.dbapi` for the DB-API; each statement is committed when it ends",
        "fetchall fetchone fetchdf df": "call it on the result, as in `s.sql(query).fetchall()` or `s.sql(query).df()`",
        "read_csv from_csv_auto": """write `s.run("loadText", "a.csv")`, or `s.sql('select * from "a.csv"')`""",
        "read_parquet from_parquet": (
            """write `s.run("parquet::loadParquet", "a.parquet")`, or `s.sql('select * from "a.parquet"')`"""
        ),
        "read_json": """write `s.sql('select * from "a.json"')`""",
        "from_df from_arrow": 'write `s["name"] = frame`, or name the frame in `s.sql`',
        "table view": 'write `s["name"]`, or `s.sql("select * from name")`',
        "unregister remove_function": 'write `del s["name"]`',
        "create_function": "write `s.register(name, function)`",
    }
)

MODULE: dict[str, str] = {name: f"with `s = weir.default_session()`, {text}" for name, text in SESSION.items()}

_CELL: dict[str, str] = _by_name(
    {
        r".tables \dt .vars %who %whos": "write `objs(true)`, or `show tables` in a time-series database",
        r".schema \d": "write `schema(t).colDefs`, or `describe t` in a time-series database",
        r".databases \l": "write `getDFSTables()`, or `show databases` for time-series databases",
        ".funcs": "write `defs()`",
        ".streams .subs": "write `getStreamingStat()`, or `show streams` in a time-series database",
        r".read \i %run": 'write `run("a.dos")`',
        r".import \copy": 'write `t = loadText("a.csv")`',
        r".once .output .dump \o": 'write `saveText(t, "a.csv")`',
        r".open \c": "write `%%weir --home DIR`",
        r".timer \timing %time %timeit": "write `timer` before the statement, or put `%%time` above `%%weir`",
    }
)


def missing_attribute(owner: str, name: str, advice: str | None) -> AttributeError:
    """Python's own error, followed by the advice if there is any."""
    return AttributeError(f"{owner} has no attribute {name!r}" + (f"; {advice}" if advice else ""))


def for_cell_line(line: str) -> str | None:
    """The advice for a line of a cell that has failed, if it begins like a command."""
    if re.match(r"![ \t]*[A-Za-z./][\w./-]*(\s|$)", line):
        return "`!` is the logical not; run a shell command in a Python cell"
    command = re.match(r"\s*%?([.\\%][A-Za-z]\w*)(\s|;|$)", line)
    if command is None:
        return None
    place = "in a Python cell" if command[1][0] == "%" else "at the prompt of the command `weir`"
    return f"`{command[1]}` does not work in a cell; {_CELL.get(command[1], f'try it {place}')}"
