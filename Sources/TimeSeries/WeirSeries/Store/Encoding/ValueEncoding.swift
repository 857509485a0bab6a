import WeirLog
import WeirTables

extension ByteEncoder {
  mutating func add(scalars: [Scalar]) {
    add(UInt32(scalars.count))
    for value in scalars { add(value) }
  }

  mutating func add(_ value: Scalar) {
    switch value {
    case .null: add(UInt8(0))
    case .integer(let number):
      add(UInt8(1))
      add(number)
    case .real(let number):
      add(UInt8(2))
      add(number.bitPattern)
    case .text(let text):
      add(UInt8(3))
      add(text)
    case .decimal(let number):
      add(UInt8(4))
      add(UInt8(number.scale))
      add(Int64(truncatingIfNeeded: number.units >> 64))
      add(UInt64(truncatingIfNeeded: number.units))
    }
  }

  mutating func add(_ type: StoredType) {
    add(type.element.rawValue)
    if type.element.isDecimal { add(UInt8(type.scale)) }
  }

  /// The elements of a stored column: their memory, or for texts the length and the bytes of each.
  mutating func add(elements column: Vector) {
    guard let texts = column as? StringVector else {
      return add(UnsafeRawBufferPointer(start: column.raw, count: column.count * column.storage.width))
    }
    for row in 0..<texts.count {
      let bytes = texts.bytes(at: row)
      add(texts.isNull(at: row) ? UInt32.max : UInt32(bytes.count))
      add(UnsafeRawBufferPointer(bytes))
    }
  }
}

extension ByteDecoder {
  mutating func scalars() throws -> [Scalar] { try (0..<number(UInt32.self)).map { _ in try scalar() } }

  mutating func scalar() throws -> Scalar {
    let place = next
    switch try number(UInt8.self) {
    case 0: return .null
    case 1: return .integer(try number())
    case 2: return .real(Double(bitPattern: try number()))
    case 3: return .text(try text())
    case 4:
      let scale = Int(try number(UInt8.self))
      let (high, low) = (Int128(try number(Int64.self)), Int128(try number(UInt64.self)))
      return .decimal(DecimalValue(units: high << 64 | low, scale: scale))
    default: throw place.damaged("there is no such value")
    }
  }

  mutating func storedType() throws -> StoredType {
    let place = next
    guard let type = ElementType(rawValue: try number()) else { throw place.damaged("there is no such type") }
    return StoredType(type, scale: type.isDecimal ? Int(try number(UInt8.self)) : 0)
  }

  mutating func elements(_ type: StoredType, count: Int) throws -> Vector {
    guard type.element.storage == .string else {
      let bytes = try run(count * type.element.storage.width)
      let column = try FixedVector(type.element, count: count, scale: type.scale)
      if let start = bytes.baseAddress { column.raw.copyMemory(from: start, byteCount: bytes.count) }
      return column
    }
    let texts = try StringVector(type.element, count: 0)
    try texts.reserve(count)
    for _ in 0..<count {
      let length = try number(UInt32.self)
      if length == .max {
        try texts.appendText("")
      } else if length == 0 {
        try texts.appendEmptyText()
      } else {
        try texts.appendBytes(run(Int(length)).assumingMemoryBound(to: UInt8.self))
      }
    }
    return texts
  }
}

extension SeriesColumn: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(name)
    encoder.add(type.declaration)
  }

  init(saved decoder: inout ByteDecoder) throws {
    name = try decoder.text()
    type = try DataType(declaration: try decoder.text())
  }
}
