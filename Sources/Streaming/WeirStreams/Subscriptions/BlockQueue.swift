/// Some rows in a queue.
protocol QueuedRows {
  var rowCount: Int { get }
  var arrival: Int { get }
  /// Takes in rows that come next.
  /// - Returns: false, with nothing done, when they cannot be one block with these.
  mutating func absorb(_ next: Self) -> Bool
}

/// Blocks of rows in the order in which they came.
struct BlockQueue<Block: QueuedRows> {
  private var blocks: [Block] = []
  /// Blocks before this one have been taken.
  private var first = 0
  private(set) var rowCount = 0

  var count: Int { blocks.count - first }
  var isEmpty: Bool { first == blocks.count }
  /// See `MessageBlock.arrival`; nil for an empty queue.
  var firstArrival: Int? { isEmpty ? nil : blocks[first].arrival }
  var waiting: ArraySlice<Block> { blocks[first...] }

  /// - Parameter joins: whether the rows may become a part of the last block.
  mutating func append(_ block: Block, joins: Bool = false) {
    rowCount += block.rowCount
    if joins, !isEmpty, blocks[blocks.count - 1].absorb(block) { return }
    blocks.append(block)
  }

  /// - Precondition: there is a block.
  mutating func takeFirst() -> Block {
    let block = blocks[first]
    drop(1, rowCount: block.rowCount)
    return block
  }

  /// Leaves a part of the first block.
  /// - Precondition: there is a block.
  mutating func replaceFirst(by rest: Block) {
    rowCount += rest.rowCount - blocks[first].rowCount
    blocks[first] = rest
  }

  /// - Precondition: there are as many.
  mutating func take(_ count: Int) -> [Block] {
    let taken = Array(blocks[first..<first + count])
    drop(count, rowCount: taken.reduce(0) { $0 + $1.rowCount })
    return taken
  }

  private mutating func drop(_ count: Int, rowCount dropped: Int) {
    first += count
    rowCount -= dropped
    // The blocks that are left move when they are the smaller part: each moves once on average.
    if first > blocks.count / 2 {
      blocks.removeFirst(first)
      first = 0
    }
  }
}
