"""The hints of `--check` and of the language server, and the lines of errors in `--json`."""

import json
import subprocess

import pytest

from conftest import BINARY
from test_editor_input import DOCUMENT, END, START, converse, message, opening

TABLES = "t = table(1 2 as price, 3 4 as volume, 5 6 as bid1); u = table(1 2 as price, 3 4 as region); worst = 0\n"


def records(text, *words):
    run = subprocess.run([BINARY, "--json", *words, "-"], input=text, capture_output=True, text=True, timeout=60)
    return run.returncode, [json.loads(line) for line in run.stdout.splitlines()]


@pytest.mark.parametrize(
    "line, words",
    [
        (
            "def f(v) { worst = 0; for (x in v) wrost = max(worst, x); return worst }",
            "never read; did you mean `worst`",
        ),
        ("wrost = max(worst, 1)", "did you mean `worst`"),
        ("for (x in 1 2) if (x > worst) wrost = x", "did you mean `worst`"),
        ("def f(v) { total = 0; for (x in v) total += x }", "`total` is assigned but never read"),
        ("def f(v) { window = 5; return mavg(v, window=2) }", "`window` is assigned"),
        ("def f(x) { return x; print(x) }", "follows `return`"),
        ("for (x in 1 2) { if (x) continue; else throw 'no'; print(x) }", "every branch"),
        ("select sum(prcie) from t", "`t` has no column `prcie`; did you mean `price`"),
        ("select a.price from t a join u b on a.price = b.price where b.regoin > 1", "did you mean `region`"),
        ("select regoin from ej(t, u, `price)", "did you mean `region`"),
        ("update t set price = volme", "did you mean `volume`"),
        ("delete from t where volme > 1", "did you mean `volume`"),
        ("insert into t (prcie) values (1)", "did you mean `price`"),
        ("t.volme", "did you mean `volume`"),
        ("t[`volme]", "did you mean `volume`"),
        ("create database d; use d; create table m (ts timestamp, power int); select powr from m", "mean `power`"),
    ],
)
def test_a_hint_does_not_fail_strict(line, words):
    status, (found,) = records(TABLES + line, "--strict", "--check")
    assert (status, found["severity"], found["line"]) == (0, "hint", 2)
    assert words in f"{found['message']}; {found.get('hint')}"


def test_right_code_gets_no_hint():
    text = """unread = 1; worst2 = worst + 1; t1 = 1; pt1 = t1; res_aj = 1; res_wj = res_aj
        def a(v) { n = 1; return each(x -> x + n, v) }
        def b(v) { low, high = v; _topic = 1; for (i in 0:2) print(low) }
        def c(mutable v) { v = 1; column = "a"; return <select _$column from v> }
        def d(code) { limit1 = 1; return eval(code) }
        def e(x) { if (x) return 1; for (i in x) { break }; try { throw "a" } catch (e) {}; return 2 }
        class C { n :: INT; def C() { n = 0 } }
        select bid2, PRICE, price as prize from t order by prize
        addColumn(t, `prices, INT); t.volumes = 1; select prices, volumes from t
        def g(volum) { t = table(1 2 as volume); return select * from t where volume > volum }
        def h(mutable t) { t = select bidQty, bidQtys from t; return t }
        def k(mutable t, x) { if (x) t = select high from t; else t = select hihg from t; return t }
        select regions from ej(u, loadText("a.csv"), `price)
        @testing: case="a", exception=1
        select prcie from t"""
    assert records(TABLES + text, "--check") == (0, [])


def test_the_editor_gets_tags_and_fixes():
    text = TABLES + "def f(x) {\n  y = 1\n  return x\n  print(x)\n}\nselect prcie from t\n"
    everything = {"start": {"line": 0, "character": 0}, "end": {"line": 9, "character": 0}}
    request = message("textDocument/codeAction", DOCUMENT | {"range": everything, "context": {"diagnostics": []}}, 1)
    _, published, answer, _ = converse(START + opening(text) + request + END)
    assert [(item["code"], item["severity"], item.get("tags")) for item in published["params"]["diagnostics"]] == [
        ("unused-variable", 4, [1]),
        ("unreachable-code", 4, [1]),
        ("unknown-column", 2, None),
    ]
    edits = [edit for fix in answer["result"] for edit in fix["edit"]["changes"]["untitled:1"]]
    assert [(*edit["range"]["start"].values(), *edit["range"]["end"].values(), edit["newText"]) for edit in edits] == [
        (4, 0, 5, 0, ""),
        (6, 7, 6, 12, "price"),
    ]


def test_json_errors_have_the_position_in_the_input():
    text = 'def f() { throw "no" };\n\n  x = );\n"é"; y = );\nf();\n//%% cell a\nz = )\n'
    errors = [record["error"] for record in records(text)[1] if "error" in record]
    assert [(error["line"], error["column"]) for error in errors] == [(3, 7), (4, 10), (1, 11), (1, 5)]
    assert "[line #3]" in errors[0]["message"] and errors[2]["callers"][0]["line"] == 5
