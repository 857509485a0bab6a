"""Transactions and MVCC tables change the rows of large tables in place. The model gets plain statements."""

import random
import shutil
from pathlib import Path

import pytest

from damaged_home import succeed

ROWS = 'table(1..9000 as id, 0.5 * (1..9000) as x, symbol("s" + (1..9000) % 7) as s, "n" + (1..9000) as note)'
DEFINITIONS = f"""def rows() {{ return {ROWS} }}
    def same(a, b) {{ return all(each(eqObj, a.values(), b.values())) }}\n"""
TABLES = {
    "regular": "rows()",
    "keyed": "keyedTable(`id, rows())",
    "mvcc": "mvccTable(1:0, `id`x`s`note, [INT, DOUBLE, SYMBOL, STRING]).append!(rows())",
    "disk": 'mvccTable(rows(), "db", `t)',
}
# These run in another session, while the transaction is open.
READERS = """def whole() { return select * from t }
    def one(key) { return select x, s, note from t where id = key }
    def count() { return size(t) }
    def other(read) { return getJobReturn(submitJob("read", "", read), true) }\n"""
REOPENED = 'same(select * from loadMvccTable("db", `t), select * from loadMvccTable("db", `model))'


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def statement(chance, kind, number, key):
    new = 10000 + number
    changes = [
        f"update # set x = x + {number} where id = {key}",
        f"update # set x = -x, s = `t{number} where id between {key}:{key + 20}",
        f"update # set note = `m{number} where id in {key} {new - 1}",
        f"insert into # values ({key if kind == 'keyed' else new}, {number}.5, `u, `v{number})",
        f"n = tableInsert(#, table({new} {key} as id, 1.0 2.0 as x, `a`b as s, `c`d as note))",
        f"delete from # where id = {key}",
        f"delete from # where id in {key + 1} {new - 1} {chance.randrange(9000)}",
    ]
    rare = [f"delete from # where id % 7 = {number % 7}", "update # set x = x + 1"]
    rare += ["update # set x = x + 1 where id % 9 = 0", "n = exec sum(x) from #"]
    return chance.choice(rare if chance.random() < 0.08 else changes)


def reader(chance, key):
    return chance.choice(
        [
            "assert same(other(whole), model)",
            "assert other(count) == size(model)",
            *[f"assert same(other(one{{{key}}}), select x, s, note from model where id = {key})"] * 3,
        ]
    )


def failing(body):
    return f'try {{ transaction {{ {body}; throw "no" }} }} catch (e) {{ assert e[1] == "no" }}'


def step(chance, kind, number):
    """Returns the statements of one transaction on `t`, and then those of the model."""
    parts, kept = [], []
    keys = [chance.choice([40, 41, 4000, chance.randrange(1, 9000)]) for _ in range(2)]
    for part in range(chance.randint(1, 5)):
        change = statement(chance, kind, number + part, chance.choice(keys))
        form = chance.choice(["{}"] * 10 + ["transaction {{ {} }}", None])
        parts.append(form.format(change) if form else failing(change))
        kept += [change] * bool(form)
        parts += [reader(chance, chance.choice(keys))] * (chance.random() < 0.3)
    way = chance.choice(["commit"] * 4 + ["rollback", "plain"])
    body = "\n".join(kept if way == "plain" else parts).replace("#", "t")
    own = {"commit": f"transaction {{ {body} }}", "plain": body, "rollback": failing(body)}[way]
    return own + "\n" + "\n".join(kept).replace("#", "model") * (way != "rollback") + "\n"


@pytest.mark.parametrize("kind", TABLES)
@pytest.mark.parametrize("seed", range(2))
def test_transactions_equal_plain_statements_and_others_read_the_committed_rows(kind, seed):
    chance = random.Random(seed)
    script = f"""{DEFINITIONS} share({TABLES[kind]}, `t); go
        {READERS} model = {TABLES["keyed" if kind == "keyed" else "regular"]}
        held = select * from t; heldModel = select * from model\n"""
    for number in range(0, 360, 6):
        script += step(chance, kind, number)
        if chance.random() < 0.15:
            script += "assert same(held, heldModel); held = select * from t; heldModel = select * from model\n"
    script += 'n = mvccTable((select * from model), "db", `model)\n' * (kind == "disk")
    script += "assert same(held, heldModel); same(select * from t, select * from model)"
    assert succeed("-c", script) == "true\n"
    assert kind != "disk" or succeed("-c", DEFINITIONS + REOPENED) == "true\n"


@pytest.mark.parametrize("form", ["{}", "transaction {{ {} }}"])
def test_small_changes_of_an_mvcc_table_go_to_its_log(form):
    succeed("-c", f"{DEFINITIONS} t = {TABLES['disk']}")
    files = {path.name for path in Path("db/t").iterdir()}
    changes = """delete from t where id % 250 = k; insert into t values (9001 + k, 1.0, `a, `b)
        update t set x = 0, note = `c where id in [100 + k, 9000 + k]"""
    loop = f"for (k in 0:30) {{ {form.format(changes)} }}"
    succeed("-c", f't = loadMvccTable("db", `t); {loop}')
    assert files <= {path.name for path in Path("db/t").iterdir()}
    model = f'{DEFINITIONS} t = rows(); {loop}; n = mvccTable((select * from t), "db", `model); '
    assert succeed("-c", model + REOPENED) == "true\n"


def test_the_sample_with_deleted_rows_in_its_log_opens():
    shutil.unpack_archive(Path(__file__).parents[2] / "StoredFormats/deleting-log/home.tar.gz", "db")
    script = 'select count(*) as n, sum(id) as ids, sum(v) as v from loadMvccTable("db", `t)'
    assert succeed("-c", f"r = {script}; print(r.n <- r.ids <- r.v)") == "[98,5125,-102]\n"
