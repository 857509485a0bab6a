import WeirHost
import WeirTables

/// Records the declared columns of the last query of a task.
///
/// The table that a script gets has wider types and wall-clock times. TDengine's clients need the declared types and
/// the stored instants.
package final class DeclaredColumns {
  package struct Column {
    package let name: String
    /// As `describe` shows it, such as `INT UNSIGNED`; nil for a type of the script language.
    package let typeName: String?
    /// Nil for a string without a declared length.
    package let length: Int?
    /// The ticks of a timestamp since 1970 UTC; nil for other types.
    package let instants: Vector?
    package let ticksPerSecond: Int64
    /// The values to send where they differ from those of the table: the members of a JSON tag as JSON, and integers
    /// that a client gets as DOUBLE. Nil for other columns.
    package fileprivate(set) var sentValues: Vector?

    init(_ column: SeriesColumn, values: Vector, _ precision: TimePrecision) {
      let type = column.type
      name = column.name
      typeName = type.isBlob ? "BLOB" : type.sessionElement == nil ? type.name : nil
      length = type.length == DataType.lengthMax ? nil : type.size
      instants = type.kind == .timestamp ? values : nil
      ticksPerSecond = precision.ticksPerSecond
    }
  }

  private static let ofTask = TaskLocal<DeclaredColumns>()
  private var last: (columns: [Column], shown: TableSnapshot)?

  /// The version that `server_version()` gives.
  package static let serverVersion = SystemFunctions.version

  package init() {}

  /// Whether the task answers a client on TDengine's port.
  static var isRecording: Bool { ofTask.value != nil }

  /// Runs `body`, and records its queries.
  package func recording<Value>(_ body: () throws -> Value) rethrows -> Value { try Self.ofTask.withValue(self, body) }

  /// The declared columns of a table; nil unless it is the unchanged result of the last query.
  package func columns(of table: TableSnapshot) -> [Column]? {
    guard let (columns, shown) = last, table.names == shown.names, table.rowCount == shown.rowCount,
      zip(table.columns, shown.columns).allSatisfy({ $0.type == $1.type && ($0.isEmpty || $0.raw == $1.raw) })
    else { return nil }
    return columns
  }

  static func record(_ result: SeriesResult, _ precision: TimePrecision, shownAs shown: TableSnapshot) throws {
    guard let recorder = ofTask.value else { return }
    var columns = zip(result.columns, result.values).map {
      Column(SeriesColumn(name: $0.name, type: $0.type.replied), values: $1, precision)
    }
    for index in columns.indices where result.columns[index].type.reply == .double {
      columns[index].sentValues = try result.values[index].reals()
    }
    for index in columns.indices where result.columns[index].type == .jsonMember {
      let batch = RowBatch(result.values, count: result.count, now: 0)
      columns[index].sentValues = try VectorExpression.column(index, .jsonMember).document.values(batch)
    }
    recorder.last = (columns, shown)
  }
}
