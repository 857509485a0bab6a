"""Operations that make, check, read and damage backups."""

from dataclasses import replace

from tables.archives import Archive, Copy, Piece
from tables.definitions import choose_partitions
from tables.model import Table
from tables.queries import random_condition
from tables.restores import SPARE, restore_database
from tables.state import Reading, State, pick, source
from tables.values import Column
from tables.verdicts import Exemption, Refusal

# Backups by path and backups of queries need different folders.
PATH_FOLDERS, QUERY_FOLDERS = ["p1", "p1", "p2"], ["q1", "q1", "q2"]


def _pieces(table: Table, places=None) -> dict[str, Piece]:
    places = table.partitions if places is None else [place for place in places if place in table.partitions]
    return {table.path(place): Piece(table, place, table.columns, table.partitions[place]) for place in places}


def _with_pieces(state: State, key, name: str, table: Table, pieces: dict, is_whole: bool | None) -> Copy:
    """Returns the copy with new pieces beside the old. If `is_whole` is None, it stays whole while nothing lacks."""
    old = state.archives[key].copies.get(name) if key in state.archives else None
    pieces = (old.pieces if old else {}) | pieces
    if is_whole is None:
        is_whole = bool(old and old.is_whole) and all(table.path(place) in pieces for place in table.partitions)
    return Copy(table, pieces, is_whole)


def _is_same_key(one: Column, other: Column) -> bool:
    """A partition column of a table that was dropped and created again is known only by its name."""
    return one.role == other.role and (one.identity == other.identity or one.name == other.name)


def _mixes_schemes(archive: Archive) -> bool:
    for copy in archive.copies.values():
        keys = copy.table.named(copy.table.partitioning)
        for table in [copy.table, *(piece.table for piece in copy.pieces.values())]:
            others = table.named(table.partitioning)
            has_same_keys = len(keys) == len(others) and all(map(_is_same_key, keys, others))
            if not archive.database.extends(table.database) or not has_same_keys:
                return True
    return False


def _back_up(state: State, key, text: str, copies: dict[str, Copy], is_complete=False, is_forced=False) -> bool:
    """Runs a backup, and compares its lists with the model. A complete one removes the copies of other tables."""
    (folder, path), old = key, state.archives.get(key)
    database = state.databases[path]
    if old and (old.is_doubtful or old.earlier) and not (is_complete and state.file_size_limit is None):
        return False
    if old and (old.is_damaged and not is_forced or state.file_size_limit is not None and old.database != database):
        return False
    new = Archive(database, copies if is_complete or not old else old.copies | copies)
    verdict = Exemption.OTHER_SCHEME if _mixes_schemes(new) else None
    verdict = Exemption.DAMAGED_BACKUP if old and old.is_damaged else verdict
    lists = [f'select chunkPath, rows from getBackupList("{folder}", "{path}", `{name})' for name in copies]
    answer, *listed = state.attempt(text, [path], lists, queries=0)
    if not state.judge(answer.error, verdict):
        if state.file_size_limit is not None or old and old.is_damaged:
            state.archives[key] = replace(
                new, earlier=old.copies if old else {}, is_doubtful=True, is_damaged=bool(old and old.is_damaged)
            )
        return True
    state.archives[key] = new
    for copy, query, found in zip(copies.values(), lists, listed, strict=True):
        expected = sorted((path + label, len(piece.rows)) for label, piece in copy.pieces.items())
        found = found.error or sorted((label.rstrip("/"), count) for label, count in found.data if count)
        if found != expected:
            raise state.mismatch("lists other partitions", f"\nexpected {expected}\ngot      {found}", query)
    return True


def _whole(state: State, key, name: str, is_snapshot: bool) -> Copy:
    table = state.tables[key[1], name]
    return (
        Copy(table, _pieces(table), True)
        if is_snapshot
        else _with_pieces(state, key, name, table, _pieces(table), True)
    )


def _options(state: State) -> tuple[str, bool, bool]:
    force, snapshot = state.chance.random() < 0.3, state.chance.random() < 0.6
    text = ", force=true" * force + ", parallel=true" * (state.chance.random() < 0.2)
    return text + ", snapshot=false" * (not snapshot), force, snapshot


def backup_database(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.database)
    if table is None:
        return False
    folder, path = key = state.chance.choice(PATH_FOLDERS), address[0]
    options, force, snapshot = _options(state)
    text = f'backup{"DB" * (not options and state.chance.random() < 0.8)}("{folder}", "{path}"{options})'
    copies = {name: _whole(state, key, name, snapshot) for name in state.names_in(path)}
    return _back_up(state, key, text, copies, snapshot, force)


def backup_table(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.database)
    if table is None:
        return False
    folder, path = key = state.chance.choice(PATH_FOLDERS), address[0]
    options, _, snapshot = _options(state)
    text = f'backup("{folder}", "{path}"{options}, tableName=`{address[1]})'
    text = text if options else f'backupTable("{folder}", "{path}", `{address[1]})'
    return _back_up(state, key, text, {address[1]: _whole(state, key, address[1], snapshot)})


def backup_partitions(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.partitioning and table.partitions)
    if table is None:
        return False
    folder, path = key = state.chance.choice(PATH_FOLDERS), address[0]
    argument, places = choose_partitions(state, table)
    text = f'backup("{folder}", "{path}"{_options(state)[0]}, tableName=`{address[1]}, partition={argument})'
    copy = _with_pieces(state, key, address[1], table, _pieces(table, places), None)
    return _back_up(state, key, text, {address[1]: copy})


def backup_query(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.database and table.partitions and not table.is_sequential)
    if table is None:
        return False
    chance = state.chance
    folder, path = key = chance.choice(QUERY_FOLDERS), address[0]
    condition, holds = random_condition(chance, table) if chance.random() < 0.7 else ("", lambda _: True)
    columns = table.columns
    if state.has("queries_of_columns", 0.2):
        columns = [column for column in columns if table.is_key(column) or chance.random() < 0.8]
        columns = tuple(chance.sample(columns, len(columns))) or table.columns
    identities, pieces = [column.identity for column in columns], {}
    for place, rows in table.partitions.items():
        if rows := [table.values(row, identities) for row in rows if holds(row)]:
            pieces[table.path(place)] = Piece(table, place, columns, rows, bool(condition))
    if not pieces:
        return False
    selected = "*" if columns == table.columns else ", ".join(column.name for column in columns)
    query = f"select {selected} from {source(address)}{condition and ' where '}{condition}"
    text = f'backup("{folder}", <{query}>{", true" * (chance.random() < 0.3)})'
    is_whole = None if condition or len(columns) < len(table.columns) else True
    return _back_up(state, key, text, {address[1]: _with_pieces(state, key, address[1], table, pieces, is_whole)})


def backup_wrongly(state: State) -> bool:
    """A backup that is refused leaves the earlier one as it was."""
    key = pick(state.chance, [key for key, one in state.archives.items() if not one.is_doubtful and not one.is_damaged])
    if key is None or not state.names_in(key[1]):
        return False
    (folder, path), name = key, state.names_in(key[1])[0]
    other_method = f'"{path}"' if folder in QUERY_FOLDERS else f"<select * from {source((path, name))}>"
    texts = [f'backup("{folder}", {other_method})', f'backupTable("{folder}", "{path}", `missing)']
    texts += [f'backupDB("{folder}", "{path}", "key.pem")', f'backupDB("{folder}", "dfs://missing")']
    state.judge(state.attempt(state.chance.choice(texts), [path], queries=0)[0].error, Refusal("the backup is wrong"))
    return True


def check_backup(state: State, key=None) -> bool:
    """A sound backup passes. A doubtful one that passes must then be restorable."""
    key = key or pick(state.chance, state.archives)
    if key is None:
        return False
    archive = state.archives[key]
    answer = state.attempt(f'checkBackup("{key[0]}", "{key[1]}")', [])[0]
    problem = answer.error or answer.data
    if not archive.is_doubtful and problem:
        raise state.mismatch("rejects a sound backup", f"expected no rows, got {problem}")
    if archive.is_doubtful and not problem:
        state.archives[key] = replace(archive, is_doubtful=False)
        state.file_size_limit = None
        restore_database(state, key, SPARE)
    return True


def load_backup(state: State) -> bool:
    key = pick(state.chance, [key for key, one in state.archives.items() if not one.is_doubtful and not one.earlier])
    copies = state.archives[key].copies if key else {}
    chosen = pick(state.chance, [(name, label) for name, copy in copies.items() for label in copy.pieces if label])
    if chosen is None:
        return False
    piece = copies[chosen[0]].pieces[chosen[1]]
    answer = state.attempt(f'loadBackup("{key[0]}", "{key[1]}", "{chosen[1]}", `{chosen[0]})', [])[0]
    state.judge(answer.error, None)
    if (found := Reading(answer.values[0]).rows) != piece.rows:
        raise state.mismatch("gives other rows", f"\nexpected {piece.rows[:60]}\ngot      {found[:60]}")
    return True


def use_missing_backup(state: State) -> bool:
    """Names a folder, a database or a table that has no backup."""
    chance = state.chance
    folder, path = chance.choice([*PATH_FOLDERS, *QUERY_FOLDERS]), chance.choice(["dfs://a", "dfs://b"])
    name, archive = chance.choice("tuv"), state.archives.get((folder, path))
    if archive and name in archive.names():
        return False
    of_database, of_table = f'("{folder}", "{path}")', f'("{folder}", "{path}", `{name})'
    texts = [f"{function}{of_table}" for function in ("checkBackup", "restoreTable", "migrate", "getBackupList")]
    texts.append(f'restore("{folder}", "{path}", `{name}, "%", true, , false, true)')
    texts += [f"{function}{of_database}" for function in ("checkBackup", "restoreDB", "migrate") if not archive]
    texts += [f'migrate("{folder}")'] * all(folder != other for other, _ in state.archives)
    text = chance.choice(texts)
    answer = state.attempt(text, [path])[0]
    is_reported = text.startswith("migrate") and not answer.error and answer.data and not answer.data[0][2]
    state.judge(answer.error or ("no success" if is_reported else None), Refusal("there is no such backup"))
    return True


def damage_backup(state: State) -> bool:
    """Removes a file of a backup or cuts it short, as an interrupted `cp -r` does."""
    folders = {folder for folder, _ in state.archives}
    folder = pick(state.chance, folders - {key[0] for key, one in state.archives.items() if one.is_doubtful})
    if folder is None:
        return False
    directory = state.process.directory
    name = pick(
        state.chance, [str(file.relative_to(directory)) for file in (directory / folder).rglob("*/*") if file.is_file()]
    )
    if name is None:
        return False
    file, is_removed = directory / name, state.chance.random() < 0.6
    state.process.script.append(f"// {name} is {'removed' if is_removed else 'cut in half'}")
    file.unlink() if is_removed else file.write_bytes(file.read_bytes()[: file.stat().st_size // 2])
    keys = [key for key in state.archives if key[0] == folder]
    for key in keys:
        state.archives[key] = replace(state.archives[key], is_doubtful=True, is_damaged=True)
    return check_backup(state, state.chance.choice(keys))


def remove_backup(state: State) -> bool:
    """Removes a folder, and first one that has a doubtful backup."""
    doubtful = {folder for (folder, _), archive in state.archives.items() if archive.is_doubtful}
    folder = pick(state.chance, doubtful or {folder for folder, _ in state.archives})
    if folder:
        state.judge(state.attempt(f'if (exists("{folder}")) rmdir("{folder}", true)', [])[0].error, None)
        state.archives = {key: archive for key, archive in state.archives.items() if key[0] != folder}
    return bool(folder)
