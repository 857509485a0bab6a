import WeirTables

// Kernels for all rows at once. For a short row, the allocations of a call cost more than its computation.
extension RowValues {
  /// The maximum number of values in a short row.
  static let shortWidthMax = 16

  /// Returns the values row after row, and the end offset of each row; nil if a row is long or empty.
  package func shortRows() throws -> (values: Vector, ends: [Int])? {
    guard rowCount > 0, (0..<rowCount).allSatisfy({ width($0) > 0 && width($0) <= Self.shortWidthMax }) else {
      return nil
    }
    var ends = [Int](repeating: 0, count: rowCount)
    for row in 0..<rowCount { ends[row] = width(row) + (row == 0 ? 0 : ends[row - 1]) }
    return (isStoredByRows ? values : try values.transposed(rows: rowCount, columns: width(0)), ends)
  }

  /// Returns the ranks that `RankKernel` gives for each row, in the layout of `shortRows`. It counts smaller values.
  /// - Parameter isDense: whether equal values count once. The ties method must then be `min`.
  /// - Returns: nil for long rows, for values without an order, and for `precision` or a bad `groupCount`.
  package func countedRanks(_ options: RankOptions, isDense: Bool) throws -> (values: Vector, ends: [Int])? {
    guard options.groupCount ?? 1 > 0, options.precision == nil, let (all, ends) = try shortRows(),
      let keys = try orderKeys(of: all, ignoresNull: options.ignoreNull)
    else { return nil }
    let isDouble = options.groupCount == nil && (options.asPercent || options.ties == .average)
    let ties: TiesMethod = options.groupCount == nil ? options.ties : .min
    let result = try FixedVector(isDouble ? .double : .int, count: all.count)
    let source = keys.pointer(Int64.self)
    let inversion: Int64 = options.ascending ? 0 : -1
    var ranked: [Int64] = []
    for row in 0..<rowCount {
      try Interruption.check(atRow: row)
      let positions = (row == 0 ? 0 : ends[row - 1])..<ends[row]
      ranked.removeAll(keepingCapacity: true)
      for position in positions where !(options.ignoreNull && source[position].isNull) {
        let key = source[position] ^ inversion
        if !isDense || !ranked.contains(key) { ranked.append(key) }
      }
      var place = 0
      for position in positions {
        // Twice the rank, so that an average is an integer too.
        var doubled = -1
        if !(options.ignoreNull && source[position].isNull) {
          doubled = Self.doubledRank(of: source[position] ^ inversion, at: place, among: ranked, ties)
          if let groups = options.groupCount { doubled = 2 * RankKernel.group(of: doubled / 2, ranked.count, groups) }
          place += 1
        }
        if isDouble {
          let rank = options.asPercent ? Double(doubled + 2) / Double(2 * ranked.count) : Double(doubled) / 2
          result.pointer(Double.self)[position] = doubled < 0 ? .null : rank
        } else {
          result.pointer(Int32.self)[position] = doubled < 0 ? .null : Int32(doubled / 2)
        }
      }
    }
    return withExtendedLifetime(keys) { (result, ends) }
  }

  private static func doubledRank(of key: Int64, at place: Int, among keys: [Int64], _ ties: TiesMethod) -> Int {
    var smaller = 0
    var equal = 0
    var earlier = 0
    for index in keys.indices {
      smaller &+= keys[index] < key ? 1 : 0
      equal &+= keys[index] == key ? 1 : 0
      if index == place { earlier = equal &- 1 }
    }
    return switch ties {
    case .min: 2 * smaller
    case .max: 2 * (smaller + equal - 1)
    case .average: 2 * smaller + equal - 1
    case .first: 2 * (smaller + earlier)
    }
  }
}
