import Synchronization

/// The data that a table keeps in memory about its rows on disk.
package final class RetainedCache: Sendable {
  /// The least and the greatest value of a column in a part. Null is the least value.
  typealias Ends = (least: Int64, greatest: Int64)

  /// The extremes by column and first offset. The last part grows, so an entry also has its end.
  private let known: Mutex<[Int: [Int: (end: Int, ends: Ends)]]> = Mutex([:])
  /// The part of which a reader has last asked for a few rows.
  private let lastPart: Mutex<(offsets: Range<Int>, columns: [Vector])?> = Mutex(nil)
  let keys: RetainedKeys = RetainedKeys()

  package init() {}

  func part(at offsets: Range<Int>) -> [Vector]? { lastPart.withLock { $0?.offsets == offsets ? $0?.columns : nil } }
  func keep(_ columns: [Vector], at offsets: Range<Int>) { lastPart.withLock { $0 = (offsets, columns) } }

  /// The extremes of a part, for the queries that test it.
  /// - Parameter first: the first retained offset.
  func ends(of column: Int, at offsets: Range<Int>, from first: Int, _ read: () throws -> Vector) throws -> Ends {
    if let entry = known.withLock({ $0[column]?[offsets.lowerBound] }), entry.end == offsets.upperBound {
      return entry.ends
    }
    let values: Vector = try read()
    defer { withExtendedLifetime(values) {} }
    let ends: Ends
    if values.storage == .int32 {
      let all = UnsafeBufferPointer(start: values.pointer(Int32.self), count: values.count)
      let widened: (Int32?) -> Int64 = { $0.flatMap { $0 == .null ? nil : Int64($0) } ?? .null }
      ends = (widened(all.min()), widened(all.max()))
    } else {
      let all = UnsafeBufferPointer(start: values.pointer(Int64.self), count: values.count)
      ends = (all.min() ?? .null, all.max() ?? .null)
    }
    known.withLock { known in
      if offsets.lowerBound == first { known[column] = known[column]?.filter { $0.key >= first } }
      known[column, default: [:]][offsets.lowerBound] = (offsets.upperBound, ends)
    }
    return ends
  }
}
