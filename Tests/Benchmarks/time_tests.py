#!/usr/bin/env python3
"""Lists the Swift tests by their processor time, with that of the programs that they start.

    time_tests.py .build/checked/debug/WeirPackageTests.xctest [FILTER]

The tests run one after the other. A test with arguments has a line for each case. Needs only Python and Linux.
"""

import os
import pathlib
import re
import subprocess
import sys

START = re.compile(r"◇ Test (?:case passing \d+ arguments? (.*) to )?(\w+)\(.* started")
SHOWN_SECONDS_MIN = 0.3


def processor_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def main() -> int:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    command = [os.path.abspath(sys.argv[1]), "--testing-library", "swift-testing", "--no-parallel"]
    command += ["--filter", sys.argv[2]] if len(sys.argv) > 2 else []
    cases: list[tuple[float, str, str]] = []
    with subprocess.Popen(
        command, env=dict(os.environ, NO_COLOR="1"), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as tests:
        name, arguments, before = "", "", 0.0
        for line in tests.stdout or []:
            start = START.match(line)
            if start or "Test run with" in line:
                now = processor_seconds(tests.pid)
                cases.append((now - before, name, arguments))
                name, arguments, before = (start[2], start[1] or "", now) if start else ("", "", now)
            elif "✘" in line:
                print(line, end="", file=sys.stderr)
    totals: dict[str, float] = {}
    for seconds, name, _ in cases:
        totals[name] = totals.get(name, 0) + seconds
    print(f"{sum(totals.values()):8.1f} s  all tests")
    for name in sorted(totals, key=lambda name: -totals[name]):
        if totals[name] >= SHOWN_SECONDS_MIN:
            print(f"{totals[name]:8.1f} s  {name}")
            for seconds, _, arguments in sorted((case for case in cases if case[1] == name), reverse=True):
                if arguments and seconds >= SHOWN_SECONDS_MIN:
                    print(f"{seconds:12.1f} s  {arguments[:100]}")
    return tests.returncode


if __name__ == "__main__":
    sys.exit(main())
