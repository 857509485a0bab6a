"""The forms of a condition, and the operands that fill them.

In a form, `{x}` is the tested value, `{y}` a single operand, and `{list}` a list in brackets. A form names the rules
of `grammar/` that it stands for, and gives DuckDB's spelling where that differs.
"""

from typing import NamedTuple


class Form(NamedTuple):
    rules: str
    text: str
    standard: str = ""
    # Whether it reads columns beside `{x}`, so that it is no condition on groups.
    needs_rows: bool = False
    # Whether it is no condition as an item, where an operator on lists of columns gives several columns.
    needs_condition: bool = False
    # Whether only TDengine's SQL has it.
    needs_series: bool = False


class Operand(NamedTuple):
    name: str
    text: str
    standard: str = ""


FORMS = [
    Form("expression operation operand comparison comparisonSign primary name", "{x} > {y}"),
    Form("comparison", "{x} = {y}"),
    Form("comparison", "{x} <> {y}"),
    Form("comparison", "1 < {x} <= {y}", "1 < {x} and {x} <= {y}"),
    Form("parentheses elements", "({x} > {y}) != ({x} > 4)"),
    Form("unary", "not ({x} >= {y})"),
    Form("unary", "-{x} < -1 and {x} < {y}"),
    Form("plus", "{x} > +{y}"),
    Form("orSign", "{x} < 2 or {x} > {y}"),
    Form("andSign", "{x} > 1 and {x} > {y}"),
    Form("additiveSign", "{x} - 1 > {y} + 1"),
    Form("multiplicativeSign", "{x} > {y} * 2"),
    Form("bitOrSign", "({x} | 1) > {y}"),
    Form("bitAndSign", "({x} & 6) > {y}"),
    Form("bitXorSign", "({x} ^ 1) > {y}", "xor({x}, 1) > {y}"),
    Form("shiftSign", "({x} << 1) > {y}"),
    Form("between", "{x} between {y} and 7"),
    Form("between", "{x} not between {y} and 7"),
    Form("pair", "{x} between 2:5 and {x} > {y}", "{x} between 2 and 5 and {x} > {y}"),
    Form("isNull", "{n} is null or {x} = 3"),
    Form("isNull", "{n} is not null and {x} > 3"),
    Form("conditional", "({x} > {y} ? 1 : 0) = 1", "{x} > {y}"),
    Form("case", "case when {x} > {y} then 1 else 0 end = 1"),
    Form("case", "case {x} when {y} then 1 when 5 then 1 else 0 end = 1"),
    Form("case", "{x} > coalesce(case when {x} > 2 then {n} end, 0)"),
    Form("choice", "if({x} > {y}, 1, 0) = 1", needs_series=True),
    Form("cast", "{x} > cast({y} as bigint)"),
    Form("postfix call arguments argument", "{x} > coalesce({n}, 4)"),
    Form("call", "abs({x}) > {y}"),
    Form("prefixCall", "(abs {x}) > {y}", "abs({x}) > {y}"),
    Form("member", "({x}).abs() > {y}", "abs({x}) > {y}"),
    Form("computedMethod lambdaBraces", "abs({x}).{{a -> a + 1}}() > {y}", "{x} + 1 > {y}"),
    Form("infixCall", "{x} gt coalesce({n}, 4)", "{x} > coalesce({n}, 4)"),
    Form("infixCall", "coalesce({x} add {n}, 0) > 6", "coalesce({x} + {n}, 0) > 6"),
    Form("infixLambda", "({x} {{a, b -> a + b}} 1) > {y}", "{x} + 1 > {y}"),
    Form("partial", "add{{1}}({x}) > {y}", "{x} + 1 > {y}"),
    Form("arrowLambda", "call(a -> a + 1, {x}) > {y}", "{x} + 1 > {y}"),
    Form("anonymousFunction", "call(def(a): a + 1, {x}) > {y}", "{x} + 1 > {y}"),
    Form("template", "{x} in each(abs, several) and {x} in abs:E(several)", "{x} in (2, 3, 5)"),
    Form("infixTemplate operatorFunction", "{x} in (1 +:R several)", "{x} in (3, 4, 6)"),
    Form("index", "{x} > several[1] and {x} > {y}", "{x} > 3 and {x} > {y}"),
    Form("atSign", "{x} > several @ 1", "{x} > 3"),
    Form("dictionary dictionaryEntry", '{x} > {{"a": 3}}["a"]', "{x} > 3"),
    Form("metacode macro", "{x} in eval(<exec _$column from u>)", "{x} in (select k from u)"),
    Form("rangeSign", "{x} in 2..4", "{x} between 2 and 4"),
    Form("rangeSign", "{x} > all(2..4)", "{x} > 4"),
    Form("constants constant", "{x} in 2 3 5", "{x} in (2, 3, 5)"),
    Form("vector", "{x} in [{y}, 5]", "{x} in ({y}, 5)"),
    Form("predicate", "{x} in ({y}, 5)"),
    Form("predicate", "{x} not in ({y}, 5)"),
    Form("predicate", "3 not in ({x}, {y})"),
    Form("predicate", "{x} in {list}"),
    Form("predicate", "{x} not in {list}"),
    Form("predicate", "{x} + 0.25 in (3)"),
    Form("predicate", "{x} + 0.25 in (3, 4.25)"),
    Form("predicate", "s like 'a%' or {x} > {y}", needs_rows=True),
    Form("predicate", "'bob' not in (s, other)", needs_rows=True),
    Form("predicate", "({x}, 3) in ((2, 3), (5, 1), (4, {y}))"),
    Form("predicate", "({x}, 3) not in ((2, 3), (5, 1))"),
    Form("predicate", "({x}, g) in ((2, 1))"),
    Form("predicate subquery", "(g, {x}) in (select j, k from u)"),
    Form("predicate", "(g, {x}) not in (select j, max(k) from u group by j)"),
    Form("predicate", "(g, {x}) in (select j, k from u where u.j = t.g)", "{x} in (select k from u where u.j = t.g)"),
    Form("quantified", "{x} = any{list}", "{x} in {list}"),
    Form("quantified", "{x} != all{list}", "{x} not in {list}"),
    Form("quantified", "{x} > all {list}", "{x} > all {query}"),
    Form("quantified", "{x} <= any{list}", "{x} <= any {query}"),
    Form("quantified", "{x} = all{list}", "{x} = all {query}"),
    Form("quantified", "{x} > all([{y}, 2])", "{x} > {y} and {x} > 2"),
    Form("quantified", "{x} < some(select k from u)"),
    Form("exists", "exists(select * from u where u.j = t.g and u.k > 3) and {x} > {y}"),
    Form("exists", "not exists(select 1 from u where k > 99) and {x} > {y}"),
    Form("quotedColumn", '_"v" > {y}', "v > {y}", needs_rows=True),
    Form("columnRange", "rowSum(c1...c2) > coalesce({n}, 4)", "c1 + c2 > coalesce({n}, 4)", needs_rows=True),
    Form("textCall", "trim(leading 'a' from s) = 'nn' or {x} > {y}", needs_rows=True, needs_series=True),
    Form("distinctOperand", "{x} > (select count(distinct j) from u)"),
    Form("filter", "{x} > (select count(k) filter (where k > 2) from u)"),
    Form("over", "{x} in (select sum(k) over (partition by j) from u)"),
    Form("predicate", "(v, w) = (4, {y})", "v = 4 and w = {y}", needs_rows=True, needs_condition=True),
    Form("additiveSign", "ts < day - 3", "ts < date '2024-05-10' - 3", needs_rows=True),
    Form("additiveSign", "ts >= 2024.05.03 + one", "ts >= date '2024-05-03' + 3", needs_rows=True),
]

# The rules that have no form, each with the test that covers it.
RULES_ELSEWHERE = {
    "boundValue": "needs a prepared statement: test_package_parameters.py",
    "placeholder": "exists only in the query of a stream: test_triggers.py",
    "jsonMember": "reads a JSON tag: Tests/Scripts/series",
}

# `{column}` is a column of the row, or an aggregate of the group.
SINGLES = [
    Operand("literal", "3"),
    Operand("variable", "one", "3"),
    Operand("column", "{column}"),
    Operand("no row", "(select k from u where k > 99)"),
    Operand("one row", "(select k from u where k = 3)"),
    Operand("a group", "(select max(k) from u where j = 1 group by j)"),
    Operand("correlated", "(select max(k) from u where u.j = t.g)"),
]

LISTS = [
    Operand("literals", "([2, 3, 5])", "(select unnest([2, 3, 5]))"),
    Operand("variable", "(several)", "(select unnest([2, 3, 5]))"),
    Operand("long variable", "(many)", "(select unnest(range(3, 40, 2)))"),
    Operand("member", "(u.k)", "(select k from u)"),
    Operand("no row", "(select k from u where k > 99)"),
    Operand("one row", "(select k from u where k = 3)"),
    Operand("several rows", "(select k from u)"),
    Operand("groups", "(select sum(k) from u group by j)"),
    Operand("correlated", "(select k from u where u.j = t.g)"),
]
