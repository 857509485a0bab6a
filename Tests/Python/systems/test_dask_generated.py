"""Random queries over random partitions, some of them empty, against one process. No cluster starts: Dask's scheduler
for one thread shuffles through the disk, which does not keep the order.

$WEIR_TEST_SCALE multiplies the number of queries, and $WEIR_TEST_SEED gives others.
"""

import datetime
import os
import random
from decimal import Decimal

import dask
import dask.dataframe
import pandas
import pyarrow
import pyarrow.parquet
import pytest

import weir.dask

SCALE, SEED = int(os.environ.get("WEIR_TEST_SCALE", 1)), int(os.environ.get("WEIR_TEST_SEED", 0))
START = datetime.datetime(2024, 1, 30, 9, 30)
SCRIPT = """
defg span(x) { return max(x) - min(x) }
def smooth(x) { return mavg(x, 2) }
least = 2
wanted = `A`C
"""

CONDITIONS = [
    "qty > least",
    "price < 14",
    "sym in wanted",
    "qty is not null and id % 3 != 0",
    "sym = `B or qty < 3",
    "date(ts) >= 2024.01.31",
    "id < 0",
    "price > (select avg(price) from t)",
    "sym in (select sym from q where bid > 12)",
    "id not in (exec id from t where qty = 1)",
    "venue = (exec first(venue) from t)",
    "exists (select * from q where bid > 16)",
    "exists (select * from names as n where n.label = lower(venue) or n.sym = `F)",
]
KEYS = ["sym", "venue", "qty", "date(ts)", "month(ts)", "minute(ts)", "bar(ts, 6H)", "id % 4", "fee", "qty > 2"]
MERGED = ["count(*)", "sum(qty)", "avg(price)", "min(ts)", "max(venue)", "first(price)", "last(id)", "std(price)"]
MERGED += ["wavg(price, qty)", "sum(fee)", "lastNot(qty)", "count(venue)", "max(price) - min(price)"]
MERGED += ["max(fee)", "lastNot(venue)", "avg(fee)", "sum(qty) - (select max(size) from q)"]
UNMERGED = ["med(price)", "span(qty)", "count(distinct venue)", "atImax(price, id)", "sum(deltas(id))", "count(1)"]
ROWWISE = ["id", "sym", "venue", "ts", "fee", "price * qty", "month(ts)", "iif(qty > 2, price, 0)", "upper(venue)"]
ROWWISE += ["qty - (select max(qty) from t)"]
MOVING = ["cumsum(qty)", "prev(price)", "mavg(price, 3)", "smooth(price)", "rank(price)", "price - avg(price)"]
WINDOWS = ["sum(qty) over (partition by {} order by id)", "row_number() over (partition by {})"]
WINDOWS += ["lag(price) over (partition by {}, venue order by price)"]
# Each has the columns of `t`, and one more.
JOINS = [
    ("lj(t, names, `sym)", "label"),
    ("ej(names, t, `sym)", "label"),
    ("lj(names, t, `sym)", "label"),
    ("t right join names using (sym)", "label"),
    ("names right join t using (sym)", "label"),
    ("ej(t, q, `sym)", "bid"),
    ("lj(t, q, `sym`qty, `sym`size)", "bid"),
    ("lsj(t, q, `sym)", "bid"),
    ("t full join q using (sym)", "bid"),
    ("t left join q on t.sym = q.sym and q.bid > t.price", "bid"),
    ("t join q on t.qty + 1 = q.size", "bid"),
    ("t join q on t.sym = q.sym join u on u.rank = q.size", "weight"),
    ("t join names on t.sym = names.sym join q on t.qty = q.size", "bid"),
    ("u cross join t join q on u.rank = q.size and t.sym = q.sym", "weight"),
    ("t join (select date(at) as day, bid from q) as d on datetime(date(t.ts)) = d.day", "bid"),
    ("aj(t, q, `sym`ts, `sym`at)", "bid"),
    ("aj(t, marks, `ts)", "mark"),
    ("wj(t, q, -8H:0H, <max(bid) as best>, `sym`ts, `sym`at)", "best"),
    ("pwj(t, q, -1H:1H, <count(bid) as best>, `sym`ts, `sym`at)", "best"),
    ("wj(t, q, 0:0, <sum(size) as best>, `sym`ts, `sym`at)", "best"),
    ("lj(t, (select max(price) as high from t group by sym), `sym)", "high"),
    ("cj(t, (select max(bid) as high from q))", "high"),
]
SUBQUERIES = [
    "(select *, cumsum(qty) as more from t context by sym)",
    "(select *, smooth(qty) as more from t context by venue)",
    "(select *, id as more from t order by price desc)",
    "(select *, 1 as more from t context by venue limit -3)",
    "(select top 20 *, id as more from t order by qty)",
    "(select *, sum(qty) over (partition by sym) as more from t)",
    "(select *, 1 as more from t union all select *, 2 as more from t where qty > 2)",
    "(select *, 1 as more from t where id > 9 union select *, 1 as more from t where qty > 2)",
]


def query(dice):
    source, extra = dice.choice([("t", "id"), dice.choice(JOINS), (dice.choice(SUBQUERIES), "more")])
    conditions = dice.sample(CONDITIONS, dice.choice([0, 0, 1, 2]))
    keys = dice.sample(KEYS, dice.choice([1, 1, 2]))
    kind = dice.choice(["rows", "distinct", "total", "group", "group", "context", "over", "pivot"])
    head, tail = "", ""
    if kind == "rows":
        items = [*dice.sample(ROWWISE, 2), extra]
    elif kind == "distinct":
        head, items = "distinct ", keys
    elif kind == "total":
        items = [*dice.sample(MERGED, 2), f"last({extra})"]
    elif kind == "group":
        items = [*dice.sample(dice.choice([MERGED, MERGED + UNMERGED]), 2), f"{dice.choice(['last', 'max'])}({extra})"]
        tail = "group by " + ", ".join(f"{key} as k{index}" for index, key in enumerate(keys))
        tail += dice.choice(["", "", " having count(*) > 1", " having count(*) > (select min(size) from q)"])
    elif kind == "context":
        items = ["id", *dice.sample(MOVING, 2), extra]
        if dice.random() < 0.2:
            head, items = "distinct ", ["qty", "max(id)"]
        tail = f"context by {', '.join(keys)}" + dice.choice(["", "", " csort price desc", " having count(id) > 2"])
    elif kind == "over":
        items = ["id", extra, *(window.format(keys[0]) for window in dice.sample(WINDOWS, 2))]
    else:
        items = [dice.choice(["price", "sum(qty)", "med(price)", "last(id)"])]
        tail = f"pivot by {keys[0]}, {dice.choice(['id % 3', 'venue'])}"
    # Sums of fractions may differ in their last digits, and so in their order.
    exact = [index for index, item in enumerate(items) if "price" not in item or kind in ("rows", "over")]
    if kind not in ("total", "pivot") and exact and dice.random() < 0.4:
        tail += f" order by c{dice.choice(exact)} " + dice.choice(["", "desc", "nulls last"])
    if kind != "pivot" and dice.random() < 0.3:
        tail += dice.choice([" limit 3", " limit -2"] + [" limit 2, 4"] * (kind != "context"))
    where = "where " + ", ".join(conditions) if conditions else ""
    named = ", ".join(f"{item} as c{index}" for index, item in enumerate(items))
    return f"select {head}{named} from {source} {where} {tail}"


def tables(dice, folder):
    def column(count, values, kind):
        return pyarrow.array([None if dice.random() < 0.1 else dice.choice(values) for _ in range(count)], kind)

    def times(count):
        hours = sorted(dice.randrange(72) for _ in range(count))
        return pyarrow.array([START + datetime.timedelta(hours=hour) for hour in hours], pyarrow.timestamp("ms"))

    prices, small = [10 + quarter / 4 for quarter in range(30)], [1, 2, 3, 4]
    rows, quotes = dice.choice([0, 1, 30, 60, 60]), dice.choice([0, 12, 12, 12])
    large = {
        "t": {
            "id": pyarrow.array(dice.sample(range(rows), rows), pyarrow.int64()),
            "ts": times(rows),
            "sym": column(rows, "ABCD", pyarrow.string()).dictionary_encode(),
            "venue": column(rows, ["x", "y", "é"], pyarrow.string()),
            "price": column(rows, prices, pyarrow.float64()),
            "qty": column(rows, small, pyarrow.int32()),
            "fee": column(rows, [Decimal("0.25"), Decimal("1.10")], pyarrow.decimal128(9, 2)),
        },
        "q": {
            "sym": column(quotes, "ABCE", pyarrow.string()),
            "at": times(quotes),
            "bid": column(quotes, prices, pyarrow.float64()),
            "size": column(quotes, small, pyarrow.int64()),
        },
        "u": {"rank": column(5, small, pyarrow.int16()), "weight": column(5, prices, pyarrow.float64())},
    }
    return {
        **{name: spread(dice, pyarrow.table(columns), folder / name) for name, columns in large.items()},
        "names": pandas.DataFrame({"sym": ["C", "A", "F", "A"], "label": ["c", "a", "f", "again"]}),
        "marks": pyarrow.table({"ts": times(4), "mark": [1, 2, 3, 4]}),
    }


def spread(dice, table, folder):
    """A Dask frame of up to five partitions, or a folder of as many files."""
    ends = [0, *sorted(dice.choice([0, dice.randint(0, len(table))]) for _ in range(dice.randrange(5))), len(table)]
    parts = [table.slice(start, end - start) for start, end in zip(ends, ends[1:], strict=False)]
    if dice.random() < 0.15:
        folder.mkdir()
        for index, part in enumerate(parts):
            pyarrow.parquet.write_table(part, folder / f"{index}.parquet")
        return folder
    frames = [
        part.to_pandas(types_mapper=lambda kind: None if pyarrow.types.is_dictionary(kind) else pandas.ArrowDtype(kind))
        for part in parts
    ]
    return dask.dataframe.from_map(
        lambda at: frames[at], range(len(frames)), meta=frames[0][:0], enforce_metadata=False
    )


@pytest.mark.optimised(except_every=32)
@pytest.mark.parametrize("seed", range(SEED, SEED + 30 * SCALE))
def test_the_answer_of_one_process(seed, tmp_path):
    dice = random.Random(seed)
    text, given = query(dice), tables(dice, tmp_path)
    options = {"partitions": dice.choice([None, None, 1, 3]), "ordered": dice.random() < 0.8}
    print(text, options)
    with dask.config.set(scheduler="synchronous"):
        weir.dask.sql(text, given, script=SCRIPT, verify=True, **options)
