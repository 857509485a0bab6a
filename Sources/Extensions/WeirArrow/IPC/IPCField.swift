import WeirTables

/// A field of an Arrow IPC schema, with the buffers that it has in each batch.
/// - Source: `Schema.fbs` of the Arrow format, which numbers the members and the types.
struct IPCField {
  /// The buffers of an array after its validity bitmap.
  enum Buffers {
    /// No buffer, and no bitmap.
    case none
    case values(bits: Int)
    case bytes(offsetWidth: Int)
    case views
    case lists(offsetWidth: Int)
    /// Only the bitmap: a struct, or lists of one size.
    case bitmap
    /// So many buffers in all, of a type that Weir does not read.
    case unread(count: Int)
  }

  /// The field as the C interface describes it.
  private(set) var field: ArrowField
  private(set) var buffers: Buffers
  private(set) var children: [IPCField] = []
  /// The number of the dictionary, if the array holds indices.
  private(set) var dictionaryID: Int?
  /// The field of the dictionary's values. At most one element.
  private(set) var dictionary: [IPCField] = []

  private static let levelsMax = 32

  /// The columns of a schema.
  /// - Throws: `.value` for a damaged schema.
  static func fields(ofSchema schema: Int, in buffer: FlatBuffer) throws -> [IPCField] {
    guard buffer.scalar(0, of: schema, width: 2) ?? 0 == 0 else {
      throw KernelError.unsupported("the file is big-endian")
    }
    // Offsets of a damaged message may lead to one field again and again.
    var budget = buffer.bytes.count
    return try fields(1, of: schema, in: buffer, level: 0, &budget)
  }

  /// The value of a key in a member `custom_metadata`.
  static func metadata(_ key: String, _ member: Int, of table: Int, in buffer: FlatBuffer) -> String? {
    let wanted = Array(key.utf8)
    let pair = buffer.elements(member, of: table, width: 4).compactMap(buffer.target).first { pair in
      guard let name = buffer.object(0, of: pair) else { return false }
      return buffer.number(at: name, width: 4) == wanted.count && buffer.bytes.dropFirst(name + 4).starts(with: wanted)
    }
    return pair.flatMap { buffer.object(1, of: $0) }.flatMap(buffer.string)
  }

  private static func fields(
    _ member: Int, of table: Int, in buffer: FlatBuffer, level: Int, _ budget: inout Int
  ) throws -> [IPCField] {
    try buffer.elements(member, of: table, width: 4).map { element in
      guard let position = buffer.target(of: element), budget > 0, level < levelsMax else {
        throw KernelError.invalidArrow("the schema is damaged, or nested too deeply")
      }
      var result = try IPCField(at: position, in: buffer)
      budget -= 4 + result.field.name.utf8.count / 2 + buffer.elements(6, of: position, width: 4).count
      result.children = try fields(5, of: position, in: buffer, level: level + 1, &budget)
      result.field.children = result.children.map(\.field)
      return try buffer.object(4, of: position).map { try result.indexed(by: $0, in: buffer) } ?? result
    }
  }

  private init(name: String, _ type: (format: String, buffers: Buffers)) {
    field = ArrowField(name: name, format: type.format)
    buffers = type.buffers
  }

  private init(at position: Int, in buffer: FlatBuffer) throws {
    guard let kind = buffer.scalar(2, of: position, width: 1), let type = buffer.object(3, of: position) else {
      throw KernelError.invalidArrow("a field has no type")
    }
    self.init(name: buffer.object(0, of: position).flatMap(buffer.string) ?? "", try Self.type(kind, type, in: buffer))
    field.extensionName = Self.metadata(ArrowColumn.extensionKey, 6, of: position, in: buffer)
    if field.extensionName == PandasMetadata.periodExtension {
      let details = Self.metadata("ARROW:extension:metadata", 6, of: position, in: buffer)
      field.periodFrequency = PandasMetadata.periodFrequency(ofExtension: details)
    }
  }

  /// The field of the indices into a dictionary of this field's values.
  private func indexed(by encoding: Int, in buffer: FlatBuffer) throws -> IPCField {
    let type = try buffer.object(1, of: encoding).map { try Self.type(2, $0, in: buffer) } ?? ("i", .values(bits: 32))
    var indices = IPCField(name: field.name, type)
    indices.dictionaryID = buffer.scalar(0, of: encoding, width: 8) ?? 0
    indices.dictionary = [self]
    indices.field.dictionary = [field]
    return indices
  }

  /// The format string and the buffers of a member of the union `Type`.
  private static func type(_ kind: Int, _ type: Int, in buffer: FlatBuffer) throws -> (String, Buffers) {
    func number(_ member: Int, _ width: Int, or standard: Int = 0) -> Int {
      buffer.scalar(member, of: type, width: width) ?? standard
    }
    func choose(_ index: Int?, _ letters: String) throws -> Character {
      guard let index, let letter = letters.dropFirst(index).first else {
        throw KernelError.invalidArrow("a type has an unknown width or unit")
      }
      return letter
    }
    switch kind {
    case 1: return ("n", .none)
    case 2:
      let bits = number(0, 4)
      // Polars writes these.
      if bits == 128 { return ("int128", .unread(count: 2)) }
      let letter = try choose([8, 16, 32, 64].firstIndex(of: bits), number(1, 1) == 0 ? "CSIL" : "csil")
      return ("\(letter)", .values(bits: bits))
    case 3: return ("\(try choose(number(0, 2), "efg"))", .values(bits: 16 << number(0, 2)))
    case 4, 5: return (kind == 4 ? "z" : "u", .bytes(offsetWidth: 4))
    case 6: return ("b", .values(bits: 1))
    case 7:
      let bits = number(2, 4, or: 128)
      return ("d:\(number(0, 4)),\(Int32(truncatingIfNeeded: number(1, 4))),\(bits)", .values(bits: bits))
    case 8: return number(0, 2, or: 1) == 0 ? ("tdD", .values(bits: 32)) : ("tdm", .values(bits: 64))
    case 9:
      let unit = number(0, 2, or: 1)
      return ("tt\(try choose(unit, "smun"))", .values(bits: unit < 2 ? 32 : 64))
    case 10:
      let zone = buffer.object(1, of: type).flatMap(buffer.string) ?? ""
      return ("ts\(try choose(number(0, 2), "smun")):\(zone.prefix(100))", .values(bits: 64))
    case 11: return ("ti", .unread(count: 2))
    case 12: return ("+l", .lists(offsetWidth: 4))
    case 13: return ("+s", .bitmap)
    case 14: return ("+u", .unread(count: number(0, 2) == 0 ? 1 : 2))
    case 15: return ("w:\(number(0, 4))", .values(bits: 8 * number(0, 4)))
    case 16: return ("+w:\(number(0, 4))", .bitmap)
    case 17: return ("+m", .unread(count: 2))
    case 18: return ("tD\(try choose(number(0, 2, or: 1), "smun"))", .values(bits: 64))
    case 19, 20: return (kind == 19 ? "Z" : "U", .bytes(offsetWidth: 8))
    case 21: return ("+L", .lists(offsetWidth: 8))
    case 22: return ("+r", .unread(count: 0))
    case 23, 24: return (kind == 23 ? "vz" : "vu", .views)
    case 25, 26: return ("+vl", .unread(count: 3))
    default: throw KernelError.invalidArrow("a field has the unknown type \(kind)")
    }
  }
}
