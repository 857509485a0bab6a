import WeirHost

/// Key ids of the rows of two tables: rows with equal keys have equal ids, in both tables. Null equals null until
/// `separateNulls`. Rows of one table may share an id when the other table has none of their keys.
package struct JoinKeys {
  /// One number per row: the left table's rows, then the right table's.
  private let ids: FixedVector
  package let leftCount: Int
  package let rightCount: Int
  /// Every number is below it.
  private(set) var keyCount: Int
  /// Threads for the joins.
  let threads: any Threads

  /// - Parameters:
  ///   - left: key columns of equal length; without columns all rows have one key.
  ///   - right: as many columns, of types comparable with those of `left`.
  /// - Throws: `.type` for columns that cannot be keys or cannot be compared.
  package init(left: [Vector], right: [Vector], leftCount: Int, rightCount: Int, threads: any Threads) throws {
    self.leftCount = leftCount
    self.rightCount = rightCount
    self.threads = threads
    guard !left.isEmpty else {
      ids = try FixedVector(.int, count: leftCount + rightCount)
      ids.pointer(Int32.self).update(repeating: 0, count: leftCount + rightCount)
      keyCount = 1
      return
    }
    let columns = try zip(left, right).map { left, right in
      try JoinKeys.hasTexts(left) && JoinKeys.hasTexts(right)
        ? JoinKeys.textIds(left, right, threads) : JoinKeys.stacked(left, right)
    }
    if let codes = try JoinKeys.codes(columns, leftCount + rightCount, threads) {
      (ids, keyCount) = codes
      return
    }
    let grouping = try RowGrouping.make(keys: columns, threads: threads)
    ids = grouping.ids
    keyCount = grouping.groupCount
  }

  /// Whether a join finds exactly the pairs of these columns for which `==` holds. With two temporal types it
  /// also pairs a null with a time that the finer type cannot hold.
  package static func agreeWithEquality(_ left: Vector, _ right: Vector) -> Bool {
    guard !left.storage.isNested, !right.storage.isNested else { return false }
    if left.type == right.type { return left.scale == right.scale && left.type != .void }
    if hasTexts(left), hasTexts(right) { return true }
    if left.type.isTemporal, right.type.isTemporal { return TemporalOperators.commonType(left.type, right.type) != nil }
    // `==` compares an integer with a FLOAT as a FLOAT, and a join as a DOUBLE.
    return [left.type, right.type].allSatisfy { $0.isIntegerLike || $0 == .double }
  }

  private static func hasTexts(_ column: Vector) -> Bool { column.storage == .string || column.storage == .symbol }

  /// Ids for the strings of both columns, as INT: the shorter column is indexed, and both are looked up in the index.
  private static func textIds(_ left: Vector, _ right: Vector, _ threads: any Threads) throws -> Vector {
    let index = try TextIndex(left.count < right.count ? left : right, threads)
    let ids = try FixedVector(.int, count: left.count + right.count)
    try index.find(left, into: ids.pointer(Int32.self), threads)
    try index.find(right, into: ids.pointer(Int32.self) + left.count, threads)
    return ids
  }

  /// Integers of a range not much larger than the rows are their numbers themselves: nothing has to be looked up.
  /// - Parameter columns: may be overwritten when the result is not nil.
  private static func codes(_ columns: [Vector], _ rows: Int, _ threads: any Threads) throws -> (FixedVector, Int)? {
    var combined = CombinedKeys()
    for column in columns {
      switch column.storage {
      case .int8, .int16, .int32, .int64, .symbol: guard combined.add(KeyCodes(column, threads)) else { return nil }
      default: return nil
      }
    }
    guard let range = combined.range, range <= UInt64(max(65_536, 2 * rows)), range < UInt64(Int32.max),
      rows < Int(Int32.max)
    else { return nil }
    if let base = combined.plain?.base, let ids = columns[0] as? FixedVector {
      let numbers = ids.pointer(Int32.self)
      try RowPieces.forEachChunk(rows: base == 0 ? 0 : rows, threads) { _, rows in
        for row in rows { numbers[row] &-= base }
      }
      return (ids, Int(range))
    }
    let ids = try FixedVector(.int, count: rows)
    let numbers = ids.pointer(Int32.self)
    let keys = combined
    RowPieces.forEach(rows: rows, threads) { _, piece in
      let chunk = UnsafeMutablePointer<UInt64>.allocate(capacity: groupingChunkRows)
      defer { chunk.deallocate() }
      var start = piece.lowerBound
      while start < piece.upperBound, !StopFlag.isRaised {
        let count = min(groupingChunkRows, piece.upperBound - start)
        keys.fill(start, count, chunk)
        for row in 0..<count { numbers[start + row] = Int32(truncatingIfNeeded: chunk[row]) }
        start += count
      }
    }
    try Interruption.check()
    return withExtendedLifetime(ids) { (ids, Int(range)) }
  }

  /// Makes rows with a null in one of these columns match nothing: each side gets an id of its own for them.
  package mutating func separateNulls(left: [Vector], right: [Vector]) {
    let unmatched = Int32(truncatingIfNeeded: keyCount)
    withExtendedLifetime(ids) {
      for column in left { setNulls(of: column, in: self.left, to: unmatched) }
      for column in right { setNulls(of: column, in: self.right, to: unmatched + 1) }
    }
    keyCount += 2
  }

  private func setNulls(of column: Vector, in ids: UnsafeMutablePointer<Int32>, to id: Int32) {
    RowPieces.forEach(rows: column.count, threads) { _, rows in
      guard PresentRows.count(column.slice(rows.lowerBound, rows.count)) < rows.count else { return }
      for row in rows where column.isNull(at: row) { ids[row] = id }
    }
  }

  var left: UnsafeMutablePointer<Int32> { ids.pointer(Int32.self) }
  var right: UnsafeMutablePointer<Int32> { ids.pointer(Int32.self) + leftCount }

  /// Concatenates both columns in their common type.
  /// - Throws: `.type` when there is none.
  package static func stacked(_ left: Vector, _ right: Vector) throws -> Vector {
    let common = try commonType(left, right)
    let result = try Vector.empty(common.type, capacity: left.count + right.count, scale: common.scale)
    try result.append(contentsOf: try left.cast(to: common.type, scale: common.scale))
    try result.append(contentsOf: try right.cast(to: common.type, scale: common.scale))
    return result
  }

  /// Both columns in the type in which they are compared.
  static func inCommonType(_ left: Vector, _ right: Vector) throws -> (left: Vector, right: Vector) {
    let (type, scale) = try commonType(left, right)
    return (try left.cast(to: type, scale: scale), try right.cast(to: type, scale: scale))
  }

  static func commonType(_ left: Vector, _ right: Vector) throws -> (type: ElementType, scale: Int) {
    guard left.storage != .array, right.storage != .array else {
      throw KernelError.type("a column of array vectors cannot be a key of a join")
    }
    if left.type == right.type { return (left.type, max(left.scale, right.scale)) }
    if left.type.isNumeric, right.type.isNumeric, left.type.isFloating || right.type.isFloating { return (.double, 0) }
    if let type = ElementType.promoted(left.type, right.type) { return (type, max(left.scale, right.scale)) }
    if left.type.hasDate, right.type.hasDate, left.type != .month, right.type != .month {
      return (finer(left.type, right.type), 0)
    }
    if left.type.isTimeOfDay, right.type.isTimeOfDay { return (finer(left.type, right.type), 0) }
    // Numbers as text are compared with how whole numbers are written.
    let isText = (left.type.isLiteral, right.type.isLiteral)
    if isText.0 && right.type.category == .integral || isText.1 && left.type.category == .integral {
      return (.string, 0)
    }
    throw KernelError.type("a \(left.type.name) column cannot be joined with a \(right.type.name) column")
  }

  private static func finer(_ left: ElementType, _ right: ElementType) -> ElementType {
    left.nanosecondsPerUnit <= right.nanosecondsPerUnit ? left : right
  }
}

/// The rows of one side of a join by their key: a counting sort that keeps the order of the rows within a key.
struct KeyBuckets {
  /// The rows, key after key.
  private(set) var rows: [Int]
  /// Where each key's rows begin; one more than there are keys.
  let offsets: [Int]

  /// - Parameter mask: rows whose element is false are left out.
  init(_ ids: UnsafeMutablePointer<Int32>, count: Int, keyCount: Int, mask: [Bool]? = nil) throws {
    var offsets = [Int](repeating: 0, count: keyCount + 1)
    try Interruption.inChunks(count) { start, end in
      for row in start..<end where mask?[row] ?? true { offsets[Int(ids[row]) + 1] += 1 }
    }
    for key in 0..<keyCount { offsets[key + 1] += offsets[key] }
    var next = offsets
    rows = try .build(offsets[keyCount]) { target in
      try next.withUnsafeMutableBufferPointer { next in
        try Interruption.inChunks(count) { start, end in
          for row in start..<end where mask?[row] ?? true {
            let key = Int(ids[row])
            target[next[key]] = row
            next[key] &+= 1
          }
        }
      }
    }
    self.offsets = offsets
  }

  /// Sorts the rows of each key stably.
  /// - Returns: the times in the order of `rows`.
  mutating func sort<Time: Comparable>(by times: UnsafeMutablePointer<Time>) throws -> [Time] {
    var arranged: [Time] = rows.map { times[$0] }
    for key in 0..<offsets.count - 1 {
      let places: Range<Int> = offsets[key]..<offsets[key + 1]
      guard places.dropFirst().contains(where: { arranged[$0] < arranged[$0 &- 1] }) else { continue }
      try Interruption.check()
      rows.replaceSubrange(places, with: Array(rows[places]).sorted { (times[$0], $0) < (times[$1], $1) })
      for place in places { arranged[place] = times[rows[place]] }
    }
    return arranged
  }
}

/// One side of a join in which no key has several rows.
struct UniqueRows {
  /// For each key its row, or -1.
  let rows: [Int32]

  /// - Parameter mask: rows whose element is false are left out.
  /// - Returns: nil when a key has several rows.
  init?(_ ids: UnsafeMutablePointer<Int32>, count: Int, keyCount: Int, mask: [Bool]? = nil) throws {
    var rows = [Int32](repeating: -1, count: keyCount)
    let isUnique = try rows.withUnsafeMutableBufferPointer { rows in
      for row in 0..<count where mask?[row] ?? true {
        try Interruption.check(atRow: row)
        let key = Int(ids[row])
        if rows[key] >= 0 { return false }
        rows[key] = Int32(truncatingIfNeeded: row)
      }
      return true
    }
    guard isUnique else { return nil }
    self.rows = rows
  }
}
