"""The ways to write one statement, and the text around it. None of them may change its meaning."""

import random
import re
from dataclasses import dataclass
from itertools import pairwise

from meaning.statements import COLUMNS, VARIABLES, Statement

# The share of the variants that take each liberty. Without any, a variant is written as the manual would write it.
# A liberty that can hide the fault of another has a small share: a variable `size` settles what `size -1` means.
LIBERTIES = {
    "blanks at brackets": 0.5,
    "blanks at commas": 0.5,
    "blanks at signs": 0.5,
    "blank only before a minus": 0.7,
    "two minuses": 0.5,
    "line breaks": 0.5,
    "letter case": 0.5,
    "redundant brackets": 0.4,
    "redundant words": 0.4,
    "bare columns": 0.7,
    "aliases": 0.5,
    "columns like built-ins": 0.7,
    "variables like built-ins": 0.5,
    "tables like built-ins": 0.5,
    "shared tables": 0.5,
    "tables from the same text": 0.3,
    "use": 0.6,
    "bare tables": 0.8,
    "strings": 0.7,
    "comments": 0.5,
    "variables like columns": 0.4,
    "variables like tables": 0.3,
}
BUILT_INS = ("size", "count", "sum", "max", "min", "abs", "first", "last", "rank", "mode", "type", "prev", "log", "std")
PLAIN_NAMES = {"a": "pumps", "b": "bins", "c": "picked"}
ALIASES = {"a": "p", "b": "q"}
CLAUSE_WORDS = {"from", "where", "group", "having", "order", "on", "and", "or"}
SIGNS = {"+", "-", "*", "/", "=", "==", "<", ">", "<=", ">=", "!=", "<>"}
NUMBER = re.compile(r"\d|\$[xy]|\^?[abc]\.(?!ts|label)\w+")
COLUMN = re.compile(r"(\^?)([abc]?)\.(\w+)")


@dataclass(frozen=True)
class Token:
    text: str
    role: str  # word, function, column, name, constant, sign, prefix, or the bracket or comma itself


MINUS = Token("-", "sign")


def is_column_and_function(tokens: list[Token], end: int) -> bool:
    """Whether the operand that ends at an index is only a column with the name of a function, in brackets or not."""
    index = end
    while tokens[index].role == ")":
        index -= 1
    start = index - (end - index)
    is_alone = all(token.role == "(" for token in tokens[start:index]) and tokens[start - 1].role != "function"
    return is_alone and tokens[index].role == "column" and tokens[index].text.lower() in BUILT_INS


class Spelling:
    """One way to write a statement.

    Each liberty has its own random numbers, so the others stay much the same when a failure is reduced.
    `is_sql_text` says that the text goes to TDengine's ports or into a .sql file.
    """

    def __init__(self, statement: Statement, seed: str, liberties: frozenset[str], database: str, is_sql_text: bool):
        self.statement, self.liberties, self.database, self.is_sql_text = statement, liberties, database, is_sql_text
        self.seed = seed
        self.chances = {liberty: random.Random(f"{seed} {liberty}") for liberty in liberties}
        self.may_be_ambiguous = False
        self.has_vectors = not statement.is_series and not (is_sql_text and statement.kind == "expression")
        self.is_query = statement.kind != "expression" or statement.is_series
        self.names = self.choose_names(random.Random(seed))
        self.hidden_columns = [
            name for name in COLUMNS["a"] + COLUMNS["b"] if self.takes("variables like columns", 0.9)
        ]
        self.share_of_bare_columns = 1 if self.takes("bare columns", 0.5) else 0.5
        self.aliases = {table: alias for table, alias in ALIASES.items() if self.takes_alias(table)}
        self.text = self.join(self.tokens())

    def takes(self, liberty: str, probability: float = 0.6) -> bool:
        return liberty in self.liberties and self.chances[liberty].random() < probability

    def pick(self, liberty: str, plain: str, *others: str) -> str:
        return self.chances[liberty].choice([plain, *others]) if liberty in self.liberties else plain

    def takes_alias(self, table: str) -> bool:
        return f"#{table}" not in self.statement.template and self.takes("aliases")

    def choose_names(self, chance: random.Random) -> dict[str, str]:
        built_ins = iter(chance.sample(BUILT_INS, len(BUILT_INS)))
        names = {"ts": "ts"}
        groups = {"columns": COLUMNS["a"] + COLUMNS["b"], "variables": VARIABLES, "tables": PLAIN_NAMES}
        for group, members in groups.items():
            for name in members:
                built_in = next(built_ins)
                names[name] = built_in if self.takes(f"{group} like built-ins", 0.8) else PLAIN_NAMES.get(name, name)
        return names

    def table(self, table: str) -> str:
        is_qualified = self.statement.is_series and not {"use", "bare tables"} <= self.liberties
        return f"{self.database}.{self.names[table]}" if is_qualified else self.names[table]

    @property
    def variables(self) -> dict[str, str]:
        """The variables that the statement reads, with their values as text."""
        used = [name for name in VARIABLES if f"${name}" in self.statement.template and not self.is_sql_text]
        return {self.names[name]: repr(VARIABLES[name]) for name in used}

    @property
    def unrelated_variables(self) -> dict[str, str]:
        """Variables in the scope of the statement that it must not read."""
        names = [self.names[column] for column in self.hidden_columns]
        if self.table("a") != self.names["a"] and "variables like tables" in self.liberties:
            names.append(self.names["a"])
        return {name: "3" for name in names}

    def unrelated_lines(self) -> list[str]:
        """Statements and comments that have the names of the statement."""
        table, column = self.names["a"], self.names["qty"]
        lines = []
        if "strings" in self.liberties:
            forms = [f'title = "{table}"', f"title = `{table}`{column}", f'print("delete from {table} -- it\'s")']
            lines.append(self.pick("strings", f'print("{table}")', *forms))
        if "comments" in self.liberties:
            forms = [f"/* use {self.database}; it's {table} */", f"// {table} = {column} -1"]
            lines.append(self.pick("comments", f"// select {column} from {table}", *forms))
        return lines

    def unrelated_function(self) -> list[str]:
        table, name = self.names["a"], f"other_{self.database}"
        if "variables like tables" not in self.liberties:
            return []
        return [self.pick("variables like tables", f"def {name}({table}) {{}}", f"def {name}() {{ {table} = 1 }}")]

    def any_case(self, word: str) -> str:
        return self.pick("letter case", word, word.upper(), word.title()) if self.is_query else word

    def tokens(self) -> list[Token]:
        tokens, closers = [], []
        for piece in self.statement.template.split():
            if piece == "{":
                closers.append([Token(")", ")")] if self.takes("redundant brackets", 0.25) else [])
                tokens += [Token("(", "(")] * len(closers[-1])
            elif piece == "[":
                is_square = self.has_vectors and (not self.is_query or self.takes("redundant words"))
                closers.append([Token("]" if is_square else ")", ")")])
                tokens.append(Token("[" if is_square else "(", "("))
            elif piece in "}]":
                tokens += closers.pop()
            else:
                tokens += self.unary_plus(piece, tokens) + self.spell(piece)
        # `all` is also a function, so before a bracket or a sign it is a call.
        calls = [left.text.lower() == "all" and right.role in ("(", "prefix") for left, right in pairwise(tokens)]
        return [token for token, is_call in zip(tokens, [*calls, False], strict=True) if not is_call]

    def unary_plus(self, piece: str, before: list[Token]) -> list[Token]:
        if not before or not NUMBER.fullmatch(piece):
            return []
        begins_operand = before[-1].role in ("sign", "(") or before[-1].text.lower() in ("where", "then")
        return [Token("+", "prefix")] if begins_operand and self.takes("redundant words", 0.03) else []

    def spell(self, piece: str) -> list[Token]:
        mark, rest = piece[0], piece[1:]
        if column := COLUMN.fullmatch(piece):
            return [self.column(*column.groups())]
        if mark in "@#":
            name = self.any_case(self.table(rest)) if self.statement.is_series else self.table(rest)
            alias = [*self.spell("?as"), Token(self.aliases[rest], "name")] if rest in self.aliases else []
            return [Token(name, "name"), *alias]
        if mark == "%":
            return [Token(self.names[rest], "name")]
        if mark == "$":
            return [Token(repr(VARIABLES[rest]), "constant") if self.is_sql_text else Token(self.names[rest], "name")]
        if mark == ":":
            return ([] if self.takes("aliases", 0.4) else self.spell("as")) + [Token(rest, "name")]
        if mark == "?":
            return self.spell(rest) if self.takes("redundant words", 0.15 if rest == "all" else 0.6) else []
        if piece in ("(", ")", ","):
            return [Token(piece, piece)]
        if piece.endswith("("):
            return [Token(self.any_case(piece[:-1]), "function"), Token("(", "(")]
        if piece == "~":
            return [Token("-", "prefix")]
        if piece in SIGNS:
            return [Token("==" if piece == "=" and not self.is_query else piece, "sign")]
        return [Token(self.any_case(piece), "word") if piece.isalpha() else Token(piece, "constant")]

    def column(self, outer_mark: str, table: str, column: str) -> Token:
        name = self.any_case(self.names[column])
        is_hidden = outer_mark and column in self.hidden_columns
        is_in_both_tables = column == "ts" and "@b" in self.statement.template
        if (
            not table
            or not is_hidden
            and not is_in_both_tables
            and self.takes("bare columns", self.share_of_bare_columns)
        ):
            return Token(name, "column")
        return Token(f"{self.aliases.get(table, self.names[table])}.{name}", "column")

    def join(self, tokens: list[Token]) -> str:
        """Puts blanks, line breaks and comments between the tokens."""
        gaps, depth = [""], 0
        for left, right in pairwise(tokens):
            depth += (left.role == "(") - (left.role == ")")
            gaps.append(self.line_break(left, right, depth) or self.blank(left, right))
        for index, (left, sign, right) in enumerate(zip(tokens, tokens[1:], tokens[2:], strict=False), 1):
            if left.text == sign.text == "-" and not gaps[index]:
                # With a blank after them, two minuses may open a comment in any query.
                gaps[index + 1] = ""
            elif sign == MINUS and gaps[index] and not gaps[index + 1]:
                may_be_vector = self.has_vectors and left.role == right.role == "constant"
                if may_be_vector or "\n" in gaps[index]:
                    # Two minuses at the start of a line open a comment.
                    if self.statement.changes_table and right.text != "-":
                        self.may_be_ambiguous = True
                    else:
                        gaps[index + 1] = " "
                elif self.has_vectors and is_column_and_function(tokens, index - 1):
                    self.may_be_ambiguous = True
        return "".join(gap + token.text for gap, token in zip(gaps, tokens, strict=True))

    def line_break(self, left: Token, right: Token, depth: int) -> str:
        begins_clause = self.is_query and right.role == "word" and right.text.lower() in CLAUSE_WORDS
        is_allowed = depth > 0 or begins_clause or left.role in (",", "sign") or self.is_query and right.role == "sign"
        if not is_allowed or left.text == ">" or not self.takes("line breaks", 0.5 if begins_clause else 0.1):
            return ""
        table = self.names["a"]
        comments = [f" // it's {table}", f" /* {table} -1 */"]
        comments += [f" -- it's {table}", " -- 2024-03-15"] * self.has_dashes(left)
        return self.pick("comments", "", *comments) + "\n  "

    def has_dashes(self, left: Token) -> bool:
        """Whether `--` opens a comment after a token. The lexer must know by then that it reads SQL."""
        if self.statement.changes_table:
            return left.text.lower() != "delete"
        return self.statement.is_series and not self.statement.template.startswith("with")

    def blank(self, left: Token, right: Token) -> str:
        if left.text == right.text == "-":
            return self.blank_between_minuses()
        if left.role == "sign" and right.role == "prefix":
            return " "
        if left.role == "(" or right.role == ")":
            return self.pick("blanks at brackets", "", "", " ")
        if right.role == ",":
            return self.pick("blanks at commas", "", "", " ")
        if left.role == ",":
            return self.pick("blanks at commas", " ", "", "  ")
        if left.role == "prefix":
            return self.pick("blanks at signs", "", "", " ")
        if MINUS in (left, right) and "blank only before a minus" in self.liberties:
            return "" if left == MINUS else " "
        if left.role == "sign":
            return self.pick("blanks at signs", " ", "")
        if right.role == "sign":
            return self.pick("blanks at signs", " ", "")
        if left.role == "function":
            return self.pick("blanks at brackets", "", " ")
        if (left.role, right.role) in (("word", "("), (")", "word")):
            return self.pick("blanks at brackets", " ", " ", "")
        return " "

    def blank_between_minuses(self) -> str:
        if self.statement.is_series or self.is_sql_text or not self.takes("two minuses"):
            return " "
        self.may_be_ambiguous = True
        return ""
