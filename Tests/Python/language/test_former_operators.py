"""Code from release 0.8.0 gets corrected answers, except where stored states or texts need the former ones."""

import os
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SERIES: str = "s = indexedSeries(2024.03.04T09:30:00.000 2024.03.05T10:00:00.000, 1.5 2.5)"
GROUPS: str = "t = table(take(1..200, 600) as k, take([1, NULL, NULL, NULL, NULL, NULL, NULL], 600) as v)"
# The body of a function view, its result under the mark of 0.8.0, and under the present one.
MEANINGS: list[tuple[str, str, str]] = [
    ("return 10.5 % 0.05", "0.05", "0.05"),
    ("s = 0.0; for (i in 0:300) s += (10.5 + i % 1) % 0.05; return s", "15", "15"),
    ("s = 0.0; for (i in 0:300) s += (21 + i % 1) % 0.05 + 7 % 4l; return s", "915", "915"),
    ("return rows(select z as y, sum(v) from table(1 3 as v) group by interval(v, 1, 0) as z)", "3", "3"),
    ("return sum(each(x -> x % 0.05, take(10.5, 300)))", "15", "15"),
    ("return sum(take(10.5, 300) % 0.05)", "15", "15"),
    ("z = 0.0; for (i in 0:300) r = -z; return [signbit(r), signbit(-z)]", "[false,false]", "[false,false]"),
    ('return isNanInf(double(["nan", "1"])).join(isNanInf(float("nan")))', "[true,false,true]", "[true,false,true]"),
    ('return sum(each(x -> isNanInf(double(x)), take("nan", 300)))', "300", "300"),
    ('x = float("inf") * 0; for (i in 0:300) r = double(x); return isNanInf(r)', "true", "true"),
    ('x = float("inf") * 0; return isNanInf([x, 1.0])', "[true,false]", "[true,false]"),
    (f"{GROUPS}; return cols(select rank() over (order by sum(v)) from t group by k)", "1", "2"),
    (f'{SERIES}; return flatten(asFreq(s, "XNYS"))', "[1.5,2.5]", "[1.5,2.5]"),
    (f'{SERIES}; return type(rowNames(resample(s, "XNYS", last))) == DATE', "true", "true"),
    ("return mimaxLast(1 NULL NULL, 2)", "[,0,]", "[,0,-1]"),
    (f"{GROUPS}; return sum(contextby(x -> mimaxLast(x, 2), t.v, t.k) == -1) > 0", "false", "true"),
    ("return strlen(`a\u00a0)", "3", "1"),
]


@pytest.mark.parametrize("mode", ["eager", "plain"])
def test_views_get_corrected_answers(mode: str, tmp_path: Path) -> None:
    (tmp_path / "functionViews").mkdir()
    calls: list[str] = []
    for mark in (9, 10):
        for number, (body, _, _) in enumerate(MEANINGS):
            name: str = f"v{mark}_{number}"
            (tmp_path / f"functionViews/{name}.dos").write_text(
                f"// function view {name} function 0 admin\ndef {name}() {{ {body} }}\n"
                f"// read by the rules of format {mark}\n",
                encoding="utf-8",
            )
            calls.append(f"print({name}())")
    environment: dict[str, str] = os.environ | {"WEIR_EXECUTION_MODE": mode}
    command: list[str | Path] = [BINARY, "--home", tmp_path, "-c", "\n".join(calls)]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    assert done.stdout.splitlines() == [row[column] for column in (1, 2) for row in MEANINGS]
