"""Plays one tutorial by its recipe, and judges the outcome."""

import json
import re
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import attachments
import pages
import results
import sandbox
from pages import Step
from results import Record

Recipe = dict[str, Any]

RIGHT, UNCHECKED, NEEDS, STOPS, CANNOT = STATES = "right", "ends but unchecked", "needs", "stops", "cannot apply"
ATTEMPTS_MAX = 12
MISSING_PATH = re.compile(r"'([^']+)': No such file or directory")
MISSING_FOLDER = re.compile(r"(?:cannot list|snapshot directory) '([^']+)'")
TABLE_AGAIN = re.compile(r"The table (\w+) already exists in (dfs://\S+)\.")
DEFINED_AGAIN = re.compile(r"(?:engine|subscription|stream table|shared) .*(?:already|in use|exists)", re.I)
DATABASE_AGAIN = re.compile(r"The database (dfs://\S+) already exists")
# Examples of one page often use the same names, and each expects a server without those of the others.
CLEAN = """
for (topic_ in distinct(getStreamingStat().subWorkers.topic)) {
    parts_ = split(topic_, "/")
    unsubscribeTable(, parts_[1], concat(parts_[2:], "/"))
}
for (engines_ in getStreamEngineStat().values()) for (name_ in engines_.name) dropStreamEngine(name_)
"""
# The errors of jobs and handlers do not reach the script.
BACKGROUND = """
sleep(3000)
errors_ = getRecentJobs().errorMsg <- getStreamingStat().subWorkers.lastErrMsg
for (error_ in errors_) if (isValid(error_) && !(error_ like "%was canceled%")) throw error_
"""
LARGE = re.compile(r"(?:(?<![\w.:])|(?<=\.\.))([1-9]\d?)0{6,}(?![\w.:])")


@dataclass
class Tutorial:
    name: str
    steps: list[Step]
    files: dict[str, bytes]
    modules: dict[str, str]
    recipe: Recipe


@dataclass
class Outcome:
    state: str
    compared: int = 0
    # The faults without a stated reason, each as the block, a short text and the details.
    faults: list[tuple[str, str, str]] = field(default_factory=list)


def blocks(numbers: str) -> list[str]:
    """Expands a list such as `3 5-7`."""
    found: list[str] = []
    for word in numbers.split():
        span: re.Match[str] | None = re.fullmatch(r"(\d+)-(\d+)", word)
        found += map(str, range(int(span[1]), int(span[2]) + 1)) if span else [word]
    return found


def named(recipe: Recipe, key: str) -> list[str]:
    return [block for numbers in recipe.get(key, {}) for block in blocks(numbers)]


def mended(script: str, recipe: Recipe) -> str:
    for pattern, replacement, _ in recipe.get("mend", []):
        script = re.sub(pattern, replacement, script, flags=re.M)
    if "shrink" not in recipe:
        return script
    for pattern, replacement in recipe["shrink"].items():
        script = re.sub(pattern, replacement, script)
    return re.sub(r"timer ?\(\d+\)", "timer(1)", LARGE.sub(r"\g<1>0000", script))


def own_step(name: str, text: str, tutorial: Tutorial) -> Step:
    """Returns a script of the recipe, in which `{{7 9-11}}` stands for these blocks of the page."""

    def quoted(found: re.Match[str]) -> str:
        scripts: list[str] = [s.script for block in blocks(found[1]) for s in tutorial.steps if s.block == block]
        return mended("".join(scripts), tutorial.recipe)

    return Step(name, re.sub(r"\{\{([\d -]+)\}\}", quoted, text))


def chosen(tutorial: Tutorial) -> list[Step]:
    """Returns the blocks and attachments that the recipe chooses, as they are published, including the skipped ones."""
    steps: list[Step] = [] if "play" in tutorial.recipe else tutorial.steps
    for block in blocks(tutorial.recipe.get("play", "")):
        if block.isdigit():
            steps += [step for step in tutorial.steps if step.block == block]
        else:
            name: str = next(name for name in tutorial.files if re.search(block, name))
            steps.append(Step(block, attachments.decoded(tutorial.files[name])))
    return steps


def planned(tutorial: Tutorial) -> list[Step]:
    """Returns the steps that the recipe plays, with its own scripts between them."""
    recipe: Recipe = tutorial.recipe
    before: dict[str, str] = {block: text for key, text in recipe.get("before", {}).items() for block in blocks(key)}
    steps: list[Step] = [own_step("setup", recipe["setup"], tutorial)] if "setup" in recipe else []
    for step in chosen(tutorial):
        if step.block in before:
            steps.append(own_step("setup", before.pop(step.block), tutorial))
        if step.block not in named(recipe, "skip"):
            script: str = mended(step.script, recipe)
            if "connection" in recipe:
                script = f"{recipe['connection']}({json.dumps(script, ensure_ascii=False)})"
            steps.append(Step(step.block, script, step.printed, step.is_table))
    steps += [own_step("after", recipe["after"], tutorial)] if "after" in recipe else []
    return [*steps, Step("background", BACKGROUND)]


class Player:
    """Repeats a tutorial until it has the files, folders and free names that its errors have asked for."""

    def __init__(self, tutorial: Tutorial, weir: Path, seconds: int) -> None:
        self.tutorial: Tutorial = tutorial
        self.weir: Path = weir
        self.seconds: int = seconds
        self.steps: list[Step] = planned(tutorial)
        self.paths: set[str] = set()
        self.cleaning: set[tuple[int, str]] = set()

    def run(self, seed: int) -> list[list[Record]]:
        cells: list[str] = []
        for index, step in enumerate(self.steps):
            uses: str = "use samples\n" if "samples::" in step.script else ""
            cleaning: str = "\n".join(script for own, script in sorted(self.cleaning) if own == index)
            cells += [uses + cleaning, step.script]
        clock: list[str] = [f"--simulate={seed}", "--simulate-at", f"2025.0{seed}.1{seed}T10:00:0{seed}"]
        # A simulation refuses connections and shell commands.
        services: str = self.tutorial.recipe.get("services", "")
        options: list[str] = [] if services else clock
        with tempfile.TemporaryDirectory(prefix="weir-tutorial-") as folder:
            self.furnish(Path(folder))
            records: list[list[Record]] = sandbox.run(self.weir, Path(folder), cells, options, self.seconds, services)
        return [sum(records[index : index + 2], []) for index in range(0, len(records), 2)]

    def furnish(self, root: Path) -> None:
        home: Path = root / sandbox.HOME[1:]
        contents: dict[Path, bytes | None] = {}
        contents[root / "weir/replies"] = json.dumps(self.tutorial.recipe.get("replies", {})).encode()
        for name, text in self.tutorial.modules.items():
            contents[home / "modules" / (name.replace("::", "/") + ".dos")] = mended(
                text, self.tutorial.recipe
            ).encode()
        by_name: dict[str, bytes] = {Path(name).name: content for name, content in self.tutorial.files.items()}
        for path in self.paths:
            contents[root / path.lstrip("/") if path.startswith("/") else home / path] = by_name.get(Path(path).name)
        for file, content in contents.items():
            if file.resolve().is_relative_to(root.resolve()):
                file.resolve().parent.mkdir(parents=True, exist_ok=True)
                if content is not None:
                    file.resolve().write_bytes(content)

    def settled(self) -> list[list[Record]]:
        for _ in range(ATTEMPTS_MAX):
            records: list[list[Record]] = self.run(1)
            known: int = len(self.paths) + len(self.cleaning)
            for index, own in enumerate(records):
                message: str = error_of(own).get("message", "")
                self.paths.update(MISSING_PATH.findall(message))
                self.paths.update(folder + "/-" for folder in MISSING_FOLDER.findall(message))
                for table, path in TABLE_AGAIN.findall(message):
                    self.cleaning.add((index, f'try {{ dropTable(database("{path}"), "{table}") }} catch (e_) {{}}'))
                if DEFINED_AGAIN.search(message):
                    self.cleaning.add((index, CLEAN))
                for path in DATABASE_AGAIN.findall(message):
                    self.cleaning.add((index, f'if (existsDatabase("{path}")) dropDatabase("{path}")'))
            if known == len(self.paths) + len(self.cleaning):
                break
        return records


def error_of(records: list[Record]) -> Record:
    return next((record["error"] for record in records if "error" in record), {})


def values_of(records: list[Record]) -> list[Record]:
    return [record for record in records if "error" not in record and "Time elapsed" not in record.get("print", "")]


def play(tutorial: Tutorial, weir: Path, seconds: int) -> Outcome:
    recipe: Recipe = tutorial.recipe
    if "cannot" in recipe:
        return Outcome(CANNOT)
    if not any(step.block not in named(recipe, "skip") for step in chosen(tutorial)):
        return Outcome(STOPS, faults=[("play", "error", "the recipe plays no line of the tutorial")])
    player: Player = Player(tutorial, weir, seconds)
    records: list[list[Record]] = player.settled()
    outcome: Outcome = Outcome(STOPS)
    other_seed: list[list[Record]] = []
    for index, (step, own) in enumerate(zip(player.steps, records, strict=False)):
        error: Record = error_of(own)
        values: list[Record] = values_of(own)
        if error:
            line: str = "".join(step.script.splitlines()[error.get("line", 1) - 1 :][:1]).strip()
            is_shown: bool = bool(pages.ERROR.search(step.printed + line.partition(" //")[2]))
            if not (is_shown or step.block in named(recipe, "fails")) or error["code"] == "Ended":
                outcome.faults.append((step.block, "error", f"{error['message']}\n{line}"))
        elif not values or not results.words(step.printed) or "Time elapsed" in step.printed:
            continue
        elif results.agrees(step.printed, values):
            outcome.compared += 1
        elif step.block not in named(recipe, "differs") and (
            not step.is_table or results.is_about(step.printed, values[-1])
        ):
            # A result that depends on random numbers, generated data or the clock cannot equal the printed one.
            other_seed = other_seed or player.run(2)
            if index >= len(other_seed) or values_of(other_seed[index]) == values:
                details: str = f"{step.script.strip()[-200:]}\n{step.printed[:400]}\n{results.shown(values[-1])[:400]}"
                outcome.faults.append((step.block, "different result", details))
    if not outcome.faults:
        outcome.state = RIGHT if outcome.compared else UNCHECKED
    elif "needs" in recipe:
        outcome.state = NEEDS
    return outcome
