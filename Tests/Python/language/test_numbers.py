"""Rules for numbers on every path: NaN is null, infinities are values, variances merge, and decimals keep a scale."""

import itertools
import json
import operator
import subprocess

import numpy as np
import pytest

from conftest import BINARY
from test_catalog_sweeps import calls, having, signatures, verdicts

PRELUDE = """def big(): double("inf")
def notNumber(): big() * 0
def same(a, b): eqObj(double(a), double(b), 8)
"""


@pytest.fixture(params=["", "plain", "eager"])
def mode(request, monkeypatch):
    monkeypatch.delenv("WEIR_EXECUTION_MODE", raising=False)
    if request.param:
        monkeypatch.setenv("WEIR_EXECUTION_MODE", request.param)


def printed(folder, script: str) -> list[str]:
    command = [BINARY, "--home", folder / "home", "-c", PRELUDE + script]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


NAN = """def judge(f, text) {
  n = notNumber()
  for (convert in (double, float)) {
    for (x in ([3.0, n, 1, NULL, 5, n], [n, 2.0, 2, n, -4, 7])) {
      expected = toStdJson([f(convert(iif(isNull(x), double(), x))), "end"])
      try { if (toStdJson([f(convert(x)), "end"]) != expected) return "wrong" } catch (error) { return "wrong" }
    }
  }
  return "right"
}"""


def test_nan_is_null_in_every_function(tmp_path):
    others = ["set(x).size()", "dict(x, 1..6)[x]", "x in [1.0, NULL]", "find(x, reverse(x))", "x between NULL:2"]
    others += ["sort(x)", "isort(x)", "ej(table(x as k), table(x as k, 1..6 as v), `k)", "max(x, reverse(x))"]
    others += ["aj(table(x as k), table([NULL, 2.0] as k, 1 2 as v), `k).v", "cumdenseRank(x, ignoreNA=false)"]
    found = verdicts(tmp_path, PRELUDE + NAN, calls() + others)
    # These look for NaN, or read the bits of a number.
    apart = ["countNanInf(x)", "hashBucket(x, 2)", "hex(x)", "isNanInf(x)", "objectChecksum(x)"]
    assert sorted(having("wrong", found)) == apart
    assert len(having("right", found)) > 400 and all(text in found for text in others)


@pytest.mark.optimised(except_every=2)
def test_comparisons_follow_the_order_of_sorts(tmp_path, mode):
    ranks = [0, 0, 1, 2, 3, 4]
    signs = {"<": "lt", "<=": "le", "==": "eq", "!=": "ne", ">": "gt", ">=": "ge"}
    for (sign, name), kind in itertools.product(signs.items(), ["double", "float"]):
        script = f"""v = {kind}([notNumber(), NULL, -big(), -1, 2, big()])
        def looped(v) {{
          found = take(false, 36)
          for (i in 0:3600) {{ if (v[i % 36 / 6] {sign} v[i % 6]) found[i % 36] = true }}
          return found
        }}
        pairs = stretch(v, 36) {sign} take(v, 36)
        for (r in (pairs, looped(v), cross({name}, v, v).transpose(), eachLeft({name}, v, v),
          eachRight({name}, v, v).transpose())) print(toStdJson(flatten(r)))"""
        expected = [getattr(operator, name)(a, b) for a in ranks for b in ranks]
        assert [json.loads(line) for line in printed(tmp_path, script)] == [expected] * 5, (sign, kind)


SERIES = """def series(): ([1.0, -big(), 2, 7, NULL, 4, 9, 3, big(), 5, notNumber(), 8, 6, 11, 0.5, 12],
  [big(), 1.0, 3, -big(), 2, 8, 4, 7, 6, -big(), -big(), -big(), -big(), 5, 9, 10])
def other(x): sqrt(1..size(x))
"""
WINDOWS = """def judge(f, text) {
  for (values in series()) {
    x = take(values, 48)
    found, aggregate, length = f(x)
    for (end in 4:49) {
      rows = max(0, end - length):end
      if (!same(found[end - 1], aggregate(x[rows], other(x)[rows]))) return "wrong"
    }
  }
  return "right"
}"""
SINGLE = "sum sum2 sum3 sum4 avg prod min max count med var varp std stdp skew kurtosis imin imax firstNot lastNot"
AGGREGATES = dict.fromkeys(SINGLE.split(), "x") | dict.fromkeys(["covar", "corr", "beta", "wsum", "wavg"], "x, y")


@pytest.mark.optimised(except_every=2)
def test_windows_give_the_aggregates_of_their_rows(tmp_path, mode):
    known = {name for name, _ in signatures(["moving-windows", "cumulative-windows"])}
    texts = []
    for name, columns in AGGREGATES.items():
        own = columns.replace("y", "other(x)")
        forms = {f"cum{name}({own})": 99, f"m{name}({own}, 4)": 4, f"tm{name}(1..48, {own}, 4)": 4}
        for call, length in forms.items():
            if call.split("(")[0] in known:
                texts.append(f"({call}, def(x, y): {name}({columns}), {length})")
    found = verdicts(tmp_path, PRELUDE + SERIES + WINDOWS, texts)
    assert [text for text in texts if found.get(text) != "right"] == []
    assert len(texts) > 55


def test_groups_and_partitions_see_infinities(tmp_path, mode):
    script = f"""{SERIES}
    x = take(flatten(series()), 160)
    m = table(til(160) / 8 as g, til(160) % 8 / 4 as p, x, other(x) as y)
    t = database("dfs://parts", VALUE, 0 1).createPartitionedTable(m, `t, `p).append!(m)
    def byHand(f, m): flatten(loop(f, cut(m.x, 8), cut(m.y, 8)))
    """
    queries = {f"{name}({columns})": "t group by g order by g" for name, columns in AGGREGATES.items()}
    running = ["ffill(x)", "cumsum(x)", "cummin(x)", "mavg(x, 2)", "mmed(x, 3)", "mrank(x, true, 3, false)"]
    for call, source in (queries | dict.fromkeys(running, "m context by g")).items():
        script += f'if (!same((select {call} as v from {source}).v, byHand(def(x, y): {call}, m))) print("{call}")\n'
    assert printed(tmp_path, script) == []


@pytest.mark.parametrize("origin, step", [(100.1, 0), (1700000000000000000, 256), (1e9, 0.125)])
def test_merged_moments_keep_their_digits(tmp_path, mode, origin, step):
    script = f"""m = table(til(3000) / 1100 as p, take(1, 3000) as g, {origin} + til(3000) % 7 * {step} as x)
    t = database("dfs://parts", VALUE, 0 1 2).createPartitionedTable(m, `t, `p).append!(m)
    """
    for source in ["t", "t group by g", "m where g > 0"]:
        for item in ["var(x)", "square(std(x))", "varp(x) * 3000 / 2999", "square(sem(x)) * 3000", "covar(x, x)"]:
            script += f"print(toStdJson((select 1e30 * {item} as v from {source}).v[0]))\n"
    expected = 1e30 * np.var(np.arange(3000) % 7 * step, ddof=1)
    assert [float(line) for line in printed(tmp_path, script)] == pytest.approx([expected] * 15, rel=1e-11, abs=0)


@pytest.mark.parametrize("origin, step", [(100.1, 0), (0.3, 0), (100.0, 2**-20), (1.7e18, 256)])
def test_time_series_queries_and_streams_keep_their_digits(tmp_path, origin, step):
    rows = "".join(f"({1700000000000 + row}, {origin + row % 7 * step})" for row in range(700))
    script = f"""create database plant; use plant; create table t (ts timestamp, v double);
    create stream s trigger at_once into spreads as select _wstart, stddev(v) as d from t interval(1h);
    insert into t values {rows};
    queried = select stddev(v) as d from t;
    streamed = select d from spreads;
    print(toStdJson(1e30 * [queried.d[0], streamed.d[0]]))"""
    expected = 1e30 * np.std(np.arange(700) % 7 * step)
    assert json.loads(printed(tmp_path, script)[-1]) == pytest.approx([expected] * 2, rel=1e-9, abs=0)


# Each body returns `x` again, after a way through a container. `T` is its type, and `wide` has a larger scale.
CONTAINERS = [
    *[
        body.replace("dict(", f"{maker}(")
        for maker in ["dict", "syncDict"]
        for body in [
            "d = dict(INT, T); d[1 2 3] = x; return d[1 2 3]",
            "d = dict(INT, T); for (i in 0:3) d[i] = wide[i]; return d.values()",
            "d = dict(T, INT); d[wide] = 1 2 3; return d.keys()",
            "d = dict(x, x); return [d[wide[0]], d[wide[1]], d[wide[2]]]",
            "d = dict(x, x); d.clear!(); d[x] = x; return d[x]",
            "d = dict(INT, T); d.dictUpdate!(add, 1 2 3, x); return d.values()",
            "d = dict(1 2 3, x); return take(d[9], 3).nullFill(x)",
            "d = dict(join(x, x * 7), 1..6); d.erase!(wide * 7); return d.keys()",
            "d = dict(INT, T); for (i in 0:3000) { d[i % 3] = x[i % 3]; x[i % 3] = d[i % 3] }; return x",
        ]
    ],
    "return (dict(x, x) + dict(wide, 0 0 0)).values()",
    "return dict(x, x).deepCopy().keys()",
    "return set(x).keys()",
    "return (set(x) & set(wide)).keys()$T",
    "return (set(x) | set(wide)).keys()$T",
    "s = set(array(T)); s.append!(wide); return s.keys()",
    "return x[wide in set(x) and not((wide + decimal32('0.001', 3)) in x)]",
    "return x[find(x, wide)]",
    "return array(T).append!(wide)",
    "v = array(T, 3); v[0 1 2] = x; return v",
    "return bigarray(T, 0).append!(x)",
    "return array(T[]).append!([x]).flatten()",
    "return arrayVector(1 3, x).flatten()",
    "return fixedLengthArrayVector(x, x)[1]",
    "m = matrix(T, 3, 1); m[0] = x; return m.transpose().flatten()",
    "return matrix(table(x as a, x as b))[1]",
    "return table(matrix(x, x)).values()[1]",
    "p = x[0]:x[1]; return [p[0], p[1], x[2]]",
    "return table(1:0, [`v], [T]).append!(table(wide)).v",
    "return table(1:0, [`v], table(x).schema().colDefs.typeString).append!(table(wide)).v",
    "t = streamTable(1:0, [`v], [T]).append!(table(wide)); return exec v from t",
    "t = table(1 2 3 as k); t.addColumn(`v, T); update t set v = x; return t.v",
    "return table(x as v).transpose().transpose().v",
    "return each(def(row): row.v, table(x as v))",
    "return unpivot(table(1 2 3 as k, x as v), `k, `v).value",
    "return (select v from table(1 2 3 as k, `a`a`a as c, x as v) pivot by k, c).a",
    "return ej(table(x as k, x as v), table(wide as k), `k).v",
    "return groups(x).keys()",
    "return groupby(first, x, x).values()[1]",
    *[
        f"{trip.replace('VALUE', value)}{read}"
        for trip in [
            "return fromJson(toJson(VALUE))",
            "f = file('saved', 'w'); f.writeObject(VALUE); f.close(); return file('saved').readObject()",
        ]
        for value, read in [("dict(x, x)", "[x]"), ("dict(x, x)", ".keys()"), ("set(x)", ".keys()")]
        + [("matrix(x)", "[0]"), ("table(x as v)", ".v"), ("arrayVector(1 3, x)", ".flatten()")]
    ],
]


@pytest.mark.parametrize("bits", [32, 64, 128])
def test_containers_keep_the_scale_of_decimals(tmp_path, bits):
    script = f'x = decimal{bits}(["-0.25", "19.98", "19.99"], 2)\n'
    for number, body in enumerate(CONTAINERS):
        script += f"""def f{number}(mutable x, wide, T) {{ {body} }}
        try {{ if (!eqObj(f{number}(x.copy(), decimal{bits}(x, 4), DECIMAL{bits}(2)), x)) print("{body}") }}
        catch (error) {{ print("{body}: " + error[1]) }}
        """
    assert printed(tmp_path, script) == []
