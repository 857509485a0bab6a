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

  private var hasSoftFailure: Bool { rows != nil && coverage < 1 }

  func bytes(as format: SearchRequest.Format) -> [UInt8] {
    guard format != .string else { return Array(text.utf8) }
    var json: [UInt8] = []
    json.reserveCapacity(512 + (rows.map { $0.count * $0.columns.count * 10 } ?? 0))
    json += #"{"total_time":\#(time),"covered_percent":\#(coverage),"row_count":\#(rows?.count ?? 0),"#.utf8
    json += #""format_type":"\#(format.rawValue)","has_soft_failure":\#(hasSoftFailure),"#.utf8
    json += #""soft_failure_codes":[],"search_info":{},"rpc_info":"","trace":[],"sql_result":"#.utf8
    if format == .json {
      var inner: [UInt8] = []
      writeResult(to: &inner)
      inner.withUnsafeBufferPointer { Self.write(string: $0, to: &json) }
      json += #","error_info":\#(JSONDisplay.string(errorText))"#.utf8
    } else {
      writeResult(to: &json)
      let (code, name) = message == nil ? (0, "ERROR_NONE") : (Self.failureCode, Self.failureName)
      json += #","error_info":{"ErrorCode":\#(code),"Error":"\#(name)","#.utf8
      json += #""Message":\#(JSONDisplay.string(message ?? ""))}"#.utf8
    }
    json += "}\n".utf8
    return json
  }

  private func writeResult(to json: inout [UInt8]) {
    let (types, columns) = (rows?.types ?? [], rows?.columns ?? [])
    let list = { (names: [String]) in names.map(JSONDisplay.string).joined(separator: ",") }
    json += #"{"column_name":[\#(list(rows?.names ?? []))],"column_type":[\#(list(types.map(\.name)))],"data":["#.utf8
    let integers = columns.map { $0.type == .long ? $0.pointer(Int64.self) : nil }
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: NumberText.integerBytesMax) { digits in
      for row in 0..<(rows?.count ?? 0) {
        if row > 0 { json.append(UInt8(ascii: ",")) }
        for column in integers.indices {
          json.append(UInt8(ascii: column == 0 ? "[" : ","))
          if let values = integers[column] {
            json.append(contentsOf: TextBytes(rebasing: digits[..<NumberText.write(values[row], to: digits)]))
          } else {
            Self.write(columns[column], row, types[column], to: &json)
          }
        }
        json.append(UInt8(ascii: "]"))
      }
    }
    json += "]}".utf8
  }

  private static func write(_ column: Vector, _ row: Int, _ type: SearchValueType, to json: inout [UInt8]) {
    guard let bytes = (column as? StringVector)?.bytes(at: row).unmarked else {
      return json += number(column, row).utf8
    }
    guard type.isList else { return write(string: bytes, to: &json) }
    json.append(UInt8(ascii: "["))
    bytes.forEachElement { value in
      if json.last != UInt8(ascii: "[") { json.append(UInt8(ascii: ",")) }
      guard type.element.isNumber else { return write(string: value, to: &json) }
      let digits = String(decoding: value, as: UTF8.self)
      json += (type.element.isFloating ? Double(digits)?.description ?? digits : digits).utf8
    }
    json.append(UInt8(ascii: "]"))
  }

  private static func write(string: TextBytes, to json: inout [UInt8]) {
    var writer = JSONWriter()
    writer.string(string)
    json += writer.bytes
  }

  /// A number or a truth value. A double always has a point or an exponent.
  private static func number(_ column: Vector, _ row: Int) -> String {
    let cell = column.cell(at: row)
    return column.type == .double ? "\(cell.rawDouble)" : column.type == .bool ? "\(cell.isTrue)" : "\(cell.rawInteger)"
  }

  // MARK: Text

  private var text: String {
    var text = "USE_TIME: \(time)ms, ROW_COUNT: \(rows?.count ?? 0), HAS_SOFT_FAILURE: \(hasSoftFailure ? 1 : 0), "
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
    bytes.forEachElement { values.append(String(decoding: $0, as: UTF8.self)) }
    return values.joined(separator: "^]")
  }
}

extension SearchRows {
  /// The rows as an ordinary table of a script. Lists are a column of vectors.
  func table() throws -> Table { try Table(names: names, columns: try zip(columns, types).map(Self.plain)) }

  /// Converts a column from the representation of `SearchValueType`.
  static func plain(_ column: Vector, _ type: SearchValueType) throws -> Vector {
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
      if type.isList { try bytes.forEachElement(add) } else { try add(bytes) }
      offsets.append(values.count)
    }
    guard type.isList else { return values }
    let lists = ArrayVector(offsets: offsets, values: values)
    // Array vectors of the language hold no strings.
    return type.element.isNumber ? lists : AnyVector(vectors: (0..<lists.count).map(lists.row))
  }
}
