import WeirAnalytics
import WeirRuntime
import WeirTables

/// Values as JSON that says their form and type, and back without a loss: what `toJson` and `fromJson` do.
///
/// Every value is an object of `name`, `form`, `type`, `size` and `value`. A vector's `value` is a list; that of a
/// tuple, a table (its columns), a dictionary (keys, values) and a matrix (all values column after column, the labels
/// of its rows, those of its columns) is a list of such objects.
package struct TypedJSON {
  /// Elements of a vector, set, dictionary or matrix that are written; of a table its rows.
  var elementsMax: Int
  var rowsMax: Int

  package init(elementsMax: Int = 300_000, rowsMax: Int = 100_000) {
    self.elementsMax = elementsMax
    self.rowsMax = rowsMax
  }

  package func text(_ value: borrowing Cell, name: String) throws -> String {
    switch value.heapKind {
    case .vector: return try vector(value.unsafeObject(as: Vector.self), form: "vector", name)
    case .pair: return try vector(value.unsafeObject(as: PairObject.self).elements, form: "pair", name)
    case .set: return try vector(value.unsafeObject(as: SetObject.self).elements, form: "set", name)
    case .dictionary:
      let dictionary = value.unsafeObject(as: DictionaryObject.self)
      let parts = [
        try vector(try dictionary.keys, form: "vector", ""), try vector(try dictionary.values, form: "vector", ""),
      ]
      return record(name, "dictionary", type(dictionary.valueType), dictionary.count, list(parts))
    case .table: return try table(value.unsafeObject(as: Table.self).snapshot, name)
    case .matrix: return try matrix(value.unsafeObject(as: MatrixObject.self), name)
    case nil, .string, .wide: return record(name, "scalar", type(value.elementType), 1, JSONDisplay.element(value))
    default:
      if let rows = try value.readableRows() { return try table(rows, name) }
      throw KernelError.type("\(ValueDescription.short(value)) has no JSON form")
    }
  }

  private func type(_ type: ElementType) -> String { type.name.lowercased() }

  private func list(_ parts: [String]) -> String { "[" + parts.joined(separator: ",") + "]" }

  private func record(_ name: String, _ form: String, _ type: String?, _ size: Int, _ value: String) -> String {
    "\(head(name, form, type))\(size)\(Self.valueKey)\(value)}"
  }

  /// The start of a record, up to its size.
  private func head(_ name: String, _ form: String, _ type: String?) -> String {
    let typeMember = type.map { ",\"type\":\"\($0)\"" } ?? ""
    return "{\"name\":\(JSONDisplay.string(name)),\"form\":\"\(form)\"\(typeMember),\"size\":\""
  }

  /// The text between the size of a record and its value.
  private static let valueKey: String = "\",\"value\":"

  private func vector(_ vector: Vector, form: String, _ name: String) throws -> String {
    let elements = vector.slice(0, min(vector.count, elementsMax))
    let typeName = vector.type.isDecimal ? "\(type(vector.type))(\(vector.scale))" : type(vector.type)
    let lists = elements as? ArrayVector
    let values: Vector = lists?.values ?? elements
    let fullName: String = lists == nil ? typeName : typeName + "[]"
    guard !values.storage.isNested else {
      let parts = try checkedTexts(count: elements.count) { try text(elements.cell(at: $0), name: "") }
      return record(name, form, fullName, elements.count, list(parts))
    }
    var scalars = try ScalarLists(values)
    var writer = JSONWriter()
    if let offsets = lists?.offsets {
      let rowHead: String = head("", "vector", typeName)
      writer.raw("[")
      try writer.commaSeparated(elements.count) { row, writer in
        let size: Int = min(offsets[row + 1] - offsets[row], elementsMax)
        writer.raw(rowHead)
        writer.integer(Int64(size))
        writer.raw(Self.valueKey)
        try scalars.write(offsets[row]..<offsets[row] + size, to: &writer)
        writer.raw("}")
      }
      writer.raw("]")
    } else {
      try scalars.write(0..<values.count, to: &writer)
    }
    try BufferPool.checkRoom(bytes: 2 * writer.bytes.count)
    return record(name, form, fullName, elements.count, writer.text)
  }

  private func table(_ table: TableSnapshot, _ name: String) throws -> String {
    let rows = min(table.rowCount, rowsMax)
    let columns = try checkedTexts(count: table.columns.count) {
      try vector(table.columns[$0].slice(0, rows), form: "vector", table.names[$0])
    }
    return record(name, "table", nil, rows, list(columns))
  }

  private func matrix(_ matrix: MatrixObject, _ name: String) throws -> String {
    guard matrix.values.count <= elementsMax else {
      throw KernelError.value("a matrix of more than \(elementsMax) elements is not written as JSON")
    }
    let labels = try [matrix.rowLabels, matrix.columnLabels].map {
      try $0.map { try vector($0, form: "vector", "") } ?? "null"
    }
    let rows = "\(matrix.rows)x\(matrix.columns)"
    let parts = [try vector(matrix.values, form: "vector", rows)] + labels
    return record(name, "matrix", type(matrix.values.type), matrix.values.count, list(parts))
  }
}

/// Writes ranges of a vector of scalars as JSON lists.
private struct ScalarLists {
  private let values: Vector
  /// The values as strings, where JSON has them in quotes.
  private let texts: StringVector?
  /// The length of the output at the last check of the memory. Repeated strings make it far longer than the vector.
  private var checkedBytes: Int = 0

  init(_ values: Vector) throws {
    self.values = values
    let type: ElementType = values.type
    let isQuoted: Bool = !type.isNumeric && type != .void && type != .complex && type != .point
    texts = try isQuoted ? values as? StringVector ?? values.cast(to: .string) as? StringVector : nil
  }

  mutating func write(_ range: Range<Int>, to writer: inout JSONWriter) throws {
    writer.raw("[")
    for index in range {
      if index & 1023 == 0 { try ValueWalk.check() }
      if writer.bytes.count > 2 * checkedBytes {
        checkedBytes = writer.bytes.count
        try BufferPool.checkRoom(bytes: 4 * checkedBytes)
      }
      if index > range.lowerBound { writer.raw(byte: UInt8(ascii: ",")) }
      if !values.type.isLiteral, values.isNull(at: index) {
        writer.raw("null")
      } else if let texts {
        writer.string(texts.bytes(at: index))
      } else {
        JSONDisplay.element(values.cell(at: index), to: &writer)
      }
    }
    writer.raw("]")
  }
}

// MARK: From JSON

extension TypedJSON {
  private static func error(_ what: String, hint: String? = nil) -> KernelError {
    KernelError(.value, "the JSON does not describe a value: \(what)", hint: hint)
  }

  package static func value(_ json: JSONValue) throws -> Cell {
    guard let form = json.member("form")?.text, let value = json.member("value") else {
      throw error("`form` and `value` are expected", hint: "`fromStdJson` reads JSON of any form")
    }
    switch form.lowercased() {
    case "scalar":
      let (type, scale, _) = try elementType(json)
      return try scalar(value, type, type.isDecimal ? max(scale, digitsBehindPoint(value, type)) : scale)
    case "vector": return .vector(try vector(json))
    case "pair":
      let elements = try vector(json)
      guard elements.count == 2, elements.storage != .any, elements.storage != .array else {
        throw error("a pair has two elements")
      }
      return .pair(PairObject(elements))
    case "set": return .set(try SetObject(try vector(json)))
    case "dictionary", "dict":
      let parts = try self.parts(value, 2)
      return .dictionary(try DictionaryObject(keys: try vector(parts[0]), values: try vector(parts[1])))
    case "table":
      let columns = value.elements ?? []
      return .table(try Table(names: columns.map { $0.member("name")?.text ?? "" }, columns: try columns.map(vector)))
    case "matrix": return .matrix(try matrix(try parts(value, 3)))
    default: throw error("the form `\(form)` is unknown")
    }
  }

  private static func parts(_ value: JSONValue, _ count: Int) throws -> [JSONValue] {
    guard let parts = value.elements, parts.count == count else { throw error("`value` must have \(count) parts") }
    return parts
  }

  private static func elementType(_ json: JSONValue) throws -> (type: ElementType, scale: Int, isArray: Bool) {
    guard let name = json.member("type")?.text?.uppercased() else { throw error("`type` is expected") }
    let isArray = name.hasSuffix("[]")
    let base = name.prefix { $0 != "(" && $0 != "[" }
    let digits = name.drop { $0 != "(" }.dropFirst().prefix { $0 != ")" }
    guard let type = ElementType(named: String(base)) else { throw error("the type `\(name)` is unknown") }
    let scale = Int(digits) ?? 0
    guard scale >= 0, scale <= (type.isDecimal ? DecimalScale.max(type) : 0) else {
      throw error("the scale of `\(name)` is out of range")
    }
    return (type, scale, isArray)
  }

  private static func scalar(_ value: JSONValue, _ type: ElementType, _ scale: Int) throws -> Cell {
    switch value {
    case .null: return .null(type, scale: scale)
    case .bool(let flag): return try Cell.bool(flag).cast(to: type, scale: scale)
    case .number(let text) where type.category == .logical || type.category == .integral:
      return try (Int64(text).map { Cell.long($0) } ?? .double(Double(text) ?? .null)).cast(to: type)
    case .number(let text), .string(let text): return try ScalarParser.parse(text, as: type, scale: scale)
    case .array(let parts) where type == .complex || type == .point:
      let numbers = parts.compactMap { $0.isNull ? .null : $0.number.flatMap { Double($0) } }
      guard parts.count == 2, numbers.count == 2 else { throw error("two numbers are expected") }
      return .wide(Wide(low: numbers[0].bitPattern, high: numbers[1].bitPattern), type)
    case .array, .object: throw error("a scalar is expected")
    }
  }

  /// A scalar is written without its scale: that is how many digits it has behind the point.
  private static func digitsBehindPoint(_ value: JSONValue, _ type: ElementType) -> Int {
    guard let text = value.text ?? value.number else { return 0 }
    let digits = text.split(separator: ".", omittingEmptySubsequences: false).dropFirst().first ?? ""
    return min(digits.count, DecimalScale.max(type))
  }

  private static func vector(_ json: JSONValue) throws -> Vector {
    let (type, scale, isArray) = try elementType(json)
    guard let elements = json.member("value")?.elements else { throw error("`value` must be a list") }
    if isArray {
      let rows = try ArrayVector(type, scale: scale)
      for element in elements { try rows.append(.vector(try vector(element))) }
      return rows
    }
    let result = try Vector.empty(type, capacity: elements.count, scale: scale)
    for element in elements { try result.append(type == .any ? try value(element) : try scalar(element, type, scale)) }
    return result
  }

  private static func matrix(_ parts: [JSONValue]) throws -> MatrixObject {
    let shape = (parts[0].member("name")?.text ?? "").split(separator: "x").compactMap { Int($0) }
    let values = try vector(parts[0])
    guard shape.count == 2, shape[0] >= 0, shape[1] >= 0 else { throw error("the shape of the matrix is missing") }
    let (total, overflow) = shape[0].multipliedReportingOverflow(by: shape[1])
    guard !overflow, total == values.count else { throw error("the matrix has \(values.count) values") }
    let labels = try parts[1...].map { try $0.isNull ? nil : vector($0) }
    guard labels[0].map({ $0.count == shape[0] }) ?? true, labels[1].map({ $0.count == shape[1] }) ?? true else {
      throw error("a label is missing")
    }
    return try MatrixObject(
      values: values, rows: shape[0], columns: shape[1], rowLabels: labels[0], columnLabels: labels[1])
  }
}
