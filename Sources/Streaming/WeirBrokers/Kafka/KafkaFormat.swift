import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables
import WeirWire

/// The argument `marshalType`: how a value becomes the payload of a message, and back.
///
/// - Source: DolphinDB documentation, the plug-in Kafka.
enum KafkaFormat: String {
  case json = "JSON"
  case dolphinDB = "DOLPHINDB"
  case plain = "PLAIN"

  /// The vendor's plug-in splits a table or a vector that takes more memory than this.
  private static let partBytes: Int = 5120
  /// A broker refuses a message of about twice this size by default.
  private static let messageBytesMax: Int = 512 << 10
  private static let depthMax: Int = 200

  /// Reads a name, or a BOOL that is true for JSON.
  /// - Returns: nil for an argument that is omitted or null.
  init?(_ call: borrowing Call, _ index: Int) throws {
    guard call.hasValue(index) else { return nil }
    let isFlag: Bool = call[index].isScalar && call[index].elementType == .bool
    let name: String = isFlag ? (try call.bool(index, default: true) ? "JSON" : "DOLPHINDB") : try call.string(index)
    guard let format = KafkaFormat(rawValue: name.uppercased()) else {
      throw call.invalid(index, "must be \"JSON\", \"DOLPHINDB\" or \"PLAIN\"")
    }
    self = format
  }

  // MARK: Encoding

  /// The payloads for a value. A long table or vector gives several, each with some of its rows.
  func payloads(of value: borrowing Cell) throws -> [[UInt8]] {
    guard self != .plain else {
      if let text = value.stringValue { return [ForeignBytes.bytes(of: text)] }
      guard let texts = value.vector, texts.rowType.isLiteral else {
        throw KernelError.type("with \"PLAIN\", `value` must be a string or a vector of strings")
      }
      return try (0..<texts.count).mapRows { ForeignBytes.bytes(of: texts.text(at: $0)) }
    }
    let rows: TableSnapshot? = value.table?.snapshot
    guard let columns = rows?.columns ?? value.vector.map({ [$0] }), let count = columns.first?.count, count > 0 else {
      return [try payload(of: value)]
    }
    let rowBytes: Int = columns.reduce(0) { $0 + ($1.storage.isFixedWidth ? $1.storage.width : 24) }
    var (payloads, first, step): ([[UInt8]], Int, Int) = ([], 0, max(1, Self.partBytes / max(1, rowBytes)))
    while first < count {
      try Interruption.check()
      step = min(step, count - first)
      let part: [Vector] = columns.map { $0.slice(first, step) }
      let bytes: [UInt8] =
        if let rows { try payload(of: .table(try Table(names: rows.names, columns: part))) } else {
          try payload(of: .vector(part[0]))
        }
      if bytes.count > Self.messageBytesMax, step > 1 {
        step /= 2
      } else {
        payloads.append(bytes)
        first += step
      }
    }
    return payloads
  }

  private func payload(of value: borrowing Cell) throws -> [UInt8] {
    guard self == .json else {
      try WireEncoder.check(value)
      return try WireWriter.collect { try WireEncoder.write(value, to: $0) } ?? []
    }
    var text: String = ""
    try Self.write(value, to: &text, depth: 0)
    return ForeignBytes.bytes(of: value.isScalar ? "[\(text)]" : text)
  }

  private static func write(_ value: borrowing Cell, to text: inout String, depth: Int) throws {
    try ValueWalk.check()
    guard depth < depthMax else { throw KernelError.value("`value` is nested too deeply for JSON") }
    func list(_ count: Int, _ brackets: (String, String), _ item: (Int, inout String) throws -> Void) throws {
      text += brackets.0
      for index in 0..<count {
        try Interruption.check(atRow: index)
        if index > 0 { text += "," }
        try item(index, &text)
      }
      text += brackets.1
    }
    if let vector = value.vector {
      try list(vector.count, ("[", "]")) { try write(vector.cell(at: $0), to: &$1, depth: depth + 1) }
    } else if let rows = value.table?.snapshot {
      try list(rows.rowCount == 0 ? 0 : rows.columns.count, ("{", "}")) { index, text in
        text += JSONDisplay.string(rows.names[index]) + ":"
        try write(.vector(rows.columns[index]), to: &text, depth: depth + 1)
      }
    } else if value.heapKind == .dictionary, let entries = value.object as? DictionaryObject {
      let (keys, values): (Vector, Vector) = (try entries.keys, try entries.values)
      // The vendor's plug-in writes the last key first.
      try list(keys.count, ("{", "}")) { index, text in
        text += JSONDisplay.string(keys.text(at: keys.count - 1 - index)) + ":"
        try write(values.cell(at: keys.count - 1 - index), to: &text, depth: depth + 1)
      }
    } else {
      guard value.isPlainScalar else { throw KernelError.type("JSON takes scalars, vectors, dictionaries and tables") }
      text += scalar(value)
    }
  }

  private static func scalar(_ value: borrowing Cell) -> String {
    guard !value.isNull else { return "null" }
    switch value.elementType {
    case .bool: return value.rawInteger != 0 ? "true" : "false"
    case .short, .int, .long: return String(value.rawInteger)
    case .float: return value.rawDouble.isFinite ? NumberText.shortest(Float(value.rawDouble)) : "null"
    case .double: return value.rawDouble.isFinite ? NumberText.shortest(value.rawDouble) : "null"
    case .char: return JSONDisplay.string(String(Unicode.Scalar(UInt8(truncatingIfNeeded: value.rawInteger))))
    default: return JSONDisplay.string(value.text)
    }
  }

  // MARK: Decoding

  /// - Parameter format: nil takes JSON after a bracket, and DolphinDB's format otherwise.
  static func value(of payload: TextBytes, as format: KafkaFormat?) throws -> Cell {
    guard format != .plain else { return .string(ForeignBytes.text(payload)) }
    guard let first = payload.first else { return .void }
    if format == .json || format == nil && "[{".utf8.contains(first) {
      return try value(of: try JSONParser.document(ForeignBytes.text(payload)))
    }
    let reader: WireReader = WireReader(WireBytes(Array(payload)), limit: payload.count)
    var decoder = WireDecoder(reader) { type, _ in throw KernelError.type("a message cannot hold a \(type.name)") }
    let value: Cell = try decoder.next()
    if let refusal = decoder.refusal { throw refusal }
    return value
  }

  @inline(never)
  private static func value(of json: JSONValue) throws -> Cell {
    switch json {
    case .null: return .void
    case .bool(let flag): return .bool(flag)
    case .string(let text): return .string(text)
    case .number(let digits):
      if let number = Int64(digits), number != .min {
        return abs(number) <= Int32.max ? .int(Int(number)) : .long(number)
      }
      // An integer that no type holds keeps its digits.
      guard digits.contains(where: ".eE".contains), let number = Double(digits) else { return .string(digits) }
      return .double(number)
    case .array(let elements):
      let tuple: AnyVector = AnyVector(capacity: elements.count)
      for element in elements { tuple.push(try value(of: element)) }
      return .vector(tuple)
    case .object(let members):
      let entries: DictionaryObject = try DictionaryObject(keyType: .string, valueType: .any)
      for member in members { try entries.set(.string(member.name), try value(of: member.value)) }
      return .dictionary(entries)
    }
  }
}

extension Cell {
  /// Whether it is a scalar with a text of its value, unlike a function or a handle.
  var isPlainScalar: Bool { [nil, .string, .wide].contains(heapKind) }
}
