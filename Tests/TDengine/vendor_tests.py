"""Runs TDengine's own regression tests, unchanged, against `weir serve` over REST.

    python3 vendor_tests.py WEIR CHECKOUT FOLDER... [--every N] [--seconds S] [--log FILE] [--accepting]

CHECKOUT is a checkout of TDengine 3.3.5. A FOLDER, or a single file, is relative to it: tests/script/tsim/stream has
`.sim` scripts, and tests/system-test/2-query has Python cases. These are foreign programs, so `.ci/tdengine` runs
this in a network namespace of its own. Each file gets a new server, a new home and a limit of processor time.
Sleeps, restarts and retries are left out, since Weir's streams are deterministic. A failed check does not end a file.
Left out are files that the vendor's CI does not list, and those that match EXCLUDED: they need its processes.
`--log` appends every failure as a line of JSON. The server runs with `portable=true`, unless `--accepting` is given.
The last line counts the files that pass; one that meets the time limit or a gap of the stand-in does not pass.
"""

from __future__ import annotations

import argparse
import json
import multiprocessing
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
import traceback
from collections import Counter
from multiprocessing.process import BaseProcess
from pathlib import Path

from python_cases import run_case
from session import ZONE, Session
from sim_scripts import Sim

EXCLUDED = re.compile(
    r"dnode2|create\s+(dnode|mnode|qnode|snode|anode|user|(aggregate\s+)?function)|system_content|run_back"
    r"|sql connect +\w|taosBenchmark|os\.(system|popen)|subprocess\.\w|taos\.connect|Thread\("
    r"|(split|redistribute) vgroup|tsma|rollup",
    re.IGNORECASE,
)


def verdict_on(error: Exception, session: Session) -> str:
    """The kind of failure for an exception that ends a file."""
    if not session.judged:
        return "ended"  # The case has read a result that a refused or unsent statement did not give.
    is_gap = isinstance(error, (ImportError, AttributeError, NameError, SyntaxError, OSError))
    return "stand-in" if is_gap else "wrong"


def run_child(path: Path, checkout: Path, port: int, home: Path) -> None:
    os.chdir(home)
    with open(os.devnull, "w") as sys.stdout, open(home / "verdicts", "w") as verdicts:
        session = Session(port, verdicts)
        try:
            if path.suffix == ".sim":
                Sim(session, checkout / "tests/script").run(path)
            else:
                run_case(session, checkout, path)
        except Exception as error:
            last = traceback.extract_tb(error.__traceback__)[-1]
            session.location = f"{Path(last.filename).name}:{last.lineno}"
            session.note(verdict_on(error, session), repr(error))
        except SystemExit as error:
            session.note("wrong", f"the case ended: {error!r}")


def processor_seconds(pid: int | None) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def wait_for(child: BaseProcess, server_pid: int, seconds: float) -> None:
    """Waits until the child ends, or until it and the server have used `seconds` of processor time."""
    deadline = time.monotonic() + 10 * seconds  # A process that hangs may use no processor time.
    while child.is_alive() and time.monotonic() < deadline:
        if processor_seconds(child.pid) + processor_seconds(server_pid) > seconds:
            return
        child.join(0.2)


def run_file(weir: str, checkout: Path, path: Path, seconds: float, portable: bool) -> list[dict[str, str]]:
    with tempfile.TemporaryDirectory() as folder, socket.socket() as probe:
        home = Path(folder)
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
        probe.close()
        (home / "weir.cfg").write_text("portable=true\n" if portable else "")
        command = [
            weir,
            "serve",
            "--port",
            "off",
            "--rest-port",
            str(port),
            "--home",
            str(home / "home"),
            "--config",
            str(home / "weir.cfg"),
            "--allow-files",
            str(checkout / "tests"),
        ]
        server = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        while server.poll() is None:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", port)) == 0:
                    break
            time.sleep(0.02)
        child = multiprocessing.get_context("fork").Process(target=run_child, args=(path, checkout, port, home))
        child.start()
        wait_for(child, server.pid, seconds)
        ending = "crash" if server.poll() is not None else "time" if child.is_alive() else None
        child.kill()
        server.kill()
        child.join()
        server.wait()
        written = (home / "verdicts").read_text() if (home / "verdicts").exists() else ""
        return [json.loads(line) for line in written.split("\n")[:-1]] + ([{"kind": ending}] if ending else [])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("weir", type=os.path.abspath)
    parser.add_argument("checkout", type=lambda text: Path(text).resolve())
    parser.add_argument("folders", nargs="+")
    parser.add_argument("--every", type=int, default=1)
    parser.add_argument("--seconds", type=float, default=20)
    parser.add_argument("--log", default=os.devnull)
    parser.add_argument("--accepting", action="store_true")
    options = parser.parse_args()
    passed = run = 0
    os.environ["TZ"] = ZONE
    time.tzset()
    tasks = (options.checkout / "tests/parallel_test/cases.task").read_text().splitlines()
    listed = "\n".join(line for line in tasks if not line.lstrip().startswith("#"))
    for folder in options.folders:
        place = options.checkout / folder
        found = [place] if place.is_file() else sorted([*place.glob("*.sim"), *place.glob("*.py")])
        chosen = [
            path
            for path in found
            if f"{path.parent.name}/{path.name}" in listed and not EXCLUDED.search(path.read_text(errors="replace"))
        ]
        files: Counter[str] = Counter()
        checks: Counter[str] = Counter()
        for path in chosen[:: options.every]:
            verdicts = run_file(options.weir, options.checkout, path, options.seconds, not options.accepting)
            kinds = Counter(verdict["kind"] for verdict in verdicts)
            if kinds:  # A script that only serves others has no verdicts.
                checks += kinds
                files.update(["run", *(set(kinds) - {"right", "ran"} or ["passed"])])
            failures = [verdict for verdict in verdicts if verdict["kind"] not in ("right", "ran")]
            with open(options.log, "a") as log:
                for entry in [*failures, {"kind": "file", "counts": kinds}]:
                    print(json.dumps({"file": f"{path.parent.name}/{path.name}", **entry}), file=log, flush=True)
        passed, run = passed + files["passed"], run + files["run"]
        print(
            f"{folder}: {files.pop('passed', 0)} of {files.pop('run', 0)} files pass",
            f"({len(found) - len(chosen)} of {len(found)} excluded);",
            f"{checks['right']} of {checks['right'] + checks['wrong'] + checks['accepted']} checks pass;",
            f"{checks['ran']} of {checks['ran'] + checks['refused']} statements run; files with {dict(files)}",
            flush=True,
        )
    print(f"{passed} of {run} files pass")


if __name__ == "__main__":
    main()
