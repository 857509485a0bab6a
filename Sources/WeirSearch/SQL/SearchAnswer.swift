import WeirRuntime
import WeirTables

/// The outcome of a request, and its three forms.
struct SearchAnswer {
  let outcome: Result<SearchRows, SearchFailure>
  let coverage: Double
  let milliseconds: Double

  private static let failureCode = 8020
  private static let failureName = "run sql graph failed."
  private static let cellWidth = 28

  private var rows: SearchRows? { if case .success(let rows) = outcome { rows } else { nil } }
  private var message: String? { if case .failure(let failure) = outcome { failure.description } else { nil } }
  private var time: String { NumberText.shortest((milliseconds * 1000).rounded() / 1000) }

  /// Havenask's form of an error, which is not JSON.
  private var errorText: String {
    let text = message.map { "\(Self.failureName) \($0)" } ?? "ERROR_NONE"
    return "{\n\"errorCode\": \(message == nil ? 0 : Self.failureCode),\n\"errorMsg\": \(text)\n}\n"
  }

  func bytes(as format: SearchRequest.Format) -> [UInt8] {
    guard format != .string else { return Array(text.utf8) }
    var json = JSONWriter()
    json.raw(#"{"total_time":\#(time),"covered_percent":\#(coverage),"row_count":\#(rows?.count ?? 0),"#)
    json.raw(#""format_type":"\#(format.rawValue)","has_soft_failure":\#(coverage < 1),"soft_failure_codes":[],"#)
    json.raw(#""search_info":{},"rpc_info":"","trace":[],"sql_result":"#)
    if format == .json {
      var inner = JSONWriter()
      writeResult(to: &inner)
      inner.bytes.withUnsafeBufferPointer { json.string($0) }
      json.raw(#","error_info":"#)
      json.string(errorText)
    } else {
      writeResult(to: &json)
      json.raw(#","error_info":{"ErrorCode":"#)
      json.raw(message == nil ? #"0,"Error":"ERROR_NONE""# : #"\#(Self.failureCode),"Error":"\#(Self.failureName)""#)
      json.raw(#","Message":"#)
      json.string(message ?? "")
      json.raw("}")
    }
    json.raw("}\n")
    return json.bytes
  }

  private func writeResult(to json: inout JSONWriter) {
    let (names, types, columns) = (rows?.names ?? [], rows?.types ?? [], rows?.columns ?? [])
    json.raw(#"{"column_name":["#)
    json.commaSeparated(names.count) { $1.string(names[$0]) }
    json.raw(#"],"column_type":["#)
    json.commaSeparated(types.count) { $1.string(types[$0].name) }
    json.raw(#"],"data":["#)
    json.commaSeparated(rows?.count ?? 0) { row, json in
      json.raw("[")
      json.commaSeparated(columns.count) { Self.write(columns[$0], row, types[$0], to: &$1) }
      json.raw("]")
    }
    json.raw("]}")
  }

  private static func write(_ column: Vector, _ row: Int, _ type: SearchValueType, to json: inout JSONWriter) {
    if column.type == .long { return json.integer(column.pointer(Int64.self)[row]) }
    guard let bytes = (column as? StringVector)?.bytes(at: row).unmarked else { return json.raw(number(column, row)) }
    guard type.isList else { return json.string(bytes) }
    var separator = "["
    bytes.forEachListValue { value in
      json.raw(separator)
      separator = ","
      guard type.element.isNumber else { return json.string(value) }
      let digits = String(decoding: value, as: UTF8.self)
      json.raw(type.element.isFloating ? Double(digits)?.description ?? digits : digits)
    }
    json.raw(separator == "[" ? "[]" : "]")
  }

  /// A number or a truth value. A double always has a point or an exponent.
  private static func number(_ column: Vector, _ row: Int) -> String {
    let cell = column.cell(at: row)
    return column.type == .double ? "\(cell.rawDouble)" : column.type == .bool ? "\(cell.isTrue)" : "\(cell.rawInteger)"
  }

  // MARK: Text

  private var text: String {
    var text = "USE_TIME: \(time)ms, ROW_COUNT: \(rows?.count ?? 0), HAS_SOFT_FAILURE: \(coverage < 1 ? 1 : 0), "
    text += "SOFT_FAILURE_CODES: [], COVERAGE: \(NumberText.console(coverage))\n"
    if message != nil { text += errorText }
    text += "\n------------------------------- TABLE INFO ---------------------------\n"
    if let rows {
      func addLine(_ cells: [String]) {
        for cell in cells {
          text += String(repeating: " ", count: max(0, Self.cellWidth - cell.unicodeScalars.count)) + cell + " |"
        }
        text += "\n"
      }
      text += "total:\(rows.count), rows:[0, \(rows.count)), cols:\(rows.columns.count)\n"
      addLine(zip(rows.names, rows.types).map { "\($0) (\($1.name))" })
      for row in 0..<rows.count { addLine(zip(rows.columns, rows.types).map { Self.cell($0, row, $1) }) }
    }
    return text + "\n------------------------------- TRACE INFO ---------------------------\n"
  }

  private static func cell(_ column: Vector, _ row: Int, _ type: SearchValueType) -> String {
    if column.type == .double { return NumberText.shortest(column.pointer(Double.self)[row]) }
    guard let bytes = (column as? StringVector)?.bytes(at: row).unmarked else { return number(column, row) }
    guard type.isList else { return String(decoding: bytes, as: UTF8.self) }
    var values: [String] = []
    bytes.forEachListValue { values.append(String(decoding: $0, as: UTF8.self)) }
    return values.joined(separator: "^]")
  }
}

extension SearchRows {
  /// The rows as an ordinary table of a script. Lists are a column of vectors.
  func table() throws -> Table {
    let converted = try zip(columns, types).map { column, type -> Vector in
      guard let strings = column as? StringVector else { return column }
      let values = try Vector.empty(SearchValueType(type.element).storage)
      var offsets = [0]
      func add(_ value: TextBytes) throws {
        guard let texts = values as? StringVector else {
          var scratch: [UInt8] = []
          return try SearchColumn(name: "", type: type.element).append(value, to: values, &scratch)
        }
        try texts.appendBytes(value)
      }
      for row in 0..<strings.count {
        let bytes = strings.bytes(at: row).unmarked
        if type.isList { try bytes.forEachListValue(add) } else { try add(bytes) }
        offsets.append(values.count)
      }
      guard type.isList else { return values }
      let lists = ArrayVector(offsets: offsets, values: values)
      // Array vectors of the language hold no strings.
      return type.element.isNumber ? lists : AnyVector(vectors: (0..<lists.count).map(lists.row))
    }
    return try Table(names: names, columns: converted)
  }
}
