"""When warnings are errors, an engine that rejects a batch goes on like one that has never seen it."""

from pathlib import Path

import pytest

from test_notices import weir

SETUP = """def batch(times, keys, values) {
  return table(timestamp(times) as time, symbol(keys) as sym, double(values) as x)
}
t = batch(1 2 12, `a`b`a, 1 2 3); u = select time, sym, x as y from t
next = batch(13 14 15 25 26 27 41 42 43 90 91 92, take(`c`b`a, 12), 1..12)
late = batch(13 14 15 31 3 32, `a`d`c`a`a`c, 100 * 1..6)
lossy = batch(12 14 15 31 32 60 61, `a`d`c`a`c`a`c, 100.01 * 1..7)
"""
TIMED, KEYED = "TIMESTAMP, SYMBOL, INT", "SYMBOL, INT"
WINDOWS = "TimeSeriesEngine(name, 20, 10, <{}>, t, o, `time, keyColumn=`sym)"
RUNNING = "cumsum(x) + msum(x, 2, 1) + cummax(x) + nullFill(prev(x), 0) + tmsum(time, x, 20) + 2 * cummed(x)"
# The creation, the types of the output, and the rejected batches.
ENGINES = [
    (WINDOWS.format("sum(x)"), TIMED, "late lossy"),
    (WINDOWS.format("sum(sort(x))"), TIMED, "late lossy"),
    ("SessionWindowEngine(name, 5, <sum(x)>, t, o, `time, keyColumn=`sym)", TIMED, "late lossy"),
    ("ThresholdEngine(name, 5, <sum(x)>, t, o, `x, `sym, `time)", TIMED, "lossy"),
    ("AnomalyDetectionEngine(name, <[sum(x) < 50]>, t, o, `time, `sym, 10, 10)", TIMED + ", STRING", "late"),
    ("CrossSectionalEngine(name, <sum(x)>, t, o, `sym, `perRow, , false, `time)", "TIMESTAMP, INT", "lossy"),
    (f"ReactiveStateEngine(name, <{RUNNING}>, t, o, `sym)", KEYED, "lossy"),
    (
        f"ReactiveStateEngine(name + `1, <[time, cumsum(x)]>, t, create{WINDOWS.format('sum(x)')}, `sym)".replace(
            "t, o", "(select sym, time, x from t), o"
        ),
        TIMED,
        "late lossy",
    ),
    ("AsofJoinEngine(name, t, u, o, <x + y>, `sym, `time, delayedTime=1000000)", TIMED, "late lossy"),
    ("WindowJoinEngine(name, t, u, o, -5:0, <x + sum(y)>, `sym, `time)", TIMED, "late lossy"),
    ("EquiJoinEngine(name, t, u, o, <x + y>, `sym, `time)", TIMED, "lossy"),
    ("LookupJoinEngine(name, t, u, o, <x + y>, `sym)", KEYED, "lossy"),
    ("LeftSemiJoinEngine(name, t, u, o, <x + y>, `sym)", KEYED, "lossy"),
]


@pytest.mark.parametrize(("engine", "types", "batches"), ENGINES, ids=[case[0].split("(")[0] for case in ENGINES])
def test_a_rejected_batch_changes_nothing(tmp_path: Path, engine: str, types: str, batches: str) -> None:
    right = "getRightStream(e).append!(batch(stretch(1..50, 150), take(`a`b`c, 150), 1..150)); e = getLeftStream(e)"
    script = f"""{SETUP}
    def results(name, t, u, bad, next) {{
      types = [{types}]; o = table(1:0, "c" + string(1..size(types)), types)
      e = create{engine}
      {right if "Join" in engine else ""}
      e.append!(t)
      for (rows in bad) {{ try {{ e.append!(rows) }} catch (error) print(error[1]) }}
      e.append!(next)
      return o
    }}
    plain = results(`plain, t, u, [], next)
    tried = results(`tried, t, u, [{batches.replace(" ", ", ")}], next)
    size(plain) > 3 and eqObj(plain.values(), tried.values())"""
    run = weir(tmp_path, script, "--warnings-as-errors")
    names = [{"late": "[late-rows]", "lossy": "[lost-fraction]"}[name] for name in batches.split()]
    assert [line.split()[-1] for line in run.stdout.splitlines()] == [*names, "true"], run


def test_a_rejected_row_changes_nothing(tmp_path: Path) -> None:
    script = f"""{SETUP}o = table(1:0, `sym`total, [SYMBOL, INT])
    e = createReactiveStateEngine(`e, <cumsum(x)>, t, o, `sym)
    for (x in 1.0 0.5 2.0) {{ try {{ insert into e values (now(), `a, x) }} catch (error) {{}} }}
    o.total"""
    assert weir(tmp_path, script, "--warnings-as-errors").stdout == "[1,3]\n"
