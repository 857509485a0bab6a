import WeirSyntax
import WeirTables

/// Finds rows that are out of order, for joins and searches that give wrong results on them.
///
/// Only a sample is sorted: evenly spaced rows, and those before each descent. So a finding is certain, a small table
/// is checked whole, and a large one costs one pass over one column.
package enum SortCheck {
  private static let spacedRowCount = 2048
  private static let descentsMax = 2048

  /// Whether a value is less than an earlier one with the same keys. Null values are skipped.
  /// - Parameter scannedMax: the number of rows that are searched for descents.
  package static func findsDisorder(in values: Vector, by keys: [Vector], scannedMax: Int = .max) throws -> Bool {
    let isSortable = (keys + [values]).allSatisfy { column in
      let type = column.type
      return !column.storage.isNested && (type.isNumeric || type.isTemporal || type.isLiteral || type.isDecimal)
    }
    guard isSortable, values.count > 1 else { return false }
    let count = min(values.count, scannedMax)
    let found: [Int]? =
      switch values.storage {
      case .int32: descents(values, count, Int32.self)
      case .int64: descents(values, count, Int64.self)
      case .double: descents(values, count, Double.self)
      default: nil
      }
    if found?.isEmpty == true, count == values.count { return false }
    var chosen = Set(stride(from: 0, to: values.count, by: max(1, values.count / spacedRowCount)))
    // Where the keys alternate, the previous row of a key is further back.
    for (number, row) in (found ?? []).enumerated() { chosen.formUnion(max(0, row - (number < 64 ? 32 : 1))...row) }
    let rows = chosen.sorted().filter { !values.isNull(at: $0) }
    let byKeys = try keys.map { SortKey(try $0.gather(rows)) }
    let expected = byKeys.isEmpty ? Array(rows.indices) : try SortKernel.order(keys: byKeys)
    return try SortKernel.order(keys: byKeys + [SortKey(try values.gather(rows))]) != expected
  }

  /// The first rows whose values are less than those of the rows before them.
  private static func descents<Value: Comparable & BitwiseCopyable>(
    _ values: Vector, _ count: Int, _: Value.Type
  ) -> [Int] {
    let elements = values.pointer(Value.self)
    var found: [Int] = []
    for start in stride(from: 1, to: count, by: 512) where found.count < descentsMax {
      // A loop without an exit runs in vector registers, and most blocks have no descent.
      let rows = start..<min(start + 512, count)
      var descents: UInt32 = 0
      for row in rows { descents |= elements[row] < elements[row &- 1] ? 1 : 0 }
      guard descents != 0 else { continue }
      for row in rows where elements[row] < elements[row &- 1] { found.append(row) }
    }
    return withExtendedLifetime(values) { Array(found.prefix(descentsMax)) }
  }
}

extension Call {
  /// Warns when the vector in which a binary search looks is not sorted.
  package func checkSorted(_ values: Vector) throws {
    guard isCheckDue(), try SortCheck.findsDisorder(in: values, by: [], scannedMax: 1 << 16) else { return }
    try warn(.unsorted, "`\(name)` searches a vector that is not in ascending order", hint: "sort it first")
  }
}
