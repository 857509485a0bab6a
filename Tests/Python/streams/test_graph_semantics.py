"""A stream graph tells its semantics, checks the results of its functions, and can accept a gap."""

import subprocess
from pathlib import Path

import pytest

from test_notices import BINARY

FUNCTIONS = """share table(`A`B as sym, 1 2 as lot) as lots
def stamp() { return now() }
def timed(rows) { start = now(); if (size(rows) > 1000) print(now() - start); return rows }
def guarded(rows) { if (size(rows) == 0) return rows; if (any(rows.v < 0)) throw "negative"; return rows }
def largest(rows) { return select last(time) as time, max(v) as v from rows group by sym }
def sorted(rows) { own = select * from rows; own.sortBy!(`v); return own }
def padded(rows) { return table(rows.time as time, take(`A, size(rows)) as sym, rows.v as v) }
def backwards(rows) { return rows[reverse(til(size(rows)))] }
def twice(v) { return v * 2 }
def logged(rows) { if (size(rows) > 1000) print(twice(max(rows.v))); return select time, sym, twice(v) as v from rows }
def looped(rows) {
  out = table(1:0, `time`sym`v, [TIMESTAMP, SYMBOL, LONG])
  for (i in 0:size(rows)) out.append!(table(rows.time[i] as time, rows.sym[i] as sym, rows.v[i] as v))
  return out
}
def added(rows) { total = 0l; for (v in rows.v) total += v; return select time, sym, total as v from rows }
def tick() { orcaObj("seen").append!(table([1] as n)) }
def look() { print(size(orcaObj("seen"))) }
@state
def aged(v) { return cumsum(v) + long(now()) }
"""
SOURCE = 'g.source("ticks", `time`sym`v, [TIMESTAMP, SYMBOL, LONG])'
STATE = ".reactiveStateEngine(<[time, cumsum(v) as v]>, `sym)"
WINDOW = ".timeSeriesEngine(10, 10, <sum(v) as v>, `time, keyColumn=`sym)"
JOINED = ".map(rows -> select time, sym, v * lot as v from ej(lots, rows, `sym))"
STEPS = [
    ".timeSeriesEngine(10, 10, <sum(v) as v>, useSystemTime=true)",
    ".crossSectionalEngine(<sum(v) as v>, `sym)",
    ".map(rows -> select stamp() as time, v from rows)",
    ".map(rows -> select * from rows where rand(1.0, size(rows)) < 0.5)",
    ".reactiveStateEngine(<[time, aged(v) as v]>, `sym)",
    ".lookupJoinEngine(other, <[time, w]>, `sym)",
    ".snapshotJoinEngine(other, <[time, w]>, `sym)",
    ".map(largest)" + STATE,
    ".map(rows -> select time, sym, deltas(v) as v from rows)" + STATE,
    ".map(rows -> select top 1 * from rows)" + STATE,
    ".map(rows -> size(rows) == 0 ? rows : rows[0:1])" + STATE,
    ".map(added)" + STATE,
    ".map(rows -> select time, sym, rowNo(v) as v from rows)" + STATE,
    ".map(rows -> select time, sym, add:A(v) as v from rows)" + STATE,
    ".map(rows -> select * from rows where not isDuplicated(sym))" + STATE,
    ".map(rows -> select time, sym, bfill(v) as v from rows)" + STATE,
    ".map(rows -> select time, sym, at(v, 0) as v from rows)" + STATE,
    ".map(rows -> select * from rows where v in rows.v + 1)" + STATE,
    ".map(backwards)" + STATE,
    JOINED + STATE,
    '.udfEngine(sorted).keyedBuffer("between", `time)' + STATE,
    ".timerEngine(3600, tick)",
    STATE,
    ".map(timed).map(guarded).map(padded).map(logged).map(looped)" + STATE,
    ".map(rows -> select time, sym, max(v, 0) * lot as v from lj(rows, lots, `sym))" + STATE,
    ".map(rows -> select time, sym, v from ej(rows, lots, `sym) where v > (exec min(lot) from lots))" + STATE,
    ".map(rows -> select time, sym, v as today from rows).reactiveStateEngine(<[time, cumsum(today) as v]>, `sym)",
    JOINED + WINDOW + STATE,
    ".map(largest)",
    ".asofJoinEngine(other, <[w]>, `sym, `time)",
    ".crossSectionalEngine(<sum(v) as v>, `sym, useSystemTime=false, timeColumn=`time)",
    ".timerEngine(3600, look)",
]


def weir(folder: Path, script: str, *options: str) -> subprocess.CompletedProcess[str]:
    (folder / "case.dos").write_text(script)
    command = [str(BINARY), "--home", "home", *options, "case.dos"]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120)


def graph(name: str, steps: str) -> str:
    steps = steps.replace("other", 'g.source("prices", `at`sym`w, [TIMESTAMP, SYMBOL, LONG])')
    steps = steps.replace("`sym, `time)", "`sym, `time`at)")
    start = f'g = createStreamGraph("{name}").sharedTable("seen", 1:0, [`n], [INT])'
    return f'{start}\nout = {SOURCE}{steps}.keyedSink("{name}", `time)\ng.submit({{"enable": true}})\n'


def test_every_step_is_exactly_once(tmp_path: Path) -> None:
    graphs = "".join(graph(f"g{index:02}", steps) for index, steps in enumerate(STEPS))
    show = 'print(concat(getStreamGraphMeta().semantics, " "))'
    expected = ["exactly-once"] * len(STEPS)
    done = weir(tmp_path, FUNCTIONS + graphs + show, "--warnings-as-errors")
    assert (done.returncode, done.stdout.split()) == (0, expected), done.stderr
    # A later process tells it without a start.
    assert weir(tmp_path, show).stdout.split() == expected


SCALED = "def scaled(rows) { if (size(rows) == 0) return rows; return select id, v * 0.001 as v from rows }\n"
SWAPPED = "def swapped(rows) { if (size(rows) == 0) return rows; return select v, id * 2 as w from rows }\n"
TABLE = 'old = createOrcaStreamTable("out", `id`v, [INT, {}])\n'


@pytest.mark.parametrize(
    ("before", "steps", "warning"),
    [
        (SCALED, ".map(scaled)", "step 1, map: 1 value is rounded for the INT column `v` (0.25) of step 2, sink out"),
        (SCALED, ".map(scaled).reactiveStateEngine(<cumsum(v) as v>, `id)", "(0.25) of step 2, reactiveStateEngine"),
        (SCALED, '.map(scaled).sink("copy")', "(0.25) of its empty result"),
        (TABLE.format("INT"), ".map(rows -> select id, v * 0.001 as v from rows)", "(0.25) of step 2, sink out"),
        (TABLE.format("INT"), ".map(rows -> select v, id as w from rows)", "`v` goes into `id` of step 2, sink out"),
        (SWAPPED, ".map(swapped)", "`v` goes into `id` of step 2, sink out"),
        (SCALED + TABLE.format("DOUBLE"), ".map(scaled)", ""),
        (TABLE.format("INT"), ".map(rows -> select id as number, v * 1.0 as amount from rows)", ""),
    ],
)
def test_the_results_of_a_function_are_checked(tmp_path: Path, before: str, steps: str, warning: str) -> None:
    script = f"""{before}g = createStreamGraph("g")
      out = g.source("in", `id`v, [INT, INT]){steps}.sink("out")
      g.submit()
      for (v in 250 750) {{ appendOrcaStreamTable("in", table([1] as id, [v] as v)); flushStreaming() }}
      size(orca_table.out)"""
    done = weir(tmp_path, script)
    assert (done.returncode, done.stdout) == (0, "2\n"), done.stderr
    assert warning in done.stderr and done.stderr.count("warning:") == bool(warning), done.stderr


STATEFUL = "def scale(v) { return v }\n@state\ndef total(v) { return cumsum(scale(v)) }\ndef shown(v) { return v }\n"
ENGINE = ".reactiveStateEngine(<[time, shown(total(v)) as v]>, `sym)"


@pytest.mark.parametrize("is_graph", [True, False])
@pytest.mark.parametrize(
    ("old", "new", "edit"),
    [
        ("cumsum(scale(v))", "cumsum(scale(v) * 100)", "definition of `total`"),
        ("def scale(v) { return v }", "def scale(v) { return v * 100 }", "definition of `scale`"),
        ("return cumsum(scale(v))", "\n  // The running total.\n  return cumsum( scale(v) )", ""),
        ("def shown(v) { return v }", "def shown(v) { return v * 100 }", ""),
    ],
)
def test_the_state_of_an_edited_function_is_refused(
    tmp_path: Path, is_graph: bool, old: str, new: str, edit: str
) -> None:
    row = "table([timestamp(1)] as time, [`A] as sym, [1l] as v)"
    by_hand = f"""mkdir("states")
      out = table(1:0, `sym`time`v, [SYMBOL, TIMESTAMP, LONG])
      createReactiveStateEngine("e", <[time, shown(total(v))]>, {row}, out, `sym, snapshotDir="states",
        snapshotIntervalInMsgCount=1).append!({row})"""
    script = STATEFUL + (graph("g", ENGINE) + f'appendOrcaStreamTable("ticks", {row})' if is_graph else by_hand)
    assert "warning" not in weir(tmp_path, script).stderr
    done = weir(tmp_path, script.replace(old, new), "--warnings-as-errors")
    assert done.returncode == bool(edit) and edit in done.stderr, done.stderr


def test_a_state_with_other_times_of_results_is_refused(tmp_path: Path) -> None:
    feed = 'appendOrcaStreamTable("ticks", table([timestamp(1)] as time, [`A] as sym, [1l] as v))'
    weir(tmp_path, graph("g", WINDOW) + feed)
    same = weir(tmp_path, graph("g", WINDOW[:-1] + ", useWindowStartTime=false, acceptedDelay=5)"))
    assert same.returncode == 0 and "warning" not in same.stderr
    done = weir(tmp_path, graph("g", WINDOW[:-1] + ", useWindowStartTime=true)"))
    assert done.returncode == 1 and "another `useWindowStartTime`" in done.stderr


def test_a_gap_of_retention_is_refused_accepted_or_reported(tmp_path: Path) -> None:
    script = """def counting(name) {
        g = createStreamGraph(name)
        g.source("ticks", [`id], [LONG], asyncWrite=false, cacheSize=1000, retentionMinutes=1)
          .reactiveStateEngine(<[id, cumcount(id) as n]>).keyedSink(name, `id)
        return g
      }
      def feed(ids) { appendOrcaStreamTable("ticks", table(long(ids) as id)); flushStreaming() }
      counting("first").submit({"enable": true})
      feed(0..9)
      stopStreamGraph("first")
      for (k in 0:5) { feed(10 + 2000 * k + 0..1999); sleep(3600 * 1000) }
      feed(10010..10019)
      try { startStreamGraph("first") } catch (error) { print("refused") }
      try { counting("first").submit({"enable": true}) } catch (error) { print("refused") }
      counting("first").submit({"enable": true, "allowSourceGap": true})
      flushStreaming()
      counting("second").submit({"enable": true})
      flushStreaming()
      print((exec max(n) from orca_table.first) - (exec max(n) from orca_table.second))
      print(10020 - exec max(n) from orca_table.second)
      stopStreamGraph("first"); startStreamGraph("first"); feed([10020])
      print((exec max(n) from orca_table.first) - (exec max(n) from orca_table.second))"""
    (tmp_path / "weir.cfg").write_text("streamLogFileSize=4096\n")
    done = weir(tmp_path, script, "--config", "weir.cfg", "--simulate", "--warnings-as-errors")
    *refusals, kept, missed, kept_later = done.stdout.split()
    assert (done.returncode, refusals, kept, kept_later) == (0, ["refused"] * 2, "10", "10"), done.stderr
    assert f"keeps its states, and skips {int(missed) - 10} rows" in done.stderr
    assert f"orca_graph.second, step 1, reactiveStateEngine, misses the first {missed} rows" in done.stderr
