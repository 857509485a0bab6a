"""Measures how much of a tutorial's script its recipe plays. It runs nothing."""

import re
from pathlib import Path

import attachments
import modules
import pages
from play import Recipe, Tutorial, blocks, chosen, mended, named

USE = re.compile(r"^\s*use\s+([\w:]+)", re.M)
QUOTED_BLOCKS = re.compile(r"\{\{([\d -]+)\}\}")


def lines_of(script: str) -> set[str]:
    """Returns the distinct lines without comments and spaces, because a page often repeats its attachments."""
    code: str = pages.LITERAL.sub(lambda found: found[0] if found[0][0] in "\"'" else "\n", script)
    return {"".join(line.split()).rstrip(";") for line in code.splitlines()} - {""}


def own_script(recipe: Recipe) -> str:
    """Returns the script that the recipe adds to the tutorial."""
    return "\n".join([recipe.get("setup", ""), *recipe.get("before", {}).values(), recipe.get("after", "")])


def attached_scripts(tutorial: Tutorial) -> dict[str, str]:
    return {name: attachments.decoded(content) for name, content in tutorial.files.items() if name.endswith(".dos")}


def played_scripts(tutorial: Tutorial) -> list[str]:
    """Returns the played blocks as they are published, and the modules and scripts that they load, at any depth."""
    own: str = own_script(tutorial.recipe)
    quoted: list[str] = blocks(" ".join(QUOTED_BLOCKS.findall(own)))
    scripts: list[str] = [step.script for step in chosen(tutorial) if step.block not in named(tutorial.recipe, "skip")]
    scripts += [step.script for step in tutorial.steps if step.block in quoted]
    unused_modules: dict[str, str] = dict(tutorial.modules)
    unused_files: dict[str, str] = attached_scripts(tutorial)
    pending: list[str] = [own, *scripts]
    while pending:
        script: str = mended(pending.pop(), tutorial.recipe)
        loaded: list[str] = [unused_modules.pop(name) for name in USE.findall(script) if name in unused_modules]
        loaded += [unused_files.pop(name) for name in list(unused_files) if Path(name).name + '"' in script]
        scripts += loaded
        pending += loaded
    return scripts


def share_played(tutorial: Tutorial) -> float:
    """Returns the share of a tutorial's lines that reach Weir, or the share of a module's functions that are called."""
    if (module := tutorial.name.removeprefix("module ")) != tutorial.name:
        functions: set[str] = {name for name, _ in modules.DEFINITION.findall(pages.bare(tutorial.modules[module]))}
        return len(functions & {step.block for step in tutorial.steps}) / len(functions)
    sources: list[str] = [step.script for step in tutorial.steps + chosen(tutorial)]
    published: set[str] = set().union(*map(lines_of, [*sources, *attached_scripts(tutorial).values()]))
    played: set[str] = set()
    for script in played_scripts(tutorial):
        # A line that a mend deletes is not played.
        deleted: list[str] = [line for line in script.splitlines() if not mended(line, tutorial.recipe).strip()]
        played |= lines_of(script) - lines_of("\n".join(deleted))
    return len(played & published) / len(published)
