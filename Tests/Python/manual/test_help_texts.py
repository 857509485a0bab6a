"""Checks the help texts in `Sources/Libraries/CWeir/Topics`, whose format the README beside it describes.

The texts are read from the files, so the binary need not be rebuilt after a text has changed. One topic is selected
with `-k NAME.txt`.
"""

import json
import os
import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from conftest import BINARY

FILES = sorted((Path(__file__).parents[3] / "Sources/Libraries/CWeir/Topics").glob("*.txt"))
# The function `help` does not know these functions. `HelpTextTests` compares them with their declarations.
SERIES_FILE = "series-queries.txt"
PARAMETER = re.compile(r"- (\w+(?:, \w+)*)( \(no effect\))?:(?: (.*))?")

each_topic = pytest.mark.parametrize("path", FILES, ids=lambda path: path.name)


@dataclass
class Parameter:
    names: list[str]
    has_effect: bool
    text: str


@dataclass
class Step:
    """A part of an example, and the last lines that it shows."""

    script: list[str] = field(default_factory=list)
    result: list[str] = field(default_factory=list)


@dataclass
class Example:
    line: int
    is_sample: bool
    steps: list[Step] = field(default_factory=list)

    def add(self, text: str) -> None:
        is_result = text.startswith("//>")
        if not self.steps or (self.steps[-1].result and not is_result):
            self.steps.append(Step())
        if is_result:
            self.steps[-1].result.append(text[4:].rstrip())
        else:
            self.steps[-1].script.append(text)


@dataclass
class Entry:
    """The text of a function, or a shared section."""

    line: int
    heading: str
    description: list[str] = field(default_factory=list)
    uses: list[str] = field(default_factory=list)
    parameters: list[Parameter] = field(default_factory=list)
    examples: list[Example] = field(default_factory=list)

    @property
    def is_shared(self) -> bool:
        return self.heading.startswith("shared ")

    @property
    def name(self) -> str:
        return self.heading.removeprefix("shared ").partition("(")[0]

    @property
    def described(self) -> list[str]:
        return [name for parameter in self.parameters for name in parameter.names]

    @property
    def declared(self) -> list[str]:
        """The names of the parameters in the signature; for `x|y`, the first."""
        inside = re.sub(r"\([^()]*\)|\{[^{}]*\}", "", self.heading.partition("(")[2][:-1])
        # Keywords of SQL, as in `trim([both | leading | trailing] [part from] s)`, separate parameters.
        inside = re.sub(r" (in|from)\]? ", ",", re.sub(r"^\[[\w |]*\] ", "", inside))
        matches = (re.match(r"[ \[]*(?:mutable )?([A-Za-z_]\w*)", part) for part in inside.split(","))
        return [match[1] for match in matches if match]


def parse(path: Path) -> list[Entry]:
    entries: list[Entry] = []
    # The parameter or example that an indented line continues.
    current: Parameter | Example | None = None
    for number, line in enumerate(path.read_text(encoding="utf-8").split("\n"), 1):
        location = f"{path.name}:{number}"
        if not line.strip() or line.startswith("#"):
            continue
        if line.startswith("== "):
            entries.append(Entry(number, line[3:]))
            current = None
            continue
        assert entries, f"{location}: text before the first heading"
        entry = entries[-1]
        if line.startswith("  ") and isinstance(current, Example):
            current.add(line[2:])
        elif line.startswith("  ") and isinstance(current, Parameter):
            current.text = f"{current.text} {line.strip()}".strip()
        elif line in ("example:", "sample:"):
            current = Example(number, line == "sample:")
            entry.examples.append(current)
        elif line.startswith("uses: "):
            entry.uses += line.removeprefix("uses: ").split(", ")
        elif line.startswith("- "):
            match = PARAMETER.fullmatch(line)
            assert match, f"{location}: expected `- NAME: TEXT` or `- NAME (no effect): TEXT`"
            current = Parameter(match[1].split(", "), not match[2], match[3] or "")
            entry.parameters.append(current)
        else:
            assert current is None, f"{location}: indent the line by two spaces, or move it into the description"
            assert not line.startswith(" "), f"{location}: the lines of a description are not indented"
            entry.description.append(line)
    return entries


def run(arguments: list[str], directory: Path) -> str:
    ended = subprocess.run(
        [BINARY, *arguments],
        cwd=directory,
        env={**os.environ, "TZ": "UTC", "LD_PRELOAD": ""},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        timeout=600,
    )
    assert ended.returncode in (0, 1) and ended.stdout, ended.stderr.decode(errors="replace")
    return ended.stdout.decode(errors="replace")


def report(path: Path, problems: list[tuple[int, str]]) -> None:
    if problems:
        pytest.fail("\n".join(f"{path.name}:{line}: {text}" for line, text in problems), pytrace=False)


def problems_of_function(entry: Entry, shared: dict[str, Entry]) -> list[str]:
    problems = [f"there is no shared section `{name}`" for name in entry.uses if name not in shared]
    inherited = [name for section in entry.uses if section in shared for name in shared[section].described]
    if missing := [name for name in entry.declared if name not in entry.described + inherited]:
        problems.append(f"no description of {', '.join(missing)}")
    problems += [f"there is no parameter `{name}`" for name in entry.described if name not in entry.declared]
    if not entry.description:
        problems.append("no description")
    if all(example.is_sample for example in entry.examples):
        problems.append("no example")
    if sum(example.is_sample for example in entry.examples) > 1:
        problems.append("more than one sample")
    return problems


def problems_of_shared_section(section: Entry, entries: list[Entry]) -> list[str]:
    users = [entry for entry in entries if section.name in entry.uses]
    if not users:
        return ["no function uses this section"]
    declared = {name for user in users for name in user.declared}
    problems = [f"no function of this section has `{name}`" for name in section.described if name not in declared]
    if section.uses or section.examples:
        problems.append("a shared section has only a description and parameters")
    return problems


def as_test_cases(example: Example) -> str:
    """Each step is a case with its index as its name. A case is parsed as one unit, so `go` starts another case."""
    lines = []
    for index, step in enumerate(example.steps):
        marker = f'@testing: case="{index}"'
        lines += [marker] + [marker if line == "go" else line for line in step.script]
    return "\n".join(lines) + "\n"


def test_there_are_topics() -> None:
    assert SERIES_FILE in [path.name for path in FILES]


@each_topic
def test_every_parameter_is_described(path: Path) -> None:
    entries = parse(path)
    shared = {entry.name: entry for entry in entries if entry.is_shared}
    problems = []
    seen = set()
    for entry in entries:
        found = problems_of_shared_section(entry, entries) if entry.is_shared else problems_of_function(entry, shared)
        found += [f"`{name}` is described twice" for name in set(entry.described) if entry.described.count(name) > 1]
        found += [f"no text for `{each.names[0]}`" for each in entry.parameters if each.has_effect and not each.text]
        if (entry.is_shared, entry.name) in seen:
            found.append("a second entry of this name")
        seen.add((entry.is_shared, entry.name))
        problems += [(entry.line, f"{entry.name}: {text}") for text in found]
    report(path, problems)


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("path", [path for path in FILES if path.name != SERIES_FILE], ids=lambda path: path.name)
def test_headings_are_the_signatures_of_functions(path: Path, tmp_path: Path) -> None:
    entries = [entry for entry in parse(path) if not entry.is_shared]
    script = f"""
        for (name in {json.dumps([entry.name for entry in entries])}) {{
            try {{ print(split(help(name), "\\n")[0]) }} catch (error) {{ print(error[1]) }}
        }}"""
    signatures = run(["--home", "home", "-c", script], tmp_path).splitlines()
    pairs = zip(entries, signatures, strict=True)
    report(path, [(entry.line, f"`help` says: {found}") for entry, found in pairs if entry.heading != found])


@pytest.mark.optimised(except_every=16)
@each_topic
def test_examples_give_their_results(path: Path, tmp_path: Path) -> None:
    """Each example is a file for `weir test`, which gives every file its own variables, engines and databases."""
    examples = {f"{each.line}.dos": (entry, each) for entry in parse(path) for each in entry.examples}
    files = tmp_path / "files"
    files.mkdir()
    for name, (_, example) in examples.items():
        text = re.sub(r'"/tmp(?=[/"])', lambda _: f'"{files}', as_test_cases(example))
        (tmp_path / name).write_text(text, encoding="utf-8")
    output = run(["test", "--json", "--isolate", "--time-limit", "60", *examples], tmp_path)
    records = [json.loads(line) for line in output.split("\n") if line.startswith('{"file"')]
    problems = []
    for name, (entry, example) in examples.items():
        if not example.steps or not example.steps[0].script or not example.steps[-1].result:
            problems.append((example.line, f"{entry.name}: an example is a script followed by `//>` lines"))
            continue
        for index, step in enumerate(example.steps):
            cases = [record for record in records if (record["file"], record["case"]) == (name, str(index))]
            text = "".join(case["output"] for case in cases).replace(str(files), "/tmp")
            shown = [line.rstrip() for line in text.split("\n")[:-1]]
            errors = [failure["message"] for case in cases for failure in case["failures"]]
            if errors or shown[-len(step.result) :] != step.result:
                lines = [f"{entry.name}: `{step.script[-1]}` shows"] + [f"  //> {line}" for line in shown]
                problems.append((example.line, "\n".join(lines + [f"  error: {error}" for error in errors])))
                break
    report(path, problems)
