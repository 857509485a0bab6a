/// The encoded rows that the fronts of a stream have and their cores lack.
///
///     var chain = FrontRows.Chain()
///     rows.append(words, to: &chain)
///     book.add(encoded: rows.remove(chain))
///
/// The rows of all partitions lie in the order in which they came, so a statement writes to consecutive memory.
final class FrontRows {
  /// The rows of one partition.
  struct Chain {
    /// The number of the newest entry, from which links lead to the others.
    fileprivate var newest = -1
    fileprivate(set) var count = 0
  }

  /// The words of a row.
  let width: Int
  /// The words of each row, and its link.
  private var entries: ChunkedMemory<Word>
  private var liveCount = 0

  private static let wasteMin = 1 << 16

  init(width: Int) {
    self.width = width
    entries = ChunkedMemory(width: width + 1, isSmall: true)
  }

  var byteCount: Int { entries.count * (width + 1) * MemoryLayout<Word>.size }

  /// Whether most entries are rows that were removed.
  var isSparse: Bool { entries.count > 2 * liveCount + Self.wasteMin }

  func append(_ row: UnsafePointer<Word>, to chain: inout Chain) {
    let number = entries.extend(1).lowerBound
    let entry = entries[number]
    entry.update(from: row, count: width)
    entry[width] = Word(chain.newest)
    chain.newest = number
    chain.count += 1
    liveCount += 1
  }

  /// Returns the words of a partition's rows, the oldest first. The chain is not used afterwards.
  func remove(_ chain: Chain) -> [Word] {
    guard chain.count > 0 else { return [] }
    var (words, number) = ([Word](repeating: 0, count: chain.count * width), chain.newest)
    for row in (0..<chain.count).reversed() {
      let entry = entries[number]
      for index in 0..<width { words[row * width + index] = entry[index] }
      number = Int(entry[width])
    }
    liveCount -= chain.count
    if liveCount == 0 { entries = ChunkedMemory(width: width + 1, isSmall: true) }
    return words
  }

  /// Moves the rows of a partition here from another store.
  func adopt(_ chain: inout Chain, from other: FrontRows) {
    let words = other.remove(chain)
    chain = Chain()
    words.withUnsafeBufferPointer { words in
      guard let start = words.baseAddress else { return }
      for first in stride(from: 0, to: words.count, by: width) { append(start + first, to: &chain) }
    }
  }
}
