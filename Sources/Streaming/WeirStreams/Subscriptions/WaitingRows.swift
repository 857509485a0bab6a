import WeirTables

/// Rows that wait for the handler of a subscription: one message, or a run of messages with one row each.
struct WaitingRows: QueuedRows {
  enum Source {
    case block(MessageBlock)
    /// Rows that can still be read from the stream table.
    case table(AddedRows)
  }

  private(set) var source: Source
  /// See `MessageBlock.arrival`.
  var arrival = 0
  /// The distance between the arrival numbers in a run; 0 for one message.
  var stride = 0
  /// Whether it becomes one message with the rows before it, as for `batchSize`.
  var isMerged = false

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

  /// Whether each row is a message.
  var isOfSingleRows: Bool { stride > 0 || offsets.count == 1 }
  var messageCount: Int { stride > 0 ? offsets.count : 1 }
  /// Whether its messages are so small that a call for several of them is cheaper.
  var isJoinable: Bool { stride > 0 || rowCount <= 1024 && rowCount == offsets.count }
  var lastArrival: Int { arrival + stride * (offsets.count - 1) }

  /// The number of messages that have come before an arrival number.
  func messageCount(before end: Int) -> Int {
    end <= arrival ? 0 : stride == 0 ? 1 : min(offsets.count, (end - arrival - 1) / stride + 1)
  }

  /// Some of the rows, by their indices.
  func part(_ rows: Range<Int>) -> WaitingRows {
    var part = self
    let kept = offsets.lowerBound + rows.lowerBound..<offsets.lowerBound + rows.upperBound
    switch source {
    case .block(let block): part.source = .block(block.clamped(to: kept))
    case .table(var added):
      added.offsets = kept
      part.source = .table(added)
    }
    part.arrival += stride * rows.lowerBound
    if rows.count == 1 { part.stride = 0 }
    return part
  }

  mutating func absorb(_ next: WaitingRows) -> Bool {
    guard case .table(let rows) = source, case .table(let others) = next.source, let both = rows.joined(others) else {
      return false
    }
    if !next.isMerged {
      let distance = next.arrival - lastArrival
      guard isOfSingleRows, next.isOfSingleRows, distance > 0, stride == 0 || stride == distance,
        next.stride == 0 || next.stride == distance
      else { return false }
      stride = distance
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
