"""The ways into Weir. Each runs many scripts in one process, and returns an outcome for each."""

import json
import subprocess
from collections import defaultdict
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path

import taosws

from conftest import BINARY, Server
from meaning.places import Script

STEPS = ("setup", "action", "check", "cleanup")
# The rows of a step, or the message of its error.
Answer = list[tuple] | str


@dataclass(frozen=True)
class Outcome:
    """The answer to each step of a script."""

    setup: Answer
    action: Answer
    check: Answer
    cleanup: Answer


def weir(directory: Path, *arguments: str) -> list[dict]:
    """Runs the command, and returns its JSON records."""
    ended = subprocess.run([BINARY, *arguments], cwd=directory, capture_output=True, text=True, timeout=3600)
    assert ended.returncode in (0, 1), f"`weir {' '.join(arguments)}` in {directory} ended badly: {ended.stderr}"
    return [json.loads(line) for line in ended.stdout.splitlines()]


def write(directory: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (directory / name).parent.mkdir(exist_ok=True)
        (directory / name).write_text(text)


def outcomes(answers: list[Answer]) -> list[Outcome]:
    return [Outcome(*answers[start : start + len(STEPS)]) for start in range(0, len(answers), len(STEPS))]


def steps(scripts: list[Script]) -> list[str]:
    return [getattr(script, step) for script in scripts for step in STEPS]


def run_cells(directory: Path, texts: list[str], *options: str) -> list[Answer]:
    """Returns the last value or the error of each text."""
    write(directory, {"cells.dos": "".join(f"//%% cell {index}\n{text}\n" for index, text in enumerate(texts))})
    answers = []
    for record in weir(directory, *options, "--json", "cells.dos"):
        if "cell" in record:
            answers.append([])
        elif "error" in record:
            answers[-1] = f"{record['error']['message']} {record['error'].get('hint', '')}"
        elif record.get("form") == "table":
            answers[-1] = list(zip(*(column["data"] for column in record["columns"]), strict=True))
        elif "form" in record:
            answers[-1] = [(record.get("data"),)]
    assert len(answers) == len(texts), f"the process ended in cell {len(answers) - 1} of {directory}/cells.dos"
    return answers


def through_script(directory: Path, scripts: list[Script]) -> list[Outcome]:
    write(directory, {name: text for script in scripts for name, text in script.files.items()})
    if not any(script.stored for script in scripts):
        return outcomes(run_cells(directory, steps(scripts)))
    stored = run_cells(directory, [script.stored for script in scripts], "--home", "home")
    later = outcomes(run_cells(directory, steps(scripts), "--home", "home"))
    pairs = zip(stored, later, strict=True)
    return [replace(outcome, action=first) if isinstance(first, str) else outcome for first, outcome in pairs]


def through_test(directory: Path, scripts: list[Script]) -> list[Outcome]:
    cases = (f'@testing: case="{index}"\n{text}\n' for index, text in enumerate(steps(scripts)))
    write(directory, {"cases.dos": "".join(cases)})
    answers = defaultdict(list)
    for record in weir(directory, "test", "--json", "cases.dos")[:-1]:
        values = [json.loads(line[5:]) for line in record["output"].splitlines() if line.startswith("json ")]
        if record["failures"]:
            answers[record["case"]] = " ".join(map(json.dumps, record["failures"]))
        elif values and isinstance(values[0], list):
            answers[record["case"]] = [tuple(row.values()) if isinstance(row, dict) else (row,) for row in values[0]]
        elif values:
            answers[record["case"]] = [(values[0],)]
    return outcomes([answers[str(index)] for index in range(len(scripts) * len(STEPS))])


def through_rest(directory: Path, scripts: list[Script]) -> list[Outcome]:
    """Each request is a new session, so its path takes the place of `use`."""

    def ask(text: str) -> Answer:
        use, _, rest = text.partition(";\n")
        answer = server.sql(rest, f"/{use[4:]}") if use.startswith("use ") else server.sql(text)
        return answer["desc"] if answer["code"] else [tuple(row) for row in answer["data"]]

    server = Server(directory).start()
    try:
        return outcomes([ask(text) if text else [] for text in steps(scripts)])
    finally:
        server.stop()


def through_websocket(directory: Path, scripts: list[Script]) -> list[Outcome]:
    def ask(text: str) -> Answer:
        use, _, rest = text.partition(";\n")
        try:
            if use.startswith("use "):
                connection.execute(use)
                text = rest
            return list(connection.query(text))
        except taosws.Error as error:
            return str(error)

    server = Server(directory).start()
    try:
        with closing(taosws.connect(f"taosws://root:taosdata@127.0.0.1:{server.rest_port}")) as connection:
            return outcomes([ask(text) if text else [] for text in steps(scripts)])
    finally:
        server.stop()


DOORS = {"script": through_script, "test": through_test, "rest": through_rest, "websocket": through_websocket}
