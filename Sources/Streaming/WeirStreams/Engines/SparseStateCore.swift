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
    // The rows of each part, and for each row of results its part and where it stands among these.
    var rowsOfPart = [[Int]](repeating: [], count: parts.count)
    var places: [(row: Int, part: Int, index: Int)] = []
    for (row, key) in ids.enumerated() {
      for part in partsOfKey[key] {
        places.append((row, part, rowsOfPart[part].count))
        rowsOfPart[part].append(row)
      }
    }
    guard !places.isEmpty else { return }
    let prepared = try zip(parts, rowsOfPart).map { part, own in
      own.isEmpty
        ? nil : try part.program.prepare(try rows.columns.map { try $0.gather(own) }, BatchGroups(rowCount: own.count))
    }
    var recorded: Set<Int> = []
    let values: [Vector?] = try parts.indices.map { part in
      guard let own = prepared[part] else { return nil }
      let column: Vector = try parts[part].program.run(own, results.failures)[0]
      try results.rejected?.addFailures(rows.columns, at: rowsOfPart[part], as: .result) {
        recorded.insert(rowsOfPart[part][$0]).inserted
      }
      return column
    }
    places.removeAll { prepared[$0.part]?.failedRows.contains($0.index) == true }
    let column = try resultColumns[resultColumns.count - 1].emptyLike(capacity: places.count)
    for place in places { if let values = values[place.part] { try column.append(values.cell(at: place.index)) } }
    let taken = places.map(\.row)
    try results.add(
      try (keyColumns + extraColumns).map { try rows.columns[$0].gather(taken) } + [
        try StringVector(places.map { parts[$0.part].rule.name }), column,
      ])
  }
}
