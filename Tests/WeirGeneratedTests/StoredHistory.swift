import WeirHost

/// Makes seeded statements for one kind of stored table.
struct StoredHistory {
  typealias Step = StoredKind.Step

  let kind: StoredKind
  private var random: SeededRandom
  private var lastValue = 0
  /// Keys from here on have never been written.
  private var newKey = 30

  init(_ kind: StoredKind, seed: UInt64) {
    self.kind = kind
    random = SeededRandom(seed: seed)
  }

  /// A closed home with some rows, and its model.
  mutating func sampleHome() throws -> (disk: MemoryDisk, rows: StoredKind.Rows) {
    let disk = MemoryDisk()
    let life = try kind.life(on: disk)
    var rows = kind.emptyRows
    for script in kind.creation { try life.run(script) }
    for step in firstSteps() {
      try life.run(step.script)
      step.change(&rows)
    }
    return (disk, rows)
  }

  /// The statements that give a table files of each kind.
  private mutating func firstSteps() -> [Step] {
    switch kind {
    case .series, .flushingSeries:
      [insert(into: ["t", "old", "c0", "c1"]), Step(script: "flush database d"), insert(into: ["t", "old", "c0"])]
    case .wide: (0..<40).map { put([$0 % 20]) }
    case .search: (0..<8).map { put([$0 * 3]) }
    case .dfs, .olap, .mvcc: [put([1, 5, 12, 18, 25]), put([7, 14])]
    }
  }

  /// One statement of each sort, in a seeded order.
  mutating func steps() -> [Step] {
    var steps: [Step]
    switch kind {
    case .series, .flushingSeries:
      steps = [
        insert(into: ["t"]), insert(into: ["c0", "t", "c2", "c3", "c2"]), append(), deleteRange(of: "t"),
        deleteRange(of: "st"), Step(script: "flush database d"), Step(script: "compact database d"), drop("c1"),
        drop("old"),
      ]
    case .wide:
      steps = (0..<6).map { _ in put([random.below(20)]) } + [delete([random.below(20)]), Step(script: "sleep(1500)")]
      steps.append(Step(script: "setChangelogHours(t, 0)"))
    case .search: steps = [put([random.below(24)]), put([3]), delete([0, 3, 6, 9]), Step(script: "sleep(1500)")]
    case .dfs: steps = [put(keys()), put(keys()), delete([1, 12, random.below(30)]), update([5, 18])]
    case .olap: steps = [put([2, 13, 23]), delete([1, 12, random.below(30)]), update([5, 18])]
    case .mvcc: steps = [put([2, 3]), delete([1, 12, random.below(30)]), update([5, 18])]
    }
    for index in steps.indices { steps.swapAt(index, index + random.below(steps.count - index)) }
    return steps
  }

  /// Statements that only add rows with new keys.
  mutating func additions() -> [Step] {
    newKey += 2
    guard kind.isSeries else { return [put([newKey]), put([newKey + 1])] }
    // The second statement names the new child by its ordinal.
    return [insert(into: ["t", "c9"], keys: [newKey]), insert(into: ["c9", "c0"], keys: [newKey + 1])]
  }

  private mutating func keys() -> [Int] { Set((0..<4).map { _ in random.below(30) }).sorted() }

  private mutating func values(for keys: [Int]) -> [(key: Int, value: Int)] {
    defer { lastValue += keys.count }
    return keys.enumerated().map { ($1, lastValue + $0 + 1) }
  }

  private static func list(_ numbers: [Int]) -> String { numbers.map(String.init).joined(separator: ", ") }

  // MARK: Time-series tables

  private mutating func insert(into tables: [String], keys: [Int]? = nil) -> Step {
    let parts = tables.map { (table: $0, rows: values(for: keys ?? self.keys().reversed())) }
    let clauses = parts.map { table, rows in
      "\(table) \(table.hasPrefix("c") ? "using st tags (1) " : "")(ts, v, s) values "
        + rows.map { "(\($0.key * 1000), \($0.value), 'v\($0.value)')" }.joined(separator: " ")
    }
    return Step(script: "insert into " + clauses.joined(separator: " ")) { model in
      for (table, rows) in parts {
        model[table] = 0
        for row in rows { model["\(table) \(row.key)"] = row.value }
      }
    }
  }

  /// Rows of a script's table for an old and a new child.
  private mutating func append() -> Step {
    let rows = values(for: [random.below(30), random.below(30)])
    let (times, values) = (Self.list(rows.map { $0.key * 1000 }), Self.list(rows.map(\.value)))
    let table =
      "table(`c0`c4 as tbname, timestamp([\(times)]) as ts, [\(values)] as v, `v + string([\(values)]) as s, "
      + "0.5 0.5 as unused)"
    return Step(script: "seriesTable(`st).append!(\(table))") { model in
      model["c4"] = 0
      for (table, row) in zip(["c0", "c4"], rows) { model["\(table) \(row.key)"] = row.value }
    }
  }

  private mutating func deleteRange(of table: String) -> Step {
    let (first, last) = (random.below(8), 15 + random.below(15))
    return Step(script: "delete from \(table) where ts between \(first * 1000) and \(last * 1000)") { model in
      for name in table == "st" ? (0...9).map({ "c\($0)" }) : [table] {
        for key in first...last { model["\(name) \(key)"] = nil }
      }
    }
  }

  private func drop(_ table: String) -> Step {
    Step(script: "drop table \(table)") { model in model = model.filter { $0.key.split(separator: " ")[0] != table } }
  }

  // MARK: Other tables

  /// Wide and search tables take one key.
  private mutating func put(_ keys: [Int]) -> Step {
    let rows = values(for: keys)
    let (key, value, values) = (rows[0].key, rows[0].value, Self.list(rows.map(\.value)))
    let script =
      switch kind {
      case .wide: "putRow(t, \(key), {s: 'v\(value)'})"
      case .search:
        "searchSql(\"insert into t (id, hits, createtime, title) values (\(key), \(value), \(value), 'a b')\")"
      default: "t.append!(table([\(Self.list(keys))] as k, [\(values)] as v, `v + string([\(values)]) as s))"
      }
    return Step(script: script) { model in for row in rows { model["t \(row.key)"] = row.value } }
  }

  private func delete(_ keys: [Int]) -> Step {
    let script =
      switch kind {
      case .wide: "deleteRow(t, \(keys[0]))"
      case .search: "searchSql('delete from t where id in (\(Self.list(keys)))')"
      default: "delete from t where k in [\(Self.list(keys))]"
      }
    return Step(script: script) { model in for key in keys { model["t \(key)"] = nil } }
  }

  private func update(_ keys: [Int]) -> Step {
    Step(script: "update t set v = 999, s = `v999 where k in [\(Self.list(keys))]") { model in
      for key in keys where model["t \(key)"] != nil { model["t \(key)"] = 999 }
    }
  }
}
