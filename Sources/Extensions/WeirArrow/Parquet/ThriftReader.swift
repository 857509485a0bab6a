/// Reads Thrift's compact protocol, in which Parquet stores its metadata.
///
/// ```swift
/// try reader.readStruct { field, reader in
///   if field == 3 { rowCount = try reader.integer() }
/// }
/// ```
struct ThriftReader {
  struct Invalid: Error {}

  private enum Kind: UInt8 {
    case stop, yes, no, byte, i16, i32, i64, double, binary, list, set, map, structure, uuid
  }

  private let bytes: [UInt8]
  private(set) var position = 0
  /// The kind of the next value.
  private var kind = Kind.structure
  private var level = 0

  private static let levelsMax = 32

  init(_ bytes: [UInt8]) { self.bytes = bytes }

  /// The value of a field that is a BOOL.
  var isTrue: Bool { kind == .yes }

  mutating func integer() throws -> Int64 {
    guard kind == .i16 || kind == .i32 || kind == .i64 else { throw Invalid() }
    return try signed()
  }

  mutating func binary() throws -> ArraySlice<UInt8> {
    guard kind == .binary else { throw Invalid() }
    return try take(try length(try unsigned()))
  }

  mutating func string() throws -> String { String(decoding: try binary(), as: UTF8.self) }

  /// Calls `body` with the number of each field. A value that it does not read is skipped.
  mutating func readStruct(_ body: (Int64, inout ThriftReader) throws -> Void) throws {
    guard kind == .structure else { throw Invalid() }
    try descend()
    defer { level -= 1 }
    var field: Int64 = 0
    while case let head = try byte(), head != 0 {
      field = head >> 4 == 0 ? try signed() : field &+ Int64(head >> 4)
      let (own, start) = (try Self.kind(head), position)
      kind = own
      try body(field, &self)
      if position == start, own != .yes, own != .no { try skip(own) }
    }
  }

  /// Calls `body` for each element, which it has to read.
  mutating func readList(_ body: (inout ThriftReader) throws -> Void) throws {
    guard kind == .list || kind == .set else { throw Invalid() }
    try descend()
    defer { level -= 1 }
    let head = try byte()
    for _ in 0..<(head >> 4 == 15 ? try length(try unsigned()) : Int(head >> 4)) {
      kind = try Self.kind(head)
      try body(&self)
    }
  }

  /// The bytes from an earlier position up to the present one.
  func bytes(since start: Int) -> [UInt8] { Array(bytes[start..<position]) }

  private mutating func skip(_ own: Kind) throws {
    kind = own
    switch own {
    case .yes, .no, .byte: _ = try byte()
    case .i16, .i32, .i64: _ = try unsigned()
    case .double: _ = try take(8)
    case .uuid: _ = try take(16)
    case .binary: _ = try binary()
    case .list, .set: try readList { try $0.skip($0.kind) }
    case .structure: try readStruct { _, _ in }
    // Parquet's metadata has no maps.
    case .stop, .map: throw Invalid()
    }
  }

  private static func kind(_ head: UInt8) throws -> Kind {
    guard let kind = Kind(rawValue: head & 15) else { throw Invalid() }
    return kind
  }

  private mutating func descend() throws {
    level += 1
    guard level <= Self.levelsMax else { throw Invalid() }
  }

  private func length(_ number: UInt64) throws -> Int {
    guard number <= bytes.count - position else { throw Invalid() }
    return Int(number)
  }

  private mutating func take(_ count: Int) throws -> ArraySlice<UInt8> {
    position += try length(UInt64(count))
    return bytes[position - count..<position]
  }

  private mutating func byte() throws -> UInt8 {
    guard position < bytes.count else { throw Invalid() }
    position += 1
    return bytes[position - 1]
  }

  private mutating func unsigned() throws -> UInt64 {
    var (number, shift): (UInt64, UInt64) = (0, 0)
    while shift < 64 {
      let next = try byte()
      number |= UInt64(next & 127) << shift
      if next < 128 { return number }
      shift += 7
    }
    throw Invalid()
  }

  private mutating func signed() throws -> Int64 {
    let zigzag = try unsigned()
    return Int64(zigzag >> 1) ^ -Int64(zigzag & 1)
  }
}
