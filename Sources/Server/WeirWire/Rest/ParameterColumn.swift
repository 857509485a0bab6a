import WeirAnalytics
import WeirRuntime
import WeirTables

/// Collects the values that a client binds to one parameter, as a vector of LONG, DOUBLE or STRING.
///
/// The first value that is not null decides the type; integers beyond LONG make it DECIMAL128. Binary values are
/// strings with the escapes of `ForeignBytes`.
final class ParameterColumn {
  private var numbers: FixedVector?
  /// The elements at the end of `numbers` that have no value yet. A message may bring its values one by one.
  private var room = UnsafeMutableBufferPointer<Int64>(start: nil, count: 0)
  /// The type of `numbers`.
  private var type = ElementType.void
  private var strings: StringVector?
  /// The number of nulls before the first value.
  private var leadingNullCount = 0

  /// The integers beyond LONG, and their rows.
  private var largeValues: [(row: Int, value: UInt64)] = []

  /// The type of its last numbers.
  private(set) var boundType: RestType?
  /// The null rows that keep their stored value, ascending.
  private(set) var keptRows: [Int] = []

  /// Notes the rows among the next ones that have the mark 2.
  func noteKeptRows(_ marks: UnsafeRawBufferPointer) {
    let first: Int = strings?.count ?? (numbers == nil ? leadingNullCount : numberCount)
    for row in marks.indices where marks[row] == 2 { keptRows.append(first + row) }
  }

  /// The number of elements of `numbers` that have been given out.
  private var numberCount: Int { (numbers?.count ?? 0) - room.count }

  func finish() throws -> Vector {
    guard let numbers else { return try strings ?? Vector.nulls(.long, count: leadingNullCount) }
    let own = numbers.slice(0, numberCount)
    guard !largeValues.isEmpty else { return own }
    let wide = try own.cast(to: .decimal128)
    for (row, value) in largeValues { wide.pointer(Int128.self)[row] = Int128(value) }
    return wide
  }

  /// Notes an integer that LONG cannot hold.
  /// - Throws: `.range` unless BIGINT UNSIGNED holds it.
  private func note(large digits: String, at row: Int) throws {
    guard let value = UInt64(digits) else {
      throw KernelError.range(
        "the parameter \(digits.prefix(40)) is out of range: integers lie between -(2^63 - 1) and 2^64 - 1")
    }
    largeValues.append((row, value))
  }

  private static let mixedTypes = KernelError.type("the values of a parameter have different types")

  /// Appends LONG or DOUBLE elements, and gives the address where the caller writes them.
  @inline(__always)
  private func extend(_ count: Int, _ type: ElementType) throws -> UnsafeMutableRawPointer {
    if type != self.type || count >= room.count { try makeRoom(count, type) }
    let start = room.baseAddress.unsafelyUnwrapped
    room = UnsafeMutableBufferPointer(start: start + count, count: room.count - count)
    return UnsafeMutableRawPointer(start)
  }

  private func makeRoom(_ count: Int, _ type: ElementType) throws {
    guard strings == nil, numbers == nil || type == self.type else { throw Self.mixedTypes }
    if numbers == nil {
      numbers = try FixedVector(type, count: 0)
      self.type = type
      try appendNulls(leadingNullCount)
    }
    guard let numbers else { return }
    let extra = max(count, min(numbers.count, 1 << 12)) + 1
    let start = try numbers.extend(extra).assumingMemoryBound(to: Int64.self) - room.count
    room = UnsafeMutableBufferPointer(start: start, count: room.count + extra)
  }

  func appendNulls(_ count: Int) throws {
    if let strings {
      for _ in 0..<count { try strings.appendText("") }
    } else if numbers != nil {
      let bits = type == .double ? Int64(bitPattern: Double.null.bitPattern) : .null
      try extend(count, type).initializeMemory(as: Int64.self, repeating: bits, count: count)
    } else {
      leadingNullCount += count
    }
  }

  func append(string bytes: UnsafeRawBufferPointer) throws {
    if strings == nil {
      guard numbers == nil else { throw Self.mixedTypes }
      strings = try StringVector(count: 0)
      try appendNulls(leadingNullCount)
    }
    guard let strings else { return }
    guard !bytes.isEmpty else { return try strings.appendEmptyText() }
    try ForeignBytes.withText(of: bytes.assumingMemoryBound(to: UInt8.self)) { try strings.appendBytes($0) }
  }

  func append(_ text: String) throws {
    var text = text
    try text.withUTF8 { try append(string: UnsafeRawBufferPointer($0)) }
  }

  /// Appends numbers of a fixed width. One that is not finite becomes null.
  /// - Precondition: `data` has `count` values of the type, which is no string or decimal.
  /// - Throws: `.range` for a number that no column holds.
  @inline(__always)
  func append(_ type: RestType, _ data: UnsafeRawBufferPointer, count: Int, isNull: (Int) -> Bool) throws {
    precondition(data.count >= count * (type.width ?? .max), "a value is missing")
    boundType = type
    guard type != .float, type != .double else {
      let target = try extend(count, .double).assumingMemoryBound(to: Double.self)
      for row in 0..<count {
        let number =
          type == .float
          ? Double(data.loadUnaligned(fromByteOffset: 4 * row, as: Float.self))
          : data.loadUnaligned(fromByteOffset: 8 * row, as: Double.self)
        target[row] = isNull(row) ? .null : Self.real(number)
      }
      return
    }
    let target = try extend(count, .long).assumingMemoryBound(to: Int64.self)
    func fill<Number: FixedWidthInteger & BitwiseCopyable>(_: Number.Type) throws {
      for row in 0..<count {
        guard !isNull(row) else {
          target[row] = .null
          continue
        }
        let number = data.loadUnaligned(fromByteOffset: row * MemoryLayout<Number>.size, as: Number.self)
        target[row] = Int64(exactly: number) ?? .null
        if target[row].isNull { try note(large: String(number), at: numberCount - count + row) }
      }
    }
    switch type {
    case .bool, .tinyint: try fill(Int8.self)
    case .tinyintUnsigned: try fill(UInt8.self)
    case .smallint: try fill(Int16.self)
    case .smallintUnsigned: try fill(UInt16.self)
    case .int: try fill(Int32.self)
    case .intUnsigned: try fill(UInt32.self)
    case .bigintUnsigned: try fill(UInt64.self)
    default: try fill(Int64.self)
    }
  }

  /// The most negative number would be taken for null.
  @inline(__always)
  private static func real(_ number: Double) -> Double { number.isFinite ? max(number, Double.null.nextUp) : .null }

  /// Appends values of a JSON message. Numbers are integers if all of them are.
  func append(_ values: [JSONValue]) throws {
    let areWhole = values.allSatisfy { $0.number?.utf8.contains { ".eE".utf8.contains($0) } != true }
    for value in values {
      switch value {
      case .null: try appendNulls(1)
      case .bool(let truth): try extend(1, .long).storeBytes(of: truth ? 1 : 0, as: Int64.self)
      case .string(let text): try append(text)
      case .number(let digits) where areWhole:
        let number = Int64(digits) ?? .null
        try extend(1, .long).storeBytes(of: number, as: Int64.self)
        if number.isNull { try note(large: digits, at: numberCount - 1) }
      case .number(let digits):
        try extend(1, .double).storeBytes(of: Self.real(Double(digits) ?? .nan), as: Double.self)
      case .object(let members): try append(try Self.text(ofTag: members))
      case .array: throw KernelError.type("a parameter cannot be a list")
      }
    }
  }

  private static func text(ofTag members: [JSONValue.Member]) throws -> String {
    var writer = JSONWriter()
    writer.raw("{")
    for (index, member) in members.enumerated() {
      if index > 0 { writer.raw(",") }
      writer.string(member.name)
      writer.raw(":")
      switch member.value {
      case .null: writer.raw("null")
      case .bool(let truth): writer.raw("\(truth)")
      case .number(let digits): writer.raw(digits)
      case .string(let text): writer.string(text)
      case .array, .object: throw KernelError.value("a JSON tag has plain values")
      }
    }
    writer.raw("}")
    return writer.text
  }
}
