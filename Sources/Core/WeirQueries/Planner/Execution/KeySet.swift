import WeirHost
import WeirRuntime
import WeirTables

/// The keys of one side of a join, which filter the other side before it is joined.
final class KeySet {
  private let rows: RowSet
  private let column: Int
  private var filter: KeyFilter??

  /// The most distinct keys that are looked up among symbols or partitions.
  private static let listedKeysMax = 4_096

  init(_ rows: RowSet, column: Int) {
    self.rows = rows
    self.column = column
  }

  var label: String { rows.label }
  var count: Int { rows.rowCount }

  /// For each value, whether it may be a key; nil when that is not cheap to tell.
  func admits(_ values: Vector) throws -> Vector? {
    let keys = try rows.column(column)
    if values.storage == .symbol, keys.type.isLiteral, keys.count <= KeySet.listedKeysMax {
      return try InOperator.contains(.vector(values), in: .vector(keys)).vector
    }
    let made = try filter ?? KeyFilter(keys)
    filter = .some(made)
    return try made?.admits(values, rows.threads)
  }

  /// The distinct keys, for a column of this type; nil when they are many, of another type, or one is null.
  func listed(for type: ElementType) throws -> Vector? {
    let keys = try rows.column(column)
    guard keys.type == type || (keys.type.isLiteral && type.isLiteral), !keys.storage.isNested else { return nil }
    let grouping = try RowGrouping.make(keys: [keys], threads: rows.threads)
    guard grouping.groupCount <= KeySet.listedKeysMax else { return nil }
    let distinct = try keys.gather(grouping.firstRows)
    return distinct.hasNull ? nil : distinct
  }
}
