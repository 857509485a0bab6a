import WeirStorage
import WeirTables

// A `SavedValue` takes the empty strings of a time-series result for nulls. The saved form is therefore a tuple: the
// value, and for each of its columns of strings the rows that are empty.
extension Value {
  private static func stringColumns(of value: borrowing Cell) -> [StringVector] {
    if let vector = value.vector as? StringVector { return [vector] }
    return value.table?.columns.compactMap { $0 as? StringVector } ?? []
  }

  /// - Throws: `.unsupported` for functions and handles.
  package func savedBytes() throws -> [UInt8] {
    let parts = AnyVector(capacity: 1)
    parts.push(inspected)
    for column in Self.stringColumns(of: inspected) {
      let rows: Vector = try .empty(.long)
      for row in 0..<column.count where !column.isNull(at: row) && column.bytes(at: row).isEmpty {
        try rows.append(.long(Int64(row)))
      }
      parts.push(.vector(rows))
    }
    return try SavedValue.encode(.vector(parts))
  }

  /// - Throws: `.io` for corrupt bytes.
  package init(saved bytes: UnsafeRawBufferPointer) throws {
    let invalid = KernelError(.io, "the bytes are no saved value")
    guard bytes.count > SavedValue.headerBytes else { throw invalid }
    let header = Array(bytes[..<SavedValue.headerBytes])
    let saved = try SavedValue.decode(header: header, body: Array(bytes[header.count...]), in: "the saved value", at: 0)
    guard let parts = saved.tuple, parts.count > 0 else { throw invalid }
    let value = parts.cell(at: 0)
    for (index, column) in zip(1..<parts.count, Self.stringColumns(of: value)) {
      guard let rows = parts.cell(at: index).vector, rows.storage == .int64 else { throw invalid }
      for position in 0..<rows.count {
        let row = Int(rows.cell(at: position).rawInteger)
        guard (0..<column.count).contains(row) else { throw invalid }
        column.pointer(UInt64.self)[row] = StringReference.emptyText.bits
      }
    }
    self.init(value)
  }
}
