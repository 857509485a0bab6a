import WeirRuntime
import WeirStreams
import WeirTables

/// The columns that the `RowJSON` of some entries makes for a step.
struct EntryRows {
  /// A null that the JSON does not have.
  struct Gap {
    let row: Int
    let column: Int
    /// Whether the JSON lacks the member. Otherwise its value is not of the column's type.
    let isMissing: Bool
  }

  private(set) var columns: [Vector]
  private(set) var gaps: [Gap] = []

  /// - Throws: `.value` for a string that is not one JSON object.
  init(_ objects: [String], like shape: TableSnapshot, in session: SessionContext) throws {
    var names: [String] = shape.names
    var types: [String] = shape.columns.map(GraphTables.declaredType)
    let tuples: [Int] = shape.columns.indices.filter { [.other, .void].contains(shape.columns[$0].type.category) }
    for index in tuples {
      names[index] += RowJSON.typeSuffix
      types[index] = ElementType.string.name
    }
    columns = try Self.parse(objects, names: names, types: types, in: session)
    for index in tuples {
      columns[index] = try Self.tuple(shape.names[index], of: objects, types: columns[index], in: session)
    }
    for (index, column) in columns.enumerated() {
      let key: String = RowJSON.string(shape.names[index])
      let nulls: [String] = ["null", "\"\"", "[null", "[]"].map { key + ":" + $0 }
      for row in objects.indices where column.isNull(at: row) && !nulls.contains(where: { objects[row].contains($0) }) {
        gaps.append(Gap(row: row, column: index, isMissing: !objects[row].contains(key)))
      }
    }
  }

  /// Reads each value of a member as its own type. One without a type or bytes stays empty.
  private static func tuple(
    _ name: String, of objects: [String], types: Vector, in session: SessionContext
  ) throws -> Vector {
    var rowsByType: [String: [Int]] = [:]
    for row in objects.indices where !types.isNull(at: row) { rowsByType[types.text(at: row), default: []].append(row) }
    var values: [EmbeddedValue] = Array(repeating: EmbeddedValue(.void), count: objects.count)
    for (type, rows) in rowsByType {
      let column: Vector = try parse(rows.map { objects[$0] }, names: [name], types: [type], in: session)[0]
      for (index, row) in rows.enumerated() { values[row] = EmbeddedValue(column.cell(at: index)) }
    }
    let saved: Vector = try parse(objects, names: [name + RowJSON.bytesSuffix], types: ["STRING"], in: session)[0]
    for row in objects.indices {
      if let value = RowJSON.value(ofDigits: saved.text(at: row)) { values[row] = value }
    }
    let tuple: AnyVector = AnyVector(capacity: values.count)
    for value in values { tuple.push(value.cell.copy()) }
    return tuple
  }

  private static func parse(
    _ objects: [String], names: [String], types: [String], in session: SessionContext
  ) throws -> [Vector] {
    let schema: Table = try Table(
      names: ["name", "type"], columns: [try StringVector(names), try StringVector(types)])
    let json: EmbeddedValue = .text("[" + objects.joined(separator: ",") + "]")
    let parsed: EmbeddedValue = try session.apply("parseJsonTable", [json, EmbeddedValue(.table(schema))])
    guard let rows = parsed.cell.table?.snapshot, rows.rowCount == objects.count else {
      throw KernelError.value("the column `row` must have one JSON object for each entry")
    }
    return try zip(names, rows.columns).map { name, column in
      column.type == .char ? try characters(column, named: name, of: objects, in: session) : column
    }
  }

  /// Corrects a CHAR column of `parseJsonTable`, which reads the number 7 as the character '7'.
  private static func characters(
    _ column: Vector, named name: String, of objects: [String], in session: SessionContext
  ) throws -> Vector {
    let type: String = column.storage == .array ? "SHORT[]" : "SHORT"
    let numbers: Vector = try TrialRun.silently { try parse(objects, names: [name], types: [type], in: session)[0] }
    let key: String = RowJSON.string(name) + ":"
    let exact: Vector = try column.emptyLike(capacity: objects.count)
    for (row, object) in objects.enumerated() {
      if let list = numbers.cell(at: row).vector, !object.contains(key + "[\"") {
        try exact.append(.vector(try list.cast(to: .char)))
      } else if let digit = Int64(numbers.text(at: row)), (0...9).contains(digit), object.contains(key + "\(digit)") {
        try exact.append(.integer(digit, .char))
      } else {
        try exact.append(column.cell(at: row))
      }
    }
    return exact
  }
}
