"""Replays a year of ticks through a reactive state engine, on all processors or on a Dask cluster.

usage: python dask_replay.py [SCHEDULER-ADDRESS]    (needs weirdb[dask])
"""

import sys

import dask.dataframe
import distributed
import numpy
import pandas

import weir.dask

SCRIPT = """
@state
def momentum(price) { return ema(price, 10) / ema(price, 50) - 1 }

// Gets all ticks of some symbols, in the order of their times.
def replayTicks(ticks) {
  factors = table(1:0, `sym`ts`momentum, [STRING, TIMESTAMP, DOUBLE])
  engine = createReactiveStateEngine(name="factors", metrics=<[ts, momentum(price)]>, dummyTable=ticks,
    outputTable=factors, keyColumn="sym")
  engine.append!(ticks)
  return factors
}
"""


def ticks_of(month: int) -> pandas.DataFrame:
    """A tick of one of twenty symbols for each ten minutes."""
    start = pandas.Timestamp(2025, month, 1)
    times = pandas.date_range(start, start + pandas.DateOffset(months=1), freq="10min", inclusive="left", unit="ms")
    random = numpy.random.default_rng(month)
    symbols = [f"S{number:02}" for number in random.integers(20, size=len(times))]
    return pandas.DataFrame({"sym": symbols, "ts": times, "price": 100 + month + random.normal(size=len(times))})


def main() -> None:
    ticks = dask.dataframe.from_map(ticks_of, range(1, 13))
    factors = weir.dask.apply(
        "replayTicks", "select sym, ts, price from ticks", {"ticks": ticks}, by="sym", script=SCRIPT, verify=True
    )
    print(f"{len(factors)} factors, equal to those of one process")
    best = "select top 3 last(momentum) as momentum from factors group by sym order by momentum desc"
    print(weir.dask.sql(best, {"factors": factors}).compute())


if __name__ == "__main__":
    client = distributed.Client(sys.argv[1]) if sys.argv[1:] else None
    main()
