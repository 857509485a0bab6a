"""Plays DolphinDB's tutorials and modules, and compares their states with the table in states.md. See README.md."""

import argparse
import dataclasses
import hashlib
import json
import math
import re
import sys
from pathlib import Path

import attachments
import counts
import lines
import modules
import pages
import tomllib
from play import CANNOT, NEEDS, STATES, STOPS, Outcome, Recipe, Tutorial, play

HERE = Path(__file__).parent
TABLE = HERE / "states.md"
SCRIPT_LINES_MIN = 40
# The keys of a recipe that change what is played or accepted, with their words in the table.
CHANGES = {"mend": "mend", "skip": "skip", "play": "choice", "fails": "excuse", "differs": "excuse"}
HEAD = """# States of the tutorials

`.ci/tutorials --rewrite` writes this table. [README.md](README.md) explains it.

{counts}

| tutorial | state | results compared | lines played | changes | notes |
|---|---|---|---|---|---|
"""


def collection(manual: Path, documentation: Path, library: Path, only: str) -> list[Tutorial]:
    recipes: dict[str, Recipe] = {}
    for file in sorted((HERE / "recipes").glob("*.toml")):
        recipes |= tomllib.loads(file.read_text())
    sources: list[Path] = [*library.glob("*/helper/*.dos"), *library.glob("*/src/*.dos"), *library.glob("easyTL*/src")]
    current: list[Path] = [path for path in sources if not re.search(r"_\d", path.name)]
    common: dict[str, str] = attachments.modules_among(attachments.files_in(current, library))
    # The newest edition of a module replaces its file in `src`.
    common |= attachments.modules_among(attachments.files_in([*library.glob("*/src/[0-9]*")], library))
    common["samples"] = (HERE / "samples.dos").read_text()
    found: list[Tutorial] = []
    seen: set[str] = set()
    for path in sorted((manual / "skills/dolphindb/docs/tutorials").glob("*.md"), key=lambda path: len(path.name)):
        if not re.search(only, re.sub(r"(_2| )$", "", path.stem)):
            continue
        page: str = path.read_text()
        steps: list[pages.Step] = pages.steps_of(page)
        recipe: Recipe = recipes.get(path.stem, {})
        files: dict[str, bytes] = attachments.linked(page, documentation / "tutorials", recipe.get("attach", []))
        scripts: list[str] = [step.script for step in steps]
        scripts += [attachments.decoded(content) for name, content in files.items() if name.endswith(".dos")]
        filled: list[str] = [line for script in scripts for line in script.splitlines() if line.strip()]
        # Some pages exist under two names.
        if len(filled) < SCRIPT_LINES_MIN or "".join(filled) in seen:
            continue
        seen.add("".join(filled))
        found.append(Tutorial(path.stem, steps, files, common | attachments.modules_among(files), recipe))
    for name, recipe in recipes.items():
        if (module := name.removeprefix("module ")) != name and re.search(only, name):
            files = attachments.linked("", documentation / "tutorials", recipe.get("attach", []))
            texts: dict[str, str] = common | attachments.modules_among(files)
            calls: list[pages.Step] = [] if "cannot" in recipe else modules.calls(module, texts[module], recipe)
            found.append(Tutorial(name, calls, {}, texts, recipe))
        if name.startswith("example ") and re.search(only, name):
            files = attachments.linked("", documentation / "tutorials", recipe["attach"])
            files = {path: content for path, content in files.items() if re.search(recipe["play"], path)}
            found.append(Tutorial(name, [], files, common, recipe))
    return sorted(found, key=lambda tutorial: tutorial.name.lower())


def outcome_of(tutorial: Tutorial, options: argparse.Namespace) -> Outcome:
    """Plays a tutorial, unless the folder of `--keep` has its outcome for this binary, recipe and runner."""
    if not options.keep:
        return play(tutorial, options.weir, options.seconds)
    code: list[str] = [(HERE / name).read_text() for name in ("play.py", "results.py", "sandbox.py", "services.py")]
    inputs: str = repr((tutorial.steps, tutorial.recipe, tutorial.modules, code, options.weir.stat().st_mtime))
    file: Path = options.keep / (hashlib.sha256(inputs.encode()).hexdigest() + ".json")
    if not file.exists():
        options.keep.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps(dataclasses.asdict(play(tutorial, options.weir, options.seconds))))
    return Outcome(**json.loads(file.read_text()))


def row(tutorial: Tutorial, outcome: Outcome) -> str:
    recipe: Recipe = tutorial.recipe
    notes: list[str] = [recipe[key] for key in ("cannot", "note") if key in recipe]
    if outcome.state == STOPS:
        block, kind, _ = outcome.faults[0]
        notes.insert(0, f"First {kind} in `{block}`, of {len(outcome.faults)}: {recipe.get('stops', 'not examined')}")
    if "play" in recipe:
        notes.append(f"Plays `{recipe['play']}`")
    for key, verb in (("skip", "Skips"), ("fails", "Fails in"), ("differs", "Differs in")):
        notes += [f"{verb} {numbers}: {reason}" for numbers, reason in recipe.get(key, {}).items()]
    notes += [f"Mended: {reason}" for reason in dict.fromkeys(mend[2] for mend in recipe.get("mend", []))]
    notes += ["Smaller data"] if "shrink" in recipe else []
    notes += ["The recipe asserts results"] if re.search(r"\bassert\b", lines.own_script(recipe)) else []
    state: str = f"needs {recipe['needs']}" if outcome.state == NEEDS else outcome.state
    text: str = " ".join(note.replace("|", "\\|") + "." for note in notes)
    share: str = "" if outcome.state == CANNOT else f"{math.floor(100 * lines.share_played(tutorial))} %"
    changes: str = ", ".join(dict.fromkeys(word for key, word in CHANGES.items() if key in recipe))
    return f"| {tutorial.name} | {state} | {outcome.compared or ''} | {share} | {changes} | {text} |"


def is_worse(new: counts.Row, old: counts.Row) -> bool:
    is_later: bool = STATES.index(new.state) > STATES.index(old.state)
    return old.state != CANNOT and (is_later or new.compared < old.compared or new.percent < old.percent)


def rewrite(rows: dict[str, str]) -> None:
    """Writes the table, and its counts in the manual and the README."""
    parsed: list[counts.Row] = [counts.Row.parse(line) for line in rows.values()]
    listed: str = "".join(rows[name] + "\n" for name in sorted(rows, key=str.lower))
    TABLE.write_text(HEAD.format(counts=counts.summary(parsed)) + listed)
    counts.write_pages(parsed)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("weir", "manual", "documentation", "modules"):
        parser.add_argument(name, type=lambda text: Path(text).resolve())
    parser.add_argument("--only", default="", metavar="REGEX", help="play the tutorials whose names match")
    parser.add_argument("--rewrite", action="store_true", help="write the states into the table, also worse ones")
    parser.add_argument("--verbose", action="store_true", help="print each error and each different result")
    parser.add_argument("--seconds", type=int, default=20, help="the processor time of one run")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep outcomes there, and play only what changed")
    options: argparse.Namespace = parser.parse_args()

    listed: list[str] = TABLE.read_text().split("|---|\n")[-1].splitlines() if TABLE.exists() else []
    old: dict[str, str] = {counts.Row.parse(line).name: line for line in listed}
    rows: dict[str, str] = dict(old) if options.only else {}
    for tutorial in collection(options.manual, options.documentation, options.modules, options.only):
        outcome: Outcome = outcome_of(tutorial, options)
        rows[tutorial.name] = row(tutorial, outcome)
        print(f"{tutorial.name}: {outcome.state}", flush=True)
        for block, kind, details in outcome.faults if options.verbose else []:
            print(f"  {block}: {kind}: " + details.replace("\n", "\n      "))
    new: dict[str, counts.Row] = {name: counts.Row.parse(line) for name, line in rows.items()}
    worse: list[str] = [name for name in old if name not in new or is_worse(new[name], counts.Row.parse(old[name]))]
    print(counts.summary(list(new.values())), *(f"worse than in {TABLE.name}: {name}" for name in worse), sep="\n")
    if options.rewrite:
        rewrite(rows)
    return 1 if worse and not options.rewrite else 0


if __name__ == "__main__":
    sys.exit(main())
