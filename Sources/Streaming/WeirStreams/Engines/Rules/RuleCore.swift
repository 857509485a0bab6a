import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Tests each row by the rules of its kind.
final class RuleCore: SavedCore {
  enum Policy: String {
    /// Gives the index of the first rule that does not hold; NULL where all do.
    case shortcut
    /// Gives for each rule whether it holds.
    case all
  }

  struct RuleSet {
    fileprivate(set) var rules: [CodeObject]
    fileprivate let program: RowProgram
  }

  let resultColumns: [Vector]
  let leadingColumnCount: Int
  let metricCount = 1
  let policy: Policy
  private let shape: TableSnapshot
  private let outputColumns: [Int]
  /// The column whose value names the rule set; nil where the default rules are for all rows.
  private let keyColumn: Int?
  private let session: SessionContext
  /// Gets each row of the results.
  private let callback: EngineOutput?
  /// The name of the callback; empty for none.
  let callbackName: String
  /// By the text of the key, in the order in which they were made.
  private(set) var ruleSets: [(key: String, rules: RuleSet)] = []
  /// The index in `ruleSets` of each key.
  private var places: [String: Int] = [:]

  /// What the default rules are called.
  static let defaultKey = "Default"

  init(
    _ ruleSets: [(key: String, rules: [CodeObject])], _ policy: Policy, of shape: TableSnapshot, outputColumns: [Int],
    keyColumn: Int?, callback: (output: EngineOutput, name: String)?, in session: SessionContext
  ) throws {
    (self.policy, self.shape, self.outputColumns, self.keyColumn) = (policy, shape, outputColumns, keyColumn)
    (self.callback, callbackName) = (callback?.output, callback?.name ?? "")
    self.session = session
    let result: Vector = try policy == .all ? ArrayVector(.bool) : Vector.empty(.int)
    resultColumns = outputColumns.map { shape.columns[$0] } + [result]
    leadingColumnCount = outputColumns.count
    for (key, rules) in ruleSets { try set(rules, for: key, adds: false) }
    guard self.ruleSets.contains(where: { $0.key == RuleCore.defaultKey }) else {
      throw KernelError.value("`ruleSets` must have default rules, whose key is NULL")
    }
  }

  var groupCount: Int { ruleSets.count }

  /// - Parameter adds: keeps the rules that are there.
  /// - Throws: `ScriptError` for rules that need more than one row.
  func set(_ rules: [CodeObject], for key: String, adds: Bool) throws {
    let place = places[key]
    let all = (adds ? place.map { ruleSets[$0].rules.rules } ?? [] : []) + rules
    let builder = try RowProgramBuilder(shape, author: session)
    for rule in all {
      guard try builder.add(rule).count == 1 else { throw KernelError.value("a rule must be one condition") }
    }
    let set = RuleSet(rules: all, program: builder.program())
    if let place { ruleSets[place].rules = set } else { ruleSets.append((key, set)) }
    places[key] = place ?? ruleSets.count - 1
  }

  /// - Returns: false where there are no such rules, and for the default ones.
  func remove(_ key: String) -> Bool {
    guard key != RuleCore.defaultKey, let place = places.removeValue(forKey: key) else { return false }
    ruleSets.remove(at: place)
    for later in place..<ruleSets.count { places[ruleSets[later].key] = later }
    return true
  }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    var answers = [[Bool]](repeating: [], count: rows.rowCount)
    for (place, own) in rowsByRuleSet(rows).sorted(by: { $0.key < $1.key }) {
      let columns = own.count == rows.rowCount ? rows.columns : try rows.columns.map { try $0.gather(own) }
      for column in try ruleSets[place].rules.program.run(columns, BatchGroups(rowCount: own.count)) {
        for (index, row) in own.enumerated() {
          answers[row].append(!column.isNull(at: index) && column.cell(at: index).isTrue)
        }
      }
    }
    let columns = outputColumns.map { rows.columns[$0] } + [try column(of: answers)]
    try results.add(columns)
    guard let callback else { return }
    for row in 0..<rows.rowCount {
      let one = EngineResults()
      try one.add(columns.map { $0.slice(row, 1) })
      // An error must not refuse the batch, whose earlier rows the callback has seen.
      do { try callback.write(one, of: self, rowCount: 1, since: 0, clock) } catch {
        try results.failures.noteAny(error)
      }
    }
  }

  /// Rules are no states: a new engine has those that it is made with.
  func encode() throws -> [Vector] { [] }

  func decode(_ columns: [Vector]) throws { guard columns.isEmpty else { throw RunningFunction.damaged } }

  /// The rows for each rule set that has some.
  private func rowsByRuleSet(_ rows: TableSnapshot) -> [Int: [Int]] {
    let fallback = places[RuleCore.defaultKey] ?? 0
    var result: [Int: [Int]] = [:]
    for row in 0..<rows.rowCount {
      let key = keyColumn.flatMap { rows.columns[$0].isNull(at: row) ? nil : rows.columns[$0].cell(at: row).text }
      result[key.flatMap { places[$0] } ?? fallback, default: []].append(row)
    }
    return result
  }

  private func column(of answers: [[Bool]]) throws -> Vector {
    guard policy == .all else {
      let result = try FixedVector(.int, count: answers.count)
      for (row, answers) in answers.enumerated() {
        result.pointer(Int32.self)[row] = answers.firstIndex(of: false).map { Int32($0) } ?? .null
      }
      return result
    }
    let values = try Vector.empty(.bool, capacity: answers.count)
    var offsets = [0]
    for answers in answers {
      for answer in answers { try values.append(.bool(answer)) }
      offsets.append(values.count)
    }
    return ArrayVector(offsets: offsets, values: values)
  }
}
