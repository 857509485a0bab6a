import Synchronization
import TestSamples
import Testing
import Weir
import WeirHost
import WeirRuntime
import WeirTables

/// Random statements on every kind of table: a copy that follows the announced changes has the rows of the table, and a
/// sink that refuses a change leaves the table as it was.
struct TableChangeTests {
  /// How each kind of table is made, with the columns `k`, `v` and `s`.
  private static let kinds: [(name: String, script: String)] = [
    ("regular", "t = table(1:0, `k`v`s, [INT, DOUBLE, STRING])"),
    ("shared", "share table(1:0, `k`v`s, [INT, DOUBLE, SYMBOL]) as t"),
    ("keyed", "t = keyedTable(`k, 1:0, `k`v`s, [INT, DOUBLE, STRING])"),
    ("keyed by text", "share keyedTable(`s`k, 1:0, `k`v`s, [INT, DOUBLE, STRING]) as t"),
    ("indexed", "t = indexedTable(`k`s, 1:0, `k`v`s, [LONG, DOUBLE, SYMBOL])"),
    ("latest", "t = latestKeyedTable(`s, `k, 1:0, `k`v`s, [INT, DOUBLE, STRING])"),
    ("stream", "share streamTable(1:0, `k`v`s, [INT, DOUBLE, STRING]) as t"),
    ("keyed stream", "t = keyedStreamTable(`k, 1:0, `k`v`s, [INT, DOUBLE, STRING])"),
    ("versions", "t = mvccTable(1:0, `k`v`s, [INT, DOUBLE, STRING])"),
    ("on disk", "t = mvccTable(1:0, `k`v`s, [INT, DOUBLE, SYMBOL], \"/data\", \"t\")"),
    (
      "partitioned",
      "t = createPartitionedTable(database(\"\", VALUE, 0..9), table(1:0, `k`v`s, [INT, DOUBLE, STRING]), `t, `k)"
    ),
    (
      "partitioned and keyed",
      "t = createPartitionedTable(database(\"\", RANGE, 0 3 10), keyedTable(`k, 1:0, `k`v`s, [INT, DOUBLE, STRING]), `t, `k)"
    ),
  ]

  @Test(arguments: kinds.indices) func aCopyFollowsTheChanges(kind: Int) throws {
    for seed in 1...Sample.count(8, small: 1) as ClosedRange<UInt64> {
      let table = try WatchedTable(TableChangeTests.kinds[kind].script, seed: seed)
      let follower = Follower()
      for part in table.parts { try part.observe(with: follower) { _ in } }
      var statements = StatementGenerator(seed: seed)
      for _ in 0..<120 {
        let statement = statements.next()
        table.run(statement)
        let (copy, rows) = (follower.rows.withLock { $0 }, table.bag)
        try #require(copy == rows, "\(TableChangeTests.kinds[kind].name), seed \(seed): after \(statement)")
      }
      // A session that cannot do anything would agree, too.
      #expect(table.successCount > 20, "\(TableChangeTests.kinds[kind].name)")
    }
  }

  @Test(arguments: kinds.indices) func aRefusedChangeLeavesTheTable(kind: Int) throws {
    // The table on disk has a sink.
    guard TableChangeTests.kinds[kind].name != "on disk" else { return }
    for seed in 1...Sample.count(4, small: 1) as ClosedRange<UInt64> {
      let table = try WatchedTable(TableChangeTests.kinds[kind].script, seed: seed)
      let (sink, follower) = (Judge(), Follower())
      for part in table.parts {
        try part.attach(sink)
        try part.observe(with: follower) { _ in }
      }
      var statements = StatementGenerator(seed: seed)
      for turn in 0..<120 {
        let isRefused = turn % 3 == 2
        sink.refuses.store(isRefused, ordering: .relaxed)
        let before = table.text
        let statement = statements.next()
        table.run(statement)
        if isRefused {
          try #require(table.text == before, "\(TableChangeTests.kinds[kind].name), seed \(seed): after \(statement)")
        }
        try #require(
          follower.rows.withLock { $0 } == table.bag,
          "\(TableChangeTests.kinds[kind].name), seed \(seed): after \(statement)")
      }
      #expect(table.successCount > 15, "\(TableChangeTests.kinds[kind].name)")
    }
  }

  /// The index that a refused change has made must not lead to its rows.
  @Test func aRefusedKeyIsForgotten() throws {
    let table = try WatchedTable("t = keyedTable(`k, 1:0, `k`v, [INT, DOUBLE])", seed: 1)
    let sink = Judge()
    try table.parts[0].attach(sink)
    // Without rows the table has no index.
    table.run("delete from t")
    sink.refuses.store(true, ordering: .relaxed)
    table.run("insert into t values(1, 1.0)")
    sink.refuses.store(false, ordering: .relaxed)
    table.run("insert into t values(2, 2.0)")
    table.run("insert into t values(1, 1.0)")
    #expect(table.text == ["[\"k\", \"v\"] 2 2\n1 1"])
  }

  /// Observers hear of the changes of several threads in the order in which they were made.
  @Test func changesComeInOrder() throws {
    let table = try Table(names: ["a"], columns: [try Vector.empty(.long)])
    let stream = Table(table.snapshot, kind: .stream)
    stream.isShared = true
    let log = OffsetLog()
    try stream.observe(with: log) { _ in }
    let threads = try (0..<4).map { thread in
      try Host.system.threads.start(name: "writer", stackBytes: 1 << 20) {
        for row in 0..<500 {
          do { try stream.append([try Vector.repeating(.long(thread * 1000 + row), count: row % 3 + 1)]) } catch {
            Issue.record(error)
          }
        }
      }
    }
    for thread in threads { thread.join() }
    let offsets = log.offsets.withLock { $0 }
    #expect(offsets.count == 2000)
    #expect(zip(offsets, offsets.dropFirst()).allSatisfy { $0.upperBound == $1.lowerBound })
    #expect(offsets.last?.upperBound == stream.rowCount)
  }
}

/// A table that statements of a session change.
private final class WatchedTable {
  private let session: SessionContext
  let parts: [Table]
  private(set) var successCount = 0

  init(_ script: String, seed: UInt64) throws {
    session = SessionContext(host: .simulated(seed: seed), catalog: LanguageCatalog.functions, output: Silence())
    try session.run(script, name: "setUp")
    let value = session.globals.value("t") ?? session.shared.value("t") ?? .void
    parts = value.partitionedTable?.parts ?? value.table.map { [$0] } ?? []
    try #require(!parts.isEmpty)
  }

  /// Runs a statement; not every kind of table has every statement.
  func run(_ statement: String) {
    do {
      try session.run(statement, name: "statement")
      successCount += 1
    } catch {}
  }

  /// How often each row is there.
  var bag: [String: Int] { parts.reduce(into: [:]) { bag, part in Row.add(part.snapshot.columns, 1, to: &bag) } }

  var text: [String] {
    parts.map { part in "\(part.snapshot.names) " + Row.texts(part.snapshot.columns).joined(separator: "\n") }
  }
}

private enum Row {
  static func texts(_ columns: [Vector]) -> [String] {
    (0..<(columns.first?.count ?? 0)).map { row in
      columns.map { $0.isNull(at: row) ? "-" : $0.cell(at: row).text }.joined(separator: " ")
    }
  }

  static func add(_ columns: [Vector], _ count: Int, to bag: inout [String: Int]) {
    for row in texts(columns) {
      let left = bag[row, default: 0] + count
      bag[row] = left == 0 ? nil : left
    }
  }
}

/// Keeps a copy of the rows of a table.
private final class Follower: ChangeObserver {
  let rows = Mutex<[String: Int]>([:])

  func tableDidChange(_ change: RowChanges) {
    rows.withLock { rows in
      for columns in [change.removed, change.overwritten] { Row.add(columns, -1, to: &rows) }
      for columns in [change.replacements, change.added] { Row.add(columns, 1, to: &rows) }
    }
  }

  func catchUp() {}
}

private final class OffsetLog: ChangeObserver {
  let offsets = Mutex<[Range<Int>]>([])

  func tableDidChange(_ change: RowChanges) {
    offsets.withLock { $0.append(change.firstAdded..<change.firstAdded + change.addedCount) }
  }

  func catchUp() {}
}

/// Refuses changes when it is told to.
private final class Judge: ChangeSink {
  let refuses = Atomic(false)
  var isDurable: Bool { false }
  var version: Int { 0 }
  var waiting: AppendQueue? { nil }

  private func judge() throws { if refuses.load(ordering: .relaxed) { throw KernelError(.io, "refused") } }

  static func commit(_ steps: [TableStep]) throws { for step in steps { try (step.table.sink as? Judge)?.judge() } }

  func deferredChange(of table: Table, before: Savepoint) -> any DeferredChange { Deferred(judge: self) }

  private final class Deferred: DeferredChange {
    private let judge: Judge
    init(judge: Judge) { self.judge = judge }
    func add(_ step: TableStep) {}
    func forget() {}
    static func commit(_ changes: [any DeferredChange]) throws {
      for change in changes { try (change as? Deferred)?.judge.judge() }
    }
  }
}

/// Statements that change the table `t`.
private struct StatementGenerator {
  private var random: SeededRandom

  init(seed: UInt64) { random = SeededRandom(seed: seed) }

  private mutating func below(_ end: Int) -> Int { Int(random.next() % UInt64(end)) }
  private mutating func key() -> String { String(below(10)) }
  private mutating func text() -> String { ["\"a\"", "\"b\"", "\"c\"", "\"\""][below(4)] }
  private mutating func rows() -> String {
    let count = below(5) + 1
    let keys = (0..<count).map { _ in key() }.joined(separator: " ")
    let texts = (0..<count).map { _ in text() }.joined(separator: ", ")
    return
      "table([\(keys.split(separator: " ").joined(separator: ", "))] as k, rand(9.0, \(count)) as v, [\(texts)] as s)"
  }

  mutating func next() -> String {
    switch below(14) {
    case 0: "transaction { \(simple()); \(simple()) }"
    case 1: "transaction { \(simple()); \(simple()); throw \"back\" }"
    case 2:
      "transaction { \(simple()); try { transaction { \(simple()); throw \"inner\" } } catch (ex) {}; \(simple()) }"
    default: simple()
    }
  }

  private mutating func simple() -> String {
    switch below(24) {
    case 0...3: "insert into t values(\(key()), \(below(100)).5, \(text()))"
    case 4...7: "append!(t, \(rows()))"
    case 8: "tableInsert(t, \(key()), 1.0, \(text()))"
    case 9, 10: "upsert!(t, \(rows()), \(below(2) == 0), `k)"
    case 11, 12: "update t set v = v + 1 where k = \(key())"
    case 13: "update t set v = \(key()), s = \(text()) where k > \(key())"
    case 14: "update t set v = 0"
    case 15, 16: "delete from t where k = \(key())"
    case 17: "delete from t where k < \(below(4)), v > 2"
    case 18: "sortBy!(t, `v)"
    case 19: "t[`v] = double(k) from t"
    case 20: "replaceColumn!(t, `v, rand(5.0, size(t)))"
    case 21: "update t set w = k; dropColumns!(t, `w)"
    case 22: "erase!(t, <k = \(key())>)"
    default: below(4) == 0 ? "delete from t" : "reorderColumns!(t, `k`v)"
    }
  }
}

private final class Silence: OutputSink {
  func show(_ value: borrowing Cell, in session: SessionContext) {}
  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}
}
