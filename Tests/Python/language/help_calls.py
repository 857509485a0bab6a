"""The call of each built-in in the sample of its help, taken apart at its arguments."""

import re
from dataclasses import dataclass
from pathlib import Path

TOPICS = Path(__file__).parents[3] / "Sources/Libraries/CWeir/Topics"
TOKEN = re.compile(r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|.""", re.DOTALL)


@dataclass
class HelpCall:
    name: str
    parameters: list[str]
    before: str
    arguments: list[str]
    after: str

    def script(self, arguments):
        return self.before + ", ".join(arguments) + self.after

    def replacing(self, change, places):
        """The sample in which `change(text)` stands for the arguments at `places`. Their keywords stay."""
        parts = [re.fullmatch(r"(?s)(\w+=(?!=))?(.*)", argument).groups("") for argument in self.arguments]
        return self.script([key + (change(text) if at in places else text) for at, (key, text) in enumerate(parts)])


def split_arguments(text):
    """The arguments at the start of a text, and the rest from the closing parenthesis on."""
    arguments, depth = [""], 0
    for token in TOKEN.finditer(text):
        if token[0] == ")" and depth == 0:
            return [each.strip() for each in arguments if arguments != [""]], text[token.start() :]
        depth += (token[0] in "([{") - (token[0] in ")]}")
        if token[0] == "," and depth == 0:
            arguments.append("")
        else:
            arguments[-1] += token[0]
    raise ValueError(f"no closing parenthesis in {text}")


def help_calls():
    """A function whose sample does not call it by name gets a call without arguments."""
    for topic in sorted(set(TOPICS.glob("*.txt")) - {TOPICS / "series-queries.txt"}):
        for name, signature, text in re.findall(r"(?ms)^== ([\w:!]+)\(([^\n]*)\)$(.*?)(?=^== |\Z)", topic.read_text()):
            parameters = [
                re.search(r"\w+", each.replace("mutable ", ""))[0] for each in split_arguments(signature + ")")[0]
            ]
            sample = re.search(r"(?ms)^sample:\n(.*?)(^  //>|^\S|\Z)", text)
            sample = sample or re.search(r"(?ms)^example:\n(.*?)(^  //>|^\S|\Z)", text)
            script = sample[1].replace('"/tmp/', '"') if sample else ""
            starts = [call.end() for call in re.finditer(rf"(?<![\w]){re.escape(name)}\(", script)]
            if starts:
                yield HelpCall(name, parameters, script[: starts[-1]], *split_arguments(script[starts[-1] :]))
            else:
                yield HelpCall(name, parameters, name + "(", [], ")")
