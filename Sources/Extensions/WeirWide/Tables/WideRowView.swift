import WeirHost
import WeirRuntime
import WeirTables

/// A wide table as an ordinary one: a row for each key, with the newest values of some columns.
final class WideRowView: HeapObject, RowTarget, ReadableRows, TextRepresentable, Sendable {
  private let table: WideTable
  private let names: [String]

  init(_ table: WideTable, columns: [String]) throws {
    self.table = table
    names = try columns.map(table.cellName)
    guard !names.isEmpty, Set(names).count == names.count else {
      throw KernelError.value("wideRows: `columns` must be one name or more, each of them once")
    }
  }

  var kind: TableKind { .regular }
  var displayText: String { "<rows of \(table.publishedName)>" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  func columnShape() throws -> TableSnapshot {
    let types = table.schema.keyTypes + names.map { _ in .any }
    return try TableSnapshot(names: table.schema.keyNames + names, columns: try types.map { try Vector.empty($0) })
  }

  /// Each row is an `updateRow`, in which a null deletes its column.
  func append(_ columns: [Vector]) throws -> Int {
    let keyCount = table.schema.keyNames.count
    guard columns.count == keyCount + names.count else {
      throw KernelError(.shape, "the rows need the columns \((table.schema.keyNames + names).joined(separator: ", "))")
    }
    let count = try WideTable.rowCount(of: columns)
    try table.write(rows: count) { row, clock in
      var record = try table.record(.update, keyIn: columns, row: row, clock)
      for (name, column) in zip(names, columns[keyCount...]) { try record.addCell(name, column.cell(at: row)) }
      return record
    }
    return count
  }

  func readableRows() throws -> TableSnapshot? {
    let (shape, view, keyCount) = (try columnShape(), try table.partitions(), table.schema.keyNames.count)
    let positions = Dictionary(uniqueKeysWithValues: names.enumerated().map { (ByteKey($1), $0) })
    for part in try view.all.map(view.open) {
      let cells = try (0..<keyCount + 3).map(part.column)
      var start = 0
      while start < part.rowCount {
        // The cells of a key follow each other, and the newest version of a column comes first.
        var (newest, end) = ([Int?](repeating: nil, count: names.count), start)
        while end < part.rowCount,
          cells[..<keyCount].allSatisfy({ ByteKey($0.text(at: end)) == ByteKey($0.text(at: start)) })
        {
          try Interruption.check(atRow: end)
          if let position = positions[ByteKey(cells[keyCount].text(at: end))] {
            newest[position] = newest[position] ?? end
          }
          end += 1
        }
        for key in 0..<keyCount { try shape.columns[key].append(cells[key].cell(at: start)) }
        for (column, row) in zip(shape.columns[keyCount...], newest) {
          if let row { try column.append(cells[keyCount + 2].cell(at: row)) } else { try column.append(.void) }
        }
        start = end
      }
    }
    return try TableSnapshot(names: shape.names, columns: try shape.columns.map(Self.typed))
  }

  /// The values in a column of their type, if all have the same one.
  private static func typed(_ column: Vector) throws -> Vector {
    guard column.type == .any else { return column }
    let types = Set(
      (0..<column.count).lazy.filter { !column.cell(at: $0).isVoid }.map { column.cell(at: $0).elementType })
    guard let type = types.first, types.count == 1 else { return column }
    let result = try Vector.empty(type, capacity: column.count)
    for row in 0..<column.count { try result.append(column.cell(at: row)) }
    return result
  }
}
