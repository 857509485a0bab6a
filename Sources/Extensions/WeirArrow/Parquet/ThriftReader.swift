/// Reads Thrift's compact protocol, in which Parquet stores its metadata.
///
/// ```swift
/// var field = try reader.beginStruct()
/// while try reader.next(&field) {
///   if field == 3 { rowCount = try reader.integer() } else { try reader.skip() }
/// }
/// ```
struct ThriftReader {
  struct Invalid: Error {}

  /// The required fields of a struct that have not occurred yet.
  struct RequiredFields {
    private var bits: Int

    init(_ first: Int, _ second: Int = 0, _ third: Int = 0, _ fourth: Int = 0) {
      bits = (1 << first | 1 << second | 1 << third | 1 << fourth) & ~1
    }

    mutating func remove(_ field: Int) { bits &= ~(1 << field) }
    func check() throws(Invalid) { if bits != 0 { throw Invalid() } }
  }

  private enum Kind: UInt8 {
    case stop, yes, no, byte, i16, i32, i64, double, binary, list, set, map, structure, uuid
  }

  /// The caller keeps them alive.
  private let bytes: UnsafeRawBufferPointer
  private(set) var position: Int = 0
  /// The kind of the next value.
  private var kind: Kind = .structure

  private static let levelsMax: Int = 32

  init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

  /// The value of a field that is a BOOL. It has no bytes, so it need not be skipped.
  var isTrue: Bool { kind == .yes }
  var isBinary: Bool { kind == .binary }

  @inline(never)
  mutating func integer() throws(Invalid) -> Int {
    if kind == .byte { return Int(Int8(truncatingIfNeeded: try byte())) }
    guard kind == .i16 || kind == .i32 || kind == .i64 else { throw Invalid() }
    return try signed()
  }

  /// - Returns: the positions of the bytes.
  @inline(never)
  mutating func binary() throws(Invalid) -> Range<Int> {
    guard kind == .binary else { throw Invalid() }
    return try take(try unsigned())
  }

  mutating func string() throws(Invalid) -> String {
    String(decoding: UnsafeRawBufferPointer(rebasing: bytes[try binary()]), as: UTF8.self)
  }

  /// - Returns: the first argument for `next`.
  func beginStruct() throws(Invalid) -> Int {
    guard kind == .structure else { throw Invalid() }
    return 0
  }

  /// Moves to the next field of a struct, which the caller has to read or skip.
  /// - Parameter field: the number of the previous field, and then that of this one.
  /// - Returns: false at the end of the struct. The next value is then a struct again, as in a list of them.
  @inline(never)
  mutating func next(_ field: inout Int) throws(Invalid) -> Bool {
    let head: UInt8 = try byte()
    kind = head == 0 ? .structure : try Self.kind(head)
    guard head != 0 else { return false }
    field = head >> 4 == 0 ? try signed() : field &+ Int(head >> 4)
    return true
  }

  /// - Returns: the number of elements, which is at most that of the remaining bytes.
  @inline(never)
  mutating func beginList() throws(Invalid) -> Int {
    guard kind == .list || kind == .set else { throw Invalid() }
    let head: UInt8 = try byte()
    let count: UInt64 = head >> 4 == 15 ? try unsigned() : UInt64(head >> 4)
    guard count <= bytes.count - position else { throw Invalid() }
    kind = try Self.kind(head)
    return Int(count)
  }

  /// Skips the value of a field.
  @inline(never)
  mutating func skip(level: Int = 0) throws(Invalid) {
    guard level < Self.levelsMax else { throw Invalid() }
    switch kind {
    case .yes, .no: return
    case .byte: _ = try byte()
    case .i16, .i32, .i64: _ = try unsigned()
    case .double, .uuid: _ = try take(kind == .double ? 8 : 16)
    case .binary: _ = try binary()
    case .list, .set:
      let count: Int = try beginList()
      let element: Kind = kind == .yes || kind == .no ? .byte : kind
      for _ in 0..<count {
        kind = element
        try skip(level: level + 1)
      }
    case .structure:
      var field: Int = 0
      while try next(&field) { try skip(level: level + 1) }
    // Parquet's metadata has no maps.
    case .stop, .map: throw Invalid()
    }
  }

  private static func kind(_ head: UInt8) throws(Invalid) -> Kind {
    guard let kind = Kind(rawValue: head & 15) else { throw Invalid() }
    return kind
  }

  private mutating func take(_ count: UInt64) throws(Invalid) -> Range<Int> {
    guard count <= bytes.count - position else { throw Invalid() }
    position += Int(count)
    return position - Int(count)..<position
  }

  private mutating func byte() throws(Invalid) -> UInt8 {
    guard position < bytes.count else { throw Invalid() }
    position &+= 1
    return bytes[position &- 1]
  }

  private mutating func unsigned() throws(Invalid) -> UInt64 {
    var (number, shift): (UInt64, UInt64) = (0, 0)
    while shift < 64 {
      let next: UInt8 = try byte()
      number |= UInt64(next & 127) &<< shift
      if next < 128 { return number }
      shift &+= 7
    }
    throw Invalid()
  }

  private mutating func signed() throws(Invalid) -> Int {
    let zigzag: UInt64 = try unsigned()
    return Int(zigzag >> 1) ^ -Int(zigzag & 1)
  }
}
