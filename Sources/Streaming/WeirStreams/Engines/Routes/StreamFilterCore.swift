import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Hands the rows of a stream to receivers that want some of them.
///
/// Where `replay` has put rows of several tables into one, the rows get their own columns back, and the receivers get
/// them in the order in which they came.
final class StreamFilterCore: RoutingCore {
  /// The rows that one receiver wants.
  struct Rule {
    var output: EngineOutput
    /// First and last time, both included; empty for all times.
    var ranges: [Vector] = []
    var condition = Condition.none
  }

  enum Condition {
    case none
    /// Values of the column to look at.
    case values(Set<ByteKey>)
    /// What holds for a row.
    case expression(RowProgram)
    /// The key of a table that was replayed.
    case table(String)
  }

  let resultColumns: [Vector] = []
  let leadingColumnCount = 0
  let metricCount: Int
  let groupCount = 0
  private let rules: [Rule]
  private let timeColumn: Int
  /// The column that `Condition.values` looks at.
  private let conditionColumn: Int?
  /// The columns of each table that was replayed, by its key; empty for rows of one table.
  private let schemas: [String: TableSnapshot]

  init(_ rules: [Rule], timeColumn: Int, conditionColumn: Int?, schemas: [String: TableSnapshot]) {
    (self.rules, self.timeColumn, self.conditionColumn, self.schemas) = (rules, timeColumn, conditionColumn, schemas)
    metricCount = rules.count
  }

  var outputs: [EngineOutput] { rules.map(\.output) }

  /// Conditions may depend on earlier rows.
  private var programs: [RowProgram] {
    rules.compactMap { if case .expression(let program) = $0.condition { program } else { nil } }
  }

  func encode() throws -> [Vector] { try RunningFunction.joined(try programs.map { try $0.encode() }) }

  func decode(_ columns: [Vector]) throws {
    guard columns.first?.count == programs.count else { throw KernelError.value("the filter has other conditions") }
    for (program, states) in zip(programs, try RunningFunction.split(columns, into: programs.count)) {
      try program.decode(states)
    }
  }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    var branches = Branches()
    var wanted = [[Int]](repeating: [], count: rules.count)
    for (index, rule) in rules.enumerated() {
      try branches.serve { wanted[index] = try self.rows(for: rule, of: rows, results) }
    }
    if !schemas.isEmpty { try giveInOrder(wanted, rows, clock, &branches) }
    for (rule, wanted) in zip(rules, wanted) where schemas.isEmpty && !wanted.isEmpty {
      let columns = wanted.count == rows.rowCount ? rows.columns : try rows.columns.map { try $0.gather(wanted) }
      try branches.serve { try give(columns, to: rule, clock) }
    }
    try branches.throwFailure()
  }

  private func rows(for rule: Rule, of rows: TableSnapshot, _ results: EngineResults) throws -> [Int] {
    var wanted = Array(0..<rows.rowCount)
    if !rule.ranges.isEmpty {
      let inRange = try rule.ranges.map { range in
        let times = try rows.columns[timeColumn].cast(to: range.type).longs().elements
        let ends = try range.longs().elements
        return times.map { !$0.isNull && $0 >= ends[0] && $0 <= ends[1] }
      }
      wanted.removeAll { row in !inRange.contains { $0[row] } }
    }
    switch rule.condition {
    case .none: break
    case .values(let values):
      guard let conditionColumn else { break }
      wanted.removeAll { !values.contains(ByteKey(rows.columns[conditionColumn].cell(at: $0).stringValue ?? "")) }
    case .table(let key): wanted.removeAll { rows.columns[1].text(at: $0) != key }
    case .expression(let program):
      var chosen: Set<Int>? = []
      try results.failures.isolating(rows.rowCount) { row in
        let columns: [Vector] = row.map { row in rows.columns.map { $0.slice(row, 1) } } ?? rows.columns
        let holds = try program.run(columns, BatchGroups(rowCount: row == nil ? rows.rowCount : 1))[0]
        let passed: [Int]? = try RowConditions.rows(holds)
        guard let row else { return chosen = passed.map { Set($0) } }
        if passed?.isEmpty != true { chosen?.insert(row) }
      }
      if let chosen { wanted.removeAll { !chosen.contains($0) } }
    }
    return wanted
  }

  /// Gives rows that follow each other and go to one receiver together.
  private func giveInOrder(
    _ wanted: [[Int]], _ rows: TableSnapshot, _ clock: any Clock, _ branches: inout Branches
  ) throws {
    guard let blobs = rows.columns[2] as? StringVector else { return }
    let decoded: [RowBytes.Decoded?] = try zip(rules, wanted).map { rule, rows in
      guard case .table(let key) = rule.condition, let schema = schemas[key], !rows.isEmpty else { return nil }
      return try RowBytes.decode(blobs, rows, like: schema)
    }
    let values = ArgumentSlab(count: schemas.values.map(\.columns.count).max() ?? 0)
    // For each rule the number of its rows that were given.
    var given = [Int](repeating: 0, count: rules.count)
    func nextRule() -> Int? {
      var first: (rule: Int, row: Int)?
      for rule in wanted.indices where given[rule] < wanted[rule].count {
        if wanted[rule][given[rule]] < first?.row ?? .max { first = (rule, wanted[rule][given[rule]]) }
      }
      return first?.rule
    }
    if let (join, sides) = join(fedBy: decoded) {
      var turns: [JoinedMessages.Message] = []
      while let rule = nextRule() {
        let start: Int = given[rule]
        repeat { given[rule] += 1 } while nextRule() == rule
        let input: Int = rule == sides[0] ? 0 : 1
        turns.append(JoinedMessages.Message(input: input, rows: start..<given[rule], cause: turns.count))
      }
      let failures = JoinedFailures(collecting: nil)
      try join.append(JoinedMessages(turns, of: sides.map { decoded[$0]?.columns ?? [] }, failures))
      for failure in failures.thrown.sorted(by: { $0.cause < $1.cause }) { try branches.note(failure.error) }
    }
    while let rule = nextRule() {
      let start: Int = given[rule]
      repeat { given[rule] += 1 } while nextRule() == rule
      guard let rows = decoded[rule] else { continue }
      if let failure = rows.failure, given[rule] > rows.count {
        try branches.note(failure)
        continue
      }
      try Interruption.check(atRow: start)
      let count: Int = given[rule] - start
      try branches.serve {
        if count == 1, Shortcut.singleRows.isOn, !rows.columns.contains(where: { $0.storage.isNested }) {
          for index in rows.columns.indices { values[index] = rows.columns[index].cell(at: start) }
          if try rules[rule].output.append(values.cells, count: rows.columns.count) { return }
        }
        try give(rows.columns.map { $0.slice(start, count) }, to: rules[rule], clock)
      }
    }
  }

  /// The join whose two inputs get all rows of a batch, and the rule of each input; nil if there is none that takes
  /// them at once.
  private func join(fedBy decoded: [RowBytes.Decoded?]) -> (StreamEngine, sides: [Int])? {
    var sides: [Int] = decoded.indices.filter { decoded[$0] != nil }
    guard Shortcut.joinedRows.isOn, sides.count == 2, sides.allSatisfy({ decoded[$0]?.failure == nil }),
      rules.allSatisfy({ if case .table = $0.condition { $0.output.isPlain } else { false } }),
      let first = rules[sides[0]].output.input, let second = rules[sides[1]].output.input,
      first.engine === second.engine, first.index != second.index, first.engine.takesJoinedRows
    else { return nil }
    if first.index == 1 { sides.reverse() }
    return (first.engine, sides)
  }

  private func give(_ columns: [Vector], to rule: Rule, _ clock: any Clock) throws {
    let results = EngineResults()
    try results.add(columns)
    try rule.output.write(results, of: self, rowCount: results.rowCount, since: 0, clock)
  }
}
