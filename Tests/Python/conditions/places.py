"""The places of a condition. Each is a script that tells which rows the condition `{c}` has selected.

Every row of the table `t` has its own `bit`, and a script ends with the sum of the selected bits.
"""

from typing import NamedTuple


class Place(NamedTuple):
    name: str
    script: str
    # Whether the condition is about the groups of `g`, and not about single rows.
    of_groups: bool = False
    changes: bool = False


def rows(query, column="bit"):
    return f"r = {query}; sum(r.{column})"


def flags(query):
    return f"r = {query}; sum(r.bit * r.c)"


def deleted(statement):
    return f"{statement}; r = select bit from t; total - nullFill(sum(r.bit), 0)"


def updated(statement):
    return f"{statement}; r = select bit, mark from t; sum(r.bit * r.mark)"


CHOICE = "case when {c} then bit else 0 end"

PLACES = [
    Place("item", flags("select bit, ({c}) as c from t")),
    Place("item by context", flags("select bit, ({c}) as c from t context by g")),
    Place("where", rows("select bit from t where {c}")),
    Place("where before groups", rows("select sum(bit) as bit from t where {c} group by g")),
    Place("where before contexts", rows("select bit from t where {c} context by g")),
    Place("where of a subquery", rows("select bit from (select bit from t where {c})")),
    Place("where around a subquery", rows("select bit from (select * from t) as t where {c}")),
    Place("where under with", rows("with kept as (select * from t) select bit from kept as t where {c}")),
    Place("key", flags("select sum(bit) as bit, ({c}) as c from t group by c")),
    Place("on", rows("select t.bit as bit from t join pad on pad.padding = t.z and ({c})")),
    Place(
        "on of a left join",
        flags("select t.bit as bit, pad.hit as c from t left join pad on pad.padding = t.z and ({c})"),
    ),
    Place("case", rows(f"select {CHOICE} as bit from t")),
    Place("aggregate", rows(f"select sum({CHOICE}) as n from t", "n")),
    Place("aggregate of groups", rows(f"select sum({CHOICE}) as n from t group by g", "n")),
    Place("aggregate by context", rows(f"select sum({CHOICE}) as n from t context by g limit 1", "n")),
    Place("filter", rows("select sum(bit) filter (where {c}) as n from t group by g", "n")),
    Place("window", rows(f"select sum({CHOICE}) over (partition by bit) as n from t", "n")),
    Place("having by context", rows("select bit from t context by g having {c}")),
    Place("update", updated("update t set mark = 1 where {c}"), changes=True),
    Place("set", updated("update t set mark = case when {c} then 1 else 0 end"), changes=True),
    Place("update by context", updated("update t set mark = 1 context by g having {c}"), changes=True),
    Place("delete", deleted("delete from t where {c}"), changes=True),
    Place("delete by context", deleted("delete from t context by g having {c}"), changes=True),
    Place("having", rows("select sum(bit) as n from t group by g having {c}", "n"), of_groups=True),
    Place("item of groups", "r = select sum(bit) as n, ({c}) as c from t group by g; sum(r.n * r.c)", of_groups=True),
    Place("case of groups", rows("select case when {c} then sum(bit) else 0 end as n from t group by g", "n"), True),
    Place(
        "window over groups",
        rows("select sum(case when {c} then sum(bit) else 0 end) over (partition by g) as n from t group by g", "n"),
        of_groups=True,
    ),
    Place("having of contexts", rows("select bit from t context by g having {c}"), of_groups=True),
    Place("update of contexts", updated("update t set mark = 1 context by g having {c}"), of_groups=True, changes=True),
    Place("delete of contexts", deleted("delete from t context by g having {c}"), of_groups=True, changes=True),
]
