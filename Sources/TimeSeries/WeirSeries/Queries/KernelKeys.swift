import WeirHost
import WeirTables

// The kernels of `WeirTables` take the empty string for null. This dialect tells them apart, so a column of strings
// that has empty ones gets a second key, which says where it is null.
extension Vector {
  /// A LONG vector that is null where this one is, and 0 elsewhere; nil where the kernels need no such key.
  /// - Parameter isPart: whether other parts of the column must have as many keys.
  func nullKey(isPart: Bool = false) throws -> Vector? {
    guard storage == .string else { return nil }
    let references = UnsafeBufferPointer(start: pointer(UInt64.self), count: count)
    guard isPart || references.contains(StringReference.emptyText.bits) else { return nil }
    return try nullFlags()
  }

  private func nullFlags() throws -> Vector { try FixedVector(words: (0..<count).map { isNull(at: $0) ? .null : 0 }) }

  /// The keys by which the kernels sort this column as the dialect does.
  func sortKeys(isDescending: Bool, nullsFirst: Bool, isPart: Bool = false) throws -> [SortKey] {
    // The kernels sort nulls of decimals as the least values, wherever they are asked for.
    guard let nulls = try storage == .wide ? nullFlags() : nullKey(isPart: isPart) else {
      return [SortKey(self, descending: isDescending, nullsFirst: nullsFirst)]
    }
    return [SortKey(nulls, nullsFirst: nullsFirst), SortKey(self, descending: isDescending)]
  }
}

extension RowGrouping {
  /// Groups rows by the rules of the dialect, in the order of their first rows.
  static func make(seriesKeys: some Sequence<Vector>, threads: any Threads = SerialThreads()) throws -> RowGrouping {
    try make(keys: try seriesKeys.flatMap { [try $0.nullKey(), $0].compactMap { $0 } }, threads: threads)
  }

  /// The group of each row.
  var groups: [Int] { UnsafeBufferPointer(start: ids.pointer(Int32.self), count: rowCount).map { Int($0) } }
}
