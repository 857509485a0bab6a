import WeirRuntime
import WeirSeries
import WeirTables

// Instants, empty strings and bytes, which time-series tables have and the script language does not.
extension Field {
  /// The `ExactForm` of a parameter; nil where its value says everything.
  var exactForm: Field? {
    switch self {
    case .timestamp(let time): return time.inUTC.map(Field.timestamp)
    case .text(let text): return text.isEmpty ? .bool(true) : nil
    case .bytes(let bytes): return bytes.isEmpty ? .bool(true) : nil
    case .list(let fields):
      func form(_ field: Field) -> Field? { if case .list = field { nil } else { field.exactForm } }
      return fields.contains { form($0) != nil } ? .list(fields.map { form($0) ?? .null }) : nil
    default: return nil
    }
  }

  /// An element of a time-series result; nil where its origin adds nothing.
  /// - Parameter wanted: the `fieldType` of the Swift type. Only a BLOB gets the bytes of a VARBINARY.
  init?(_ column: Vector, at row: Int, from origin: ColumnOrigin, wanted: ValueType?) {
    switch (Field(column, at: row), origin) {
    case (.text(let text)?, .bytes):
      guard wanted == .blob, let bytes = BinaryText.bytes(of: text) else { return nil }
      self = .bytes(bytes)
    case (.null?, .emptyText): self = .text("")
    case (.timestamp(let own)?, .zone(let zone)) where wanted == .timestamp:
      // A date stands for its midnight, which needs a finer unit in UTC.
      var time: Timestamp = own.unit == .nanosecond ? own : own.converted(to: .millisecond) ?? own
      let seconds: Int64 = Int64(clamping: time.nanoseconds.roundedDown(by: .datetime))
      time.offsetSeconds = Int32(clamping: seconds - zone.utcSeconds(ofLocal: seconds))
      self = .timestamp(time)
    case (.timestamp(var time)?, _):
      time.offsetSeconds = origin.offsetSeconds(in: column, at: row)
      self = .timestamp(time)
    default: return nil
    }
  }

  /// A scalar or vector of a time-series result; nil for any other value.
  init?(result value: Value, wanted: ValueType?) throws {
    guard value.form == .vector || value.form == .scalar, let origin = value.origins?.first ?? nil else { return nil }
    let column = try Rows(value).table.columns[0]
    let fields = (0..<column.count).map { row -> Field in
      Field(column, at: row, from: origin, wanted: wanted) ?? Field(column, at: row) ?? .null
    }
    self = value.form == .vector ? .list(fields) : fields[0]
  }
}

/// The origins of the time-series results of the running statement.
struct SelectedColumns {
  private var columns: [(shown: Vector, origin: ColumnOrigin)] = []

  mutating func note(_ selected: [(shown: Vector, origin: ColumnOrigin)]) { columns = selected }

  mutating func endStatement() { if !columns.isEmpty { columns = [] } }

  /// The origin of each column of a table, or of a vector or scalar; nil for a value that no time-series query gave.
  func origins(of value: borrowing Cell, in session: SessionContext) -> [ColumnOrigin?]? {
    guard !columns.isEmpty else { return nil }
    let table = value.table?.memorySnapshot
    let zone = ColumnOrigin.ofTimes(in: session.zone)
    func origin(of column: Vector) -> ColumnOrigin? {
      let same = columns.first { known in
        known.shown.type == column.type && known.shown.count == column.count && !column.isEmpty
          && known.shown.raw == column.raw
      }
      return same?.origin ?? (column.type.hasDate ? zone : nil)
    }
    if let table { return table.columns.map(origin) }
    if let vector = value.vector { return [origin(of: vector)] }
    guard value.isScalar else { return nil }
    guard columns.count == 1, columns[0].shown.count == 1 else { return [zone] }
    let shown = columns[0].shown.cell(at: 0)
    let (first, second) = (Field(shown), Field(value))
    let (own, other) = (shown.elementType, value.elementType)
    let isSame = first == second && own == other
    return [isSame ? columns[0].origin : zone]
  }
}
