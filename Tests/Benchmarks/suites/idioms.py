"""Tasks beyond plain SQL: script functions, order books in array vectors, matrices, text and files.

One million quotes of 500 symbols are in memory. The peer of each task is what its user would otherwise pick: Polars,
DuckDB, numpy, or Numba for a function marked `@jit`.
"""

import pathlib
from collections.abc import Callable

import duckdb
import numba
import numpy as np
import polars as pl

BOOK = {side: [f"{side}{level}" for level in range(10)] for side in ("bid", "bidQty", "askQty")}
LEVELS = ", ".join(f"fixedLengthArrayVector({', '.join(names)}) as {side}" for side, names in BOOK.items())
WEIR = (
    f"""wide = loadText("book.csv")
t = select ts, symbol(sym) as sym, px, qty, {LEVELS} from wide
flat = select ts, sym, px, qty from t
some = t[0:200000]
money = select sym, decimal64(px, 4) as px, decimal128(px, 8) as big, qty from t
messages = '{{"sym":"' + string(some.sym) + '","qty":' + string(some.qty) + ',"px":' + string(some.px) + "}}"
lines = string(t.sym) + "|order-" + string(t.qty) + "|desk"
tall = reshape(t.px, 2000:500)
square = reshape(t.px[0:250000], 500:500)
symmetric = square + square.transpose()
"""
    + """
def one(x) { return table([double(x)] as v) }
def feed(rows, metrics, batch) {
  out = table(rows.size():0, `sym`v, [SYMBOL, DOUBLE])
  engine = createReactiveStateEngine(name="e", metrics=metrics, dummyTable=rows, outputTable=out, keyColumn=`sym)
  for (i in 0:(rows.size() / batch)) engine.append!(rows[(i * batch):((i + 1) * batch)])
  dropStreamEngine("e")
  return out
}
defg realised(px) {
  r = log(ratios(px))
  return sqrt(sum(r * r))
}
defg largeShare(qty) { return nullFill(sum(qty[qty > 500]), 0) \\ sum(qty) }
defg deviation(x) { return avg(abs(x - avg(x))) }
def strength(px, n) {
  d = deltas(px)
  up = msum(iif(d > 0, d, 0.0), n)
  return up \\ (1 + msum(abs(nullFill(d, 0.0)), n))
}
def fee(px, qty) {
  if (qty < 100) return 5.0
  return px * qty * 0.0003
}
@state
def pressure(bidQty, askQty) {
  imbalance = rowSum(bidQty) \\ rowSum(bidQty + askQty)
  return mavg(imbalance, 10)
}
@jit
def stops(px) {
  level = px[0]
  out = array(DOUBLE, size(px))
  for (i in 0:size(px)) {
    if (px[i] < level) level = px[i] * 0.9
    else level = max(level, px[i] * 0.9)
    out[i] = level
  }
  return out
}
def positions(rows) {
  held = dict(STRING, DOUBLE)
  for (row in rows) held[row.sym] = nullFill(held[row.sym], 0.0) + row.px * row.qty
  return table(held.values() as v)
}
def written(rows) {
  saveText(rows, "book.out.csv")
  return one(rows.size())
}
"""
)
DUCK = """create table t as select ts, sym, px, qty from 'book.csv';
create table money as select sym, px::decimal(18, 4) px, px::decimal(38, 8) big, qty from t;
create table lines as select sym || '|order-' || qty || '|desk' line from t;
create table messages as select json_object('sym', sym, 'qty', qty, 'px', px) m from (from t limit 200000);"""


def prepare(data: pathlib.Path) -> None:
    if (data / "book.csv").exists():
        return
    levels = [
        f"round(px - 0.01 * {n + 1}, 2) bid{n}, 1 + u(i, {10 + n}) % 900 bidQty{n}, 1 + u(i, {30 + n}) % 900 askQty{n}"
        for n in range(10)
    ]
    with duckdb.connect() as c:
        c.execute(f"""create macro u(i, s) as hash(hash(i) % 4000000007 * 64 + s);
        copy (select strftime(timestamp '2024-07-01 09:30:00' + to_milliseconds(i * 6), '%Y-%m-%d %H:%M:%S.%g') ts,
            'S' || lpad((i % 500)::varchar, 3, '0') sym, round(20 + u(i, 1) % 8000 / 100, 2) px,
            1 + u(i, 2) % 1000 qty, {", ".join(levels)}
          from range(1000000) t(i)) to '{data / "book.part"}' (format csv)""")
    (data / "book.part").rename(data / "book.csv")


def load(data: pathlib.Path) -> tuple[pl.DataFrame, dict[str, np.ndarray]]:
    """Returns the quotes, and the order book and the matrices as arrays."""
    t = pl.read_csv(data / "book.csv", try_parse_dates=True, schema_overrides={"sym": pl.Categorical})
    arrays = {side: t.select(names).to_numpy(order="c") for side, names in BOOK.items()}
    px = t["px"].to_numpy()
    square = px[:250000].reshape(500, 500).T
    return t, arrays | {"px": px, "tall": px.reshape(500, 2000).T, "square": square, "symmetric": square + square.T}


def column(values: object) -> pl.DataFrame:
    return pl.DataFrame({"v": np.ravel(values)})


@numba.njit
def stops(px: np.ndarray) -> np.ndarray:
    level, out = px[0], np.empty(len(px))
    for i in range(len(px)):
        level = px[i] * 0.9 if px[i] < level else max(level, px[i] * 0.9)
        out[i] = level
    return out


def positions(rows: pl.DataFrame) -> pl.DataFrame:
    held: dict[str, float] = {}
    for row in rows.iter_rows(named=True):
        held[row["sym"]] = held.get(row["sym"], 0.0) + row["px"] * row["qty"]
    return column(list(held.values()))


def deviation(x: np.ndarray, n: int) -> pl.DataFrame:
    windows = np.lib.stride_tricks.sliding_window_view(x, n)
    return column(np.r_[np.zeros(n - 1), np.abs(windows - windows.mean(1, keepdims=True)).mean(1)])


def queries(data: pathlib.Path) -> dict[str, tuple[str, str | Callable]]:
    t, a = load(data)
    flat, px = t.select("ts", "sym", "px", "qty"), pl.col("px")
    bars, change = ("sym", pl.col("ts").dt.truncate("1m")), px.diff().fill_null(0)
    bids, asks = pl.sum_horizontal(BOOK["bidQty"]), pl.sum_horizontal(BOOK["askQty"])
    return {
        "own aggregate": (
            "select realised(px) as v from t group by sym, bar(ts, 60000)",
            lambda _: flat.group_by(bars).agg((px / px.shift()).log().pow(2).sum().sqrt()),
        ),
        "own aggregate with a filter": (
            "select largeShare(qty) as v from t group by sym, bar(ts, 60000)",
            "select coalesce(sum(qty) filter (qty > 500), 0) / sum(qty) from t group by sym, date_trunc('minute', ts)",
        ),
        "own indicator": (
            "select strength(px, 14) as v from t context by sym",
            lambda _: flat.select((change.clip(0).rolling_sum(14) / (1 + change.abs().rolling_sum(14))).over("sym")),
        ),
        "own moving function": (
            "table(moving(deviation, some.px, 20) as v)",
            lambda _: deviation(a["px"][:200000], 20),
        ),
        "own function for each row": (
            "select each(fee, px, qty) as v from t",
            "select if(qty < 100, 5.0, px * qty * 0.0003) from t",
        ),
        "jit loop": ("table(stops(t.px) as v)", lambda _: column(stops(a["px"]))),
        "loop over rows": ("positions(flat[0:200000])", lambda _: positions(flat.head(200000))),
        "book: weighted price": (
            "select rowWavg(bid, bidQty) as v from t",
            lambda _: column(np.einsum("ij,ij->i", a["bid"], a["bidQty"]) / a["bidQty"].sum(1)),
        ),
        "book: five levels": (
            "select rowSum(bidQty[0:5]) \\ rowSum(askQty[0:5]) as v from t",
            lambda _: column(a["bidQty"][:, :5].sum(1) / a["askQty"][:, :5].sum(1)),
        ),
        "book: large levels": (
            "select rowSum(iif(bidQty > 500, bid * bidQty, 0.0)) as v from t",
            lambda _: column(np.where(a["bidQty"] > 500, a["bid"] * a["bidQty"], 0).sum(1)),
        ),
        "book: deviation": ("select rowStd(bidQty) as v from t", lambda _: column(a["bidQty"].std(1, ddof=1))),
        "book: factor by symbol": (
            "select pressure(bidQty, askQty) as v from t context by sym",
            lambda _: t.select((bids / (bids + asks)).rolling_mean(10).over("sym")),
        ),
        "book: factor in an engine": (
            "feed(some, <pressure(bidQty, askQty)>, 500)",
            lambda _: t.head(200000).select((bids / (bids + asks)).rolling_mean(10).over("sym")),
        ),
        "regression by group": (
            "select ols(px, qty)[0] as v from t group by sym, bar(ts, 60000)",
            "select regr_intercept(px, qty) from t group by sym, date_trunc('minute', ts)",
        ),
        "decimal turnover": (
            "select sum(px * qty) as v from money group by sym",
            "select sum(px * qty) from money group by sym",
        ),
        "decimal rounding": ("select round(big * qty, 1) as v from money", "select round(big * qty, 1) from money"),
        "JSON messages": (
            "select px, qty from parseJsonTable(messages)",
            """select unnest(from_json(m, '{"px": "double", "qty": "int"}')) from messages""",
        ),
        "regular expression": (
            'table(strlen(regexReplace(lines, "order-[0-9]+", "x")) as v)',
            "select length(regexp_replace(line, 'order-[0-9]+', 'x', 'g')) from lines",
        ),
        "split": ('table(strlen(split(lines, "|")[1]) as v)', "select length(split_part(line, '|', 2)) from lines"),
        "write CSV": ("written(flat)", lambda _: flat.write_csv("book.out.csv") or column(flat.height)),
        "covariance matrix": (
            "one(sum(abs(flatten(covarMatrix(tall)))))",
            lambda _: column(np.abs(np.cov(a["tall"].T)).sum()),
        ),
        "inverse": (
            "one(sum(abs(flatten(inverse(square)))))",
            lambda _: column(np.abs(np.linalg.inv(a["square"])).sum()),
        ),
        "eigenvalues": (
            "table(abs(eig(symmetric)[`values]) as v)",
            lambda _: column(np.abs(np.linalg.eigh(a["symmetric"])[0])),
        ),
    }
