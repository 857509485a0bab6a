/// A statement that changes stored data, for `CommitTests`.
struct CommitCase {
  /// A kind of stored data.
  struct Store {
    let setup: String
    /// The first statement of a process.
    var opening = "x = 0"
    /// Expressions whose values, or errors, are the contents.
    let queries: [String]
    /// A durable write that works after each statement, and makes that durable too.
    let addition: String

    func contents(in life: StoredLife) -> [String] {
      queries.map { query in
        do { return try life.run("found = \(query);\nprint(found)").joined() } catch {
          return StoredLife.message(error)
        }
      }
    }
  }

  /// The name in the article on storage.
  let name: String
  let store: Store
  let script: String
  /// Runs after the setup of the store.
  let setup: String
  /// Replaces the addition of the store.
  let addition: String?
  /// Whether a power loss may undo the statement after it has returned.
  let isLazy: Bool

  static let all = tables + databases + files + versioned + series + wide
}

extension CommitCase.Store {
  fileprivate func callAsFunction(
    _ name: String, _ script: String, after setup: String = "", addition: String? = nil, isLazy: Bool = false
  ) -> CommitCase {
    CommitCase(name: name, store: self, script: script, setup: setup, addition: addition, isLazy: isLazy)
  }
}

extension CommitCase {
  // MARK: Partitioned databases

  private static let rows = "table(1 2 as k, 7 8 as v)"
  private static let savingParquet = "parquet::saveParquet(\(rows), '/rows.parquet')"

  /// The backup has other rows than the tables.
  private static let dfs = Store(
    setup: """
      db = database('dfs://d', VALUE, 1..3, chunkGranularity=`DATABASE)
      for (name in `t`u) db.createPartitionedTable(\(rows), name, `k).append!(\(rows))
      backupDB('/copy', 'dfs://d')
      for (name in `t`u) loadTable(db, name).append!(table(2 3 as k, 5 6 as v))
      saveTable(db, \(rows), `saved); saveText(\(rows), '/rows.csv')
      """,
    opening: "db = database('dfs://d'); t = loadTable(db, `t)",
    queries: ["t", "u", "saved", "new"].map { "select * from loadTable('dfs://d', `\($0))" } + [
      "loadTable('dfs://d', `t).schema().colDefs", "loadTable('dfs://d', `t).schema().tableComment",
      "database('dfs://d').schema().partitionSchema", "getBackupList('/copy', 'dfs://d', `t).rows",
    ],
    addition: "loadTable('dfs://d', `u).append!(\(rows))")

  private static let tables = [
    dfs("append!", "t.append!(\(rows))"), dfs("tableInsert", "t.tableInsert(\(rows))"),
    dfs("insert into", "insert into t values (1 3, 4 4)"), dfs("savePartition", "savePartition(db, \(rows), `t)"),
    dfs("upsert!", "t.upsert!(table(1 3 as k, 0 0 as v), keyColNames=`k)"), dfs("update", "update t set v = 0"),
    dfs("update", "update t set k = 3 where k = 1"), dfs("delete", "delete from t where v in 5 7"),
    dfs("truncate", "truncate('dfs://d', `t)"), dfs("addColumn", "addColumn(t, `a`b, [INT, INT])"),
    dfs("dropColumns!", "t.dropColumns!(`a)", after: "addColumn(t, `a, INT)"), dfs("rename!", "t.rename!(`v, `w)"),
    dfs("replaceColumn!", "t.replaceColumn!(`v, array(DOUBLE))"),
    dfs("setColumnComment", "setColumnComment(t, {v: `value})"), dfs("setTableComment", "setTableComment(t, `rows)"),
    dfs("dropPartition", "dropPartition(db, 1 2, `t)"), dfs("dropPartition", "dropPartition(db, 1 2)"),
    dfs(
      "dropPartition", "dropPartition(db, 3, `t, deleteSchema=true)", after: "dropTable(db, `u); dropTable(db, `saved)",
      addition: "loadTable('dfs://d', `t).append!(\(rows))"),
    dfs("saveTable", "saveTable(db, \(rows), `new)"), dfs("saveTable", "saveTable(db, \(rows), `saved, true)"),
    dfs("saveTable", "saveTable(db, table(3 4 as k, 1 1 as v), `saved)"),
    dfs("saveTable", "saveTable(db, table(`a`b as other), `saved)"),
    dfs("loadTextEx", "loadTextEx(db, `new, `k, '/rows.csv')"),
    dfs("loadTextEx", "loadTextEx(db, `t, `k, '/rows.csv')"),
    dfs("loadParquetEx", "parquet::loadParquetEx(db, `new, `k, '/rows.parquet')", after: savingParquet),
    dfs("loadParquetEx", "parquet::loadParquetEx(db, `t, `k, '/rows.parquet')", after: savingParquet),
    dfs("restore", "restore('/copy', 'dfs://d', `t, '%', snapshot=true)"),
    dfs("restoreTable", "restoreTable('/copy', 'dfs://d', `t)"),
    dfs("restoreTable", "restoreTable('/copy', 'dfs://d', `t, , `new)"),
    dfs("restoreDB", "restoreDB('/copy', 'dfs://d')"),
    dfs("createPartitionedTable", "db.createPartitionedTable(\(rows), `new, `k)"),
    dfs("createDimensionTable", "db.createDimensionTable(\(rows), `new)"),
    dfs("create table", "create table 'dfs://d'.'new' (k INT, v INT) partitioned by k"),
    dfs("renameTable", "renameTable(db, `saved, `new)"), dfs("dropTable", "dropTable(db, `saved)"),
    dfs("drop table", "drop table 'dfs://d'.'saved'"), dfs("addValuePartitions", "addValuePartitions(db, 4 5)"),
    dfs("backupTable", "backupTable('/copy', 'dfs://d', `t)", addition: "backupTable('/copy', 'dfs://d', `u)"),
  ]

  private static let catalog = Store(
    setup: """
      database('dfs://d', RANGE, 0 2 9).createPartitionedTable(\(rows), `t, `k).append!(\(rows))
      backupDB('/copy', 'dfs://d'); createCatalog(`cat); createSchema(`cat, 'dfs://d', `old)
      """,
    queries: [
      "getClusterDFSDatabases()", "getAllCatalogs()", "getSchemaByCatalog(`cat)",
      "database('dfs://d').schema().partitionSchema", "select * from loadTable('dfs://d', `t)",
      "select * from loadTable('dfs://new', `t)", "select * from loadTable('dfs://new', `later)",
    ],
    addition: "createCatalog(`later)")

  /// A database at the path of one that was dropped does not get its name in the catalog.
  private static func filling(_ path: String) -> String {
    "database('\(path)', RANGE, 0 2 9).createPartitionedTable(\(rows), `later, `k).append!(\(rows))"
  }

  private static let databases = [
    catalog("database", "database('dfs://new', RANGE, 0 2 9)", addition: filling("dfs://new")),
    catalog(
      "create database", "create database cat.fresh partitioned by RANGE(0 2 9)",
      addition: "create table cat.fresh.t (k INT) partitioned by k"),
    catalog("restoreDB", "restoreDB('/copy', 'dfs://d', 'dfs://new')", addition: filling("dfs://new")),
    catalog("dropDatabase", "dropDatabase('dfs://d')", addition: filling("dfs://d")),
    catalog("drop database", "drop database cat.old", addition: filling("dfs://d")),
    catalog("addRangePartitions", "addRangePartitions(database('dfs://d'), 9 20)", addition: filling("dfs://d")),
    catalog("createCatalog", "createCatalog(`other)"), catalog("dropCatalog", "dropCatalog(`cat)"),
    catalog("renameCatalog", "renameCatalog(`cat, `other)"),
    catalog("renameSchema", "renameSchema(`cat, `old, `other)"),
    catalog("createSchema", "createSchema(`cat, 'dfs://d', `other)", after: "dropSchema(`cat, `old)"),
    catalog("dropSchema", "dropSchema(`cat, `old)"),
  ]

  // MARK: Single files and stream tables

  private static let views = Store(
    setup: "x = 0", queries: ["exec name from getFunctionViews()"],
    addition: "def later() { return 2 }; addFunctionView(later)")

  private static let addView = "def one() { return 1 }; addFunctionView(one)"

  private static let calendars = Store(
    setup: "x = 0", queries: ["ABCD", "WXYZ"].map { "getMarketCalendar(`\($0), 2024.01.01, 2024.01.05)" },
    addition: "addMarketHoliday(`WXYZ, [2024.01.04])")

  private static let addCalendar = "addMarketHoliday(`ABCD, [2024.01.02])"

  private static let persisting = """
    def persisted() {
      if (!defined(`st, SHARED)) {
        enableTableShareAndPersistence(streamTable(1:0, [`k], [INT]), `st, asynWrite=false, flushMode=1)
      }
      return objByName(`st)
    }
    """

  private static let streams = Store(
    setup: "x = 0", opening: persisting,
    queries: ["0;\n\(persisting)\nfound = []\nif (existsStreamTable(`st)) found = [exec k from persisted()]"],
    addition: "persisted().tableInsert(9)")

  private static let files = [
    views("addFunctionView", addView), views("dropFunctionView", "dropFunctionView(`one)", after: addView),
    calendars("addMarketHoliday", addCalendar),
    calendars("updateMarketHoliday", "updateMarketHoliday(`ABCD, [2024.01.03])", after: addCalendar),
    calendars("deleteMarketHoliday", "deleteMarketHoliday(`ABCD)", after: addCalendar),
    streams("enableTableShareAndPersistence", "persisted()"),
    streams("tableInsert", "persisted().tableInsert(3 4)", after: "persisted().tableInsert(1 2)"),
    streams("dropStreamTable", "dropStreamTable(`st, true)", after: "persisted().tableInsert(1 2)"),
  ]

  // MARK: MVCC tables

  private static let mvcc = Store(
    setup: "for (name in `a`b) mvccTable(1:0, `k`v, [INT, INT], '/m', name).append!(\(rows))",
    opening: "a = loadMvccTable('/m', `a); b = loadMvccTable('/m', `b)",
    queries: ["a", "b", "c"].map { "select * from loadMvccTable('/m', `\($0))" },
    addition: "loadMvccTable('/m', `a).tableInsert(9, 9)")

  private static let versioned = [
    mvcc("mvccTable", "mvccTable(1:0, [`k], [INT], '/m', `c)", addition: "loadMvccTable('/m', `c).tableInsert(9)"),
    mvcc("append!", "a.append!(\(rows))"), mvcc("update", "update a set v = 0"),
    mvcc("delete", "delete from a where k = 1"),
    mvcc("transaction", "transaction { insert into a values (3, 3); delete from b where k = 1 }"),
  ]

  // MARK: Time-series databases

  private static let synced = "wal_level 2 wal_fsync_period 0"

  private static let timeSeries = Store(
    setup: """
      create database d \(synced); create stable d.m (ts timestamp, v int) tags (g int);
      insert into d.a using d.m tags (1) values (1, 1) (2, 2); flush database d; insert into d.a values (3, 3);
      """,
    opening: "use d",
    queries: [
      "select tbname, * from d.m order by ts", "exec name from information_schema.ins_databases",
      "exec table_name from information_schema.ins_tables where db_name = 'd'",
      "exec stream_name from information_schema.ins_streams", "exec topic_name from information_schema.ins_topics",
    ],
    addition: "create database later \(synced)")

  private static let stream = "create stream s into o as select _wstart, sum(v) v from m interval(1s)"

  private static let series = [
    timeSeries("create database", "create database e \(synced)"), timeSeries("drop database", "drop database d"),
    timeSeries("create table", "create table b using m tags (2) c using m tags (3)"),
    timeSeries("alter table", "alter table a set tag g = 5"), timeSeries("drop table", "drop table a"),
    timeSeries("insert into", "insert into a values (1, 5) b using m tags (2) values (4, 4)"),
    timeSeries("update", "update m set v = 0"), timeSeries("delete", "delete from m where ts > 1"),
    timeSeries("create stream", stream), timeSeries("drop stream", "drop stream s", after: stream),
    timeSeries("create topic", "create topic p as stable m"),
    timeSeries("drop topic", "drop topic p", after: "create topic p as stable m"),
  ]

  // MARK: Wide tables

  private static let wideTables = Store(
    setup: "putRow(createWideTable(`inst, `t, `k, LONG, logHours=24), 1, {a: 1})",
    opening: "t = loadWideTable(`inst, `t)",
    queries: ["t", "new"].map { "select k, columnName, columnValue from loadWideTable(`inst, `\($0))" } + [
      "exec opType from getWideTableChangelog(loadWideTable(`inst, `t))"
    ],
    addition: "putRow(loadWideTable(`inst, `t), 9, {a: 9}); sleep(2500)")

  private static let wide = [
    wideTables(
      "createWideTable", "createWideTable(`inst, `new, `k, LONG)",
      addition: "putRow(loadWideTable(`inst, `new), 9, {a: 9}); sleep(2500)"),
    wideTables("dropWideTable", "dropWideTable(`inst, `t)", addition: "createWideTable(`inst, `t, `k, LONG)"),
    wideTables("setChangelogHours", "setChangelogHours(t, 0)"),
    wideTables("putRow", "putRow(t, 1, {b: 2, c: 3})", isLazy: true),
    wideTables("updateRow", "updateRow(t, 1, {a: 2, b: 3})", isLazy: true),
    wideTables("deleteRow", "deleteRow(t, 1)", isLazy: true),
  ]
}
