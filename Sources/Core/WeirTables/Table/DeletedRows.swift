/// The deleted rows that columns still hold. It translates between the numbers of stored rows and those of the
/// remaining rows.
///
///     let deleted = DeletedRows([1, 2])
///     deleted.stored([0, 1])     // [0, 3]
///     deleted.remaining([0, 3])  // [0, 1]
package struct DeletedRows: Sendable {
  /// Ascending numbers of stored rows.
  package let rows: [Int]

  package init(_ rows: [Int] = []) { self.rows = rows }

  /// The stored numbers of remaining rows. Ascending rows are the fastest.
  package func stored(_ remaining: [Int]) -> [Int] { translate(remaining, step: 1) }

  /// The inverse of `stored`.
  /// - Precondition: none of the rows is deleted.
  package func remaining(_ stored: [Int]) -> [Int] { translate(stored, step: 0) }

  /// - Parameter step: 1 if the numbers count the remaining rows, and 0 if they count the stored ones.
  private func translate(_ numbers: [Int], step: Int) -> [Int] {
    // The numbers in `span` have `passed` deleted rows before them.
    var span: Range<Int> = 0..<0
    var passed: Int = 0
    return numbers.map { number in
      if !span.contains(number) {
        passed = rows.indices.partitionPoint(where: { rows[$0] - $0 * step <= number })
        span = number..<(passed < rows.count ? rows[passed] - passed * step : .max)
      }
      return step == 1 ? number &+ passed : number &- passed
    }
  }
}

extension Vector {
  /// A copy without some elements; nil for a vector whose elements differ in their width.
  package func without(_ deleted: DeletedRows) throws -> Vector? {
    if let symbols = self as? SymbolVector {
      guard let codes = try symbols.codes.without(deleted) as? FixedVector else { return nil }
      return SymbolVector(codes: codes, dictionary: symbols.dictionary)
    }
    guard let all = self as? FixedVector else { return nil }
    let rest: FixedVector = try FixedVector(type, count: count - deleted.rows.count, scale: scale)
    let width: Int = storage.width
    var start: Int = 0
    for (passed, end) in (deleted.rows + [count]).enumerated() {
      (rest.raw + (start - passed) * width).copyMemory(from: all.raw + start * width, byteCount: (end - start) * width)
      start = end + 1
    }
    withExtendedLifetime(all) {}
    return rest
  }
}
