import WeirHost

/// A kind of stored table, with statements that change it and a model of what they do.
enum StoredKind: CaseIterable, Sendable {
  /// `flushingSeries` has a short journal that is synced by each statement. `dfs` has the engine TSDB.
  case series, flushingSeries, wide, search, dfs, olap, mvcc

  /// The model: a value for each "table key". Time-series tables also have an entry "table" with the value 0.
  typealias Rows = [String: Int]

  struct Step {
    let script: String
    var change: (inout Rows) -> Void = { _ in }
  }

  var isSeries: Bool { self == .series || self == .flushingSeries }

  func life(on disk: any Disk) throws -> StoredLife {
    try StoredLife(disk, journalBytes: self == .flushingSeries ? 300 : 1 << 30)
  }

  /// The first statement of a process.
  var opening: String {
    switch self {
    case .series, .flushingSeries: "use d"
    case .wide: "t = loadWideTable(`inst, `t)"
    case .search: "hape('restart havenask', '/ha3_install/hape_conf/default')"
    case .dfs, .olap: "t = loadTable('dfs://d', `t)"
    case .mvcc: "t = loadMvccTable('/home/mvcc', `t)"
    }
  }

  /// The statements that make empty tables.
  var creation: [String] {
    switch self {
    case .series, .flushingSeries:
      let columns = "(ts timestamp, v int, s varchar(16), unused double)"
      return [
        "create database d duration 10s \(self == .series ? "" : "wal_level 2 wal_fsync_period 0")", opening,
        "create table t \(columns)", "create table old \(columns)", "create stable st \(columns) tags (g int)",
        "create stream sums into sums as select _wstart, sum(v) v from st partition by tbname interval(5s)",
      ]
    case .wide: return ["t = createWideTable(`inst, `t, `k, LONG, logHours=24, splitPoints=[10])"]
    case .search:
      return [opening, "hape('create table -t t -p 2 -s /ha3_install/example/cases/normal/in0_schema.json')"]
    case .dfs:
      return [
        "db = database('dfs://d', RANGE, 0 10 20 1000, engine=`TSDB)",
        "t = db.createPartitionedTable(table(1:0, `k`v`s, [INT, INT, SYMBOL]), `t, `k, sortColumns=`k, "
          + "keepDuplicates=LAST)",
      ]
    case .olap:
      return [
        "db = database('dfs://d', RANGE, 0 10 20 1000)",
        "t = db.createPartitionedTable(table(1:0, `k`v`s, [INT, INT, SYMBOL]), `t, `k)",
      ]
    case .mvcc: return ["t = mvccTable(1:0, `k`v`s, [INT, INT, SYMBOL], '/home/mvcc', `t)"]
    }
  }

  var emptyRows: Rows { isSeries ? ["t": 0, "old": 0] : [:] }

  // MARK: Reading

  /// A row has its value as a number and in a string. It is left out when the two differ.
  func rows(in life: StoredLife) throws -> Rows {
    var rows: Rows = [:]
    func add(_ table: String, _ query: String) throws {
      let script = "found = \(query)\nfor (row in found) print(concat(each(string, [row.k, row.v, row.s]), ' '))"
      for words in try life.run(script).map({ $0.split(separator: " ") })
      where words.count == 3 && words[2] == "v\(words[1])" {
        // The sum shows a key that is there twice.
        rows["\(table) \(words[0])", default: 0] += Int(words[1]) ?? 0
      }
    }
    switch self {
    case .series, .flushingSeries:
      let names = "exec table_name from information_schema.ins_tables where db_name = 'd'"
      for table in try life.run("names = \(names)\nfor (name in names) print(name)") where table.count < 4 {
        rows[table] = 0
        try add(table, "select cast(cast(ts as bigint) / 1000 as int) k, v, s from d.\(table)")
      }
    case .wide:
      try add("t", "select k, substr(string(columnValue), 1) as v, string(columnValue) as s from t")
    case .search:
      try life.run("answer = searchSql('select id, hits, createtime from t')")
      try add("t", "select id as k, hits as v, `v + string(createtime) as s from answer")
    case .dfs, .olap, .mvcc: try add("t", "select k, v, s from t")
    }
    return rows
  }
}
