import CKernels
import WeirLog
import WeirTables

/// The least and the greatest value of a time column in a segment or partition. Null is the least value.
///
/// The manifest has them, so a query leaves partitions out before it opens their files.
struct TimeExtremes: Sendable {
  /// The number of the column.
  let column: Int
  private(set) var least: Int64
  private(set) var greatest: Int64

  /// Every write replaces the manifest, so only this many columns of a segment have extremes there.
  private static let columnCountMax: Int = 8

  static func areKept(for column: DatabaseColumn) -> Bool {
    column.type.isTemporal && column.type.storage.isInteger && !column.isList
  }

  /// Returns the extremes of the time columns among those of a new segment.
  /// - Parameter kept: the extremes of its other columns.
  static func of(
    _ columns: [(column: DatabaseColumn, values: Vector)], after kept: [TimeExtremes] = []
  ) throws -> [TimeExtremes] {
    var all: [TimeExtremes] = kept
    for (column, values) in columns where areKept(for: column) && values.count > 0 && all.count < columnCountMax {
      all.append(TimeExtremes(column: column.number, try column.own(values)))
    }
    return all
  }

  /// Returns the extremes of the columns for which each segment with rows has them.
  static func ofAll(_ segments: [DatabaseSegment]) -> [TimeExtremes] {
    var all: [TimeExtremes]?
    for segment in segments where segment.rowCount > 0 {
      all = all?.compactMap { $0.joined(with: segment.extremes) } ?? segment.extremes
    }
    return all ?? []
  }

  private func joined(with others: [TimeExtremes]) -> TimeExtremes? {
    guard var both = others.first(where: { $0.column == column }) else { return nil }
    (both.least, both.greatest) = (min(both.least, least), max(both.greatest, greatest))
    return both
  }

  private init(column: Int, _ values: Vector) {
    self.column = column
    (least, greatest) = (.null, .null)
    defer { withExtendedLifetime(values) {} }
    guard values.storage == .int32 else {
      weir_extremes_i64(values.pointer(Int64.self), values.count, &least, &greatest)
      return
    }
    var (low, high): (Int32, Int32) = (0, 0)
    weir_extremes_i32(values.pointer(Int32.self), values.count, &low, &high)
    if low != .null { least = Int64(low) }
    if high != .null { greatest = Int64(high) }
  }

  /// - Throws: `.io` for too few bytes.
  init(_ decoder: inout ByteDecoder) throws {
    column = Int(try decoder.number(UInt32.self))
    least = try decoder.number()
    greatest = try decoder.number()
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(UInt32(column))
    encoder.add(least)
    encoder.add(greatest)
  }
}
