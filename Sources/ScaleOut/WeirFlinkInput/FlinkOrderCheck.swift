import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// Checks that the rows of an input come in the order of their time. For a time-series table it also checks that no row
/// would overwrite another, and that each child table has one set of tags.
package struct FlinkOrderCheck {
  package let timeColumns: [Int]
  /// The first and last time so far, in milliseconds.
  package private(set) var range: ClosedRange<Int64>?
  private let series: AggregationPlan.Series?
  private let names: [String]
  /// The tags that jobs use.
  private let tagColumns: [Int]
  /// The keys of the rows at the last time.
  private var keys: Set<[ByteKey]> = []
  private var tags: [ByteKey: [ByteKey]] = [:]

  package init(timeColumns: [Int], _ plan: AggregationPlan, used: [Int]) {
    (self.timeColumns, series, names) = (timeColumns, plan.series, plan.shape.names)
    tagColumns = plan.series?.tagColumns.dropLast().filter { used.contains($0) } ?? []
  }

  package mutating func check(_ values: [Int: Vector], count: Int, _ reader: FlinkCellReader) throws {
    let parts = try timeColumns.compactMap { values[$0] }.map { (try $0.cast(to: .long), $0.type.unitMilliseconds) }
    let keyValues = (series?.keyColumns ?? []).compactMap { values[$0] }
    let tagValues = tagColumns.compactMap { values[$0] }
    for row in 0..<count {
      try Interruption.check(atRow: row)
      guard !parts.contains(where: { $0.0.isNull(at: row) }) else {
        // An engine drops such a row.
        if series == nil { continue }
        throw reader.error(at: row, "the timestamp in the first column of a row must not be missing or null")
      }
      let time = parts.reduce(0) { $0 + $1.0.pointer(Int64.self)[row] * $1.1 }
      guard time >= range?.upperBound ?? .min else {
        throw reader.error(
          at: row,
          "the input is out of order: this row is earlier than the one before it, and would be dropped as late; "
            + "sort the file by \(timeColumns.map { "`\(names[$0])`" }.joined(separator: " and "))")
      }
      if time != range?.upperBound { keys.removeAll(keepingCapacity: keys.capacity <= 4 * keys.count + 16) }
      range = (range?.lowerBound ?? time)...time
      if series != nil { try check(row, at: time, keyValues, tagValues, reader) }
    }
  }

  private mutating func check(
    _ row: Int, at time: Int64, _ keyValues: [Vector], _ tagValues: [Vector], _ reader: FlinkCellReader
  ) throws {
    guard (0..<253_402_300_800_000).contains(time) else { throw reader.error(at: row, "the timestamp is out of range") }
    guard !keyValues.contains(where: { $0.isNull(at: row) }) else {
      throw reader.error(at: row, "a row needs its `tbname` and all columns of its key")
    }
    let key = keyValues.map { ByteKey($0.text(at: row)) }
    guard keys.insert(key).inserted else {
      throw reader.error(
        at: row,
        "an earlier row of `\(keyValues[0].text(at: row))` has the same timestamp; Weir would overwrite it and Flink "
          + "would count both, so remove the duplicate")
    }
    guard !tagValues.isEmpty else { return }
    let own = tagValues.map { ByteKey($0.text(at: row)) }
    if let known = tags.updateValue(own, forKey: key[0]), known != own {
      throw reader.error(
        at: row, "`\(keyValues[0].text(at: row))` has other tags in an earlier row; give each table one set of tags")
    }
  }
}
