"""Makes a program that calls each function of a module, with arguments that are chosen by their names."""

import re

from pages import Step, bare

DEFINITION = re.compile(r"^defg?\s+(\w+)\s*\(([^)]*)\)", re.M)
# The prices of six stocks on 300 days: `panel` has a matrix for each name, and `series` a vector.
SETUP = """
bars = samples::rowsOf("sym date open high low close vwap vol:DOUBLE cap", 2022.01.03, 300, 1, "s" + string(1..6))
update bars set vol = vol * (1 + rand(1000, size(vol)))
panel = dict(STRING, ANY)
series = dict(STRING, ANY)
for (name in `open`high`low`close`vwap`vol`cap) {
    panel[name] = panel(bars.date, bars.sym, bars[name])
    series[name] = bars[name][bars.sym == "s1"]
}
def hasValue(result) {
    if (form(result) == TABLE || form(result) == DICT) return hasValue(values(result))
    return type(result) == ANY ? all(each(hasValue, result)) : any(isValid(flatten(result)))
}
"""


def argument(parameter: str, arguments: dict[str, str]) -> str:
    """Returns the expression of the first pattern that matches the whole name."""
    found: list[str] = [
        match.expand(text) for pattern, text in arguments.items() if (match := re.fullmatch(pattern, parameter.lower()))
    ]
    if not found:
        raise KeyError(f"the recipe has no argument for `{parameter}`")
    return found[0]


def calls(module: str, text: str, recipe: dict[str, dict[str, str]]) -> list[Step]:
    """Returns a step for each function, which fails if it returns only nulls. Parameters keep their defaults."""
    steps: list[Step] = [Step("setup", SETUP), Step("use", f"use {module}")]
    skipped: list[str] = " ".join(recipe.get("skip", {})).split()
    for name, parameters in DEFINITION.findall(bare(text)):
        if name in skipped:
            continue
        needed: list[str] = [word.split()[-1] for word in parameters.split("=")[0].split(",") if word.strip()]
        needed = needed[:-1] if "=" in parameters else needed
        arguments: str = ", ".join(argument(word, recipe["arguments"]) for word in needed)
        script: str = f'result = {module}::{name}({arguments})\nif (!isVoid(result) && !hasValue(result)) throw "nulls"'
        steps.append(Step(name, script))
    return steps
