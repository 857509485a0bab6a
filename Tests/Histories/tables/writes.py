"""Operations that change rows: appends, upserts, updates, deletes, transactions, and statements that must fail."""

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from tables.model import Table
from tables.queries import random_condition, running_sums
from tables.state import State, pick, source
from tables.values import (
    COMPARABLE,
    INTEGERS,
    KEYS,
    STRINGS,
    literal,
    names,
    null,
    random_rows,
    random_value,
    table_literal,
    vector,
)
from tables.verdicts import Exemption, Refusal, Verdict

ROWS_MAX = 40
# Columns are packed in blocks of 4,096 rows, and queries skip blocks from twice as many rows on.
LONG_BATCH = 8300


class Change(NamedTuple):
    text: str
    apply: Callable[[Table], Table]
    verdict: Verdict = None


def takes_rows(table: Table) -> bool:
    return not table.is_sequential


def batch(state: State, table: Table) -> list[tuple]:
    """Returns a few rows. They often share one value, as the rows of one day do."""
    chance = state.chance
    rows = random_rows(chance, table.columns, chance.choice([1, 1, 2, 3, 4, 6] if len(table.rows) < ROWS_MAX else [1]))
    at = chance.randrange(len(table.columns))
    if table.columns[at].role and chance.random() < 0.5:
        rows = [(*row[:at], rows[0][at], *row[at + 1 :]) for row in rows]
    if state.has("null_keys", 0.1) and table.levels:
        at = chance.choice(table.levels)[1]
        rows[-1] = (*rows[-1][:at], null(table.columns[at].type), *rows[-1][at + 1 :])
    return rows


def appending(state: State, name: str, table: Table, is_sql: bool = False) -> Change:
    rows, form = batch(state, table), state.chance.random()
    has_arrays = any(column.type == "INT[]" for column in table.columns)
    if (is_sql or form < 0.2) and not has_arrays:
        columns = zip(table.columns, zip(*rows, strict=True), strict=True)
        text = f"insert into {name} values({', '.join(vector(values, column.type) for column, values in columns)})"
    else:
        text = f"{'tableInsert' if form < 0.6 else 'append!'}({name}, {table_literal(table.columns, rows)})"
    return Change(f"n = {text}" if text[0] == "a" else text, lambda table: with_rows(state, table, rows))


def with_rows(state: State, table: Table, rows: list[tuple]) -> Table:
    return table.appended(table.admitted(rows, state.policy))


def _assignment(state: State, table: Table, column):
    """Returns the text of a new value of the column, and the function that computes it from a row."""
    chance, at = state.chance, table.positions[column.identity]
    others = [other for other in table.columns if other.type == column.type and other != column]
    form = 1 if column.role else chance.random()
    if form < 0.3 and column.type in (*INTEGERS[1:], "DOUBLE"):
        return f"{column.name} + 1", lambda row: None if row[at] is None else row[at] + 1
    if form < 0.3 and column.type in STRINGS:
        return f'{column.name} + "x"', lambda row: row[at] + "x"
    if form < 0.5 and others:
        other = chance.choice(others)
        return other.name, lambda row: row[table.positions[other.identity]]
    value = random_value(chance, column)
    return literal(value, column.type), lambda _: value


def updating(state: State, name: str, table: Table, of_keys: bool = False, is_sql: bool = False) -> Change | None:
    chance = state.chance
    columns = [column for column in table.columns if table.is_key(column) == of_keys and column.type != "INT[]"]
    if not columns:
        return None
    columns = chance.sample(columns, min(len(columns), 1 if of_keys else chance.choice([1, 1, 2])))
    condition, holds = random_condition(chance, table) if chance.random() < 0.85 else ("", lambda _: True)
    values = [_assignment(state, table, column) for column in columns]
    if len(columns) > 1 and (values[0][0] == columns[1].name or values[1][0] == columns[0].name):
        columns, values = columns[:1], values[:1]
    computed = {table.positions[column.identity]: value for column, (_, value) in zip(columns, values, strict=True)}
    form = 1 if is_sql or len(columns) > 1 else chance.random()
    if form < 0.1:
        text = f"n = update!({name}, `{columns[0].name}, <{values[0][0]}>{condition and f', <{condition}>'})"
    elif form < 0.2:
        text = f"sqlUpdate({name}, <{values[0][0]} as {columns[0].name}>{condition and f', , <{condition}>'}).eval()"
    else:
        sets = ", ".join(f"{column.name} = {text}" for column, (text, _) in zip(columns, values, strict=True))
        text = f"update {name} set {sets}{condition and ' where '}{condition}"

    def apply(table: Table) -> Table:
        def changed(row):
            return tuple([computed[at](row) if at in computed else value for at, value in enumerate(row)])

        rows = [changed(row) if holds(row) else row for row in table.rows]
        if of_keys and state.policy != "add" and any(map(table.lacks_value, set(rows) - set(table.rows))):
            raise Refusal("an updated row would have no partition")
        return table.updated(rows)

    if of_keys and table.engine == "TSDB" and table.keeps != "ALL":
        # The manual does not say which row stays when an update makes the sort columns of two rows equal.
        try:
            apply(table)
        except Refusal:
            return None
    return Change(text, apply, Exemption.KEY_COLUMN if of_keys and table.keeps != "ALL" else None)


def deleting(state: State, name: str, table: Table, is_sql: bool = False) -> Change:
    condition, holds = random_condition(state.chance, table)
    form, verdict = 1 if is_sql else state.chance.random(), None
    if form < 0.03:
        return Change(f"delete from {name}", Table.emptied)
    if form < 0.13:
        text = f"sqlDelete({name}, <{condition}>).eval()"
    elif form < 0.23:
        text, verdict = f"n = erase!({name}, <{condition}>)", Exemption.MVCC if table.kind == "mvcc" else None
    else:
        text = f"delete from {name} where {condition}"
    return Change(text, lambda table: table.filtered(lambda row: not holds(row)), verdict)


def _perform(state: State, accepts: Callable[[Table], bool], make: Callable[..., Change | None], **options) -> bool:
    address, table = state.pick_table(accepts)
    change = table and make(state, state.variable(address), table, **options)
    if change:
        state.change(address, *change)
    return bool(change)


def _is_changeable(table: Table) -> bool:
    return not table.is_stream and bool(table.partitions)


def append(state: State, address=None) -> bool:
    address = address or state.pick_table(takes_rows)[0]
    if address is None:
        return False
    before = state.tables[address]
    change = appending(state, state.variable(address), before)
    answer = state.change(address, *change)
    added = len(state.tables[address].rows) - len(before.rows)
    if answer and change.text.startswith("tableInsert") and before.keeps == "ALL" and answer.data != added:
        raise state.mismatch("gives another count", f"expected {added}, got {answer.data}")
    return True


def append_many(state: State) -> bool:
    """Repeats a batch with growing numbers, until its columns are long enough to be packed."""
    address, table = state.pick_table(lambda table: takes_rows(table) and len(table.rows) < LONG_BATCH)
    if table is None:
        return False
    rows, count = random_rows(state.chance, table.columns, 2), LONG_BATCH if state.has("long_columns") else 90
    if count < LONG_BATCH and len(table.rows) > ROWS_MAX:
        return False
    grows = [column.type in INTEGERS and column.identity not in table.partitioning for column in table.columns]
    name, seed = state.variable(address), table_literal(table.columns, rows)
    state.setup.append(f"many = {seed}[(0..{count - 1}) / {count - 10}]")
    for column in (column for column, is_growing in zip(table.columns, grows, strict=True) if is_growing):
        state.setup.append(f"update many set {column.name} = {column.name} + 0..{count - 1}")
    rows = [
        tuple([value + index if grow and value is not None else value for value, grow in zip(row, grows, strict=True)])
        for index, row in enumerate(rows[:1] * (count - 10) + rows[1:] * 10)
    ]
    state.change(address, f"n = append!({name}, many)", lambda table: with_rows(state, table, rows))
    return True


def append_query(state: State) -> bool:
    """Appends rows of a table to itself, or to another one with the same types."""
    address, table = state.pick_table(lambda table: takes_rows(table) and len(table.rows) < ROWS_MAX)
    if table is None:
        return False
    types = [(column.type, column.role) for column in table.columns]
    origin, other = state.pick_table(lambda other: [(column.type, column.role) for column in other.columns] == types)
    condition, holds = random_condition(state.chance, other)
    text = f"n = append!({state.variable(address)}, select * from {source(origin)} where {condition})"
    state.change(address, text, lambda table: with_rows(state, table, list(filter(holds, other.rows))))
    return True


def load_text(state: State) -> bool:
    address, table = state.pick_table(
        lambda table: table.partitioning and takes_rows(table) and all(one.type in COMPARABLE for one in table.columns)
    )
    if table is None:
        return False
    rows = batch(state, table)
    types = ",".join(f'"{column.type}"' for column in table.columns)
    state.setup.append(f'saveText({table_literal(table.columns, rows)}, "rows.csv")')
    text = f'n = loadTextEx(database("{address[0]}"), `{address[1]}, {names(table.named(table.partitioning))}, '
    text += f'"rows.csv", schema=table({names(table.columns)} as name, [{types}] as type), containHeader=true)'
    state.change(address, text, lambda table: with_rows(state, table, rows))
    return True


def _upserting(state: State, name: str, table: Table) -> Change | None:
    chance, arguments, nulls, sorting = state.chance, "", None, ()
    key, roles = table.key, [column.identity for column in table.columns if column.role]
    if table.database and table.engine != "PKEY":
        if table.keeps == "ALL" and roles:
            key = tuple(chance.sample(roles, chance.randint(1, len(roles))))
        arguments = f", keyColNames={names(table.named(key))}"
        key += tuple(column for column in table.partitioning if column not in key)
        if table.engine == "OLAP" and roles and chance.random() < 0.3:
            sorting = (chance.choice(roles),)
            arguments += f", sortColumns={names(table.named(sorting))}"
    if not key:
        return None
    if table.engine != "PKEY" and chance.random() < 0.3 and all(column.type != "INT[]" for column in table.columns):
        arguments, nulls = f", ignoreNull=true{arguments}", tuple(null(column.type) for column in table.columns)
    rows = random_rows(chance, table.columns, chance.randint(1, 4))
    for index, old in enumerate(chance.sample(table.rows, min(len(table.rows), len(rows) // 2 + 1))):
        pairs = zip(table.columns, old, rows[index], strict=True)
        rows[index] = tuple(a if column.identity in key and a not in (None, "") else b for column, a, b in pairs)
    # The manual says what becomes of two new rows with one key only where keys are unique by definition.
    if table.engine in ("OLAP", "TSDB") or nulls:
        rows = list({(table.place(row), table.values(row, key)): row for row in rows}.values())
    text = f"n = {chance.choice(['upsert!', 'tableUpsert'])}({name}, {table_literal(table.columns, rows)}{arguments})"
    return Change(text, lambda table: table.upserted(table.admitted(rows, state.policy), key, nulls, sorting))


def upsert(state: State) -> bool:
    return _perform(state, lambda table: takes_rows(table) and table.kind in ("stored", "keyed", "shared"), _upserting)


def _is_written_by_key(table: Table) -> bool:
    return table.kind == "stored" and takes_rows(table) and bool(table.partitions)


def revise(state: State) -> bool:
    """Writes single rows by key into the largest partition of a table, which stores them as deltas."""
    address, table = state.pick_table(_is_written_by_key)
    if table is None:
        return False
    roles = tuple(column.identity for column in table.columns if column.role)
    key = table.key if table.keeps != "ALL" else roles
    if not key:
        return False
    for _ in range(state.chance.randint(2, 5)):
        state.change(address, *_revising(state, state.variable(address), state.tables[address], key))
        state.verify()
    return True


def _revising(state: State, name: str, table: Table, key: tuple[int, ...]) -> Change:
    chance, largest = state.chance, max(table.partitions.values(), key=len)
    kept = table.partitioning + (key if len(largest) > 1 and chance.random() < 0.7 else ())
    values = zip(table.columns, chance.choice(largest), random_rows(chance, table.columns, 1)[0], strict=True)
    rows = [tuple(old if column.identity in kept else new for column, old, new in values)]
    given = table_literal(table.columns, rows)
    if table.keeps != "ALL":
        return Change(f"n = append!({name}, {given})", lambda table: with_rows(state, table, rows))
    text = f"n = upsert!({name}, {given}, keyColNames={names(table.named(key))})"
    key += tuple(column for column in table.partitioning if column not in key)
    return Change(text, lambda table: table.upserted(table.admitted(rows, state.policy), key, None, ()))


def update(state: State) -> bool:
    return _perform(state, _is_changeable, updating)


def update_key(state: State) -> bool:
    return _perform(state, lambda table: _is_changeable(table) and takes_rows(table), updating, of_keys=True)


def _key_and_number(state: State, table: Table):
    numbers = [one for one in table.columns if one.type in ("INT", "LONG") and not one.role and not table.is_key(one)]
    return table.with_role(state.chance.choice(list(KEYS))), pick(state.chance, numbers)


def _with_column(table: Table, at: int, values) -> Table:
    return table.updated([(*row[:at], value, *row[at + 1 :]) for row, value in zip(table.rows, values, strict=True)])


def _summing(state: State, name: str, table: Table) -> Change | None:
    key, column = _key_and_number(state, table)
    if key is None or column is None:
        return None
    by, at = table.positions[key.identity], table.positions[column.identity]

    def apply(table: Table) -> Table:
        groups = {}
        for row in table.rows:
            groups.setdefault(row[by], []).append(None if row[at] is None else row[at] % 7)
        sums = {value: iter(running_sums(values)) for value, values in groups.items()}
        return _with_column(table, at, [next(sums[row[by]]) for row in table.rows])

    return Change(f"update {name} set {column.name} = cumsum({column.name} % 7) context by {key.name}", apply)


def update_in_order(state: State) -> bool:
    return _perform(state, _is_changeable, _summing)


def _joining(state: State, name: str, table: Table) -> Change | None:
    key, column = _key_and_number(state, table)
    if key is None or column is None:
        return None
    by, at = table.positions[key.identity], table.positions[column.identity]
    new = {random_value(state.chance, key): random_value(state.chance, column) for _ in range(2)}
    state.setup.append(f"other = {table_literal((key, replace(column, name='fresh')), list(new.items()))}")
    joined = f"ej({name}, other, `{key.name})"
    if state.chance.random() < 0.4:
        return Change(f"delete {name} from {joined}", lambda table: table.filtered(lambda row: row[by] not in new))
    text = f"update {name} set {column.name} = fresh from {joined}"
    return Change(text, lambda table: _with_column(table, at, [new.get(row[by], row[at]) for row in table.rows]))


def change_by_join(state: State) -> bool:
    return _perform(state, _is_changeable, _joining)


def delete(state: State) -> bool:
    return _perform(state, _is_changeable, deleting)


def _failing(state: State, name: str, table: Table) -> Change:
    """Returns a statement that must fail, where possible only after it has begun to work."""
    chance, columns = state.chance, table.columns
    rows = random_rows(chance, columns, 3)
    wider = table_literal((*columns, replace(columns[0], name="extra")), [(*row, row[0]) for row in rows])
    texts = [f"append!({name}, {wider})", f"delete from {name} where missing = 1"]
    column = pick(chance, [column for column in columns if column.type in INTEGERS and not table.is_key(column)])
    if column:
        at = table.positions[column.identity]
        words = (*columns[:at], replace(column, type="STRING"), *columns[at + 1 :])
        texts.append(f"append!({name}, {table_literal(words, [(*row[:at], 'w', *row[at + 1 :]) for row in rows])})")
    if column and table.rows:
        value = literal(table.rows[-1][at], column.type)
        late = f'def(x) {{ if (any(x == {value})) throw "stop"; return x - 1 }}'
        texts.append(f"late = {late}; update {name} set {column.name} = late({column.name})")
        texts.append(f"late = {late}; delete from {name} where late({column.name}) > 0")
        texts.append(f"update {name} set {column.name} = 1..{len(table.rows) + 1}")
    if table.is_stream and table.rows:
        texts += [f"delete from {name}", f"update {name} set {columns[0].name} = prev({columns[0].name})"]
    if not table.rows:
        del texts[1]
    return Change(chance.choice(texts), lambda table: table, Refusal("the statement is wrong"))


def fail(state: State) -> bool:
    return _perform(state, takes_rows, _failing)


def transaction(state: State) -> bool:
    """Runs a few statements on several tables, and commits, rolls back or fails."""
    chance, kinds = state.chance, ("mvcc", "shared", *(["stored"] if state.chance.random() < 0.1 else []))
    after, texts, verdict = {}, [], None
    for _ in range(chance.randint(1, 4)):
        address, table = state.pick_table(lambda table: table.kind in kinds and takes_rows(table))
        if table is None:
            return False
        make = chance.choice([appending, appending, updating, deleting])
        if change := make(state, state.variable(address), table, is_sql=True):
            texts.append(change.text)
            verdict = verdict or (Exemption.TRANSACTION if table.database else None)
            try:
                after[address] = change.apply(after.get(address, table))
            except Refusal as refusal:
                verdict, after[address] = refusal, table
    if not texts:
        return False
    ending = chance.choice(["", "commit", "rollback", 'throw "stop"', "n = 1 2 + 1 2 3"])
    verdict = Refusal("the transaction fails") if ending not in ("", "commit", "rollback") else verdict
    answer = state.attempt(f"transaction {{ {'; '.join([*texts, ending])} }}", [scope for scope, _ in after])[0]
    if state.judge(answer.error, verdict) and ending != "rollback":
        state.tables |= after
    return True


def append_by_old_handle(state: State) -> bool:
    """Writes through a variable whose table was dropped, renamed or made again. No other table may get the rows."""
    current = {table.identity: address for address, table in state.tables.items()}
    held = pick(
        state.chance, [address for address, old in state.handles.items() if current.get(old.identity) != address]
    )
    if held is None or not takes_rows(state.handles[held]):
        return False
    old = state.handles[held]
    address, rows = current.get(old.identity, held), batch(state, old)
    text = f"n = append!({state.handle_name(held)}, {table_literal(old.columns, rows)})"
    if address not in state.tables:
        state.judge(state.attempt(text, [held[0]])[0].error, Refusal("the table is gone"))
    elif [(one.name, one.type) for one in state.tables[address].columns] == [
        (one.name, one.type) for one in old.columns
    ]:
        state.change(address, text, lambda table: with_rows(state, table, rows), Exemption.OLD_HANDLE)
    else:
        return False
    return True
