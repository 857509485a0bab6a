"""Random script functions of two parameters, with local variables, branches, filters and errors."""

# The columns that become arguments, with their weights.
COLUMNS = {"d": 12, "k": 10, "l": 2, "f": 2, "n": 2, "m": 2, "b": 1, "s": 1, "day": 1}
LITERALS = ["0", "1", "2", "-3", "5l", "0.1", "2.5", "1.5f", "int()", "double()"]
OPERATORS = ["+", "-", "*", "/", "\\", "%"]
COMPARISONS = ["<", "<=", ">", "==", "!="]
UNARY = ["abs", "sqrt", "log", "floor", "round", "signum", "int", "double", "neg", "halved", "isNull"]
BINARY = ["min", "max", "pow", "nullFill", "ifNull", "coalesce", "halved"]
AGGREGATES = ["sum", "avg", "std", "min", "max", "first", "last", "count", "size", "med", "sum2", "imax", "skew"]
OF_PAIRS = ["wavg", "corr", "beta", "atImax"]
ALONG_ROWS = ["deltas({})", "ratios({})", "cumsum({})", "prev({})", "mavg({}, 3)", "rank({})", "ffill({})", "sort({})"]


class Bodies:
    def __init__(self, chance, takes_vectors):
        self.chance = chance
        self.scalars = [] if takes_vectors else ["x", "y"]
        self.vectors = ["x", "y"] if takes_vectors else []

    def rowwise(self, operand, depth):
        pick = self.chance.choice
        first, second = operand(depth - 1), pick([operand, self.scalar])(depth - 1)
        test = f"{first} {pick(COMPARISONS)} {pick(LITERALS)}"
        return pick(
            [
                f"({first} {pick(OPERATORS)} {second})",
                f"({second} {pick(OPERATORS)} {first})",
                f"{pick(UNARY)}({first})",
                f"{pick(BINARY)}({first}, {second})",
                pick([f"iif({test}, {second}, {operand(0)})", f"({test} ? {second} : {operand(0)})"]),
            ]
        )

    def vector(self, depth):
        if depth <= 0:
            return self.chance.choice(self.vectors)
        if self.chance.random() < 0.3:
            return self.chance.choice(ALONG_ROWS).format(self.vector(depth - 1))
        return self.rowwise(self.vector, depth)

    def scalar(self, depth):
        pick = self.chance.choice
        if self.vectors and self.chance.random() < 0.6:
            values = self.vector(depth - 1)
            part = pick(["", "", f"[{self.vector(0)} > {pick(LITERALS)}]", "[x > avg(x)]", "[1:]", "[0:2]"])
            others = [f"{pick(OF_PAIRS)}({values}{part}, y{part})", f"{values}[{pick(['0', '2', 'size(x) - 1'])}]"]
            return pick([f"{pick(AGGREGATES)}({values}{part})"] * 4 + others)
        if depth <= 0:
            return pick([*self.scalars, pick(LITERALS)])
        return self.rowwise(self.scalar, depth)

    def condition(self):
        pick = self.chance.choice
        first, second = (f"{self.scalar(pick([0, 1]))} {pick(COMPARISONS)} {self.scalar(0)}" for _ in range(2))
        return pick([first, first, f"{first} && {second}", f"!({first}) || {second}", self.scalar(0)])

    def statement(self, name, result):
        """A branch that ends the call, or the definition of the variable `name`."""
        pick = self.chance.choice
        if self.chance.random() < 0.4:
            end = pick([f"return {result(1)}"] * 8 + ["return NULL", "throw string(x[0])"])
            return f"if ({self.condition()}) {{ {end} }}"
        is_vector = self.vectors and self.chance.random() < 0.5
        first, second, third = ((self.vector if is_vector else self.scalar)(1) for _ in range(3))
        choice = f"if ({self.condition()}) {{ {name} {pick(['=', '+='])} {second} }}"
        change = pick(["", choice, f"{choice} else if ({self.condition()}) {{ {name} = {third} }}"])
        (self.vectors if is_vector else self.scalars).append(name)
        return f"{name} = {first}\n{change}"

    def definition(self, name, may_give_vector):
        gives_vector = self.vectors and may_give_vector and self.chance.random() < 0.7
        result = self.vector if gives_vector else self.scalar
        word = "defg" if self.vectors and not gives_vector else "def"
        lines = [self.statement(f"v{index}", result) for index in range(self.chance.randrange(4))]
        return "\n".join([f"{word} {name}(x, y) {{", *lines, f"return {result(2)}", "}"])
