import WeirAnalytics
import WeirRuntime
import WeirTables

/// Values as JSON that any program reads, as `toStdJson` writes it.
enum StandardJSON {
  /// - Throws: `.type` for a form that JSON has nothing for.
  static func text(_ value: borrowing Cell) throws -> String {
    switch value.heapKind {
    case .vector: return try list(value.unsafeObject(as: Vector.self))
    case .set: return try list(value.unsafeObject(as: SetObject.self).elements)
    case .table: return try records(value.unsafeObject(as: Table.self).snapshot)
    case .dictionary:
      let dictionary = value.unsafeObject(as: DictionaryObject.self)
      return try object(try dictionary.keys, try dictionary.values, try members(try dictionary.values))
    case nil, .string, .wide: return try scalar(value)
    default:
      if let rows = try value.readableRows() { return try records(rows) }
      throw KernelError.type("\(ValueDescription.short(value)) has no JSON form")
    }
  }

  private static func list(_ vector: Vector) throws -> String {
    "[" + (try TextSearch.joined(members(vector), by: separator(for: vector.type))) + "]"
  }

  private static func separator(for type: ElementType) -> String {
    [.integral, .floating, .logical].contains(type.category) && type != .char ? ", " : ","
  }

  private static func rows(of lists: ArrayVector) throws -> StringVector {
    let values: StringVector = try members(lists.values)
    let between: String = separator(for: lists.type)
    return try StringVector.written(count: lists.count) { row, bytes in
      bytes.append(UInt8(ascii: "["))
      for index in lists.offsets[row]..<lists.offsets[row + 1] {
        if index > lists.offsets[row] { bytes += between.utf8 }
        bytes += values.bytes(at: index)
      }
      bytes.append(UInt8(ascii: "]"))
    }
  }

  private static func members(_ vector: Vector) throws -> StringVector {
    try ValueWalk.check()
    if let lists = vector as? ArrayVector { return try rows(of: lists) }
    let type: ElementType = vector.type
    let isNumber: Bool = type == .long || type == .double || type.isDecimal
    let isText: Bool = !vector.storage.isNested && (type.isLiteral || type.isTemporal || isNumber)
    let texts: StringVector? = try isText ? vector as? StringVector ?? vector.cast(to: .string) as? StringVector : nil
    return try StringVector.written(count: vector.count) { row, bytes in
      guard vector.storage.isNested || !vector.isNull(at: row) || type.isLiteral else { return bytes += "null".utf8 }
      guard let texts, type != .double || vector.pointer(Double.self)[row].isFinite else {
        return bytes += try text(vector.cell(at: row)).utf8
      }
      guard !isNumber else { return bytes += texts.bytes(at: row) }
      let start: Int = bytes.count
      JSONWriter.write(to: &bytes) { $0.string(texts.bytes(at: row)) }
      guard type.isTemporal, let mark = bytes[start...].firstIndex(of: UInt8(ascii: "T")) else { return }
      bytes[mark] = UInt8(ascii: " ")
    }
  }

  private static func object(_ keys: Vector, _ values: Vector, _ members: StringVector) throws -> String {
    let pairs = try checkedTexts(count: keys.count) {
      JSONDisplay.string(JSONMoment.text(keys.cell(at: $0))) + ": " + members.text(at: $0)
    }
    return "{" + pairs.joined(separator: ",") + "}"
  }

  private static func records(_ table: TableSnapshot) throws -> String {
    let names = table.names.map { JSONDisplay.string($0) + ": " }
    let columns = try table.columns.map(members)
    let rows = try StringVector.written(count: table.rowCount) { row, bytes in
      bytes.append(UInt8(ascii: "{"))
      for index in columns.indices {
        if index > 0 { bytes.append(UInt8(ascii: ",")) }
        bytes += names[index].utf8
        bytes += columns[index].bytes(at: row)
      }
      bytes.append(UInt8(ascii: "}"))
    }
    return "[" + (try TextSearch.joined(rows, by: ",")) + "]"
  }

  private static func scalar(_ value: borrowing Cell) throws -> String {
    let type = value.elementType
    if let text = value.stringValue { return JSONDisplay.string(text) }
    if value.isNull { return "null" }
    switch type.category {
    case .logical: return value.rawInteger != 0 ? "true" : "false"
    case .integral where type != .char: return String(value.rawInteger)
    case .floating:
      return value.rawDouble.isFinite
        ? (type == .float ? NumberText.shortest(Float(value.rawDouble)) : NumberText.shortest(value.rawDouble)) : "null"
    case .decimal: return value.text
    case .integral, .temporal, .duration: return JSONDisplay.string(JSONMoment.text(value))
    default: throw KernelError.type("\(ValueDescription.short(value)) has no JSON form")
    }
  }
}

/// Dates with times as JSON writes them here: a blank where the language has a `T`.
private enum JSONMoment {
  static func text(_ value: borrowing Cell) -> String {
    guard value.elementType.isTemporal, value.elementType != .month else { return value.text }
    return String(value.text.map { $0 == "T" ? " " : $0 })
  }
}

// MARK: From JSON

extension StandardJSON {
  /// The text of a part of a document.
  static func text(of json: JSONValue) -> String {
    switch json {
    case .null: "null"
    case .bool(let value): value ? "true" : "false"
    case .number(let digits): digits
    case .string(let text): JSONDisplay.string(text)
    case .array(let elements): "[" + elements.map(text(of:)).joined(separator: ",") + "]"
    case .object(let members):
      "{" + members.map { JSONDisplay.string($0.name) + ":" + text(of: $0.value) }.joined(separator: ",") + "}"
    }
  }
}
