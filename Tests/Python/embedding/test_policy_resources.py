"""A script under a policy leaves descriptors, memory and processor time to its host program."""

import os
import resource
import subprocess
import sys
from pathlib import Path

import pytest

import weir

OPENS_FILES = """
import resource, sys, weir
resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))
host = weir.connect("home")
user = host.session(policy=weir.Policy(folders=["."], jobs=True))
try:
    user.run(sys.argv[1])
    sys.exit("the script has opened all its files")
except weir.Error as error:
    assert "Too many open files" in str(error), error
own = [open("/dev/null") for _ in range(64)]
host.run("saveText(table(1 as a), 'own.csv')")
"""
SURVIVES = """
import os, sys, weir
user = weir.connect("home", config={"maxMemSize": 0.5}, policy=weir.Policy(time_limit=0.2))
try:
    user.run(sys.argv[1])
    sys.exit("the script has given a result")
except weir.Error as error:
    assert "Python function" not in str(error), error
assert user.run("1") == 1
os._exit(0)
"""


def run_host(folder, program, script):
    def cap():
        resource.setrlimit(resource.RLIMIT_CPU, (20, 20))

    environment = {**os.environ, "PYTHONPATH": str(Path(weir.__file__).parents[1])}
    subprocess.run([sys.executable, "-c", program, script], cwd=folder, env=environment, preexec_fn=cap, check=True)


@pytest.mark.parametrize(
    "script",
    [
        'kept = loop(i -> file("f" + i, "w"), 1..300)',
        'ploop(k -> size(loop(i -> file("f" + i, "w"), 1..300)), 1..2)',
        'for (i in 1..300) enableTableShareAndPersistence(streamTable(1:0, [`x], [INT]), "t" + i)',
    ],
)
def test_the_host_can_still_open_files(tmp_path, script):
    run_host(tmp_path, OPENS_FILES, script)


@pytest.mark.parametrize(
    "script",
    [
        "x = (1, `a); for (i in 0:45) x = (x, x); x",
        'ilike(repeat("a", 1000000), "%" + repeat("a", 100000) + "b%")',
        'like(repeat("a", 1000000), "%" + repeat("?", 100000) + "b%")',
        'runScript(concat("qq" + string(1..30000) + "()", "\\n"))',
        'runScript(repeat("a", 200000) + " = 1\\n" + repeat("a", 199999) + "b")',
        "polynomial(rand(1.0, 200000), rand(1.0, 200000))",
        "pinverse(matrix(DOUBLE, 2, 200000)); do { 1 } while (true)",
        "cumsumTopN(1..200000, 1..200000, 200000)",
        "qcut(rand(1.0, 200000), 200000)",
        "differentialEvolution(x -> sum(x), matrix([0 0, 1 1]), popSize=2000000000)",
    ],
)
def test_long_work_ends_with_an_error(tmp_path, script):
    run_host(tmp_path, SURVIVES, script)


def test_a_broker_is_checked_as_the_library_reads_it():
    with weir.connect(policy=weir.Policy(hosts=["127.0.0.1:2"])) as user:
        with pytest.raises(weir.Error, match="host:port"):
            user.run('kafka::producer({"bootstrap.servers": "127.0.0.1:1/127.0.0.1:2"})')
