import WeirTables

/// Rows on their way to a handler.
package struct MessageBlock: QueuedRows, Sendable {
  let names: [String]
  /// One vector per column, of one length.
  let columns: [Vector]
  /// The offsets of these rows, and of those that a filter took out, in the stream table.
  let offsets: Range<Int>
  /// The place among the blocks of all subscriptions in the order in which they came.
  var arrival = 0

  var rowCount: Int { columns.first?.count ?? 0 }
  package var lastOffset: Int { offsets.upperBound - 1 }

  init(names: [String], columns: [Vector], offsets: Range<Int>) {
    (self.names, self.columns, self.offsets) = (names, columns, offsets)
  }

  init(_ change: RowChanges) {
    self.init(
      names: change.names, columns: change.added, offsets: change.firstAdded..<change.firstAdded + change.addedCount)
  }

  /// The rows of a stream table that are in memory, from an offset on; nil when there are none.
  /// - Precondition: the row before that offset was added, and it is in memory itself, or yet to come.
  init?(_ table: TableSnapshot, from offset: Int) {
    let end = table.firstOffset + table.rowCount
    guard offset < end else { return nil }
    self.init(table, offset..<end, columnCount: table.names.count)
  }

  /// Rows of the first columns of a stream table.
  /// - Precondition: they are in memory.
  init(_ table: TableSnapshot, _ offsets: Range<Int>, columnCount: Int) {
    let first = offsets.lowerBound - table.firstOffset
    self.init(
      names: Array(table.names.prefix(columnCount)),
      columns: table.columns.prefix(columnCount).map { $0.slice(first, offsets.count) }, offsets: offsets)
  }

  /// The offset that stands for the next row that is added.
  package static let latest = -1
  /// The offset that stands for the row behind the last one that was handled in an earlier run.
  static let stored = -2
  /// The offset that stands for the first row that is there.
  package static let earliest = -3

  package static func gone(_ offset: Int, first: Int) -> KernelError {
    .value("The offset \(offset) is no longer available. The first available offset is \(first).")
  }

  /// No rows of a table.
  /// - Parameter offset: of the next row.
  init(without table: Table, offset: Int) throws {
    let shape = try table.columnShape()
    self.init(
      names: shape.names, columns: try shape.columns.map { try $0.emptyLike(capacity: 0) }, offsets: offset..<offset)
  }

  // MARK: On the way

  /// The rows of several blocks with the same columns, which follow each other.
  /// - Precondition: there is a block.
  static func joined(_ blocks: [MessageBlock]) throws -> MessageBlock {
    guard blocks.count > 1 else { return blocks[0] }
    let rowCount = blocks.reduce(0) { $0 + $1.rowCount }
    let columns = try blocks[0].columns.indices.map { place in
      var column = try blocks[0].columns[place].emptyLike(capacity: rowCount)
      // The blocks of a table share its dictionary, so their codes need no translation.
      if let symbols = blocks[0].columns[place] as? SymbolVector, let empty = column as? SymbolVector {
        column = SymbolVector(codes: empty.codes, dictionary: symbols.dictionary)
      }
      for block in blocks { try column.append(contentsOf: block.columns[place]) }
      return column
    }
    let offsets = blocks[0].offsets.lowerBound..<blocks[blocks.count - 1].offsets.upperBound
    return MessageBlock(names: blocks[0].names, columns: columns, offsets: offsets)
  }

  mutating func absorb(_ next: MessageBlock) -> Bool { false }

  /// The rows whose offsets are in a range.
  func clamped(to range: Range<Int>) -> MessageBlock {
    let kept = offsets.clamped(to: range)
    guard kept != offsets else { return self }
    let columns = columns.map { $0.slice(kept.lowerBound - offsets.lowerBound, kept.count) }
    return MessageBlock(names: names, columns: columns, offsets: kept)
  }

  func rows(_ rows: [Int]) throws -> MessageBlock {
    MessageBlock(names: names, columns: try columns.map { try $0.gather(rows) }, offsets: offsets)
  }

  /// The rows for the handler, which may change them.
  /// - Parameter asTable: as a table, else as a tuple of its columns.
  func message(asTable: Bool) throws -> Cell {
    let own = columns.map { $0.sharingHeader() }
    return asTable
      ? .table(Table(TableSnapshot(differentNames: names, columns: own))) : .vector(AnyVector(vectors: own))
  }
}
