import WeirHost
import WeirRuntime
import WeirTables
import WeirWire

/// Writes the fields of an event as the BLOB that DolphinDB's clients read: in order, little-endian, without a header.
///
/// - Source: `EventHandler` of DolphinDB's C++ client.
struct EventWriter {
  private(set) var bytes: [UInt8] = []

  mutating func removeAll() { bytes.removeAll(keepingCapacity: true) }

  /// - Precondition: `value` has the type of the field.
  /// - Throws: `.value` for a string with a NUL, `.type` for a value that has no bytes.
  mutating func add(_ value: borrowing Cell, as field: EventType.Field) throws {
    switch field.type.kind {
    case .scalar(let type, _) where type.isLiteral: try addText(value.stringValue ?? "", isBlob: type == .blob, field)
    case .scalar(.duration, _): bytes += try EventWriter.object(value, field).dropFirst(2)
    case .scalar(let type, _) where type.storage.isInteger: add(value.bits, width: type.storage.width)
    case .scalar(.double, _): add(value.bits, width: 8)
    case .scalar(let type, _) where type.storage.isFixedWidth: addElements(try Vector.repeating(value, count: 1))
    case .vector(let type, _, false) where type.isPlainInEvents:
      guard let vector = value.vector, vector.count > 0 else { return add(0, width: 2) }
      let width = vector.count <= UInt8.max ? 1 : vector.count <= UInt16.max ? 2 : 4
      bytes += [1, 0, UInt8(width), 0]
      add(UInt64(vector.count), width: width)
      addElements(vector)
    default: bytes += try EventWriter.object(value, field)
    }
  }

  private mutating func add(_ number: UInt64, width: Int) {
    withUnsafeBytes(of: number.littleEndian) { bytes.append(contentsOf: $0.prefix(width)) }
  }

  private mutating func addElements(_ vector: Vector) {
    withExtendedLifetime(vector) {
      bytes.append(contentsOf: UnsafeRawBufferPointer(start: vector.raw, count: vector.count * vector.storage.width))
    }
  }

  private mutating func addText(_ text: String, isBlob: Bool, _ field: EventType.Field) throws {
    let original = ForeignBytes.bytes(of: text)
    guard isBlob || !original.contains(0) else {
      throw KernelError.value("the field `\(field.name)` has a NUL character, which only a BLOB can have in an event")
    }
    if isBlob { add(UInt64(original.count), width: 4) }
    bytes += original
    if !isBlob { bytes.append(0) }
  }

  private static func object(_ value: borrowing Cell, _ field: EventType.Field) throws -> [UInt8] {
    try requireData(value, field)
    try WireEncoder.check(value)
    return try WireWriter.collect { try WireEncoder.write(value, to: $0) } ?? []
  }

  /// The protocol would send an instance or a handle as its printed form, which no receiver can read back.
  private static func requireData(_ value: borrowing Cell, _ field: EventType.Field) throws {
    try ValueWalk.check()
    switch value.heapKind {
    case .instance, .resource, .function, .code:
      throw KernelError.type(
        "the field `\(field.name)` has \(ValueDescription.short(value)), which cannot be serialized")
    default:
      guard let members = try value.tuple ?? value.dictionary?.values as? AnyVector else { return }
      for index in 0..<members.count { try requireData(members.cell(at: index), field) }
    }
  }
}

/// Reads the fields that an `EventWriter` or a client has written.
struct EventReader {
  private let bytes: TextBytes
  private var offset = 0

  init(_ bytes: TextBytes) { self.bytes = bytes }

  /// - Throws: `.value` when bytes are left.
  func finish() throws {
    guard offset < bytes.count else { return }
    throw KernelError.value("\(bytes.count - offset) byte(s) are left after the last field")
  }

  /// - Throws: `.value` for bytes that are no such field.
  mutating func next(_ field: EventType.Field) throws -> Cell {
    switch field.type.kind {
    case .scalar(.blob, _): return .literal(ForeignBytes.text(try take(try number(4, field), field)), .blob)
    case .scalar(let type, _) where type.isLiteral:
      let text = try take((bytes[offset...].firstIndex(of: 0) ?? bytes.count) - offset + 1, field)
      return .literal(ForeignBytes.text(TextBytes(rebasing: text.dropLast())), type)
    case .scalar(.duration, _):
      return try EventReader.object([ElementType.duration.rawValue, 0] + (try take(8, field))).value.cell.copy()
    case .scalar(let type, let scale) where type.storage.isInteger:
      let unusedBits = 64 - 8 * type.storage.width
      let value = (Int64(try number(type.storage.width, field)) << unusedBits) >> unusedBits
      if type == .bool, value != Cell.nullBits(.bool) { return .bool(value != 0) }
      return .decimal(value, type, scale: scale)
    case .scalar(.double, _):
      return .double(Double(bitPattern: UInt64(truncatingIfNeeded: try number(8, field))))
    case .scalar(let type, let scale) where type.storage.isFixedWidth:
      return try elements(1, type, scale, field).cell(at: 0)
    case .vector(let type, let scale, false) where type.isPlainInEvents:
      return .vector(try elements(try count(field), type, scale, field))
    default:
      let object = try EventReader.object(Array(bytes[offset...]))
      _ = try take(object.length, field)
      return try field.type.converted(
        object.value.cell.isMissing ? .void : object.value.cell.copy(), attribute: field.name)
    }
  }

  private mutating func count(_ field: EventType.Field) throws -> Int {
    let rows = try number(2, field)
    guard rows > 0 else { return 0 }
    let width = try number(2, field) & 0xFF
    guard rows == 1, width == 1 || width == 2 || width == 4 else {
      throw KernelError.value("the field `\(field.name)` does not begin as a vector")
    }
    return try number(width, field)
  }

  private mutating func elements(
    _ count: Int, _ type: ElementType, _ scale: Int, _ field: EventType.Field
  ) throws -> Vector {
    let source = try take(count * type.storage.width, field)
    let vector = try FixedVector(type, count: count, scale: scale)
    if let start = source.baseAddress, count > 0 { vector.raw.copyMemory(from: start, byteCount: source.count) }
    return vector
  }

  private mutating func take(_ count: Int, _ field: EventType.Field) throws -> TextBytes {
    guard count <= bytes.count - offset else { throw KernelError.value("the bytes end in the field `\(field.name)`") }
    offset += count
    return TextBytes(rebasing: bytes[offset - count..<offset])
  }

  /// An unsigned number; of eight bytes, its bit pattern.
  private mutating func number(_ width: Int, _ field: EventType.Field) throws -> Int {
    try take(width, field).reversed().reduce(0) { $0 << 8 | Int($1) }
  }

  private static func object(_ bytes: [UInt8]) throws -> (value: EmbeddedValue, length: Int) {
    let reader = WireReader(WireBytes(bytes), limit: bytes.count)
    var decoder = WireDecoder(reader) { type, _ in throw KernelError.type("an event cannot hold a \(type.name)") }
    let value = EmbeddedValue(try decoder.next())
    if let refusal = decoder.refusal { throw refusal }
    return (value, reader.consumed)
  }
}

extension ElementType {
  /// Whether a vector of this type is written as its count and its elements, not as an object of the protocol.
  fileprivate var isPlainInEvents: Bool { !isLiteral && storage.isFixedWidth && self != .duration }
}
