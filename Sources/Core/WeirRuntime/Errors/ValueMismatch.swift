import WeirTables

/// The operands of a comparison that failed in an assertion, as text.
package struct ValueMismatch: Sendable {
  package private(set) var left: String?
  package private(set) var right: String?
  /// The first difference, such as `at index 2: 3 and 4`.
  package private(set) var difference: String?

  init(difference: String) { self.difference = difference }

  /// - Parameters:
  ///   - index: of the first false result of a comparison element by element.
  ///   - finder: for a comparison of whole values.
  init(_ left: borrowing Cell, _ right: borrowing Cell, falseAt index: Int?, finder: DifferenceFinder?) throws {
    (self.left, self.right) = (Self.text(left), Self.text(right))
    guard let index else {
      let found = try finder?.difference(left, right, at: [])
      difference = found == Self.both(left, right) ? nil : found
      return
    }
    let first = Self.element(left, index)
    let second = Self.element(right, index)
    let path = ["index \(index)"]
    difference = try finder?.difference(first, second, at: path) ?? Self.located(Self.both(first, second), at: path)
  }

  var notes: [ScriptError.Note] {
    let label = left == nil ? "" : "first difference: "
    return [left.map { "left:  " + $0 }, right.map { "right: " + $0 }, difference.map { label + $0 }].compactMap {
      $0.map { ScriptError.Note(text: $0, span: .none) }
    }
  }

  /// The item that `each` and the operators take at an index; a scalar stands for all.
  private static func element(_ value: borrowing Cell, _ index: Int) -> Cell {
    if let matrix = value.matrix, index < matrix.columns { return .vector(matrix.column(index)) }
    guard let vector = value.vector ?? value.pair?.elements, index < vector.count else { return value.copy() }
    return vector.cell(at: index)
  }

  static func located(_ text: String, at path: [String]) -> String {
    path.isEmpty ? text : "\(text) at \(path.joined(separator: ", "))"
  }

  static func both(_ left: borrowing Cell, _ right: borrowing Cell) -> String { "\(text(left)) and \(text(right))" }

  private static let elementsMax = 10

  /// A value in one line. Floating-point numbers have all their digits, so that different ones look different.
  static func text(_ value: borrowing Cell, depth: Int = 0) -> String {
    if let table = value.table?.snapshot {
      return "a table of \(table.rowCount) × \(table.names.count) (\(table.names.joined(separator: ", ")))"
    }
    if let matrix = value.matrix { return "a matrix of \(matrix.rows) × \(matrix.columns)" }
    if let dictionary = value.dictionary { return "a dictionary of size \(dictionary.count)" }
    if let set = value.set { return "set(\(text(.vector(set.elements), depth: depth)))" }
    guard let vector = value.vector else { return scalarText(value) }
    guard depth < 2 else { return "…" }
    let shown = (0..<min(vector.count, elementsMax)).map { text(vector.cell(at: $0), depth: depth + 1) }
    let list = shown.joined(separator: ", ") + (vector.count > elementsMax ? ", … \(vector.count) in all" : "")
    return vector.storage == .any ? "(\(list))" : "[\(list)]"
  }

  private static func scalarText(_ value: borrowing Cell) -> String {
    if let string = value.stringValue {
      let lines = string.utf8.split(separator: 0x0A, omittingEmptySubsequences: false)
      return "\"\(lines.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\\n"))\""
    }
    if value.isMissing || value.isScalar && value.isNull { return "NULL" }
    if value.isScalar, value.elementType == .float { return NumberText.shortest(Float(value.rawDouble)) }
    if value.isScalar, value.elementType == .double { return NumberText.shortest(value.rawDouble) }
    return ValueWalk.textOrReason { try ConsoleDisplay.cellText(value) }
  }
}

/// Finds the first place where two values differ by the rules of `eqObj`.
struct DifferenceFinder {
  private let tolerance: Double

  /// - Parameter digits: the precision of floating-point numbers; nil for exact equality.
  init(digits: Int?) { tolerance = digits.map { (0..<max($0, 0)).reduce(1.0) { power, _ in power / 10 } } ?? 0 }

  /// - Parameter path: the location of the two values within the operands.
  /// - Returns: nil for equal values.
  func difference(_ left: borrowing Cell, _ right: borrowing Cell, at path: [String]) throws -> String? {
    if try ObjectEquality.equals(left, right, tolerance: tolerance) { return nil }
    let here = { (text: String) in ValueMismatch.located(text, at: path) }
    guard left.form == right.form else {
      return here("\(ValueDescription.short(left)) and \(ValueDescription.short(right))")
    }
    if let first = left.table?.snapshot, let second = right.table?.snapshot { return try tables(first, second, path) }
    if let first = left.matrix, let second = right.matrix { return try matrices(first, second, path) }
    if let first = left.dictionary, let second = right.dictionary { return try dictionaries(first, second, path) }
    if let first = left.vector, let second = right.vector { return try vectors(first, second, path, unit: "index") }
    guard left.elementType == right.elementType || Self.areAlike(left.elementType, right.elementType) else {
      return here("the types \(left.elementType.name) and \(right.elementType.name)")
    }
    return here(ValueMismatch.both(left, right))
  }

  private static func areAlike(_ left: ElementType, _ right: ElementType) -> Bool {
    let integers: [ElementType] = [.short, .int, .long]
    if integers.contains(left), integers.contains(right) { return true }
    return left.isFloating && right.isFloating
  }

  private func vectors(_ left: Vector, _ right: Vector, _ path: [String], unit: String) throws -> String? {
    let types = (Table.typeName(left), Table.typeName(right))
    guard types.0 == types.1 || Self.areAlike(left.type, right.type) else {
      return ValueMismatch.located("the types \(types.0) and \(types.1)", at: path)
    }
    if let index = try firstDifferentIndex(left, right) {
      return try difference(left.cell(at: index), right.cell(at: index), at: path + ["\(unit) \(index)"])
    }
    return left.count == right.count
      ? nil : ValueMismatch.located("the lengths \(left.count) and \(right.count)", at: path)
  }

  private func firstDifferentIndex(_ left: Vector, _ right: Vector) throws -> Int? {
    try (0..<min(left.count, right.count)).first { row in
      try Interruption.check(atRow: row)
      return try !ObjectEquality.equals(left.cell(at: row), right.cell(at: row), tolerance: tolerance)
    }
  }

  /// Reports the column that differs in the earliest row.
  private func tables(_ left: TableSnapshot, _ right: TableSnapshot, _ path: [String]) throws -> String? {
    guard left.names == right.names else { return ValueMismatch.located("the names of the columns", at: path) }
    let rows = try zip(left.columns, right.columns).map { try firstDifferentIndex($0, $1) ?? .max }
    if rows.allSatisfy({ $0 == .max }), left.rowCount != right.rowCount {
      return ValueMismatch.located("\(left.rowCount) and \(right.rowCount) rows", at: path)
    }
    for column in rows.indices.sorted(by: { (rows[$0], $0) < (rows[$1], $1) }) {
      let place = path + ["column `\(left.names[column])`"]
      if let found = try vectors(left.columns[column], right.columns[column], place, unit: "row") { return found }
    }
    return nil
  }

  private func matrices(_ left: MatrixObject, _ right: MatrixObject, _ path: [String]) throws -> String? {
    guard left.rows == right.rows, left.columns == right.columns else {
      return ValueMismatch.located("the shapes", at: path)
    }
    for column in 0..<left.columns {
      let place = path + ["column \(column)"]
      if let found = try vectors(left.column(column), right.column(column), place, unit: "row") { return found }
    }
    return ValueMismatch.located("the labels", at: path)
  }

  private func dictionaries(_ left: DictionaryObject, _ right: DictionaryObject, _ path: [String]) throws -> String? {
    guard left.keyType == right.keyType else {
      return ValueMismatch.located("the key types \(left.keyType.name) and \(right.keyType.name)", at: path)
    }
    for (one, other, side) in [(left, right, "left"), (right, left, "right")] {
      let (keys, values) = (try one.keys, try one.values)
      for row in 0..<keys.count {
        try Interruption.check(atRow: row)
        let key = "key \(ValueMismatch.text(keys.cell(at: row)))"
        guard let value = try other.value(keys.cell(at: row)) else {
          return ValueMismatch.located("only the \(side) has the \(key)", at: path)
        }
        if let found = try difference(values.cell(at: row), value, at: path + [key]) { return found }
      }
    }
    return nil
  }
}
