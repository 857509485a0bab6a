"""Factors in batch and in streams, beside Polars: five million daily rows of 2,000 symbols in memory."""

import pathlib
from collections.abc import Callable

import duckdb
import polars as pl

WEIR = """t = loadText("daily.csv")
t = t.replaceColumn!(`sym, symbol(t.sym))
def feed(rows, metrics, batch) {
  out = table(rows.size():0, `sym`v, [SYMBOL, DOUBLE])
  engine = createReactiveStateEngine(name="e", metrics=metrics, dummyTable=rows, outputTable=out, keyColumn=`sym)
  for (i in 0:(rows.size() / batch)) engine.append!(rows[(i * batch):((i + 1) * batch)])
  dropStreamEngine("e")
  return out
}
some = t[0:1000000]
"""
DUCK = "select 1"


def prepare(data: pathlib.Path) -> None:
    if not (data / "daily.csv").exists():
        duckdb.sql(f"""copy (select date '2015-01-01' + (i // 2000)::int as day,
            'S' || lpad((i % 2000)::varchar, 4, '0') sym, 'I' || lpad((i % 30)::varchar, 2, '0') industry,
            round(20 + hash(i, 1) % 800000 / 10000, 4) as close, round(20 + hash(i, 2) % 8000 / 100, 2) as open,
            (hash(i, 3) % 1000000)::double + 0.5 volume from range(5000000) t(i)) to '{data / "daily.csv"}'""")


def queries(data: pathlib.Path) -> dict[str, tuple[str, Callable]]:
    t = pl.read_csv(
        data / "daily.csv", try_parse_dates=True, schema_overrides={"sym": pl.Categorical, "industry": pl.Categorical}
    )
    some, close, volume = t.head(1000000), pl.col("close"), pl.col("volume")
    change = close / close.shift() - 1
    macd = close.rolling_mean(12) - close.rolling_mean(26)
    return {
        "returns": ("select ratios(close) - 1 as v from t context by sym", lambda _: t.select(change.over("sym"))),
        "volatility": (
            "select mstd(ratios(close) - 1, 20, 20) as v from t context by sym",
            lambda _: t.select(change.rolling_std(20).over("sym")),
        ),
        "moving median": (
            "select mmed(close, 21) as v from t context by sym",
            lambda _: t.select(close.rolling_median(21).over("sym")),
        ),
        "exponential": (
            "select ewmMean(close, span=12) as v from t context by sym",
            lambda _: t.select(close.ewm_mean(span=12).over("sym")),
        ),
        "drawdown": (
            "select max(1 - close \\ cummax(close)) as v from t group by sym",
            lambda _: t.group_by("sym").agg((1 - close / close.cum_max()).max()),
        ),
        "within industry": (
            "select abs(zscore(close)) as v from t context by day, industry",
            lambda _: t.select(((close - close.mean()) / close.std()).abs().over("day", "industry")),
        ),
        "rank by day": (
            'select rank(volume, tiesMethod="min") * close as v from t context by day',
            lambda _: t.select((volume.rank("min").over("day") - 1) * close),
        ),
        "correlation by day": (
            "select corr(close, open) as v from t group by day",
            lambda _: t.group_by("day").agg(pl.corr("close", "open")),
        ),
        "window function": (
            "select sum(volume) over (partition by sym order by day rows between 4 preceding and current row) as v "
            "from t",
            lambda _: t.select(volume.rolling_sum(5, min_samples=1).over("sym", order_by="day")),
        ),
        "months": (
            "select last(close), sum(volume) from t group by sym, month(day)",
            lambda _: t.group_by("sym", pl.col("day").dt.truncate("1mo")).agg(close.last(), volume.sum()),
        ),
        "names": (
            'select count(*) from t where regexCount(string(sym) + "." + string(industry), "7.I1") > 0',
            lambda _: t.filter(
                pl.concat_str(
                    pl.col("sym").cast(pl.String), pl.col("industry").cast(pl.String), separator="."
                ).str.contains("7.I1")
            ).select(pl.len()),
        ),
        "dates as text": (
            'select count(*) from some group by temporalParse(temporalFormat(day, "yyyyMMdd"), "yyyyMMdd") as d',
            lambda _: some.group_by(pl.col("day").dt.strftime("%Y%m%d").str.to_date("%Y%m%d")).len(),
        ),
        "engine, batches of 2,000": (
            "feed(some, <mavg(close, 12) - mavg(close, 26)>, 2000)",
            lambda _: some.select(macd.over("sym")),
        ),
    }
