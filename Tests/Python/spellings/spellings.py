"""The ways in which a program may spell the items of a query, or the metrics of an engine."""

import re
from dataclasses import dataclass, field

from spellings.terms import COLUMNS, Call, Literal, calls, has_kind, literals, nodes, replaced, text


@dataclass
class Spelled:
    """Each item is either an expression (`texts`) or a script that gives metacode (`codes`).

    With `parameters`, a function of these values has to run the query.
    """

    definitions: list = field(default_factory=list)
    texts: list | None = None
    codes: list | None = None
    parameters: dict = field(default_factory=dict)
    keeps_types: bool = True


def with_names(term, names):
    """The term with a name for each literal, and the values of these names."""
    values = {}
    for (path, literal), name in zip(literals(term), names, strict=False):
        term = replaced(term, path, name)
        values[name] = literal.text
    return term, values


def named(terms, prefix):
    """Equal values have one name. The names of different values differ only in the case of a letter."""
    spelled, values = [], {}
    for term in terms:
        names = []
        for index, (_, literal) in enumerate(literals(term)):
            cases = [f"{prefix}n{index}", f"{prefix}N{index}", f"{prefix.upper()}n{index}"]
            names.append(next(name for name in cases if values.setdefault(name, literal.text) == literal.text))
        term, own = with_names(term, names)
        values |= own
        spelled.append(text(term))
    return spelled, values


def as_literals(terms, _random, _suffix):
    return Spelled(texts=[text(term) for term in terms])


def in_any_case(terms, random, _suffix):
    """TDengine ignores the case of its columns, functions and keywords."""
    words = re.compile(r"\b(x|k|s|abs|sum|max|min|avg|last|case|when|then|else|end)\b")
    return Spelled(texts=[words.sub(lambda word: random.choice([word[0], word[0].upper()]), text(t)) for t in terms])


def as_variables(terms, _random, _suffix):
    texts, values = named(terms, "v")
    return Spelled([f"{name} = {value}" for name, value in values.items()], texts)


def as_parameters(terms, _random, _suffix):
    texts, values = named(terms, "p")
    return Spelled(texts=texts, parameters=values)


def as_captured(terms, _random, suffix):
    """A function makes each item. All use the same names, and the session has variables of these names too."""
    spelled = Spelled(codes=[])
    for index, term in enumerate(terms):
        term, values = with_names(term, (f"c{number}" for number in range(99)))
        spelled.definitions += [f"{name} = -77" for name in values]
        spelled.definitions.append(f"def make{suffix}_{index}({', '.join(values)}): <{text(term)} as r{index}>")
        spelled.codes.append(f"make{suffix}_{index}({', '.join(values.values())})")
    return spelled


def as_captured_beside_variables(terms, random, suffix):
    """One item has captured its values, and the other takes its own from the session, under the same names."""
    spelled = as_captured(terms, random, suffix)
    index = random.randrange(len(terms))
    term, values = with_names(terms[index], (f"c{number}" for number in range(99)))
    spelled.definitions += [f"{name} = {value}" for name, value in values.items()]
    spelled.codes[index] = f"<{text(term)} as r{index}>"
    return spelled


def built(term):
    if isinstance(term, Literal):
        return term.text
    if isinstance(term, str):
        return f'sqlCol("{term}")'
    arguments = [built(argument) for argument in term.arguments]
    if term.is_operator:
        return f"binaryExpr({arguments[0]}, {arguments[1]}, {term.name})"
    if term.keyword == "bias":
        arguments.insert(1, "1")
    return f"makeCall({term.name}, {', '.join(arguments)})"


def as_calls(terms, _random, _suffix):
    return Spelled(codes=[f'sqlColAlias({built(term)}, "r{index}")' for index, term in enumerate(terms)])


def as_functions(terms, random, suffix, kinds=("row", "running", "aggregate"), without=(), has_locals=False):
    """A script function computes a part of each item, with the columns and the literals as its arguments."""
    spelled = Spelled(texts=[])
    for index, term in enumerate(terms):
        parts = [(path, node) for path, node in nodes(term) if isinstance(node, Call)]
        parts = [(path, node) for path, node in parts if not any(calls(node, name) for name in without)]
        allowed = [(path, node) for path, node in parts if all(k in kinds for k in kinds_of(node))]
        if allowed:
            path, part = random.choice(allowed)
            body, values = with_names(part, (f"a{number}" for number in range(99)))
            columns = [column for column in COLUMNS if any(node == column for _, node in nodes(part))]
            word = "defg" if is_of_group(part) else "@state\ndef" if has_kind(part, "running") else "def"
            name = f"part{suffix}_{index}"
            statements = with_locals(body) if has_locals else f"return {text(body)}"
            spelled.definitions.append(f"{word} {name}({', '.join([*columns, *values])}) {{ {statements} }}")
            term = replaced(term, path, Call(name, (*columns, *map(Literal, values.values()))))
        spelled.texts.append(text(term))
    return spelled


def with_locals(body):
    """Each inner call is assigned to a variable. A branch that no call takes returns another type."""
    lines = []
    while inner := [(path, node) for path, node in nodes(body) if path and isinstance(node, Call)]:
        path, node = inner[-1]
        body = replaced(body, path, f"local{len(lines)}")
        lines.append(f"local{len(lines)} = {text(node)}")
    return "; ".join([*lines, f'if (1 > 2) {{ return "never" }} else {{ return {text(body)} }}'])


def as_statements(terms, random, suffix):
    return as_functions(terms, random, suffix, has_locals=True)


def kinds_of(term):
    return {node.kind for _, node in nodes(term) if isinstance(node, Call)}


def is_of_group(term):
    """Whether the term reads columns only through aggregates."""
    if not isinstance(term, Call):
        return isinstance(term, Literal)
    return term.kind == "aggregate" or all(map(is_of_group, term.arguments))


def as_row_functions(terms, random, suffix):
    return as_functions(terms, random, suffix, kinds=("row",))


def as_series_functions(terms, random, suffix):
    """The body of a function divides and compares as scripts do, and its integers stay integers."""
    spelled = as_functions(terms, random, suffix, kinds=("row",), without=("/", "case", "<", ">", "!="))
    spelled.keeps_types = False
    return spelled


OF_SCRIPTS = [as_literals, as_variables, as_parameters, as_captured, as_captured_beside_variables, as_calls]
