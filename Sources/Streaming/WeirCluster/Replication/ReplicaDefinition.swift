import WeirLog
import WeirStorage
import WeirTables

/// What all replicas of a table have in common.
struct ReplicaDefinition {
  var name: String
  /// Names and types of the columns, without rows.
  var shape: TableSnapshot
  /// A row is dropped when the rows in memory have one of its key; empty for none.
  var keyColumns: [String] = []
  /// Rows that stay in memory; nil for all.
  var cacheRows: Int?
  var retentionMinutes = 1440
  /// The column that filters of subscriptions look at; empty for none.
  var filterColumn = ""
  /// The column that gets the time at which the leader took a row; empty for none.
  var timestampColumn = ""

  /// - Throws: `.unsupported` for a column that cannot be written down.
  func encode(into encoder: inout ByteEncoder) throws {
    encoder.add(name)
    encoder.add(shape.names)
    for column in shape.columns { try encoder.add(try column.emptyLike(capacity: 0)) }
    encoder.add(keyColumns)
    encoder.add(Int64(cacheRows ?? 0))
    encoder.add(Int64(retentionMinutes))
    encoder.add(filterColumn)
    encoder.add(timestampColumn)
  }

  init(name: String, shape: TableSnapshot) { (self.name, self.shape) = (name, shape) }

  /// - Throws: `.io`
  init(from decoder: inout ByteDecoder) throws {
    name = try decoder.text()
    let names = try decoder.names()
    shape = try TableSnapshot(names: names, columns: try names.map { _ in try decoder.vector() })
    keyColumns = try decoder.names()
    let rows: Int64 = try decoder.number()
    cacheRows = rows > 0 ? Int(rows) : nil
    retentionMinutes = Int(try decoder.number(Int64.self))
    (filterColumn, timestampColumn) = (try decoder.text(), try decoder.text())
  }

  /// - Parameters:
  ///   - rows: one vector per column.
  ///   - offset: of the first of them.
  ///   - preparation: called before each query; nil for none.
  func makeTable(_ rows: [Vector], from offset: Int, preparation: (any ReadPreparation)?) throws -> Table {
    let snapshot = try TableSnapshot(names: shape.names, columns: rows)
    let key = keyColumns.isEmpty ? nil : TableKey(keyColumns)
    let table = Table(
      snapshot.beginning(at: offset), kind: key == nil ? .stream : .keyedStream, key: key, preparation: preparation)
    table.isShared = true
    return table
  }
}
