import WeirTables

/// Rows that wait for the handler of a subscription.
struct WaitingRows: QueuedRows {
  enum Source {
    case block(MessageBlock)
    /// Rows that can still be read from the stream table.
    case table(AddedRows)
  }

  private(set) var source: Source
  /// See `MessageBlock.arrival`.
  var arrival = 0

  init(_ block: MessageBlock) { (source, arrival) = (.block(block), block.arrival) }
  init(_ rows: AddedRows) { source = .table(rows) }

  /// The rows, when they can still be read from the stream table.
  var tableRows: AddedRows? { if case .table(let rows) = source { rows } else { nil } }

  var rowCount: Int {
    switch source {
    case .block(let block): block.rowCount
    case .table(let rows): rows.offsets.count
    }
  }

  var columnCount: Int {
    switch source {
    case .block(let block): block.columns.count
    case .table(let rows): rows.columnCount
    }
  }

  var offsets: Range<Int> {
    switch source {
    case .block(let block): block.offsets
    case .table(let rows): rows.offsets
    }
  }

  var lastOffset: Int { offsets.upperBound - 1 }

  mutating func absorb(_ next: WaitingRows) -> Bool {
    guard case .table(let rows) = source, case .table(let others) = next.source, let both = rows.joined(others) else {
      return false
    }
    source = .table(both)
    return true
  }

  /// Whether one call of a handler can get these rows and those of `other`. A stream table changes its columns only by
  /// getting more.
  func hasColumns(of other: WaitingRows) -> Bool {
    switch (source, other.source) {
    case (.block(let block), .block(let other)): block.names == other.names
    case (.table(let rows), .table(let other)): rows.columnCount == other.columnCount
    case (.block(let block), .table(let rows)), (.table(let rows), .block(let block)):
      rows.columnCount == block.names.count
    }
  }

  func block(of table: Table) -> MessageBlock {
    var block: MessageBlock
    switch source {
    case .block(let given): block = given
    case .table(let added):
      let (names, columns) = table.rows(added)
      block = MessageBlock(names: names, columns: columns, offsets: added.offsets)
    }
    block.arrival = arrival
    return block
  }
}
