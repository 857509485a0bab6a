"""Operations that must change no answer: restarts, kills, flushes, compactions, settings and backups of the home."""

import shutil
import subprocess
from random import Random

from process import BINARY
from tables.definitions import opening
from tables.state import Reading, State
from tables.values import shape

FLUSHES = ["flushOLAPCache()", "flushTSDBCache()", "flushPKEYCache()", "clearAllCache()", "flushStreaming()"]
HOME_COPY = "home-copy"


def random_settings(chance: Random, policy: str) -> tuple[dict, dict]:
    """Returns the settings and the environment of a process."""
    settings = {"newValuePartitionPolicy": policy} if policy != "add" else {}
    if chance.random() < 0.4:
        settings |= {"maxMemSize": 0.125, "spillThreshold": chance.choice([0.0000001, 0.000001]), "spillDir": "."}
    if chance.random() < 0.2:
        settings["enableQueryPlanner"] = "false"
    if chance.random() < 0.5:
        settings["streamLogFileSize"] = 300
    return settings, {"WEIR_THREADS": chance.choice([1, 2, 4])}


def start_again(state: State, kill: bool) -> None:
    settings, environment = random_settings(state.chance, state.policy)
    state.process.restart(kill, settings, environment)
    state.has_dump, state.handles = False, {}
    state.tables = {address: table for address, table in state.tables.items() if table.kind not in ("keyed", "shared")}
    state.setup = [opening(variable, table) for (variable, name), table in state.tables.items() if not name]


def restart(state: State, kill: bool = False) -> bool:
    """Half of the restarts read nothing, so that the next operation meets tables that are not open yet."""
    start_again(state, kill)
    lossy = {address: table for address, table in state.tables.items() if table.kind == "async stream"}
    if state.chance.random() < 0.5 or kill and lossy:
        state.attempt("", state.scopes())
    for address, table in lossy.items():
        # A kill may take the latest rows of a table with `asynWrite=true`.
        counts = (
            range(len(table.rows), state.durable_rows.get(table.identity, 0) - 1, -1) if kill else [len(table.rows)]
        )
        state.expect(address, [table.written({(): table.rows[:count]}) for count in counts])
        state.durable_rows[table.identity] = len(state.tables[address].rows)
    return True


def kill(state: State) -> bool:
    return restart(state, kill=True)


def flush(state: State) -> bool:
    state.judge(state.attempt(state.chance.choice(FLUSHES), state.scopes())[0].error, None)
    return True


def compact(state: State) -> bool:
    """Compacts all partitions. Some compactions end with a kill."""
    function = state.chance.choice(["triggerTSDBCompaction", "triggerPKEYCompaction"])
    text = f"{function}(exec chunkId from getChunksMeta(top=0))"
    state.judge(state.attempt(text, state.scopes())[0].error, None)
    if state.chance.random() < 0.7:
        return True
    state.verify()
    state.process.kill_during(f"do {{ {text} }} while (true)", seconds=state.chance.uniform(0, 0.02))
    return kill(state)


def query(state: State) -> bool:
    address, table = state.pick_table(lambda table: table.partitions)
    if table:
        state.attempt("", [address[0]], queries=3)
    return bool(table)


def subscribe(state: State) -> bool:
    """A subscription from offset 0 gets all rows of a stream table, also those of earlier processes."""
    address, table = state.pick_table(lambda table: table.is_stream and table.partitions)
    if table is None:
        return False
    topic = f'tableName="{address[0]}", actionName="copy"'
    state.setup.append(f"share(table({shape(table.columns)}), `received)")
    state.setup.append(f"n = subscribeTable({topic}, offset=0, handler=received, msgAsTable=true); flushStreaming()")
    answer = state.attempt(f"unsubscribeTable({topic}); select * from received; undef(`received, SHARED)", [])[0]
    state.judge(answer.error, None)
    if (found := Reading(answer.values[0]).rows) != table.rows:
        raise state.mismatch("gets other rows", f"\nexpected {table.rows[:60]}\ngot      {found[:60]}")
    return True


def _is_in_home(scope: str) -> bool:
    return scope.startswith("dfs://") or scope in ("s1", "s2")


def backup_home(state: State) -> bool:
    databases = {path: database for path, database in state.databases.items() if _is_in_home(path)}
    if databases and state.judge(state.attempt(f'n = backupHome("{HOME_COPY}")', [])[0].error, None):
        state.home_copy = (
            databases,
            {address: table for address, table in state.tables.items() if _is_in_home(address[0])},
        )
    return bool(databases)


def restore_home(state: State) -> bool:
    """Uses the copy as the home. Backups in other folders are then newer than their tables."""
    if state.home_copy is None:
        return False
    (databases, tables), state.home_copy, directory = state.home_copy, None, state.process.directory
    state.process.stop()
    state.process.script.append(f"// {HOME_COPY} replaces the home")
    shutil.rmtree(directory / "home")
    (directory / HOME_COPY).rename(directory / "home")
    state.databases = databases | {path: one for path, one in state.databases.items() if not _is_in_home(path)}
    state.tables = tables | {address: one for address, one in state.tables.items() if not _is_in_home(address[0])}
    state.durable_rows = {}
    start_again(state, kill=False)
    state.attempt("", state.scopes())
    return True


def lose_manifest(state: State) -> bool:
    """Damages the manifest of a table while no process runs. `weir recover` has to bring all rows back."""
    directory = state.process.directory
    manifests = sorted(directory.glob("home/dfs/*/[0-9]*.manifest"))
    if not manifests:
        return False
    state.process.stop()
    manifest = state.chance.choice(manifests)
    state.process.script.append(f"// {manifest.relative_to(directory)} is cut, and `weir recover` replaces the home")
    manifest.write_bytes(manifest.read_bytes()[: state.chance.choice([0, 12, 30])])
    command = [BINARY, "recover", "home", "rescued"]
    ended = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=60)
    if ended.returncode != 0 or "lost" in ended.stdout:
        raise state.mismatch("loses data", f"weir recover: {ended.stdout}{ended.stderr}")
    shutil.rmtree(directory / "home")
    (directory / "rescued").rename(directory / "home")
    start_again(state, kill=False)
    state.attempt("", state.scopes())
    return True


def verify_home(state: State) -> None:
    """Ends the process, and checks the files of the home."""
    state.process.stop()
    if (state.process.directory / "home").exists():
        command = [BINARY, "verify", "home"]
        ended = subprocess.run(command, cwd=state.process.directory, capture_output=True, text=True, timeout=60)
        if ended.returncode != 0:
            raise state.mismatch("finds damage", f"weir verify: {ended.stdout}{ended.stderr}")
