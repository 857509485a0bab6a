import CKernels

/// The rows of one partition in the order of their keys: the stamp and the inputs of a query, as words.
///
/// They lie in chunks, so that a late row moves few others.
struct TimeOrderedRows {
  /// Words of a row.
  let width: Int
  private var chunks: [[Word]] = []
  private(set) var count = 0
  /// Nil where the words of the stamps have the order of the keys.
  private let pool: TextPool?

  /// The capacity of a new chunk.
  private static let chunkRowsMin: Int = 3
  private static let chunkRowsMax = 512

  init(inputCount: Int, _ pool: TextPool) {
    width = RowStamp.wordCount + inputCount
    self.pool = pool.secondKeyForm == .integer ? nil : pool
  }

  @inline(__always)
  private func precedes(_ left: RowStamp, _ right: RowStamp) -> Bool {
    guard left.time == right.time, let pool else { return left < right }
    return pool.precedes(left, right)
  }

  /// Whether a row is after all present ones.
  @inline(__always)
  func wouldBeLast(_ stamp: RowStamp) -> Bool { last.map { precedes($0, stamp) } ?? true }

  /// A place between rows.
  struct Position: Comparable {
    var chunk: Int
    var row: Int

    static func < (left: Position, right: Position) -> Bool {
      left.chunk != right.chunk ? left.chunk < right.chunk : left.row < right.row
    }
  }

  var start: Position { Position(chunk: 0, row: 0) }

  private func rowCount(_ chunk: Int) -> Int { chunks[chunk].count / width }

  private func stamp(_ chunk: Int, _ row: Int) -> RowStamp {
    chunks[chunk].withUnsafeBufferPointer { words in
      words.baseAddress.map { RowStamp($0 + row * width) } ?? RowStamp(time: 0)
    }
  }

  /// Nil without rows.
  var first: RowStamp? { chunks.isEmpty ? nil : stamp(0, 0) }
  /// Nil without rows.
  private(set) var last: RowStamp?

  /// The first row that is not before `wanted`.
  func position(of wanted: RowStamp) -> Position {
    var (low, high) = (0, chunks.count)
    while low < high {
      let middle = (low + high) / 2
      if precedes(stamp(middle, rowCount(middle) - 1), wanted) { low = middle + 1 } else { high = middle }
    }
    guard low < chunks.count else { return Position(chunk: low, row: 0) }
    let chunk = low
    (low, high) = (0, rowCount(chunk))
    while low < high {
      let middle = (low + high) / 2
      if precedes(stamp(chunk, middle), wanted) { low = middle + 1 } else { high = middle }
    }
    return Position(chunk: chunk, row: low)
  }

  /// The first row after a stamp; the first of all for nil.
  func position(after stamp: RowStamp?) -> Position {
    guard var next = stamp else { return start }
    next.copy += 1
    return position(of: next)
  }

  /// The stamp of that row; nil if there is none.
  func stamp(after stamp: RowStamp?) -> RowStamp? {
    let position = position(after: stamp)
    return position.chunk < chunks.count ? self.stamp(position.chunk, position.row) : nil
  }

  /// How many rows stand before a position.
  func rank(_ position: Position) -> Int {
    (0..<min(position.chunk, chunks.count)).reduce(position.row) { $0 + rowCount($1) }
  }

  // MARK: Changes

  /// Prefetches the memory for a row behind all others.
  @inline(__always)
  func prefetchEnd() {
    guard !chunks.isEmpty else { return }
    chunks[chunks.count - 1].withUnsafeBytes { weir_prefetch($0.baseAddress?.advanced(by: $0.count)) }
  }

  /// Appends consecutive rows, as long as each is after all present ones and the last chunk has room.
  /// - Returns: their number, which is 0 only if the first row is not after all present ones.
  mutating func append(_ rows: UnsafePointer<Word>, count wanted: Int) -> Int {
    let wordsMax: Int = Self.chunkRowsMax * width
    let filled: Int = chunks.isEmpty ? wordsMax : chunks[chunks.count - 1].count
    let end: Int = min(wanted * width, filled < wordsMax ? wordsMax - filled : wordsMax)
    var taken: Int = 0
    while taken * width < end, case let stamp = RowStamp(rows + taken * width), wouldBeLast(stamp) {
      last = stamp
      taken += 1
    }
    guard taken > 0 else { return 0 }
    if filled >= wordsMax {
      chunks.append([])
      chunks[chunks.count - 1].reserveCapacity(max(taken, Self.chunkRowsMin) * width)
    }
    chunks[chunks.count - 1].append(contentsOf: UnsafeBufferPointer(start: rows, count: taken * width))
    count += taken
    return taken
  }

  /// - Parameter row: `width` words.
  mutating func insert(_ row: UnsafePointer<Word>) {
    guard append(row, count: 1) == 0 else { return }
    insert(row, at: position(of: RowStamp(row)))
  }

  /// Inserts a row, as a further copy if its stamp is taken. A stream gets such a row when its table has lost the
  /// earlier one without a delete, as a virtual table does with its source.
  /// - Returns: the stamp that the row has got.
  @discardableResult
  mutating func insertDistinct(_ row: UnsafePointer<Word>) -> RowStamp {
    var own = RowStamp(row)
    guard append(row, count: 1) == 0 else { return own }
    let position = position(of: own)
    guard stamp(position.chunk, position.row) == own else {
      insert(row, at: position)
      return own
    }
    while contains(own) { own.copy += 1 }
    let inputs = UnsafeBufferPointer(start: row + RowStamp.wordCount, count: width - RowStamp.wordCount)
    insert([own.time, own.table, own.second, own.copy] + inputs)
    return own
  }

  private mutating func insert(_ row: UnsafePointer<Word>, at position: Position) {
    count += 1
    chunks[position.chunk].insert(
      contentsOf: UnsafeBufferPointer(start: row, count: width), at: position.row * width)
    guard rowCount(position.chunk) > 2 * Self.chunkRowsMax else { return }
    let half = Self.chunkRowsMax * width
    let rest = Array(chunks[position.chunk][half...])
    chunks[position.chunk].removeSubrange(half...)
    chunks.insert(rest, at: position.chunk + 1)
  }

  /// Removes the rows from `first` up to `last`, both included.
  /// - Returns: how many there were.
  @discardableResult
  mutating func remove(from first: RowStamp, through last: RowStamp) -> Int {
    var removed = 0
    while true {
      let position = position(of: first)
      guard position.chunk < chunks.count, !precedes(last, stamp(position.chunk, position.row)) else { break }
      let start = position.row * width
      chunks[position.chunk].removeSubrange(start..<start + width)
      if chunks[position.chunk].isEmpty { chunks.remove(at: position.chunk) }
      removed += 1
    }
    count -= removed
    self.last = chunks.isEmpty ? nil : stamp(chunks.count - 1, rowCount(chunks.count - 1) - 1)
    return removed
  }

  // MARK: Reading

  var byteCount: Int { count * width * MemoryLayout<Word>.size }

  func hasRow(of isWanted: (_ table: Word) -> Bool) -> Bool {
    chunks.contains { words in stride(from: 1, to: words.count, by: width).contains { isWanted(words[$0]) } }
  }

  /// Goes through the rows from a position on, until `body` returns false.
  func forEach(from position: Position, _ body: (UnsafePointer<Word>) throws -> Bool) rethrows {
    var row = position.row
    for chunk in position.chunk..<max(position.chunk, chunks.count) {
      let goesOn = try chunks[chunk].withUnsafeBufferPointer { words -> Bool in
        guard let start = words.baseAddress else { return true }
        while row * width < words.count {
          guard try body(start + row * width) else { return false }
          row += 1
        }
        return true
      }
      guard goesOn else { return }
      row = 0
    }
  }

  /// An input of the row with a stamp; nil when there is no such row.
  func word(_ input: Int, of stamp: RowStamp) -> Word? {
    let position = position(of: stamp)
    guard position.chunk < chunks.count, self.stamp(position.chunk, position.row) == stamp else { return nil }
    return chunks[position.chunk][position.row * width + RowStamp.wordCount + input]
  }

  func contains(_ stamp: RowStamp) -> Bool {
    let position = position(of: stamp)
    return position.chunk < chunks.count && self.stamp(position.chunk, position.row) == stamp
  }

  /// The neighbours of a moment: the last row at or before it, and the first one at or after it. Of rows that only the
  /// second column of the key tells apart it is the first.
  func neighbours(of time: Word) -> (before: RowStamp?, after: RowStamp?) {
    let next = position(of: RowStamp(time: time))
    let after = next.chunk < chunks.count ? stamp(next.chunk, next.row) : nil
    if let after, after.time == time { return (after, after) }
    if next.row > 0 { return (first(besides: stamp(next.chunk, next.row - 1)), after) }
    return (next.chunk > 0 ? first(besides: stamp(next.chunk - 1, rowCount(next.chunk - 1) - 1)) : nil, after)
  }

  /// The first row of a table at the time of another one.
  private func first(besides row: RowStamp) -> RowStamp {
    let position = position(of: RowStamp(time: row.time, table: row.table))
    return stamp(position.chunk, position.row)
  }
}
