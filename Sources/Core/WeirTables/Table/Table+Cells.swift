// Single cells and rows, for loops over a table.
extension Table {
  /// The value of a cell, read without a snapshot; nil when `Indexing` has to read it or report an error.
  /// - Parameter column: the exact name, or the index.
  package func cell(row: Int64, column: RawCell) -> Cell? {
    guard kind == .regular || kind.overwrites, needsNoRight else { return nil }
    let value = readInPlace { present -> RawCell? in
      guard let index = present.index(ofCell: row, column) else { return nil }
      return present.columns[index].cell(at: Int(row)).intoRaw()
    }
    guard let value else { return nil }
    return Cell(owning: value)
  }

  /// Writes a cell in place. The column is copied only while a snapshot or a variable shares it.
  /// - Returns: false, with nothing written, when the write needs a conversion, a check or a log record.
  package func overwrite(row: Int64, column: RawCell, with value: borrowing Cell) throws -> Bool {
    guard kind == .regular, !waitsForWriters, !isReadOnly, !hasColumnsWithoutNulls, !participants.watchChanges,
      TableTransaction.ofThisTask == nil, value.isScalar
    else { return false }
    try TableRules.check(.update, self)
    let (tag, isString) = (value.tag, value.elementType == .string)
    return try holdForChange {
      let index = readInPlace { present -> Int? in
        guard !present.hasRareTraits, let index = present.index(ofCell: row, column) else { return nil }
        let own = present.columns[index]
        let isWidened = tag == Cell.intTag && (own.type == .long || own.type == .double)
        return own.label == nil && (own.scalarTag == tag || isWidened || isString && own.type.isLiteral) ? index : nil
      }
      guard let index, !participants.watchChanges else { return false }
      try changeInPlace { present in
        try RowOverwrite.prepare(&present.columns[index])
        try present.columns[index].set(Int(row), value)
      }
      return true
    }
  }

  /// One row as an ordered dictionary from column name to value.
  func dictionary(ofRow row: Int, in snapshot: TableSnapshot) throws -> DictionaryObject {
    if let known = rowDictionaries.present, known.names == snapshot.names { return try known.row(row, of: snapshot) }
    let made = try RowDictionaries(names: snapshot.names)
    _ = rowDictionaries.value { made }
    return try made.row(row, of: snapshot)
  }
}

extension TableSnapshot {
  /// The index of the column of a cell; nil unless the cell exists and holds a scalar.
  @inline(__always)
  fileprivate func index(ofCell row: Int64, _ column: RawCell) -> Int? {
    var index = column.tag == Cell.intTag || column.tag == Cell.longTag ? Int(truncatingIfNeeded: column.bits) : -1
    if column.kindByte == HeapKind.string.byte {
      index = names.firstIndex(of: column.withObject(as: StringObject.self) { $0.value }) ?? -1
    }
    return row >= 0 && row < rowCount && columns.indices.contains(index) && !columns[index].storage.isNested
      ? index : nil
  }
}

/// Makes dictionaries of the rows of a table. They share their keys and the hash index.
package final class RowDictionaries: @unchecked Sendable {
  // Unchecked: a dictionary copies the keys and the index before it changes them.
  fileprivate let names: [String]
  private let keys: Vector
  private let index: KeyIndex

  package init(names: [String]) throws {
    self.names = names
    keys = try StringVector(names)
    index = try KeyIndex(over: keys)
  }

  /// - Precondition: the table has the columns of `names`.
  package func row(_ row: Int, of table: TableSnapshot) throws -> DictionaryObject {
    let values = AnyVector(capacity: table.columns.count)
    for column in table.columns { try values.append(column.element(row)) }
    return DictionaryObject(sharing: keys, index: index, values: values, isOrdered: true)
  }
}
