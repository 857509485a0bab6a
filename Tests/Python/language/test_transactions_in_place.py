"""Transactions write to spare copies of the columns of large tables. The model gets plain statements."""

import random

import pytest

from damaged_home import succeed

ROWS = 'table(1..9000 as id, 0.5 * (1..9000) as x, symbol("s" + (1..9000) % 7) as s, "n" + (1..9000) as note)'
TABLES = {
    "regular": "rows()",
    "keyed": "keyedTable(`id, rows())",
    "mvcc": "mvccTable(1:0, `id`x`s`note, [INT, DOUBLE, SYMBOL, STRING]).append!(rows())",
}


def statement(chance, kind, number):
    key = chance.randrange(1, 9000)
    new = 10000 + number
    changes = [
        f"update # set x = x + {number} where id = {key}",
        f"update # set x = -x, s = `t{number} where id between {key}:{key + 20}",
        f"update # set note = `m{number} where id in {key} {new - 1}",
        f"insert into # values ({key if kind == 'keyed' else new}, {number}.5, `u, `v{number})",
        f"n = tableInsert(#, table({new} {key} as id, 1.0 2.0 as x, `a`b as s, `c`d as note))",
    ]
    rare = [f"delete from # where id = {key}", "update # set x = x + 1"]
    return chance.choice(rare if chance.random() < 0.05 else changes)


@pytest.mark.parametrize("kind", TABLES)
@pytest.mark.parametrize("seed", range(2))
def test_transactions_equal_plain_statements_and_leave_earlier_results_alone(kind, seed):
    chance = random.Random(seed)
    script = f"""def rows() {{ return {ROWS} }}
        def same(a, b) {{ return all(each(eqObj, a.values(), b.values())) }}
        share({TABLES[kind]}, `t); go
        model = {TABLES[kind]}; held = select * from t; heldModel = select * from model\n"""
    for number in range(0, 240, 4):
        body = "; ".join(statement(chance, kind, number + part) for part in range(chance.randint(1, 3)))
        way = chance.choice(["commit"] * 6 + ["rollback", "plain"])
        form = {"commit": "transaction {{ {} }}", "plain": "{}"}.get(
            way, 'try {{ transaction {{ {}; throw "no" }} }} catch (e) {{}}'
        )
        script += form.format(body.replace("#", "t")) + "\n" + body.replace("#", "model") * (way != "rollback") + "\n"
        if chance.random() < 0.15:
            script += "assert same(held, heldModel); held = select * from t; heldModel = select * from model\n"
    script += "assert same(held, heldModel); same(select * from t, select * from model)"
    assert succeed("-c", script) == "true\n"
