import WeirHost
import WeirRuntime
import WeirTables

/// Deals rows into buckets by the hash of their keys. Rows with equal keys share a bucket, and keep their order.
///
///     let buckets = HashBuckets(keys: [0], budget)
///     for part in parts { try buckets.add(part) }
///     try HashBuckets.forEach([buckets]) { sides in try run(sides[0]) }
///
/// Rows that fit are never written, and are one bucket.
package final class HashBuckets {
  private let rows: SpilledRows
  /// The columns of the keys. Without keys, all rows stay in memory.
  private let keys: [Int]
  /// How often these rows were dealt before.
  private let depth: Int
  /// Whether only the first row of each key is needed, so that the others may be left out.
  private let dropsRepetitions: Bool
  /// Whether the parts so far had many repetitions.
  private var shrinksParts: Bool

  private static let bucketBits = 8
  private static let bucketCount = 1 << bucketBits
  private static let depthMax = 4

  package init(keys: [Int], dropsRepetitions: Bool = false, _ budget: PartBudget, depth: Int = 0) {
    self.dropsRepetitions = dropsRepetitions
    shrinksParts = dropsRepetitions
    rows = SpilledRows(budget)
    self.keys = keys
    self.depth = depth
  }

  var rowCount: Int { rows.rowCount }
  /// Whether all rows are one bucket.
  package var isWhole: Bool { !rows.isSpilled }

  /// The first row of each key.
  func firstOfEach(_ columns: [Vector]) throws -> [Vector] {
    let grouping = try RowGrouping.make(keys: keys.map { columns[$0] }, threads: rows.budget.threads)
    if grouping.groupCount == columns[0].count { return columns }
    return try columns.map { try $0.gather(grouping.firstRows, rows.budget.threads) }
  }

  package func add(_ part: [Vector]) throws {
    let columns = try shrinksParts && !part[0].isEmpty ? firstOfEach(part) : part
    // Rows that are dealt again may have one very frequent key.
    if depth == 0, columns[0].count * 4 > part[0].count * 3 { shrinksParts = false }
    try rows.add(columns)
    if !keys.isEmpty, !rows.fits || rows.isSpilled && rows.heldCount >= 2 * rows.budget.partRowsMin { try flush() }
  }

  private func flush() throws {
    guard rows.heldCount > 0 else { return }
    let columns = try rows.takeHeld()
    try rows.write(columns, by: try buckets(of: keys.map { columns[$0] }), way: "by hash")
  }

  // MARK: Reading

  /// Calls `body` at least once, with the columns of each side for the same keys.
  /// - Precondition: the sides have as many keys, and `hashAlike` holds for each of them.
  package static func forEach(_ sides: [HashBuckets], _ body: ([[Vector]]) throws -> Void) throws {
    let budget = sides[0].rows.budget
    let fits = budget.holds(
      rows: sides.reduce(0) { $0 + $1.rowCount }, bytes: sides.reduce(0) { $0 + $1.rows.heldBytes })
    if sides[0].keys.isEmpty || fits && !sides.contains(where: \.rows.isSpilled) {
      return try body(try sides.map { try $0.rows.takeHeld() })
    }
    for side in sides { try side.flush() }
    let chunks = sides.flatMap(\.rows.chunks)
    let count = { (buckets: Range<Int>) in chunks.reduce(0) { $0 + $1.rowCount(buckets) } }
    let holds = { (buckets: Range<Int>) in
      budget.holds(rows: count(buckets), bytes: chunks.reduce(0) { $0 + $1.byteCount(buckets) })
    }
    var start = 0
    try WorkProgress.counting(to: bucketCount) {
      while start < bucketCount {
        var end = start + 1
        while end < bucketCount, count(start..<end) < budget.partRowsMin, holds(start..<end + 1) { end += 1 }
        let buckets = start..<end
        start = end
        WorkProgress.add(buckets.count)
        guard count(buckets) > 0 else { continue }
        // A bucket that has kept most rows when it was dealt again has one large key.
        let isOneKey = sides[0].depth > 0 && count(buckets) * 10 > count(0..<bucketCount) * 9
        if holds(buckets) {
          try body(try sides.map { try $0.read(buckets) })
        } else if isOneKey || sides[0].depth == depthMax {
          try tryLarge(buckets, of: sides, body)
        } else {
          try forEach(try sides.map { try $0.dealtAgain(buckets) }, body)
        }
      }
    }
  }

  private func read(_ buckets: Range<Int>) throws -> [Vector] {
    try rows.read(rows.chunks.indices.map { ($0, buckets) })
  }

  private func dealtAgain(_ buckets: Range<Int>) throws -> HashBuckets {
    let finer = HashBuckets(keys: keys, dropsRepetitions: dropsRepetitions, rows.budget, depth: depth + 1)
    try finer.add(try rows.read([]))
    for chunk in rows.chunks.indices { try finer.add(try rows.read([(chunk, buckets)])) }
    return finer
  }

  /// The budget is only a share of the memory, so a key that exceeds it may still fit.
  private static func tryLarge(
    _ buckets: Range<Int>, of sides: [HashBuckets], _ body: ([[Vector]]) throws -> Void
  ) throws {
    do { try body(try sides.map { try $0.read(buckets) }) } catch {
      guard error.isOutOfMemory else { throw error }
      let pieces = sides.flatMap { side in
        side.rows.chunks.enumerated().map { (side: side, chunk: $0, count: $1.rowCount(buckets)) }
      }
      guard let largest = pieces.max(by: { $0.count < $1.count }) else { throw error }
      let columns = try largest.side.rows.read([(largest.chunk, buckets)])
      let keys = largest.side.keys.map { columns[$0] }
      let grouping = try RowGrouping.make(keys: keys, threads: SerialThreads())
      let counts = grouping.counts()
      let row = grouping.firstRows[counts.indices.max { counts[$0] < counts[$1] } ?? 0]
      let text = keys.map { $0.isNull(at: row) ? "NULL" : String($0.text(at: row).prefix(80)) }.joined(separator: ", ")
      throw KernelError(
        .memory, "out of memory: the rows with the key `\(text)` do not fit",
        hint: "they are computed together, and there are about \(pieces.reduce(0) { $0 + $1.count }) of them")
    }
  }

  // MARK: Hashes

  /// Whether values of two columns that are equal in a join have equal hashes.
  package static func hashAlike(_ left: Vector, _ right: Vector) -> Bool {
    JoinKeys.agreeWithEquality(left, right) && (!left.type.isTemporal || left.type == right.type)
  }

  private func buckets(of keys: [Vector]) throws -> RowGrouping {
    let count = keys[0].count
    let ids = try FixedVector(.int, count: count)
    let target = ids.pointer(Int32.self)
    let scratch = try FixedVector(.long, count: count)
    let hashes = scratch.pointer(UInt64.self)
    let seed = UInt64(depth + 1) &* 0xD6E8_FEB8_6659_FD93
    RowPieces.forEach(rows: count, rows.budget.threads) { _, piece in
      (hashes + piece.lowerBound).update(repeating: seed, count: piece.count)
      for key in keys { Self.mix(key, rows: piece, into: hashes) }
      for row in piece { target[row] = Int32(truncatingIfNeeded: hashes[row] &>> UInt64(64 - Self.bucketBits)) }
    }
    withExtendedLifetime(scratch) {}
    var firstRows = [Int](repeating: -1, count: Self.bucketCount)
    var missing = Self.bucketCount
    for row in 0..<count where firstRows[Int(target[row])] < 0 {
      firstRows[Int(target[row])] = row
      missing -= 1
      if missing == 0 { break }
    }
    return RowGrouping(ids: ids, groupCount: Self.bucketCount, firstRows: firstRows, threads: rows.budget.threads)
  }

  /// Numbers count as doubles and symbols as strings, so that a wider type has the same hashes. Null counts as 0.
  package static func mix(_ key: Vector, rows: Range<Int>, into hashes: UnsafeMutablePointer<UInt64>) {
    @inline(__always) func mix(_ value: (Int) -> UInt64) {
      for row in rows {
        let product = (hashes[row] ^ value(row)) &* 0x9E37_79B9_7F4A_7C15
        hashes[row] = (product ^ product >> 32) &* 0xD6E8_FEB8_6659_FD93
      }
    }
    @inline(__always) func bits(_ value: Double) -> UInt64 {
      let bits = value.isNull ? 0 : (value + 0).bitPattern
      return bits ^ bits >> 32
    }
    @inline(__always) func integers<Element: FixedWidthInteger>(_ values: UnsafeMutablePointer<Element>) {
      mix { values[$0] == .min ? 0 : bits(Double(Int64(truncatingIfNeeded: values[$0]))) }
    }
    if let strings = key as? StringVector {
      return mix { row in strings.bytes(at: row).isEmpty ? 0 : KeyHash.hash(strings.bytes(at: row)) }
    }
    if let symbols = key as? SymbolVector {
      var known = [UInt64](repeating: 0, count: symbols.dictionary.count)
      let codes = symbols.pointer(Int32.self)
      return mix { row in
        let code = Int(codes[row])
        if code != 0, known[code] == 0 { known[code] = KeyHash.hash(symbols, row) }
        return known[code]
      }
    }
    switch key.storage {
    case .int8 where key.type != .void: integers(key.pointer(Int8.self))
    case .int16: integers(key.pointer(Int16.self))
    case .int32: integers(key.pointer(Int32.self))
    case .int64: integers(key.pointer(Int64.self))
    case .float: mix { key.pointer(Float.self)[$0].isNull ? 0 : bits(Double(key.pointer(Float.self)[$0])) }
    case .double:
      let values = key.pointer(Double.self)
      mix { bits(values[$0]) }
    case .wide: mix { key.isNull(at: $0) ? 0 : KeyHash.hash(key, $0) }
    default: mix { _ in 0 }
    }
  }
}
