import WeirHost
import WeirRuntime
import WeirTables

/// The comparison of a result from elsewhere with Weir's own, for `--verify`.
///
/// Floating-point numbers are equal within `tolerance`, all else exactly. SYMBOL and STRING count as one type.
package struct ResultComparison: Sendable {
  /// The relative difference up to which floating-point numbers are equal.
  package static let tolerance = 1e-9
  package static let examplesMax = 5

  /// The rows of Weir's result; nil for a value without rows.
  package private(set) var rowCount: Int?
  /// The rows that only Weir's result has.
  package private(set) var missingCount = 0
  /// The rows that only the other result has.
  package private(set) var extraCount = 0
  /// The rows that both have, by key or position, with different values.
  package private(set) var differentCount = 0
  /// A difference that is not one of rows, such as that of the columns.
  package private(set) var mismatch: String?
  /// One line for each of the first rows that differ.
  package private(set) var examples: [String] = []

  package var isEqual: Bool { mismatch == nil && missingCount + extraCount + differentCount == 0 }

  /// Compares tables in O(n log n).
  /// - Parameters:
  ///   - expected: Weir's result.
  ///   - isOrdered: whether rows are compared by position, and not as multisets.
  ///   - keyColumns: the columns that tell a different row from a missing and an extra one. The default is the fewest
  ///     leading columns that are unique in `expected`.
  package init(expected: TableSnapshot, actual: TableSnapshot, isOrdered: Bool, keyColumns: [Int]? = nil) throws {
    rowCount = expected.rowCount
    let (own, other) = (Self.schema(expected), Self.schema(actual))
    guard own.map(ByteKey.init) == other.map(ByteKey.init) else {
      mismatch = "the columns are (\(own.joined(separator: ", "))) here and (\(other.joined(separator: ", "))) there"
      return
    }
    let matcher = RowMatcher(expected: expected, actual: actual)
    let rows = isOrdered ? try matcher.matchByPosition() : try matcher.matchAsMultisets(keyColumns: keyColumns)
    (missingCount, extraCount, differentCount) = (rows.missing.count, rows.extra.count, rows.different.count)
    examples = Self.examples(rows, expected, actual)
  }

  /// Compares any two values. The elements of vectors are compared by position.
  package init(expected: borrowing Cell, actual: borrowing Cell, isOrdered: Bool) throws {
    if let own = expected.table, let other = actual.table {
      try self.init(expected: own.snapshot, actual: other.snapshot, isOrdered: isOrdered)
    } else if let own = expected.vector, let other = actual.vector, Self.typeName(own) == Self.typeName(other) {
      try self.init(
        expected: TableSnapshot(differentNames: ["value"], columns: [own]),
        actual: TableSnapshot(differentNames: ["value"], columns: [other]), isOrdered: isOrdered)
    } else {
      let isEqual = try Self.areEqual(expected, actual)
      self.init(mismatch: isEqual ? nil : "\(Self.description(expected)) here, \(Self.description(actual)) there")
    }
  }

  /// The result of a comparison that the caller made; nil stands for equal.
  package init(mismatch: String?) { self.mismatch = mismatch }

  /// `bars: 420 rows, equal`, or the counts of the differences and the first examples.
  package func lines(name: String) -> [String] {
    let rows = rowCount.map { "\($0) \($0 == 1 ? "row" : "rows"), " } ?? ""
    if isEqual { return ["\(name): \(rows)equal"] }
    if let mismatch { return ["\(name): \(rows)different: \(mismatch)"] }
    let counts = "\(missingCount) missing, \(extraCount) extra, \(differentCount) different"
    return ["\(name): \(rows)\(counts)"] + examples.map { "  " + $0 }
  }

  // MARK: Text

  private static func examples(
    _ rows: RowMatcher.Unmatched, _ expected: TableSnapshot, _ actual: TableSnapshot
  )
    -> [String]
  {
    let different = rows.different.prefix(examplesMax).map {
      (row: $0.expected, line: "different: \(text(expected, $0.expected)) here, \(text(actual, $0.actual)) there")
    }
    let missing = rows.missing.prefix(examplesMax).map { (row: $0, line: "missing: " + text(expected, $0)) }
    let extra = rows.extra.prefix(examplesMax).map { (row: $0, line: "extra: " + text(actual, $0)) }
    return (different + missing + extra).sorted { $0.row < $1.row }.prefix(examplesMax).map(\.line)
  }

  private static func typeName(_ vector: Vector) -> String {
    let name = (vector.type == .symbol ? .string : vector.type).name
    return name + (vector.type.isDecimal ? "(\(vector.scale))" : "") + (vector.storage == .array ? "[]" : "")
  }

  private static func schema(_ table: TableSnapshot) -> [String] {
    zip(table.names, table.columns).map { "\($0) \(typeName($1))" }
  }

  private static func text(_ table: TableSnapshot, _ row: Int) -> String {
    "(" + table.columns.map { text($0.cell(at: row)) }.joined(separator: ", ") + ")"
  }

  /// A value in one short line, with all digits of a number.
  private static func text(_ value: borrowing Cell) -> String {
    if value.isScalar, value.isNull { return "NULL" }
    let scalar = value.text
    let whole = scalar.isEmpty ? ValueWalk.textOrReason { try ConsoleDisplay.cellText(value) } : scalar
    let short = whole.prefix(100) + (whole.dropFirst(100).isEmpty ? "" : "…")
    return value.stringValue == nil && !short.contains("\n") ? String(short) : String(short).debugDescription
  }

  private static func description(_ value: borrowing Cell) -> String {
    if value.isNothing { return "no value" }
    if value.isScalar { return "the \(value.elementType.name) \(text(value))" }
    return value.table == nil ? "\(ValueDescription.short(value)) \(text(value))" : ValueDescription.short(value)
  }

  // MARK: Equality

  static func areClose(_ left: Double, _ right: Double) -> Bool {
    if left == right || left.isNaN && right.isNaN { return true }
    guard left.isFinite, right.isFinite, !left.isNull, !right.isNull else { return false }
    return abs(left - right) <= tolerance * max(abs(left), abs(right))
  }

  static func areEqual(_ left: borrowing Cell, _ right: borrowing Cell) throws -> Bool {
    try ValueWalk.check()
    guard left.form == right.form else { return false }
    if let own = left.vector ?? left.pair?.elements { return try areEqual(own, right.vector ?? right.pair?.elements) }
    if let own = left.table, let other = right.table {
      return try ResultComparison(expected: own.snapshot, actual: other.snapshot, isOrdered: false).isEqual
    }
    if let own = left.matrix, let other = right.matrix {
      guard own.rows == other.rows, try areEqual(own.values, other.values) else { return false }
      return try areEqual(own.rowLabels, other.rowLabels) && areEqual(own.columnLabels, other.columnLabels)
    }
    if let own = left.set, let other = right.set {
      return try ResultComparison(expected: .vector(own.elements), actual: .vector(other.elements), isOrdered: false)
        .isEqual
    }
    if let own = left.dictionary, let other = right.dictionary {
      return try ResultComparison(expected: entries(own), actual: entries(other), isOrdered: false).isEqual
    }
    let types = [left.elementType, right.elementType].map { $0 == .symbol ? .string : $0 }
    guard types[0] == types[1] else { return false }
    if types[0].isFloating { return areClose(left.rawDouble, right.rawDouble) }
    return try ObjectEquality.equals(left, right, tolerance: 0, ignoringType: true)
  }

  private static func areEqual(_ left: Vector?, _ right: Vector?) throws -> Bool {
    guard let left, let right else { return left == nil && right == nil }
    guard left.count == right.count, typeName(left) == typeName(right) else { return false }
    return try (0..<left.count).allSatisfy { row in
      try Interruption.check(atRow: row)
      return try areEqual(left.cell(at: row), right.cell(at: row))
    }
  }

  private static func entries(_ dictionary: DictionaryObject) throws -> TableSnapshot {
    TableSnapshot(differentNames: ["key", "value"], columns: [try dictionary.keys, try dictionary.values])
  }
}
