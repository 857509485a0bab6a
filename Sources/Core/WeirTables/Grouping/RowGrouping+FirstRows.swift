import WeirHost

extension RowGrouping {
  /// The first `count` rows of each group in the order of `keys`, without a sort of the groups.
  /// - Parameter fromEnd: whether the last rows are wanted, the very last one first.
  /// - Returns: `count` row numbers for each group, padded with -1; nil when the keys do not fit into one integer.
  package func firstRows(_ count: Int, keys: [SortKey], fromEnd: Bool = false) throws -> [Int]? {
    let packed = try SortKernel.packed(keys, threads)
    guard packed.count <= 1, count > 0 else { return nil }
    // Rows of its own for every piece cost more than they save when there are many groups.
    let threads = groupCount * count * 4 < rowCount ? threads : SerialThreads()
    let pieces = try (0..<RowPieces.count(rows: rowCount, threads)).map { _ in try TopRows(groups: groupCount, count)
    }
    let ids = ids.pointer(Int32.self)
    @inline(__always) func offerRows(_ code: (Int) -> UInt64) {
      RowPieces.forEach(rows: rowCount, threads) { piece, rows in
        let chosen = pieces[piece]
        for step in 0..<rows.count {
          if step & 0xFFFF == 0, StopFlag.isRaised { return }
          let row = fromEnd ? rows.upperBound &- 1 &- step : rows.lowerBound &+ step
          chosen.offer(row, fromEnd ? ~code(row) : code(row), to: Int(ids[row]))
        }
      }
    }
    if let key = packed.first {
      key.codes.withUnsafeBufferPointer { codes in offerRows { codes[$0] } }
    } else {
      offerRows { _ in 0 }
    }
    try Interruption.check()
    let inOrder = fromEnd ? pieces.reversed() : pieces
    for later in inOrder.dropFirst() { inOrder[0].merge(later) }
    return inOrder[0].rows
  }

  /// Whether the rows of each group are in the order of `keys` already. False also where the keys do not fit into one
  /// integer.
  /// - Throws: as `SortKernel.order`.
  package func isOrdered(by keys: [SortKey]) throws -> Bool {
    let packed = try SortKernel.packed(keys, threads)
    guard let key = packed.first else { return true }
    guard packed.count == 1 else { return false }
    guard !key.isAscending else { return true }
    let ids = ids.pointer(Int32.self)
    return try BufferPool.withScratch(UInt64.self, groupCount) { last in
      last.update(repeating: 0, count: groupCount)
      return key.codes.withUnsafeBufferPointer { codes in
        for row in 0..<rowCount {
          guard codes[row] >= last[Int(ids[row])] else { return false }
          last[Int(ids[row])] = codes[row]
        }
        return true
      }
    }
  }
}

/// For each group the rows with the smallest codes so far, in order.
private final class TopRows {
  private struct Place {
    var code: UInt64
    /// -1 in a place that is free.
    var row: Int
  }

  private let places: UnsafeMutablePointer<Place>
  private let placeCount: Int
  private let perGroup: Int

  init(groups: Int, _ perGroup: Int) throws {
    placeCount = groups * perGroup
    self.perGroup = perGroup
    try BufferPool.checkRoom(elements: placeCount)
    places = .allocate(capacity: max(placeCount, 1))
    places.initialize(repeating: Place(code: .max, row: -1), count: placeCount)
  }

  deinit { places.deallocate() }

  /// Equal codes keep the order in which they are offered.
  @inline(__always)
  func offer(_ row: Int, _ code: UInt64, to group: Int) {
    let first = group &* perGroup
    var place = first &+ perGroup &- 1
    guard comesBefore(code, places[place]) else { return }
    while place > first, comesBefore(code, places[place &- 1]) {
      places[place] = places[place &- 1]
      place &-= 1
    }
    places[place] = Place(code: code, row: row)
  }

  /// A place that is free takes any code.
  @inline(__always)
  private func comesBefore(_ code: UInt64, _ place: Place) -> Bool { code < place.code || place.row < 0 }

  /// Takes over the rows of `later`, which were offered behind all of these.
  func merge(_ later: TopRows) {
    for place in 0..<placeCount where later.places[place].row >= 0 {
      offer(later.places[place].row, later.places[place].code, to: place / perGroup)
    }
  }

  var rows: [Int] { (0..<placeCount).map { places[$0].row } }
}
