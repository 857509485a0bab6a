"""No value ends the process or outlives a stop: every built-in gets cyclic, deep, shared and very large arguments.

WEIR_TEST_SEED chooses the sample of the calls and the moments of the stops. With WEIR_TEST_SCALE all calls run.
"""

import json
import os
import random
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from help_calls import help_calls

import weir
from sampling import sampled

SEED = int(os.environ.get("WEIR_TEST_SEED", 1))
IS_SANITIZED = "WEIR_SANITIZE" in os.environ
# The processor seconds that a script may take after its stop, on two threads. Only the wheel is optimised.
GRACE = 30 if IS_SANITIZED else 6 if "WEIR_LIBRARY" in os.environ else 2
# These end the session or change the limits of the process, on purpose.
LEFT_OUT = {"exit", "setMaxMemSize", "undef", "clearAllCache"}
CALLS = [call for call in help_calls() if call.name not in LEFT_OUT]

CLASS = "class Link { next :: ANY\n def Link(n) { next = n } }\n"
NESTED = {
    "cyclic table": 'h = table([1, "ab"] as a); n = size(h.append!(table([h, 1] as a)))',
    "cyclic dictionary": "h = syncDict(STRING, ANY); h[`t] = table([1, `b] as a)\n"
    "n = size(h[`t].append!(table([h, 1] as a)))",
    "cyclic instance": "h = Link(1); setAttr(h, `next, (h, h))",
    "cyclic tuple": 'g = table([1, "ab"] as a); n = size(g.append!(table([g, 1] as a))); h = (g, g)',
    "shared tuple": "h = (1, `a); for (i in 0:45) h = (h, h)",
    "shared numbers": "h = (1 2, 3 4); for (i in 0:45) h = (h, h)",
    "shared dictionary": "h = {a: 1}; for (i in 0:45) h = dict(`a`b, (h, h))",
    "shared table": "h = table(1 2 as a); for (i in 0:45) h = table([h, h] as a)",
    "shared function": "h = abs; for (i in 0:45) h = compose{h, h}",
    "shared metacode": "h = <1>; for (i in 0:13) h = makeCall(add, h, h)",
}
# These take seconds to make, so each host makes them once.
DEEP = {
    "deep table": "h0 = table(1 as a); for (i in 0:100000) h0 = table([h0, 1] as a)",
    "deep function": "h0 = abs; for (i in 0:100000) h0 = call{h0}",
    "deep metacode": "h0 = <1>; for (i in 0:3900) h0 = makeUnifiedCall(abs, [h0])",
}
FORMS = [
    *["h", "(h, h)", "h + 1", "h + h", "-h", "!h", "h == h", "h && h", "h in h", "1 in h", "h[h]", "h[0] = h", "h:h"],
    *["(1 2 3)[h]", "v = 1 2 3; v[h] = h", "h ? 1 : 2", "h $ STRING", "h $ INT", "for (e in h) e", "if (h) 1", "h.a"],
    *["assert h", "assert eqObj(h, h)", "throw h", "print(h)", "objs(true)", "share h as sharedH", "{a: h}", "[h, 1]"],
    *["def f(p): p\nf{h}", "def f(p): <p>\nstring(f(h))", "submitJob(`j, `j, size, h)", "peach(size, (h, h))"],
    *["t = table([h, 1] as a, 1 2 as b)\n" + query for query in [
        "select * from t order by a", "select count(*) from t group by a", "select distinct a from t",
        "select * from t where a = a", "select * from t where b in h", "ej(t, t, `a)", "update t set a = a + 1",
        "insert into t values (h, 1)", "select sum(a) from t context by b", "saveText(t, 't.csv')", "t",
    ]],
]  # fmt: skip

# `large` replaces a value by a prepared one of the same form and type, so that a stop meets the call itself.
LARGE = """
n = 200000
pool = dict(STRING, ANY)
for (v in [1..n, long(1..n), rand(1.0, n), take(true false, n), "s" + string(1..n), symbol("s" + string(1..n)),
    2000.01.01 + 1..n, 2000.01M + 1..n, 2000.01.01T00:00:00 + 1..n, 2000.01.01T00:00:00.000 + 1..n,
    00:00:00.000 + 1..n, second(0..(n - 1) / 3), take((1 2, 3 4), n), arrayVector(2 * 1..n, 1..(2 * n))]) {
  pool[typestr(v)] = v
}
pool[`text] = repeat("a", 1000000)
pool[`pattern] = "%" + repeat("a", 100000) + "b%"
pool[`square] = rand(1.0, 1000000)$1000:1000
pool[`wide] = rand(1.0, 2 * n)$2:n
def large(x, pool, count, text, shape) {
  if (form(x) == 0 && type(x) in [INT, LONG]) return count
  if (form(x) == 0 && type(x) == STRING && text != "") return pool[text]
  if (form(x) == 2 && type(x) in [INT, LONG]) return x[0] < 0 ? (-count):count : 0:count
  if (form(x) == 3) return pool[shape]
  if (form(x) == 6) return table(loop(large{, pool, count, text, shape}, x.values())).rename!(x.columnNames())
  if (form(x) != 1 || !(typestr(x) in pool)) return x
  y = pool[typestr(x)]
  return y
}
"""


def failures(folder, scripts, prelude, before_each="", seconds=(0.02, 0.03)):
    """The scripts that have ended their host, or have not stopped."""
    generator = random.Random(SEED)
    job = {"prelude": prelude, "before_each": before_each, "grace": GRACE, "gigabytes": 12 if IS_SANITIZED else 2}
    job["scripts"] = [(script, generator.uniform(*seconds)) for script in scripts]
    (folder / "job.json").write_text(json.dumps(job))
    environment = {**os.environ, "PYTHONPATH": str(Path(weir.__file__).parents[1]), "SWIFT_BACKTRACE": "enable=no"}
    found, first = [], 0
    while first < len(scripts):
        command = [sys.executable, Path(__file__).with_name("limited_host.py"), "job.json", str(first)]
        host = subprocess.run(command, cwd=folder, env=environment, capture_output=True, stdin=subprocess.DEVNULL)
        errors = host.stderr.decode(errors="replace")[-1500:]
        assert host.stdout, errors
        last = host.stdout.split()[-1]
        if last == b"end":
            break
        ending = "does not stop" if host.returncode == -signal.SIGPROF else f"ends with {host.returncode}"
        found.append(f"{ending}: {scripts[int(last)]!r}" + (errors if IS_SANITIZED or host.returncode == 1 else ""))
        print(found[-1], flush=True)
        first = int(last) + 1
    return found


def nested_calls():
    scripts = []
    for call in CALLS:
        scripts += [call.replacing(lambda _: "h", {place}) for place in range(len(call.arguments))]
        scripts += [
            f"{call.name}({', '.join(['h'] * count)})" for count in {1, 2, len(call.parameters)} if call.parameters
        ]
        scripts += [call.script([*call.arguments, f"{name}=h"]) for name in call.parameters[len(call.arguments) :]]
    return scripts


@pytest.mark.parametrize("kind", NESTED)
def test_cyclic_and_shared_values(tmp_path, kind):
    scripts = FORMS + sampled(nested_calls(), 40, SEED + list(NESTED).index(kind))
    assert failures(tmp_path, scripts, CLASS + NESTED[kind] + "\nh0 = h", "h = h0\n") == []


@pytest.mark.optimised
@pytest.mark.parametrize("kind", DEEP)
def test_deep_values(tmp_path, kind):
    scripts = FORMS + sampled(nested_calls(), 40, SEED)
    assert failures(tmp_path, scripts, DEEP[kind], "h = h0\n", seconds=(0.1, 0.5)) == []


def test_deep_metacode_at_the_end_of_the_stack(tmp_path):
    descend = "def f(h) {{ try {{ return f(h) }} catch (e) {{ return {} }} }}\nf(h0)".format
    uses = ["string(h)", "print(h)", "eval(h)", "eqObj(h, h)", "makeUnifiedCall(abs, [h])", "objectComponent(h)"]
    assert failures(tmp_path, list(map(descend, uses)), DEEP["deep metacode"], seconds=(2, 3)) == []


def large_calls():
    scripts = []
    for call in CALLS:
        places = [at for at, text in enumerate(call.arguments) if text and "<" not in text and " as " not in text[-12:]]

        def enlarged(sizes, chosen, call=call):
            return call.replacing(lambda argument: f"large({argument}, pool, {sizes})", chosen)

        if places:
            scripts += [enlarged('100000, "", `square', places), enlarged("30000000, `text, `wide", places)]
        for place in places:
            if call.arguments[place].split("=")[-1].isdigit():
                scripts += [enlarged(f'{count}, "", `wide', {place}) for count in (30_000_000, 2_000_000_000)]
        if sum(text[0] in "\"`'" for text in call.arguments if text) > 1:
            pattern = "large({}, pool, 2, `pattern, `wide)".format
            scripts.append(
                call.script(
                    [
                        f"large({call.arguments[0]}, pool, 2, `text, `wide)",
                        *map(pattern, call.arguments[1:2]),
                        *call.arguments[2:],
                    ]
                )
            )
        scripts += [
            call.script([*call.arguments, f"{name}=2000000000"]) for name in call.parameters[len(call.arguments) :]
        ]
    return list(dict.fromkeys(scripts))


def test_large_arguments(tmp_path):
    assert failures(tmp_path, sampled(large_calls(), 40, SEED), LARGE, seconds=(0.02, 0.2)) == []
