/// The rows of one table in the order of their keys, by their numbers in a `RowStore`.
struct KeyOrder {
  /// Consecutive row numbers need no list; empty as soon as `chunks` has the rows.
  private var run: Range<Int32> = 0..<0
  /// In chunks, so that inserting a row moves few others.
  private var chunks: [[Int32]] = []
  private(set) var count = 0

  private static let chunkRows = 1024

  init() {}

  init(_ run: Range<Int32>) { (self.run, count) = (run, run.count) }

  /// A location between two rows.
  struct Position: Equatable {
    fileprivate var chunk: Int
    fileprivate var place: Int
  }

  private var isRun: Bool { chunks.isEmpty }

  /// The row behind a position; nil at the end.
  subscript(position: Position) -> Int32? {
    if isRun { return position.place < run.count ? run.lowerBound + Int32(position.place) : nil }
    return position.chunk < chunks.count ? chunks[position.chunk][position.place] : nil
  }

  var last: Int32? { isRun ? run.last : chunks.last?.last }

  /// The position of the first row for which `isBefore` does not hold.
  /// - Precondition: it holds for a part at the beginning.
  func position(isBefore: (Int32) -> Bool) -> Position {
    if isRun {
      var (low, high) = (run.lowerBound, run.upperBound)
      while low < high {
        let middle = low + (high - low) / 2
        if isBefore(middle) { low = middle + 1 } else { high = middle }
      }
      return Position(chunk: 0, place: Int(low - run.lowerBound))
    }
    let chunk = chunks.partitionPoint(where: { isBefore($0[$0.count - 1]) })
    guard chunk < chunks.count else { return Position(chunk: chunk, place: 0) }
    return Position(chunk: chunk, place: chunks[chunk].partitionPoint(where: isBefore))
  }

  // MARK: Changes

  mutating func append(_ rows: Range<Int32>) {
    if isRun, run.isEmpty || run.upperBound == rows.lowerBound {
      run = (run.isEmpty ? rows.lowerBound : run.lowerBound)..<rows.upperBound
      count = run.count
      return
    }
    for row in rows { append(row) }
  }

  mutating func append(_ row: Int32) {
    if isRun {
      if run.isEmpty || run.upperBound == row { return append(row..<row + 1) }
      spread()
    }
    if chunks[chunks.count - 1].count >= KeyOrder.chunkRows { chunks.append([]) }
    chunks[chunks.count - 1].append(row)
    count += 1
  }

  mutating func append(contentsOf rows: [Int32]) {
    if count == 0, rows.count > 1, rows.count <= KeyOrder.chunkRows, rows[0] + 1 != rows[1] {
      // The rows are no run, so their list can be the first chunk.
      (chunks, count) = ([rows], rows.count)
      return
    }
    var rest = rows[...]
    while isRun, let row = rest.popFirst() { append(row) }
    while !rest.isEmpty {
      if chunks[chunks.count - 1].count >= KeyOrder.chunkRows { chunks.append([]) }
      let taken = rest.prefix(KeyOrder.chunkRows - chunks[chunks.count - 1].count)
      chunks[chunks.count - 1].append(contentsOf: taken)
      (rest, count) = (rest.dropFirst(taken.count), count + taken.count)
    }
  }

  mutating func insert(_ row: Int32, at position: Position) {
    guard self[position] != nil else { return append(row) }
    var position = position
    if isRun {
      spread()
      position = Position(chunk: position.place / KeyOrder.chunkRows, place: position.place % KeyOrder.chunkRows)
    }
    let chunk = position.chunk
    chunks[chunk].insert(row, at: position.place)
    count += 1
    guard chunks[chunk].count > 2 * KeyOrder.chunkRows else { return }
    let rest = Array(chunks[chunk][KeyOrder.chunkRows...])
    chunks[chunk].removeSubrange(KeyOrder.chunkRows...)
    chunks.insert(rest, at: chunk + 1)
  }

  /// Puts another row into the place of the one behind a position.
  mutating func replace(at position: Position, with row: Int32) {
    var position = position
    if isRun {
      spread()
      position = Position(chunk: position.place / KeyOrder.chunkRows, place: position.place % KeyOrder.chunkRows)
    }
    chunks[position.chunk][position.place] = row
  }

  mutating func remove(at position: Position) {
    var position = position
    if isRun {
      if position.place == run.count - 1 {
        run = run.lowerBound..<run.upperBound - 1
        count -= 1
        return
      }
      spread()
      position = Position(chunk: position.place / KeyOrder.chunkRows, place: position.place % KeyOrder.chunkRows)
    }
    chunks[position.chunk].remove(at: position.place)
    count -= 1
    if chunks[position.chunk].isEmpty { chunks.remove(at: position.chunk) }
  }

  /// Takes other rows, which are in order.
  mutating func become(_ rows: [Int32]) {
    self = KeyOrder()
    guard let first = rows.first, let last = rows.last else { return }
    if Int(last - first) == rows.count - 1, rows.indices.allSatisfy({ rows[$0] == first + Int32($0) }) {
      self = KeyOrder(first..<last + 1)
    } else {
      append(contentsOf: rows)
    }
  }

  /// Lists the rows of the run.
  private mutating func spread() {
    let rows = run
    run = 0..<0
    chunks = stride(from: rows.lowerBound, to: rows.upperBound, by: KeyOrder.chunkRows).map { first in
      Array(first..<min(first + Int32(KeyOrder.chunkRows), rows.upperBound))
    }
    if chunks.isEmpty { chunks = [[]] }
  }

  // MARK: Reading

  /// The row that lies some rows after a position, or before it for a negative distance; nil beyond the ends.
  func row(at distance: Int, from position: Position) -> Int32? {
    var (chunk, place) = (position.chunk, position.place + distance)
    if isRun { return place >= 0 && place < run.count ? run.lowerBound + Int32(place) : nil }
    while place < 0, chunk > 0 {
      chunk -= 1
      place += chunks[chunk].count
    }
    while chunk < chunks.count, place >= chunks[chunk].count {
      place -= chunks[chunk].count
      chunk += 1
    }
    return place >= 0 && chunk < chunks.count ? chunks[chunk][place] : nil
  }

  /// Adds the rows between two positions to a selection.
  func select(from first: Position, to last: Position, into selection: inout RowNumbers) {
    if isRun {
      if first.place < last.place {
        selection.add(Int(run.lowerBound) + first.place..<Int(run.lowerBound) + last.place)
      }
      return
    }
    var position = first
    while position != last, position.chunk < chunks.count {
      let end = position.chunk == last.chunk ? last.place : chunks[position.chunk].count
      chunks[position.chunk].withUnsafeBufferPointer { selection.add(.init(rebasing: $0[position.place..<end])) }
      position = end == chunks[position.chunk].count ? Position(chunk: position.chunk + 1, place: 0) : last
    }
  }

  var start: Position { Position(chunk: 0, place: 0) }
  var end: Position { Position(chunk: chunks.count, place: isRun ? run.count : 0) }
}
