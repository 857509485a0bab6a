"""Random expressions over the columns `x`, `k`, `s` and `g`, and twins that differ in one literal or keyword."""

from dataclasses import dataclass, replace

COLUMNS = ("x", "k", "s", "g")


@dataclass(frozen=True)
class Literal:
    """`others` are the values that a twin may have. They often print like `text`, or begin like it."""

    text: str
    others: tuple = ()


@dataclass(frozen=True)
class Call:
    """An operator, if `name` is no word. `keyword` names the last argument. `kind` is row, running or aggregate."""

    name: str
    arguments: tuple
    kind: str = "row"
    keyword: str = ""

    @property
    def is_operator(self):
        return not self.name[0].isalpha()


def nodes(term, path=()):
    yield path, term
    if isinstance(term, Call):
        for index, argument in enumerate(term.arguments):
            yield from nodes(argument, (*path, index))


def replaced(term, path, new):
    if not path:
        return new
    arguments = list(term.arguments)
    arguments[path[0]] = replaced(arguments[path[0]], path[1:], new)
    return replace(term, arguments=tuple(arguments))


def literals(term):
    return [(path, node) for path, node in nodes(term) if isinstance(node, Literal)]


def has_kind(term, kind):
    return any(isinstance(node, Call) and node.kind == kind for _, node in nodes(term))


def calls(term, name):
    return any(isinstance(node, Call) and node.name == name for _, node in nodes(term))


def text(term):
    if not isinstance(term, Call):
        return term if isinstance(term, str) else term.text
    arguments = [text(argument) for argument in term.arguments]
    if term.is_operator:
        return f"({arguments[0]} {term.name} {arguments[1]})"
    if term.name == "case":
        return "(case when {} then {} else {} end)".format(*arguments)
    if term.keyword:
        arguments[-1] = f"{term.keyword}={arguments[-1]}"
    return f"{term.name}({', '.join(arguments)})"


def twins(term, random):
    """Two terms with other values in one literal, or with another keyword."""
    changes = [(path, [Literal(other) for other in node.others]) for path, node in literals(term)]
    for path, node in nodes(term):
        if isinstance(node, Call) and node.name == "adjusted":
            changes += [(path, [replace(node, keyword="bias" if node.keyword == "gain" else "gain")])] * 2
    path, others = random.choice(changes)
    return [replaced(term, path, other) for other in (others[0], others[-1])]


class Terms:
    """`is_series` keeps to the functions and literals that TDengine's SQL has too."""

    def __init__(self, random, is_series=False):
        self.random, self.is_series = random, is_series

    def literal(self, *texts):
        first, *others = self.random.sample(texts, len(texts))
        return Literal(first, tuple(others))

    def number(self):
        return self.literal(*self.random.choice([("2", "2.0", "3"), ("1.5", "2.5", "9"), ("0.1", "0.1000001", "4")]))

    def condition(self):
        choices = [
            lambda: Call(self.random.choice("<>"), (self.random.choice("xk"), self.number())),
            lambda: Call("!=", ("s", self.literal('"aa"', '"AA"', '"bb"'))),
        ]
        if not self.is_series:
            choices.append(lambda: Call("in", ("k", self.literal("(0..10)", "(0..12)", "(0..13)"))))
        return self.random.choice(choices)()

    def row(self, depth=2):
        """A number for each row. It has at least one literal."""
        inner = self.row(depth - 1) if depth > 1 and self.random.random() < 0.5 else self.random.choice("xk")
        choices = [
            lambda: Call(self.random.choice("+-*/"), (inner, self.number())),
            lambda: Call("abs", (Call("-", (inner, self.number())),)),
            lambda: Call("adjusted", (inner, self.number()), keyword=self.random.choice(["gain", "bias"])),
        ]
        if self.is_series:
            choices.append(lambda: Call("case", (self.condition(), inner, self.number())))
        else:
            choices.append(lambda: Call("iif", (self.condition(), inner, self.number())))
            choices.append(lambda: Call("nullFill", (inner, self.number())))
        return self.random.choice(choices)()

    def aggregate(self):
        choices = [lambda: Call(self.random.choice(["sum", "max", "min", "avg", "last"]), (self.row(),), "aggregate")]
        choices *= 2
        if not self.is_series:
            choices.append(lambda: Call("percentile", ("x", self.literal("25", "75", "62.5")), "aggregate"))
            choices.append(lambda: Call("wsum", ("x", self.row()), "aggregate"))
        return self.random.choice(choices)()

    def group(self):
        """A number for each group."""
        choices = [
            *[self.aggregate] * 4,
            lambda: Call(self.random.choice("+-*/"), (self.aggregate(), self.aggregate())),
            lambda: Call("*", (self.aggregate(), self.number())),
            lambda: Call("abs", (Call("-", (self.aggregate(), self.number())),)),
        ]
        if not self.is_series:
            choices.append(lambda: Call("round", (self.aggregate(), self.literal("1", "2"))))
            choices.append(lambda: Call("iif", (self.test(self.aggregate()), self.aggregate(), self.number())))
        return self.random.choice(choices)()

    def running(self):
        """A number for each row, which depends on the earlier rows."""
        window = self.literal("2", "3", "4")
        choices = [
            lambda: Call(self.random.choice(["mavg", "msum", "mmax", "move"]), (self.row(1), window), "running"),
            lambda: Call("mavg", ("x", window), "running"),
            lambda: Call(self.random.choice(["cumsum", "cummax", "deltas", "ffill"]), (self.row(),), "running"),
        ]
        term = self.random.choice(choices)()
        return term if self.random.random() < 0.6 else Call(self.random.choice("+-*"), (term, self.row(1)))

    def along(self):
        """A number for each row of a group."""
        return self.random.choice([self.running, self.running, lambda: Call("-", (self.row(1), self.group()))])()

    def formula(self):
        return Call("adjusted", (Call("*", ("x", self.number())), "k"), keyword="bias")

    def rule(self):
        return self.test(self.row())

    def alarm(self):
        return self.test(self.aggregate())

    def test(self, term):
        return Call(self.random.choice("<>"), (term, self.literal("3", "8", "20.5")))
