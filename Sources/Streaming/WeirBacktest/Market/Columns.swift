import WeirHost
import WeirTables

/// A column of numbers by its name. A null, and every row of a missing column, reads as 0.
struct DoubleColumn {
  /// DOUBLE or LONG values, so that the usual columns need no copy.
  private let values: FixedVector?
  /// The memory of `values`, which a read can use without counting a reference.
  private let base: UnsafeRawPointer?
  private let isLong: Bool
  private let isFloat: Bool

  @inline(never)
  init(_ name: String, in rows: TableSnapshot, isRequired: Bool = false) throws {
    let index: Int? = isRequired ? try rows.requiredColumn(name) : rows.columnIndex(name)
    try self.init(name, values: index.map { rows.columns[$0] })
  }

  init(_ name: String, values column: Vector?) throws {
    if let column, column.storage == .array || !(column.type.isNumeric || column.type.isDecimal) {
      throw KernelError.type("the column `\(name)` must have numbers, got \(column.type.name)")
    }
    isLong = column?.type == .long
    isFloat = column?.type == .float
    // A header of its own keeps the memory in place when the table changes.
    values = try (isLong ? column?.longs() : column?.doubles())?.sharingHeader()
    base = values.map { UnsafeRawPointer($0.pointer(Int64.self)) }
  }

  subscript(row: Int) -> Double {
    guard let word = base?.load(fromByteOffset: 8 * row, as: Int64.self) else { return 0 }
    if isLong { return word.isNull ? 0 : Double(word) }
    let value = Double(bitPattern: UInt64(bitPattern: word))
    guard value.hasValue, value.isFinite else { return 0 }
    return isFloat ? value.withDigitsOfFloat : value
  }
}

extension Double {
  /// The value with seven significant digits, so that the FLOAT 10.01 equals the DOUBLE 10.01.
  var withDigitsOfFloat: Double {
    var scale: Double = 1
    while abs(self) * scale < 1e6, scale < 1e15 { scale *= 10 }
    return (self * scale).rounded() / scale
  }
}

/// A column of days by its name. A null, and every row of a missing column, reads as nil.
struct DateColumn {
  private let days: FixedVector?

  init(_ name: String, in rows: TableSnapshot) throws {
    let column: Vector? = rows.columnIndex(name).map { rows.columns[$0] }
    if let column, column.storage == .array || !(column.type.hasDate || column.type.isLiteral) {
      throw KernelError.type("the column `\(name)` must have dates, got \(column.type.name)")
    }
    days = try column?.cast(to: .date).longs()
    guard let column, column.type.isLiteral else { return }
    for row in 0..<column.count where self[row] == nil && !column.text(at: row).isEmpty {
      throw KernelError.value("the column `\(name)` must have dates, got '\(column.text(at: row))'")
    }
  }

  subscript(row: Int) -> Int64? {
    guard let day = days?.pointer(Int64.self)[row], !day.isNull else { return nil }
    return day
  }
}

extension TableSnapshot {
  /// - Throws: `.name` for a missing column.
  func requiredColumn(_ name: String) throws -> Int {
    guard let index = columnIndex(name) else {
      throw KernelError(.name, "the table has no column `\(name)`; it has \(names.joined(separator: ", "))")
    }
    return index
  }
}
