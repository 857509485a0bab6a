"""The three verdicts on a statement: it must succeed (None), it may fail (an exemption), or it must fail (a refusal).

A statement that fails must change nothing. One that succeeds must give the rows of the model, with or without an
exemption.
"""

from enum import Enum


class Refusal(Exception):
    """The statement has no right outcome but an error. The message says why."""


class Exemption(Enum):
    """Each statement that may fail, with the rule of DolphinDB's manual that allows the error."""

    ENGINE = "dropColumns!, rename!, replaceColumn!: of tables on disk, only those of OLAP are supported"
    KEY_COLUMN = "dropColumns!, update: partitioning columns stay, and move rows only with keepDuplicates=ALL"
    REORDER = "reorderColumns!: the table is in memory and not shared"
    MVCC = "mvccTable: addColumn, reorderColumns!, upsert!, drop! and erase! are not supported"
    SHARED = "rename!, replaceColumn!: a table in memory must not be shared"
    TRANSACTION = "transaction: the tables are in memory"
    OLD_HANDLE = "addColumn: a table is loaded again after its definition has changed"
    DELETE_SCHEMA = "dropPartition: deleteSchema needs a database with one table, and VALUE as its first level"
    NO_PARTITION = "dropPartition, backup, restore: the arguments name partitions that exist"
    OTHER_SCHEME = "restore: the backup and the database have the same engine and partition scheme"
    OTHER_COLUMNS = "restore, tableInsert: the rows and the table have the same structure"
    LIVE_ROWS = (
        "backup: the rows of a query need not be consistent with a table, so they may be kept from replacing any"
    )
    DAMAGED_BACKUP = "checkBackup: a damaged or unfinished backup is made again before it is used"
    FULL_DISK = "transactions: a write that cannot be completed is rolled back"


Verdict = Refusal | Exemption | None
