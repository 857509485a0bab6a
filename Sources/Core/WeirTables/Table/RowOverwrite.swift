/// Rows of a batch that are written over rows of a table, where its columns lie.
package struct RowOverwrite {
  /// In this order: of several rows for one place the last one stays.
  package var pairs: [(place: Int, row: Int)]

  package init(pairs: [(place: Int, row: Int)] = []) { self.pairs = pairs }

  /// Makes sure that a column has memory of its own. Afterwards writing rows of its type cannot fail.
  package static func prepare(_ column: inout Vector) throws {
    if !isKnownUniquelyReferenced(&column) { column = column.sharingHeader() }
    if let fixed = column as? FixedVector { try fixed.makeUnique() }
  }

  /// - Precondition: `column` is prepared.
  package func write(_ values: Vector, to column: Vector, ignoresNull: Bool = false) throws {
    guard column.storage.isFixedWidth, values.storage == column.storage, values.scale == column.scale,
      !ignoresNull
    else {
      for (place, row) in pairs where !ignoresNull || !values.isNull(at: row) {
        try column.set(place, values.cell(at: row))
      }
      return
    }
    switch column.storage.width {
    case 8: copy(values, to: column, UInt64.self)
    case 4: copy(values, to: column, UInt32.self)
    case 2: copy(values, to: column, UInt16.self)
    case 1: copy(values, to: column, UInt8.self)
    default: copy(values, to: column, Wide.self)
    }
  }

  @inline(__always)
  private func copy<Element: BitwiseCopyable>(_ values: Vector, to column: Vector, _ element: Element.Type) {
    withExtendedLifetime((values, column)) {
      let (source, target) = (values.pointer(Element.self), column.pointer(Element.self))
      for (place, row) in pairs { target[place] = source[row] }
    }
  }
}
