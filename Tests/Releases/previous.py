"""Runs the unedited golden scripts of an earlier release on a program: directly, and as stored function views.

    python3 Tests/Releases/previous.py WEIR [--release 0.6.0] [PREFIX ...]

README.md beside this file explains the comparison.
"""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

import tomllib

HERE = Path(__file__).resolve().parent
END, FAILED = "@@ end of unit", "@@ failed: "
# The runner of the golden scripts has no network, but the command would connect.
CONNECTS = re.compile(r'(?m)^(?!//).*(xdb\("(?!localhost", ?8848)|https?://)')
# A unit that expected a missing plug-in would now connect to its database.
OPENS_DATABASE = re.compile(r"(?m)^(?!//).*\b(mysql|odbc)::")
NO_CODE = re.compile(r""""(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|//.*""")
CONTINUES = re.compile(r"(?i)\s+\S|[-+*{]|(from|where|group|context|order|having|union|else|catch|and|or|values)\b")
OF_SESSION = re.compile(
    r"(?i)[@#&{]|(use|go|module|class|defg?|mapr|share|undef|const|if|for|do|try|timer|assert|throw|transaction|set"
    r"|create|drop|alter|show|desc|describe|flush|compact|trim|pause|resume|stop|start|recalculate|grant|revoke)\b"
)


@dataclass
class Unit:
    line: int
    code: list[str] = field(default_factory=list)
    answers: list[str] = field(default_factory=list)

    def accepts(self, shown: list[str]) -> bool:
        """A unit that failed only has to show what it showed before its error."""
        wanted = [answer[4:].rstrip() for answer in self.answers if answer.startswith("//>")]
        return wanted == (shown if len(wanted) == len(self.answers) else shown[: len(wanted)])


def units_of(text: str) -> list[Unit]:
    units = [Unit(1)]
    for number, line in enumerate(text.split("\n"), 1):
        is_answer = line.startswith(("//>", "//!"))
        if units[-1].answers and not is_answer:
            units.append(Unit(number))
        (units[-1].answers if is_answer else units[-1].code).append(line)
    return units


def statements_of(unit: Unit) -> list[str]:
    statements, bare = [""], ""
    for line in unit.code:
        is_open = sum(map(bare.count, "([{")) > sum(map(bare.count, ")]}")) or re.search(r"(,|\bas|@\w+)\s*$", bare)
        if not is_open and not CONTINUES.match(line):
            statements.append("")
            bare = ""
        statements[-1] += line + "\n"
        bare += NO_CODE.sub("", line) + "\n"
    return statements


def as_views(units: list[Unit]) -> tuple[list[str], dict[str, str]]:
    """Returns the units with calls in place of their statements, and the texts of the views that they call."""
    views, variables = dict[str, str](), set[str]()

    def call(statement: str) -> str:
        bare = NO_CODE.sub("", statement).strip().removesuffix(";")
        used = sorted(variables & set(re.findall(r"\w+", bare)))
        variables.update(re.findall(r"(?:^|;) *(\w+) *=(?!=)", bare))
        if not bare or ";" in bare or OF_SESSION.match(bare) or re.match(r"\w+([\[.,][^(]*| *[-+*/])=(?!=)", bare):
            return statement
        target = re.match(r"(\w+ *=(?!=))?", statement)[0]
        name = f"golden{len(views)}"
        result = "" if re.match(r"(?i)(update|delete|insert)\b", bare) else "return "
        parameters = ", ".join(f"mutable {variable}" for variable in used)
        views[name] = f"def {name}({parameters}) {{\n{result}{statement[len(target) :]}}}"
        return f';{target} funcByName("{name}")({", ".join(used)});\n'

    return ["".join(map(call, statements_of(unit))) for unit in units], views


def play(weir: Path, root: Path, script: Path, codes: list[str], views: dict[str, str], mark: int) -> list[list[str]]:
    """Returns the lines that each unit shows."""
    text = script.read_text()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "home/functionViews").mkdir(parents=True)
        for view, body in views.items():
            stored = f"// function view {view} function 0 admin\n{body}\n// read by the rules of format {mark}\n"
            (folder / f"home/functionViews/{view}.dos").write_text(stored)
        driver = re.match(r"(// simulate: .*\n)?", text)[0]
        for number, code in enumerate(codes):
            # `#include` names files beside the script.
            (unit := script.with_name(f"{number}.unit")).write_text(code)
            driver += f'try {{ run("{unit}") }} catch (goldenError) {{ print("{FAILED}" + goldenError[1]) }}\n'
            driver += f'print("{END}")\n'
        script.with_name("driver.unit").write_text(driver)
        (folder / "weir.cfg").write_text("\n".join(re.findall(r"(?m)^// setting: (.*)", text)))
        options = [
            "--home",
            folder / "home",
            "--config",
            folder / "weir.cfg",
            "--module-dir",
            script.parent / "modules",
        ]
        zone = re.match(r"(?:// zone: (.*))?", text)[1] or "UTC"
        try:
            output = subprocess.run(
                [weir, *options, script.with_name("driver.unit")],
                cwd=root,
                env={**os.environ, "TZ": zone},
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=30,
            ).stdout
        except subprocess.TimeoutExpired as late:
            output = late.stdout or b""
    parts = output.decode(errors="replace").split(END + "\n")[:-1]
    shown = [[line.rstrip() for line in part.split("\n")[:-1]] for part in parts]
    return shown + [[FAILED + "the process has ended"]] * (len(codes) - len(shown))


def differences(weir: Path, root: Path, script: Path, mark: int, counts: Counter[str]) -> dict[str, str]:
    """Returns a report for each unit with another answer, by `direct LINE`, `view LINE` or `skipped LINE`."""
    every = units_of(script.read_text())
    units = [unit for unit in every if not OPENS_DATABASE.search("\n".join(unit.code))]
    direct = play(weir, root, script, ["\n".join(unit.code) + "\n" for unit in units], {}, mark)
    codes, views = as_views(units)
    stored = newer = play(weir, root, script, codes, views, mark)
    if not all(map(Unit.accepts, units, stored)):
        newer = play(weir, root, script, codes, views, mark + 1)
    found = {f"skipped {unit.line}": "\n".join(unit.code) for unit in every if unit not in units}
    for unit, code, as_script, as_view, as_newer in zip(units, codes, direct, stored, newer, strict=True):
        # Some statements mean something else in any function. Their answer does not depend on the mark.
        is_comparable = unit.accepts(as_view) or as_view == as_script or unit.accepts(as_newer)
        for way, shown in [("direct", as_script)] + [("view", as_view)] * (
            'funcByName("golden' in code and is_comparable
        ):
            counts[f"{way} units"] += bool(unit.answers)
            if not unit.accepts(shown):
                found[f"{way} {unit.line}"] = "\n".join([*unit.code, *unit.answers, "  now:", *shown])
    return found


def main() -> int:
    releases = tomllib.loads((HERE / "differences.toml").read_text())
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("weir", type=lambda path: Path(path).resolve())
    parser.add_argument("--release", choices=releases, default=next(iter(releases)))
    parser.add_argument("prefixes", nargs="*", default=[""])
    arguments = parser.parse_intermixed_args()
    release, counts = releases[arguments.release], Counter[str]()
    listed = {entry["script"]: entry["units"] for entry in release.get("differences", []) if entry["source"]}
    with tempfile.TemporaryDirectory() as name:
        root = Path(name)
        archive = subprocess.check_output(
            ["git", "archive", release["commit"], "Tests", "examples"], cwd=HERE.parents[1]
        )
        subprocess.run(["tar", "-xC", root], input=archive, check=True)
        for script in sorted(root.glob("Tests/Scripts/*/*.dos")):
            path = f"{script.parent.name}/{script.name}"
            if not path.startswith(tuple(arguments.prefixes)):
                continue
            if CONNECTS.search(script.read_text()) or path in release.get("skipped", {}):
                counts["skipped scripts"] += 1
                continue
            found = differences(arguments.weir, root, script, release["format"], counts)
            counts.update({"scripts": 1, "differences": len(found)})
            for unit in sorted(found.keys() ^ set(listed.get(path, []))):
                counts["failures"] += 1
                print(f"== {path}, {unit}\n{found.get(unit, 'is listed, but has its former answer')}", flush=True)
    print(", ".join(f"{count} {name}" for name, count in counts.items()))
    return 1 if counts["failures"] or not counts["scripts"] else 0


if __name__ == "__main__":
    sys.exit(main())
