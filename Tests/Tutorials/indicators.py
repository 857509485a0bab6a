"""Compares the indicators of DolphinDB's module `ta` with TA-Lib, in a query and in a reactive state engine.

`python Tests/Tutorials/indicators.py WEIR MODULES`; the interpreter needs TA-Lib and pandas. It fails when the engine
differs from the query, or when the query differs from TA-Lib without a reason in `DIFFERENCES`.
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
import pandas as pd
import talib
from talib import abstract

DAYS = 400
SYMBOLS = ["A", "B"]
DEFINITION = re.compile(r"^(@state\s+)?def\s+(\w+)\s*\(", re.M)
EARLY_LINE = "the module gives the first result eight rows earlier, while TA-Lib waits for the signal line"
# The reason, and the number of rows at the start of each symbol to which it applies.
DIFFERENCES: dict[str, tuple[str, int]] = {"macd": (EARLY_LINE, 33), "macdFix": (EARLY_LINE, 33)}
SCRIPT = """
use ta
bars = loadText(args()[0] + "/bars.csv")
def compare(bars, name, call, count, hasState) {
    metrics = count == 1 ? [parseExpr(call)] : each(parseExpr, call + "[" + string(til(count)) + "]")
    names = "c" + string(til(count))
    query = sql([sqlCol(`sym)] <- each(sqlColAlias, metrics, names), bars, groupBy=sqlCol(`sym), groupFlag=0)
    saveText(query.eval(), args()[0] + "/query-" + name)
    if (!hasState) return
    results = table(1:0, `sym <- names, SYMBOL <- take(DOUBLE, count))
    engine = createReactiveStateEngine("of_" + name, metrics, bars, results, `sym, keepOrder=true)
    for (part in cut(til(size(bars)), 37)) engine.append!(bars[part])
    saveText(results, args()[0] + "/engine-" + name)
}
"""


def make_bars() -> pd.DataFrame:
    """The rows of the symbols alternate. Prices have two decimals, so some closes and extremes are equal."""
    random = np.random.default_rng(1)
    shape = (DAYS, len(SYMBOLS))
    close = (50 * np.exp(random.normal(0, 0.01, shape).cumsum(axis=0))).round(2).ravel()
    opening = (close + random.normal(0, 0.3, close.size)).round(2)
    high = (np.maximum(close, opening) + random.uniform(0.01, 0.5, close.size)).round(2)
    low = (np.minimum(close, opening) - random.uniform(0.01, 0.5, close.size)).round(2)
    volume = random.integers(1000, 9000, close.size) + 0.5
    periods = random.integers(2, 30, close.size)
    columns = {"open": opening, "high": high, "low": low, "close": close, "volume": volume, "periods": periods}
    return pd.DataFrame({"sym": np.tile(SYMBOLS, DAYS), **columns})


def inputs_of(function: abstract.Function) -> list[str]:
    return [name for names in function.input_names.values() for name in ([names] if isinstance(names, str) else names)]


def call_of(name: str) -> str:
    """The module has the parameters of TA-Lib in their order, so each gets TA-Lib's default."""
    function = abstract.Function(name)
    return f"ta::{name}({', '.join([*inputs_of(function), *map(str, function.parameters.values())])})"


def by_symbol(results: pd.DataFrame) -> np.ndarray:
    return results.sort_values("sym", kind="stable").drop(columns="sym").to_numpy(float)


def differing_days(ours: np.ndarray, theirs: np.ndarray) -> np.ndarray:
    return np.flatnonzero(~np.isclose(ours, theirs, rtol=1e-6, atol=1e-6, equal_nan=True).all(axis=1)) % DAYS


def expected(name: str, bars: pd.DataFrame) -> np.ndarray:
    function = abstract.Function(name)
    inputs = [[rows[column].to_numpy(float) for column in inputs_of(function)] for _, rows in bars.groupby("sym")]
    return np.vstack([np.atleast_2d(getattr(talib, name.upper())(*own, **function.parameters)).T for own in inputs])


def main(weir: str, modules: str) -> int:
    editions = sorted(Path(modules, "ta/src").glob("*/ta.dos"))
    defined = {name: bool(state) for state, name in DEFINITION.findall(editions[-1].read_text())}
    names = [name for name in defined if name.upper() in talib.get_functions()]
    bars, script, failures = make_bars(), SCRIPT, 0
    for name in names:
        arguments = f'"{name}", "{call_of(name)}", {len(abstract.Function(name).output_names)}, {int(defined[name])}'
        script += f'try {{ compare(bars, {arguments}) }} catch (ex) {{ print("{name}: " + ex[1]) }}\n'
    with tempfile.TemporaryDirectory() as folder:
        bars.to_csv(Path(folder, "bars.csv"), index=False)
        subprocess.run([weir, "--home", ":memory:", "--module-dir", modules, "-c", script, folder], check=True)
        for name in names:
            files = [Path(folder, f"{kind}-{name}") for kind in ("query", "engine")[: 1 + defined[name]]]
            if not all(file.exists() for file in files):
                failures += 1
                continue
            query, *engines = (by_symbol(pd.read_csv(file)) for file in files)
            if any(len(differing_days(engine, query)) for engine in engines):
                print(f"{name}: the engine differs from the query")
                failures += 1
            if len(days := differing_days(query, expected(name, bars))):
                reason, first_rows = DIFFERENCES.get(name, ("", 0))
                is_explained = days.max() < first_rows
                print(f"{name}: {len(days)} rows differ from TA-Lib: {reason if is_explained else days}")
                failures += not is_explained
    print(f"{len(names)} indicators, {sum(map(defined.get, names))} also in an engine; {failures} failures")
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
