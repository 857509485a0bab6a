import WeirHost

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
      if let lists = column as? ArrayVector {
        // Other columns may have their new rows already, so a stop must not end this.
        return try StopFlag.watching(nil) { try rebuild(lists, with: values, ignoresNull: ignoresNull) }
      }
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

  /// A new row moves all later rows of an array vector, so several rows are written in one pass.
  private func rebuild(_ column: ArrayVector, with values: Vector, ignoresNull: Bool) throws {
    let written: [(place: Int, row: Int)] = pairs.filter { !ignoresNull || !values.isNull(at: $0.row) }
    guard written.count > 2 else {
      for (place, row) in written { try column.set(place, values.cell(at: row)) }
      return
    }
    let all: ArrayVector = try column.emptyLike(capacity: column.values.count)
    try all.append(contentsOf: column)
    var sources: [Int] = Array(0..<column.count)
    for (place, row) in written {
      sources[place] = all.count
      try all.append(values.cell(at: row))
    }
    column.become(try all.gather(sources))
  }

  @inline(__always)
  private func copy<Element: BitwiseCopyable>(_ values: Vector, to column: Vector, _ element: Element.Type) {
    withExtendedLifetime((values, column)) {
      let (source, target) = (values.pointer(Element.self), column.pointer(Element.self))
      for (place, row) in pairs { target[place] = source[row] }
    }
  }
}
