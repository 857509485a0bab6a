import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// The delimiters of CSV in a message. Cells have no quotes.
struct MessageDelimiters {
  let cell: UInt8
  let row: UInt8

  /// Reads the second and the third argument.
  init(_ call: borrowing Call) throws {
    func delimiter(_ index: Int, _ usual: String) throws -> UInt8 {
      let bytes = Array(try call.string(index, default: usual).utf8)
      guard bytes.count == 1 else { throw call.invalid(index, "must be one ASCII character") }
      return bytes[0]
    }
    cell = try delimiter(1, ",")
    row = try delimiter(2, ";")
    guard cell != row else { throw call.invalid(2, "must differ from `delimiter`") }
  }
}

/// The function that `mqtt::createJsonParser` and `mqtt::createCsvParser` give: from a message to a table.
struct MessageParser: FunctionObject {
  private(set) var fields: [RecordColumns.Field]
  /// Nil for JSON.
  private let delimiters: MessageDelimiters?

  /// Reads the types from the first argument.
  /// - Parameter names: nil for `c0`, `c1`, ….
  init(_ call: borrowing Call, names: [String]?, delimiters: MessageDelimiters?) throws {
    fields = try call.fields(typesAt: 0, names: names)
    self.delimiters = delimiters
    // An integer names an instant, and no zone to adopt.
    if fields.contains(where: \.type.isDateTime) { call.session.adoptLocalZone() }
  }

  var name: String { delimiters == nil ? "parseJson" : "parseCsv" }
  var function: Function { ObjectFunction(self, parameter: "message") }

  /// Makes the parser keep the strings and integers that only a time-series table tells from null.
  /// - Parameter columns: the column of that table for each field.
  mutating func keepExactValues(for columns: [Vector]) {
    for (index, column) in zip(fields.indices, columns) {
      let type = fields[index].type
      fields[index].isExact = type.isLiteral ? column.type.isLiteral : type.isNumeric && column.type.isNumeric
    }
  }

  /// - Throws: `.value`, with nothing added.
  func add(_ bytes: TextBytes, to records: inout RecordColumns) throws {
    // Small devices send the zero byte that ends a string in C.
    let message: TextBytes = bytes.last == 0 ? TextBytes(rebasing: bytes.dropLast()) : bytes
    if let delimiters { return try records.add(delimited: message, by: delimiters.cell, rowDelimiter: delimiters.row) }
    try records.add(json: message)
  }

  func invoke(_ call: borrowing Call) throws -> Cell {
    var records = try RecordColumns(fields, times: RecordTimes(zone: call.session.seriesZone, givesUTC: false))
    let message = ForeignBytes.bytes(of: try call.string(0))
    try message.withUnsafeBufferPointer { try add($0, to: &records) }
    return .table(try Table(names: fields.map(\.name), columns: try records.take()))
  }
}

/// The function that `mqtt::createJsonFormatter` and `mqtt::createCsvFormatter` give: from a table to a message.
struct MessageFormatter: FunctionObject {
  /// For each column the pattern of `format`, or an empty string. Empty for no patterns at all.
  private let patterns: [String]
  /// Nil for JSON.
  private let delimiters: MessageDelimiters?

  init(patterns: [String] = [], delimiters: MessageDelimiters? = nil) {
    self.patterns = patterns
    self.delimiters = delimiters
  }

  var name: String { delimiters == nil ? "formatJson" : "formatCsv" }
  var function: Function { ObjectFunction(self, parameter: "table") }

  func invoke(_ call: borrowing Call) throws -> Cell {
    let session = call.session
    let given = try call.table(0).snapshot
    try Self.reportRepeatedTimes(in: given, session)
    // A CHAR is written as a number, as the vendor's plug-in does.
    let rows = try TableSnapshot(
      names: given.names, columns: try given.columns.map { $0.rowType == .char ? try $0.cast(to: .short) : $0 })
    guard let delimiters else {
      return try FunctionCall.apply(try session.builtin(named: "toStdJson"), session, .table(Table(rows)))
    }
    guard patterns.isEmpty || patterns.count == rows.columns.count else {
      throw KernelError.shape(
        "the formatter has \(patterns.count) formats, and the table \(rows.columns.count) columns")
    }
    let columns = try rows.columns.enumerated().map { index, column -> Vector in
      guard !patterns.isEmpty, !patterns[index].isEmpty else { return try column.cast(to: .string) }
      let texts = try FunctionCall.apply(
        try session.builtin(named: "format"), session, .vector(column), .string(patterns[index]))
      return texts.vector ?? column
    }
    var message: [UInt8] = []
    for row in 0..<rows.rowCount {
      try Interruption.check(atRow: row)
      for (index, column) in columns.enumerated() {
        let text = column.text(at: row).utf8
        guard !text.contains(delimiters.cell), !text.contains(delimiters.row) else {
          throw KernelError.value("row \(row) of `\(rows.names[index])` has a delimiter, and cells have no quotes")
        }
        message += text
        message.append(index + 1 < columns.count ? delimiters.cell : delimiters.row)
      }
    }
    return .string(String(decoding: message, as: UTF8.self))
  }

  /// Gives a notice for a time that stands for two instants, because a message has its times without an offset.
  private static func reportRepeatedTimes(in rows: TableSnapshot, _ session: SessionContext) throws {
    let zone = session.seriesZone
    for (name, column) in zip(rows.names, rows.columns) where column.rowType.isDateTime {
      let units = 1_000_000_000 / column.type.nanosecondsPerUnit
      for row in 0..<column.count where !column.isNull(at: row) {
        try Interruption.check(atRow: row)
        guard zone.repeats(local: TemporalConversion.floorDivide(column.cell(at: row).rawInteger, units)) else {
          continue
        }
        session.site.notifyOnce([
          "the column `\(name)` has a time in the hour that \(zone.name) repeats, and an MQTT message does not say "
            + "which of the two it is; run `set timezone 'UTC'`, or publish integers"
        ])
        break
      }
    }
  }
}

extension Call {
  /// The columns that a vector of types describes.
  /// - Parameter names: nil for `c0`, `c1`, ….
  func fields(typesAt index: Int, names: [String]?) throws -> [RecordColumns.Field] {
    let types = try vectorOrScalar(index)
    guard (1...4096).contains(types.count) else { throw invalid(index, "must have 1 to 4096 types") }
    if let names, names.count != types.count || Set(names).count < names.count {
      throw invalid(self.index(of: "colNames"), "must have one name for each type, all different")
    }
    return try (0..<types.count).map { column in
      guard let (type, scale) = TypeDesignator.read(types.cell(at: column)),
        !TypeDesignator.isArray(types.cell(at: column)), ![.void, .duration, .other].contains(type.category)
      else { throw invalid(index, "must have types of scalars, such as INT") }
      return RecordColumns.Field(name: names?[column] ?? "c\(column)", type: type, scale: scale)
    }
  }
}
