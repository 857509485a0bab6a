"""A graph with generated metrics is the same graph after a restart, which builds it from its stored code."""

import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLES = Path(__file__).parents[2] / "StoredFormats/changed-graphs"
GRAPH = """
use scales
k = 10
amount = 100
@state
def total(x) { return cumsum(x) }
def times(k) { return <amount * k> }
def hidden(amount) { return <amount> }
c = sqlCol(`amount)
metric = sqlColAlias(METRIC, `total)
def sales(metric) {
  g = createStreamGraph("sales")
  g.source("orders", `id`shop`amount, [INT, SYMBOL, INT]).reactiveStateEngine([<id>, metric]).keyedSink("totals", `id)
  return g
}
def sell(id) { appendOrcaStreamTable("orders", table([id] as id, [`A] as shop, [2] as amount)); flushStreaming() }
"""


def run(directory: Path, script: str) -> str:
    """The output of a script, which must give no message but those about the rows of an earlier run."""
    (directory / "run.dos").write_text(script + "\n")
    command = [str(BINARY), "--home", "home", "run.dos"]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=100)
    assert [line for line in done.stderr.splitlines() if "of an earlier run" not in line] == []
    return done.stdout.strip()


@pytest.mark.parametrize(
    ("metric", "step"),
    [
        ("<total(amount)>", 2),
        ("<cumsum(doubled(amount))>", 4),
        ("makeCall(total, makeCall(mul, c, 1.5))", 3),
        ("makeCall(cumsum, makeCall(in, sqlCol(`shop), `A`B))", 1),
        ("makeCall(cumsum, makeCall(def (x) { return x + 1 }, c))", 3),
        ("makeCall(cumsum, makeCall(add, times(2), times(3)))", 10),
        # The captured `k` does not replace the global one, and a column hides a captured variable.
        ("makeCall(cumsum, makeCall(add, <amount * k>, times(2)))", 24),
        ("makeCall(cumsum, makeCall(add, hidden(5), hidden(7)))", 4),
    ],
)
def test_a_graph_resumes_its_state(tmp_path: Path, metric: str, step: int) -> None:
    (tmp_path / "modules").mkdir()
    (tmp_path / "modules/scales.dos").write_text("module scales\ndef doubled(x) { return 2 * x }\n")
    graph: str = GRAPH.replace("METRIC", metric)
    submit: str = 'sales(metric).submit({"enable": true})'
    run(tmp_path, f"{graph}{submit}; sell(1)")
    totals: str = run(
        tmp_path,
        f"""{graph}startStreamGraph("sales"); sell(2); stopStreamGraph("sales"); {submit}; sell(3)
        exec total from orca_table.totals""",
    )
    assert totals == f"[{step},{2 * step},{3 * step}]"


@pytest.mark.parametrize("name", ["submitted", "loaded", "sparse", "unnamed"])
def test_a_graph_of_the_former_release_resumes_its_state(tmp_path: Path, name: str) -> None:
    (tmp_path / "home").mkdir()
    subprocess.run(["tar", "-xzC", tmp_path / "home", "-f", SAMPLES / "generated9.tar.gz"], check=True)
    (tmp_path / "home").chmod(0o700)
    script: str = f"""{(SAMPLES / "generated.dos").read_text()}
    startStreamGraph("{name}"); feed("{name}", 2); stopStreamGraph("{name}")
    graph("{name}").submit({{"enable": true}}); feed("{name}", 3)
    exec total from orca_table.{name}Out"""
    assert run(tmp_path, script) == "[3,6,9]"


def restarted(directory: Path, steps: str, column: str, start: str = "") -> str:
    """A column of the results for one row before a restart, and one row after it."""
    script: str = f"""{start}
    c = sqlCol(`amount)
    def sell() {{ appendOrcaStreamTable("orders", table([`A] as shop, [09:30:00] as time, [2] as amount)) }}
    g = createStreamGraph("sales")
    out = g.source("orders", `shop`time`amount, [SYMBOL, SECOND, INT]).{steps}.sink("totals")
    """
    run(directory, script + 'g.submit({"enable": true}); sell(); flushStreaming()')
    query: str = f"exec {column} from orca_table.totals"
    return run(directory, script + f'startStreamGraph("sales"); sell(); flushStreaming(); {query}')


def test_a_sparse_engine_resumes_a_generated_formula(tmp_path: Path) -> None:
    rules: str = "table([`A] as shop, [makeCall(cumsum, makeCall(mul, c, 1.5))] as formula, [`o] as outputMetricKey)"
    assert restarted(tmp_path, f"sparseReactiveStateEngine({rules}, `shop)", "metricValue") == "[3,6]"


def test_an_anomaly_shows_its_condition_as_written(tmp_path: Path) -> None:
    texts: str = restarted(tmp_path, "anomalyDetectionEngine(makeCall(gt, c, 1.5), `time)", "metric")
    assert texts == '["gt(amount, 1.5)","gt(amount, 1.5)"]'


@pytest.mark.parametrize(
    "query", ["getReactiveMetrics(`sales_e).metricCode", 'getStreamEngineStat()["NarrowReactiveStateEngine"].metrics']
)
def test_an_engine_shows_its_metrics_as_written(tmp_path: Path, query: str) -> None:
    restarted(tmp_path, "narrowReactiveStateEngine(makeCall(mul, c, 1.5), `m, `shop).setEngineName(`e)", "metricValue")
    assert run(tmp_path, f'startStreamGraph("sales"); {query}') == '["mul(amount, 1.5)"]'


def test_a_generated_column_keeps_its_name(tmp_path: Path) -> None:
    steps: str = "reactiveStateEngine(makeCall(mul, 1.5, c)).reactiveStateEngine(<cumsum(mul_amount) as total>)"
    assert restarted(tmp_path, steps, "total") == "[3,6]"


@pytest.mark.parametrize("piece", ["<sum(t.r)>", "sql(sqlCol(`r, sum), t, exec=true)"])
def test_a_captured_table_does_not_replace_a_shared_one(tmp_path: Path, piece: str) -> None:
    start: str = f"""share table([10] as r) as t
    def piece(t) {{ return {piece} }}
    def step(code, rows) {{ return table(take(eval(code), size(rows)) as total) }}"""
    steps: str = "map(step{makeCall(add, <sum(t.r)>, piece(table([2] as r)))})"
    assert restarted(tmp_path, steps, "total", start) == "[12,12]"


@pytest.mark.parametrize(
    ("query", "answer"),
    [
        ("sql(<sum(t.r) as n>, t, <k > 1>)", "n 50"),
        ("sql(<t.r>, t, <t.k > 2>)", "r 30"),
        ('sql(sqlCol("*"), makeCall(lj, t, t, `k), <k = 1>)', "right_r 10"),
    ],
)
def test_a_stored_query_keeps_the_names_of_its_tables(tmp_path: Path, query: str, answer: str) -> None:
    start: str = f"""def query() {{ t = table(1 2 3 as k, 10 20 30 as r); return {query} }}
    def step(code, rows) {{
      found = eval(code)
      return table([found.colNames().last() + " " + concat(string(found.col(found.cols() - 1)), " ")] as answer)
    }}"""
    assert restarted(tmp_path, "map(step{query()})", "answer", start) == f'["{answer}","{answer}"]'
