/// Memory for entries that are added one behind the other and never move.
final class ChunkedMemory<Element: BitwiseCopyable> {
  /// Elements of one entry.
  private let width: Int
  /// Plain memory, so that finding an entry costs no check.
  private var chunks: UnsafeMutablePointer<UnsafeMutablePointer<Element>>
  private var chunkCount = 0
  private var chunkCapacity = 4
  private(set) var count = 0

  /// The binary logarithm of the entries of a chunk.
  private let shift: Int
  /// The entries of a chunk, less one.
  private let mask: Int

  /// - Parameter isSmall: whether it is one of many, most of which have few entries.
  init(width: Int, isSmall: Bool) {
    self.width = max(width, 1)
    shift = isSmall ? 4 : 10
    mask = 1 << shift - 1
    chunks = .allocate(capacity: chunkCapacity)
  }

  deinit {
    for chunk in 0..<chunkCount { chunks[chunk].deallocate() }
    chunks.deallocate()
  }

  /// The first element of an entry.
  @inline(__always)
  subscript(number: Int) -> UnsafeMutablePointer<Element> {
    chunks[number &>> shift] + (number & mask) &* width
  }

  /// Adds up to `wanted` entries that lie one behind the other, at least one. The caller writes them.
  @inline(__always)
  func extend(_ wanted: Int) -> Range<Int> {
    if count == chunkCount &<< shift { addChunk() }
    let first = count
    count = min(first + wanted, (first | mask) + 1)
    return first..<count
  }

  func removeLast() { count -= 1 }

  @inline(never)
  private func addChunk() {
    if chunkCount == chunkCapacity {
      let longer = UnsafeMutablePointer<UnsafeMutablePointer<Element>>.allocate(capacity: 2 * chunkCapacity)
      longer.moveInitialize(from: chunks, count: chunkCount)
      chunks.deallocate()
      (chunks, chunkCapacity) = (longer, 2 * chunkCapacity)
    }
    (chunks + chunkCount).initialize(to: .allocate(capacity: (mask + 1) * width))
    chunkCount += 1
  }
}
