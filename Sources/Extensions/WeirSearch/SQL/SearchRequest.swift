import WeirAnalytics
import WeirHost
import WeirTables

/// A request to a qrs: `SQL&&kvpair=key:value;key:value`.
struct SearchRequest {
  enum Format: String {
    case json
    case fullJSON = "full_json"
    case string
  }

  private var queries: [String] = []
  private var pairs: [String: String] = [:]
  /// The values for `?` that a script gives in place of `dynamic_params`.
  private var values: [SearchLiteral]?

  init(assembly: String) {
    let (bytes, and) = (Array(assembly.utf8), UInt8(ascii: "&"))
    var (start, index) = (0, 0)
    while start < bytes.count {
      while index < bytes.count, bytes[index] != and || index + 1 == bytes.count || bytes[index + 1] != and {
        index += 1
      }
      let clause = bytes[start..<index].drop { $0 <= 32 }
      if clause.starts(with: "kvpair=".utf8) {
        add(pairs: clause.dropFirst(7))
      } else if !clause.isEmpty {
        queries.append(String(decoding: clause.dropFirst(clause.starts(with: "query=".utf8) ? 6 : 0), as: UTF8.self))
      }
      index += 2
      start = index
    }
  }

  /// The request of a script, whose query is never cut at `&&`.
  init(_ call: SearchQueryCall) {
    (queries, pairs, values) = ([call.text], ["databaseName": "database"], call.values)
    add(pairs: Array(call.pairs.utf8)[...])
  }

  private mutating func add(pairs text: ArraySlice<UInt8>) {
    var (key, part, rest) = (String?.none, [UInt8](), text)
    while true {
      let byte = rest.popFirst()
      if let byte, byte != UInt8(ascii: ";"), byte != UInt8(ascii: ":") || key != nil {
        part.append(byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte)
        continue
      }
      while let last = part.last, last <= 32 { part.removeLast() }
      let word = String(decoding: part.drop { $0 <= 32 }, as: UTF8.self)
      if let key { pairs[key] = word }
      (key, part) = (byte == UInt8(ascii: ":") ? word : nil, [])
      if byte == nil { return }
    }
  }

  private var formatName: String { pairs["formatType"] ?? pairs["format"] ?? "json" }
  var format: Format { Format(rawValue: formatName) ?? .json }

  func flag(_ key: String, default usual: Bool) throws -> Bool {
    guard let text = pairs[key] else { return usual }
    guard let value = Bool(text.lowercased()) else { throw SearchFailure("\(key) is true or false, not \(text.cited)") }
    return value
  }

  /// Numbers above 2^30 mean no limit.
  func number(_ key: String) throws -> Int? {
    guard let text = pairs[key] else { return nil }
    guard let value = UInt64(text) else { throw SearchFailure("\(key) is a whole number from 0, not \(text.cited)") }
    return Int(min(value, 1 << 30 - 1))
  }

  /// Checks the request, and parses its query. A SELECT gets the forced limit.
  func statement() throws -> SearchStatement {
    guard queries.count < 2 else {
      throw SearchFailure("a request has only one query; `&&` separates clauses even inside quotes")
    }
    guard Format(rawValue: formatName) != nil else {
      throw SearchFailure("formatType is json, full_json or string, not \(formatName.cited)")
    }
    guard pairs["databaseName"] == "database" else {
      let found = pairs["databaseName"].map { "unknown database \($0.cited)" } ?? "databaseName is missing"
      throw SearchFailure("\(found); the request needs `&&kvpair=databaseName:database`")
    }
    let statement = try SearchParser.statement(queries.first ?? "", parameters: try parameters()).statement
    guard case .select(var select) = statement, select.limit == nil else { return statement }
    if try flag("iquan.optimizer.force.limit.enable", default: true) {
      select.limit = try number("iquan.optimizer.force.limit.num") ?? 100
    } else if !select.order.isEmpty {
      throw SearchFailure("ORDER BY needs LIMIT when iquan.optimizer.force.limit.enable is false")
    }
    return .select(select)
  }

  /// The tables that the query reads or writes.
  func accesses() throws -> [(access: TableAccess, table: String)] {
    let (statement, tables) = try SearchParser.statement(queries.first ?? "", parameters: try parameters())
    let reads = tables.sorted().map { (TableAccess.read, SearchSource.owner(ofSummary: $0) ?? $0) }
    guard case .write(let write) = statement else { return reads }
    return reads + [(write.access, write.table)]
  }

  private func parameters() throws -> [SearchLiteral] {
    guard var text = pairs["dynamic_params"] else { return values ?? [] }
    guard values == nil else { throw SearchFailure("the values for `?` are given twice, also in dynamic_params") }
    if try flag("urlencode_data", default: false) {
      text = ForeignBytes.text(PercentEncoding.decoded(text, plusIsBlank: true))
    }
    let wrong = "dynamic_params is [[value, …]] with numbers and strings"
    let lists: [JSONValue]?
    do { lists = try JSONParser.document(text).elements } catch { throw SearchFailure("\(wrong): \(error)") }
    guard let lists, lists.count < 2, let values = (lists.first ?? .array([])).elements else {
      throw SearchFailure(wrong)
    }
    return try values.map { value in
      guard let text = value.scalarText else { throw SearchFailure(wrong) }
      return SearchLiteral(text: text, isNumber: value.number != nil)
    }
  }
}

/// The arguments of `searchSql`.
struct SearchQueryCall {
  let text: String
  let pairs: String
  let values: [SearchLiteral]?
}
