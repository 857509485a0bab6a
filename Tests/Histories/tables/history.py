"""One history of stored tables: the operations and features that its seed enables."""

from random import Random

from process import Process
from running import swarm
from tables import backups, definitions, physical, restores, retention, writes
from tables.state import State

WRITES = {
    writes.append: 8,
    writes.append_many: 0.1,
    writes.append_query: 1,
    writes.load_text: 1,
    writes.upsert: 3,
    writes.revise: 4,
    writes.update: 3,
    writes.update_key: 1.5,
    writes.update_in_order: 1,
    writes.change_by_join: 1,
    writes.delete: 3,
    writes.transaction: 3,
    definitions.create_table: 4,
    definitions.save_table: 2,
    definitions.drop_table: 1,
    definitions.drop_database: 0.7,
    definitions.recreate: 2,
    definitions.rename_table: 1,
    definitions.truncate: 0.7,
    definitions.add_column: 2.5,
    definitions.drop_column: 2,
    definitions.rename_column: 2,
    definitions.replace_column: 2,
    definitions.change_columns: 2,
    definitions.reorder_columns: 1,
    definitions.add_partitions: 1.5,
    definitions.drop_partition: 2,
    backups.backup_database: 3,
    backups.backup_table: 3,
    backups.backup_partitions: 3,
    backups.backup_query: 3,
    restores.restore: 4,
    restores.restore_to_output: 2,
    restores.restore_table: 3,
    restores.restore_database: 3,
    restores.migrate: 3,
}


def full_disk(state: State) -> bool:
    """Runs another operation while files cannot grow, so that it fails at one of its writes."""
    chance = state.chance
    chosen = chance.choices(list(ON_FULL_DISK), list(ON_FULL_DISK.values()))[0]
    state.file_size_limit = chance.choice([1, 60, 100, 150, 200, 300, 500])
    try:
        return chosen(state)
    finally:
        state.file_size_limit = None


# A SEQ database is made by a statement that must succeed.
ON_FULL_DISK = {
    one: weight for one, weight in WRITES.items() if one not in (definitions.create_table, definitions.recreate)
}
OTHERS = {
    writes.fail: 1.5,
    definitions.create_wrongly: 0.5,
    writes.append_by_old_handle: 2,
    backups.backup_wrongly: 0.5,
    backups.check_backup: 1,
    backups.load_backup: 1,
    backups.use_missing_backup: 0.5,
    backups.damage_backup: 0.5,
    backups.remove_backup: 0.4,
    retention.set_retention: 2,
    physical.restart: 1,
    physical.kill: 1,
    physical.flush: 0.4,
    physical.query: 1.5,
    physical.subscribe: 1,
    physical.backup_home: 0.5,
    physical.restore_home: 0.7,
    full_disk: 2,
    physical.lose_manifest: 0.4,
    physical.compact: 1.5,
}
OPERATIONS = {operation.__name__: operation for operation in WRITES | OTHERS}
WEIGHTS = {operation.__name__: weight for operation, weight in (WRITES | OTHERS).items()}
BACKUPS = ["backup_database", "backup_table", "backup_partitions", "backup_query"]
RESTORES = ["restore", "restore_to_output", "restore_table", "restore_database", "migrate"]
FEATURES = """VALUE RANGE HASH LIST SEQ COMPO OLAP TSDB PKEY dimension_tables local_databases mvcc_tables keyed_tables
    stream_tables rare_types null_keys old_handles other_columns other_targets queries_of_columns other_policies
    long_columns""".split()
# These features are enabled for the given share of the seeds that choose them.
RARE_FEATURES = {"other_policies": 0.3, "SEQ": 0.3, "local_databases": 0.3, "long_columns": 0.005}


class TableHistory:
    """Implements `running.History`."""

    def __init__(self, seed: int):
        chance = Random(f"tables {seed}")
        # A restore has nothing to do without a backup, so most seeds get one of each.
        pair = [chance.choice(BACKUPS), chance.choice(RESTORES)] if chance.random() < 0.8 else []
        self.weights = swarm(chance, WEIGHTS, always=["create_table", "append", *pair])
        chosen = swarm(chance, dict.fromkeys(FEATURES, 1))
        features = {one for one in FEATURES if chance.random() < RARE_FEATURES.get(one, 1) and one in chosen}
        policy = chance.choice(["skip", "fail"])
        policy = policy if "other_policies" in features else "add"
        self.process = Process(*physical.random_settings(chance, policy))
        self.state = State(self.process, features, policy)
        self.ending = Random(f"ending {seed}")

    def apply(self, operation: str, chance: Random) -> bool:
        self.state.operation, self.state.chance = operation, chance
        has_run = OPERATIONS[operation](self.state)
        self.state.verify()
        return has_run

    def finish(self) -> None:
        """Reads all tables in a new process."""
        self.apply("kill" if self.ending.random() < 0.5 else "restart", self.ending)
        self.state.attempt("", self.state.scopes())
        self.state.verify()
        if self.ending.random() < 0.25:
            physical.verify_home(self.state)
