/// The rows `table[a:b]` for one expression that a loop evaluates again and again. A few rows are copied into the same
/// table each time, when it has no other holder: making and freeing a table with its columns takes longer than most
/// work with one row.
package struct TableSliceCache {
  private enum Past {
    case nothing, oneSlice
    /// The script keeps its slices: each gets a table of its own.
    case disabled
  }

  private static let rowsMax = 128

  private var past = Past.nothing
  private var table: Table?

  package init() {}

  /// - Returns: nil when the table does not have these rows.
  package mutating func rows(_ rows: Range<Int>, of source: Table) -> Table? {
    guard rows.count <= TableSliceCache.rowsMax, past != .disabled else { return source.part(rows).map { Table($0) } }
    guard table != nil else {
      let part = source.part(rows)
      if past == .oneSlice, let part { table = TableSliceCache.ownTable(part) }
      past = .oneSlice
      return table ?? part.map { Table($0) }
    }
    if isKnownUniquelyReferenced(&table), let table, table.isPlain, table.takePart(rows, of: source) { return table }
    table = nil
    past = .disabled
    return source.part(rows).map { Table($0) }
  }

  /// A table of the rows that a stream table has announced; nil also when it purges rows, or has got further columns.
  package mutating func rows(_ added: AddedRows, of source: Table) -> Table? {
    guard !added.mayBePurged else { return nil }
    let first = source.readMemoryInPlace { $0.columns.count == added.columnCount ? $0.firstOffset : nil }
    return first.flatMap { rows(added.offsets.lowerBound - $0..<added.offsets.upperBound - $0, of: source) }
  }

  /// A copy of the rows, with room for others; nil for columns of strings and lists.
  private static func ownTable(_ part: TableSnapshot) -> Table? {
    guard part.columns.allSatisfy({ $0.storage.isFixedWidth || $0.storage == .symbol }) else { return nil }
    var own = part
    do {
      own.columns = try part.columns.map { column in
        var copy = try column.emptyLike(capacity: rowsMax)
        if let symbols = column as? SymbolVector, let codes = (copy as? SymbolVector)?.codes {
          copy = SymbolVector(codes: codes.sharingHeader(), dictionary: symbols.dictionary)
        }
        try copy.append(contentsOf: column)
        return copy
      }
    } catch { return nil }
    return Table(own)
  }
}

extension Table {
  /// Whether it is as `init` makes it, but for its rows.
  package var isPlain: Bool {
    kind == .regular && participants.isEmpty && !waitsForWriters && !isReadOnly
      && writerLock.present?.isFree != false
  }
}

extension FixedVector {
  /// Copies elements of each column into the vector at its place, as the only ones there. Counts no references: this is
  /// for loops over single rows.
  /// - Returns: false when a vector has another type, too little memory, or another holder. Those before it have
  ///   changed.
  static func take(
    _ elements: Range<Int>, of columns: UnsafeBufferPointer<Vector>, into own: UnsafeMutableBufferPointer<Vector>
  ) -> Bool {
    for place in own.indices {
      guard isKnownUniquelyReferenced(&own[place]), own[place].storage == columns[place].storage,
        own[place].scalarTag == columns[place].scalarTag, own[place].label == nil
      else { return false }
      if own[place].storage == .symbol {
        let symbols = unsafeDowncast(own[place], to: SymbolVector.self)
        guard symbols.fill(from: unsafeDowncast(columns[place], to: SymbolVector.self), elements) else { return false }
      } else {
        guard own[place].storage.isFixedWidth,
          unsafeDowncast(own[place], to: FixedVector.self).fill(from: columns[place], elements)
        else { return false }
      }
    }
    return true
  }
}
