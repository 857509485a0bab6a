import WeirRuntime
import WeirTables

/// The blocks of some pieces, numbered across them, with the range of one column's values in each.
///
///     let blocks = try BlockRanges(pieces, column: 2)
///     let few = blocks.map { $0.pieces(of: $0.holdingExtreme(isLargest: true)) }
struct BlockRanges {
  private struct Block {
    let piece: Int
    /// The number within the piece.
    let number: Int
    /// The least and the greatest `OrderKey`; nil when they are unknown.
    let range: ClosedRange<Int64>?

    /// The rank of the row that sorts first; lower ranks come first.
    func bestRank(isDescending: Bool) -> Int64? { range.map { isDescending ? ~$0.upperBound : $0.lowerBound } }
  }

  private let pieces: [SegmentRows.Piece]
  /// A piece that is read whole counts as one block.
  private let blocks: [Block]

  /// - Returns: nil when no range is known.
  init?(_ pieces: [SegmentRows.Piece], column: Int) throws {
    var blocks: [Block] = []
    for (index, piece) in pieces.enumerated() {
      guard piece.positions == nil else { return nil }
      let ranges = try piece.rows.blockRanges(of: column)
      for (number, range) in (ranges.isEmpty ? [nil] : ranges).enumerated() {
        blocks.append(Block(piece: index, number: number, range: range))
      }
    }
    guard blocks.contains(where: { $0.range != nil }) else { return nil }
    self.pieces = pieces
    self.blocks = blocks
  }

  var count: Int { blocks.count }

  /// The rows of some blocks, given in ascending order.
  func pieces(of chosen: [Int]) -> [SegmentRows.Piece] {
    var numbers = [[Int]](repeating: [], count: pieces.count)
    for index in chosen { numbers[blocks[index].piece].append(blocks[index].number) }
    return zip(pieces, numbers).compactMap { piece, numbers in
      guard !numbers.isEmpty else { return nil }
      return piece.rows.blockCount == 0 ? piece : SegmentRows.Piece(piece.rows.keeping(blocks: numbers))
    }
  }

  /// Blocks that contain the least or greatest value other than null; ascending, at least one.
  func holdingExtreme(isLargest: Bool) -> [Int] {
    var unknown: [Int] = []
    var best: (index: Int, rank: Int64)?
    for (index, block) in blocks.enumerated() where block.range?.upperBound != Int64.null {
      // A null hides the least value of its block.
      guard let rank = block.bestRank(isDescending: isLargest), isLargest || rank != .null else {
        unknown.append(index)
        continue
      }
      if best.map({ rank < $0.rank }) ?? true { best = (index, rank) }
    }
    return best.map { (unknown + [$0.index]).sorted() } ?? (unknown.isEmpty ? [0] : unknown)
  }

  /// The blocks with a known range, in the order of their best rows.
  func bestFirst(isDescending: Bool) -> [Int] {
    let ranks = blocks.map { $0.bestRank(isDescending: isDescending) }
    return blocks.indices.filter { ranks[$0] != nil }.sorted { (ranks[$0] ?? 0, $0) < (ranks[$1] ?? 0, $1) }
  }

  /// The blocks that may have a row that does not sort after `key`; ascending.
  /// - Parameter lastTie: a block after whose piece rows with this very key are not needed; nil when all are.
  func reaching(_ key: Int64, isDescending: Bool, lastTie: Int?) -> [Int] {
    let limit = isDescending ? ~key : key
    let lastPiece = lastTie.map { blocks[$0].piece } ?? .max
    return blocks.indices.filter { index in
      guard let rank = blocks[index].bestRank(isDescending: isDescending) else { return true }
      return rank < limit || rank == limit && blocks[index].piece <= lastPiece
    }
  }
}
