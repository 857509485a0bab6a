import WeirHost
import WeirTables

/// The first key of the last row that a top-n query shows so far. Later rows that sort after it are left out.
///
///     let bound = try SortBound(column, at: lastRow, isDescending: true, keepsTies: false)
///     let rows = try bound.candidates(nextColumn)
struct SortBound {
  private let bound: Vector
  private let isDescending: Bool
  private let keepsTies: Bool

  /// - Parameter keepsTies: whether further keys decide among equal values. Otherwise the earlier row comes first.
  init(_ column: Vector, at row: Int, isDescending: Bool, keepsTies: Bool) throws {
    bound = try column.emptyLike(capacity: 1)
    try bound.append(contentsOf: column.slice(row, 1))
    self.isDescending = isDescending
    self.keepsTies = keepsTies
  }

  /// The rows that can be in the result; nil for all. Nulls are always among them.
  func candidates(_ values: Vector) throws -> [Int]? {
    guard bound.type == values.type, !values.storage.isNested, !bound.storage.isNested, !bound.isNull(at: 0) else {
      return nil
    }
    if values.type.isLiteral {
      guard let last = try bound.cast(to: values.type == .symbol ? .string : values.type) as? StringVector else {
        return nil
      }
      func passes(_ own: TextBytes) -> Bool {
        let limit = last.bytes(at: 0)
        if own.isEmpty { return true }
        let (first, second) = isDescending ? (limit, own) : (own, limit)
        return keepsTies ? !second.lexicographicallyPrecedes(first) : first.lexicographicallyPrecedes(second)
      }
      if let encoded = try values.encoded(searches: false, SerialThreads()),
        let texts = try encoded.values.cast(to: .string) as? StringVector
      {
        let passing = (0..<texts.count).map { passes(texts.bytes(at: $0)) }
        let codes = encoded.codes.pointer(Int32.self)
        return withExtendedLifetime(encoded) { Self.positions(values.count) { passing[Int(codes[$0])] } }
      }
      guard let strings = values as? StringVector else { return nil }
      return Self.positions(values.count) { row in
        strings.prefetch(after: row)
        return passes(strings.bytes(at: row))
      }
    }
    guard values.type.isTemporal || values.type.isNumeric && !values.type.isDecimal else { return nil }
    let limit = try OrderKey.column(of: bound).cell(at: 0).rawInteger
    guard limit != .null else { return nil }
    let codes = try OrderKey.column(of: values)
    let own = codes.pointer(Int64.self)
    return withExtendedLifetime(codes) {
      Self.positions(codes.count) { [keepsTies, isDescending] row in
        let code = own[row]
        return code == .null || (code == limit ? keepsTies : (code > limit) == isDescending)
      }
    }
  }

  @inline(__always) private static func positions(_ count: Int, where passes: (Int) -> Bool) -> [Int] {
    var rows: [Int] = []
    withUnsafeTemporaryAllocation(of: Int.self, capacity: blockRows) { found in
      for first in stride(from: 0, to: count, by: blockRows) {
        // Each row is written, and kept by counting it: a branch would be mispredicted for many rows.
        var kept = 0
        for row in first..<min(first + blockRows, count) {
          found[kept] = row
          kept &+= passes(row) ? 1 : 0
        }
        rows += UnsafeBufferPointer(start: found.baseAddress, count: kept)
      }
    }
    return rows
  }

  private static var blockRows: Int { 128 }
}
