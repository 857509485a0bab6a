import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Computes metrics along the rows of each key that has rules, and gives one row of results for each rule of the row's
/// key. Rules may be added and removed while rows come.
final class SparseStateCore: EngineCore, SavedStates {
  struct Rule {
    /// The values of the key columns.
    let key: [EmbeddedValue]
    let name: String
    /// As a script has written it.
    let formula: String
    /// The formula in snapshots before format 10, where stored metacode has variables in place of embedded values.
    let formerFormula: String
    let code: CodeObject
  }

  private struct Part {
    let rule: Rule
    let program: RowProgram
  }

  let resultColumns: [Vector]
  private let shape: TableSnapshot
  private let keyColumns: [Int]
  private let extraColumns: [Int]
  private let session: SessionContext
  private var keys: GroupNumbers
  private var parts: [Part] = []
  /// For each key the indices of its parts.
  private var partsOfKey: [[Int]] = []

  /// - Parameters:
  ///   - extraColumns: columns of the rows that stand in the results.
  ///   - values: the column of the output that takes the values of all metrics.
  /// - Throws: `ScriptError` for metrics that cannot be computed row by row.
  init(
    _ rules: [Rule], over shape: TableSnapshot, keyColumns: [Int], extraColumns: [Int], values: Vector,
    in session: SessionContext
  ) throws {
    (self.shape, self.keyColumns, self.extraColumns, self.session) = (shape, keyColumns, extraColumns, session)
    keys = try GroupNumbers(keyColumns.map { shape.columns[$0] })
    resultColumns =
      (keyColumns + extraColumns).map { shape.columns[$0] } + [
        try Vector.empty(.string), try values.emptyLike(capacity: 0),
      ]
    try add(rules)
  }

  var leadingColumnCount: Int { keyColumns.count + extraColumns.count }
  var metricCount: Int { parts.count }
  var groupCount: Int { partsOfKey.lazy.filter { !$0.isEmpty }.count }

  // MARK: Rules

  var keyNames: [String] { keyColumns.map { shape.names[$0] } }
  var rules: [Rule] { parts.map(\.rule) }

  /// Adds rules, whose states begin with the next row.
  /// - Throws: `.name` when there is a rule of that name, `ScriptError` for what cannot be computed row by row.
  func add(_ rules: [Rule]) throws {
    var names = Set(parts.map(\.rule.name))
    let new = try rules.map { rule in
      guard names.insert(rule.name).inserted else {
        throw KernelError(.name, "The engine has a metric '\(rule.name)' already.")
      }
      let builder = try RowProgramBuilder(shape, author: session)
      guard try builder.add(rule.code).count == 1 else {
        throw KernelError.shape("the formula of '\(rule.name)' must have one value for each row")
      }
      return Part(rule: rule, program: builder.program())
    }
    parts += new
    try findParts()
  }

  /// - Returns: whether there was a rule of one of these names.
  func remove(_ names: Set<String>) throws -> Bool {
    let count = parts.count
    parts.removeAll { names.contains($0.rule.name) }
    try findParts()
    return parts.count < count
  }

  private func findParts() throws {
    let columns = try keyColumns.indices.map { place in
      let column = try shape.columns[keyColumns[place]].emptyLike(capacity: parts.count)
      for part in parts { try column.append(part.rule.key[place].cell) }
      return column
    }
    partsOfKey = Array(repeating: [], count: keys.count)
    for (part, key) in try keys.ids(of: columns, rowCount: parts.count).enumerated() {
      makeRoom()
      partsOfKey[key].append(part)
    }
  }

  private func makeRoom() {
    while partsOfKey.count < keys.count { partsOfKey.append([]) }
  }

  // MARK: States

  private func identity(of rule: Rule, formula: String? = nil) -> String {
    ([rule.name, formula ?? rule.formula] + rule.key.map { $0.cell.text }).joined(separator: "\n")
  }

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    writer.add(try StringVector(parts.map { identity(of: $0.rule) }))
    for part in parts { try writer.add(try part.program.encode()) }
    return writer.columns
  }

  /// Restores the rules that have the same name, formula and key as before. The others start empty.
  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    var saved: [String: [Vector]] = [:]
    for rule in try reader.column().literals() ?? [] { saved[rule] = try reader.group() }
    for part in parts {
      let former: String = identity(of: part.rule, formula: part.rule.formerFormula)
      if let states = saved[identity(of: part.rule)] ?? saved[former] { try part.program.decode(states) }
    }
  }

  // MARK: Rows

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let ids = try keys.ids(of: keyColumns.map { rows.columns[$0] }, rowCount: rows.rowCount)
    makeRoom()
    // Only the parts of these keys take part, in the order of all parts.
    var rowsOfKey: [Int: [Int]] = [:]
    for (row, key) in ids.enumerated() where !partsOfKey[key].isEmpty { rowsOfKey[key, default: []].append(row) }
    let used: [(part: Int, rows: [Int])] = rowsOfKey.flatMap { key, own in partsOfKey[key].map { ($0, own) } }
      .sorted { $0.part < $1.part }
    guard !used.isEmpty else { return }
    let prepared = try used.map { part, own in
      try parts[part].program.prepare(try rows.columns.map { try $0.gather(own) }, BatchGroups(rowCount: own.count))
    }
    var recorded: Set<Int> = []
    // For each row the parts that have a result, and where it stands among theirs.
    var found = [[(used: Int, index: Int)]](repeating: [], count: rows.rowCount)
    let values: [Vector] = try used.indices.map { place in
      let own: [Int] = used[place].rows
      let column: Vector = try parts[used[place].part].program.run(prepared[place], results.failures)[0]
      try results.rejected?.addFailures(rows.columns, at: own, as: .result) { recorded.insert(own[$0]).inserted }
      for index in own.indices where !prepared[place].failedRows.contains(index) {
        found[own[index]].append((place, index))
      }
      return column
    }
    let column = try resultColumns[resultColumns.count - 1].emptyLike(capacity: rows.rowCount)
    var places: [(row: Int, part: Int)] = []
    for (row, own) in found.enumerated() {
      for (place, index) in own {
        try column.append(values[place].cell(at: index))
        places.append((row, used[place].part))
      }
    }
    let taken = places.map(\.row)
    try results.add(
      try (keyColumns + extraColumns).map { try rows.columns[$0].gather(taken) } + [
        try StringVector(places.map { parts[$0.part].rule.name }), column,
      ])
  }
}
