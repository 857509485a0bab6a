/// Writes a struct in the compact protocol of Thrift. Fields are added in ascending order of their numbers.
///
///     var pair = ThriftWriter()
///     pair.add(1, string: "key")
///     footer.add(5, structs: [pair])
/// - Source: `thrift-compact-protocol.md` of apache/thrift.
struct ThriftWriter {
  private enum Kind: UInt8 {
    case `true` = 1, `false`
    case int32 = 5, int64
    case binary = 8, list
    case `struct` = 12
  }

  private var fields: [UInt8] = []
  private var lastField: Int = 0

  var bytes: [UInt8] { fields + [0] }

  init() {}

  /// A union, which has one field.
  @inline(never)
  init(_ field: Int, _ value: ThriftWriter = ThriftWriter()) { add(field, struct: value) }

  @inline(never)
  mutating func add(_ field: Int, bool: Bool) { begin(field, bool ? .true : .false) }

  @inline(never)
  mutating func add(_ field: Int, int32: Int) {
    begin(field, .int32)
    append(signed: int32)
  }

  @inline(never)
  mutating func add(_ field: Int, int64: Int) {
    begin(field, .int64)
    append(signed: int64)
  }

  @inline(never)
  mutating func add(_ field: Int, binary: [UInt8]) {
    begin(field, .binary)
    append(binary)
  }

  @inline(never)
  mutating func add(_ field: Int, string: String) { add(field, binary: Array(string.utf8)) }

  @inline(never)
  mutating func add(_ field: Int, struct value: ThriftWriter) {
    begin(field, .struct)
    append(value)
  }

  @inline(never)
  mutating func add(_ field: Int, int32s: [Int]) {
    beginList(field, of: .int32, count: int32s.count)
    for number in int32s { append(signed: number) }
  }

  @inline(never)
  mutating func add(_ field: Int, strings: [String]) {
    beginList(field, of: .binary, count: strings.count)
    for string in strings { append(Array(string.utf8)) }
  }

  @inline(never)
  mutating func add(_ field: Int, structs: [ThriftWriter]) {
    beginList(field, of: .struct, count: structs.count)
    for value in structs { append(value) }
  }

  @inline(never)
  private mutating func begin(_ field: Int, _ kind: Kind) {
    precondition((1...15).contains(field - lastField), "the fields ascend by steps that fit into four bits")
    fields.append(UInt8(field - lastField) << 4 | kind.rawValue)
    lastField = field
  }

  @inline(never)
  private mutating func beginList(_ field: Int, of kind: Kind, count: Int) {
    begin(field, .list)
    fields.append(UInt8(min(count, 15)) << 4 | kind.rawValue)
    if count >= 15 { append(unsigned: UInt(count)) }
  }

  @inline(never)
  private mutating func append(_ value: ThriftWriter) { fields += value.bytes }

  @inline(never)
  private mutating func append(_ binary: [UInt8]) {
    append(unsigned: UInt(binary.count))
    fields += binary
  }

  private mutating func append(signed number: Int) { append(unsigned: UInt(bitPattern: number << 1 ^ number >> 63)) }

  @inline(never)
  private mutating func append(unsigned number: UInt) {
    var rest: UInt = number
    while rest >= 0x80 {
      fields.append(UInt8(rest & 0x7F) | 0x80)
      rest >>= 7
    }
    fields.append(UInt8(rest))
  }
}
