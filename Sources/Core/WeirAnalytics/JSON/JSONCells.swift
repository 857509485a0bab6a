import CKernels
import WeirHost
import WeirTables

/// Builds the values of `fromStdJson` while the text is parsed, without a tree in between.
///
/// Numbers are DOUBLE, strings that are dates or times have those types, and objects are dictionaries. The elements of
/// an array or object make a vector when all but the nulls are scalars of one type, else a tuple.
package struct JSONCells: JSONBuilder, ~Copyable {
  /// The values of the open arrays and objects, which this builder owns. A string is its length, under `stringTag`.
  private var values: [RawCell] = []
  /// The bytes of these strings.
  private var strings = JSONByteStack()
  /// The names of the members of the open objects, each followed by its length.
  private var names = JSONByteStack()
  /// Recent lists of names by their hash: records and other objects of one kind share their keys.
  private var recentKeys = [JSONKeys?](repeating: nil, count: 128)
  /// Shared by successive vectors of strings, most of which are short.
  private var arena = StringArena()
  private var times = JSONTimes()

  /// The tag of no cell.
  private static var stringTag: UInt64 { 63 }
  /// Longer lists of names are data, and seldom come twice.
  private static var sharedBytesMax: Int { 1 << 16 }

  deinit { for value in values where value.isHeap { _ = Cell(owning: value) } }

  /// The value of one document.
  /// - Throws: `.value` for invalid JSON, `.memory`, `.interrupted`.
  package static func value(_ text: String) throws -> Cell {
    var builder = JSONCells()
    try JSONParser.read(text, into: &builder)
    return try builder.popTuple(count: 1, stringBytes: builder.strings.count).cell(at: 0)
  }

  /// The values of several documents, as the elements of an array.
  /// - Throws: as `value`.
  package static func vector(_ texts: [String]) throws -> Vector {
    var builder = JSONCells()
    for text in texts { try JSONParser.read(text, into: &builder) }
    return try builder.popVector(count: texts.count)
  }

  private mutating func push(_ cell: consuming Cell) { values.append(cell.intoRaw()) }

  mutating func addNull() { push(.void) }
  mutating func add(_ flag: Bool) { push(.bool(flag)) }
  mutating func add(number digits: TextBytes) { push(.double(JSONNumber.double(digits))) }

  mutating func add(string bytes: TextBytes) {
    if let cell = times.value(of: bytes) { return push(cell) }
    strings.push(bytes)
    values.append(RawCell(tag: Self.stringTag, bits: UInt64(bytes.count)))
  }

  mutating func add(name bytes: TextBytes) { names.pushWithLength(bytes) }

  mutating func endArray(count: Int) throws { push(.vector(try popVector(count: count))) }

  mutating func endObject(count: Int) throws {
    let (keys, members) = (try popKeys(count: count), try popVector(count: count))
    guard let index = keys.index else {
      // A name that occurs twice keeps its last value, as in a dictionary.
      return push(.dictionary(try DictionaryObject(keys: keys.vector, values: members)))
    }
    push(.dictionary(DictionaryObject(sharing: keys.vector, index: index, values: members)))
  }

  private mutating func popKeys(count: Int) throws -> JSONKeys {
    var start = names.count
    for _ in 0..<count { start = names.string(endingAt: start).start }
    let list = names.bytes(start..<names.count)
    defer { names.count = start }
    let slot = Int(truncatingIfNeeded: KeyHash.hash(list)) & (recentKeys.count - 1)
    if let known = recentKeys[slot], known.has(list) { return known }
    var ranges = [Range<Int>](repeating: 0..<0, count: count)
    var end = names.count
    for member in ranges.indices.reversed() {
      let name = names.string(endingAt: end)
      (ranges[member], end) = (name.start..<name.start + name.length, name.start)
    }
    let vector = try stringVector(capacity: count)
    for range in ranges { try vector.appendBytes(names.bytes(range)) }
    guard list.count <= Self.sharedBytesMax else { return try JSONKeys(vector, list: []) }
    let keys = try JSONKeys(vector, list: Array(list))
    recentKeys[slot] = keys
    return keys
  }

  private mutating func stringVector(capacity: Int) throws -> StringVector {
    // Each further vector would leave this arena for one of its own.
    if arena.byteCount > StringArena.spareBytes { arena = StringArena() }
    return StringVector(.string, references: try FixedVector(.long, count: 0, capacity: capacity), arena: arena)
  }

  /// Takes the last `count` values.
  private mutating func popVector(count: Int) throws -> Vector {
    let (first, nullTag) = (values.count - count, Cell.void.tag)
    var (tag, isFlat, stringBytes) = (nullTag, true, 0)
    for index in first..<values.count where values[index].tag != nullTag {
      let value = values[index]
      isFlat = isFlat && !value.isHeap && (tag == nullTag || tag == value.tag)
      tag = value.tag
      if tag == Self.stringTag { stringBytes += Int(value.bits) }
    }
    guard isFlat, tag != nullTag else { return try popTuple(count: count, stringBytes: stringBytes) }
    defer {
      values.removeLast(count)
      strings.count -= stringBytes
    }
    if tag == Self.stringTag { return try stringVector(from: first, offset: strings.count - stringBytes) }
    let type = Cell(tag: tag, bits: 0).elementType
    let result = try FixedVector(type, count: type == .double ? count : 0, capacity: count)
    for row in 0..<count {
      try Interruption.check(atRow: row &+ 1)
      let value = values[first + row]
      if type == .double {
        result.pointer(Double.self)[row] = value.tag == nullTag ? .null : Double(bitPattern: value.bits)
      } else {
        try result.append(Cell(owning: value))
      }
    }
    return result
  }

  /// The values from `first` on, which are nulls and the strings from `offset` on.
  private mutating func stringVector(from first: Int, offset: Int) throws -> StringVector {
    let result = try stringVector(capacity: values.count - first)
    var start = offset
    for value in values[first...] {
      let length = value.tag == Self.stringTag ? Int(value.bits) : 0
      try result.appendBytes(strings.bytes(start..<start + length))
      start += length
    }
    return result
  }

  /// - Parameter stringBytes: the total length of the strings among the values.
  private mutating func popTuple(count: Int, stringBytes: Int) throws -> AnyVector {
    let (tuple, first) = (AnyVector(capacity: count), values.count - count)
    var start = strings.count - stringBytes
    for index in first..<values.count {
      try Interruption.check(atRow: index &+ 1)
      let value = values[index]
      values[index] = Cell.void.raw
      if value.tag == Self.stringTag {
        tuple.push(.string(String(decoding: strings.bytes(start..<start + Int(value.bits)), as: UTF8.self)))
        start += Int(value.bits)
      } else {
        tuple.push(Cell(owning: value))
      }
    }
    values.removeLast(count)
    strings.count -= stringBytes
    return tuple
  }
}

/// Finds dates and times among strings. `TemporalKind` parses a timestamp several times to tell its type, and the
/// timestamps of one document mostly have one format.
private struct JSONTimes {
  /// The last timestamp for which `isRecent` held, and its type.
  private var model: [UInt8] = []
  private var type = ElementType.timestamp

  mutating func value(of bytes: TextBytes) -> Cell? {
    // Dates and times begin with a digit or a sign, and no letter comes before these in ASCII.
    guard let first = bytes.first, first <= UInt8(ascii: "9") else { return nil }
    let isRecent = Self.isRecent(bytes)
    if isRecent, hasModelFormat(bytes), let time = TemporalParser.parse(bytes, as: type) { return .integer(time, type) }
    guard let cell = TemporalKind.value(of: String(decoding: bytes, as: UTF8.self)) else { return nil }
    if isRecent, bytes.contains(UInt8(ascii: ":")) { (model, type) = (Array(bytes), cell.elementType) }
    return cell
  }

  /// Whether the text begins with a year from 2000 to 2036. Every type holds those, so the format decides the type.
  private static func isRecent(_ bytes: TextBytes) -> Bool {
    guard bytes.count > 10, bytes[0] == 50, bytes[1] == 48, bytes[3] &- 48 <= 9, bytes[4] &- 48 > 9 else {
      return false
    }
    let tens: Int = Int(bytes[2]) - 48
    let ones: Int = Int(bytes[3]) - 48
    let year: Int = tens * 10 + ones
    return year >= 0 && year <= 36
  }

  /// Whether the text differs from `model` in digits only.
  private func hasModelFormat(_ bytes: TextBytes) -> Bool {
    bytes.count == model.count && zip(bytes, model).allSatisfy { $0 == $1 || $0 &- 48 <= 9 && $1 &- 48 <= 9 }
  }
}

/// The keys of the dictionaries that have one list of names.
private final class JSONKeys {
  let vector: StringVector
  /// Nil when a name occurs twice.
  let index: KeyIndex?
  /// The names as `JSONCells` collects them.
  private let list: [UInt8]

  init(_ vector: StringVector, list: [UInt8]) throws {
    var index = KeyIndex()
    var areDistinct = true
    for row in 0..<vector.count where areDistinct {
      try Interruption.check(atRow: row &+ 1)
      areDistinct = index.insert(row, vector) == nil
    }
    (self.vector, self.list, self.index) = (vector, list, areDistinct ? index : nil)
  }

  func has(_ names: TextBytes) -> Bool {
    guard names.count == list.count, let start = names.baseAddress else { return false }
    return memcmp(start, list, names.count) == 0
  }
}

/// Bytes that are added and removed at the end.
private struct JSONByteStack: ~Copyable {
  private var base = UnsafeMutablePointer<UInt8>.allocate(capacity: 256)
  private var capacity = 256
  var count = 0

  deinit { base.deallocate() }

  /// Valid until the next push.
  func bytes(_ range: Range<Int>) -> TextBytes { TextBytes(start: base + range.lowerBound, count: range.count) }

  mutating func push(_ bytes: TextBytes) {
    guard let source = bytes.baseAddress else { return }
    if count + bytes.count > capacity {
      capacity = max(2 * capacity, count + bytes.count)
      let larger = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity)
      larger.update(from: base, count: count)
      base.deallocate()
      base = larger
    }
    (base + count).update(from: source, count: bytes.count)
    count += bytes.count
  }

  mutating func pushWithLength(_ bytes: TextBytes) {
    push(bytes)
    withUnsafeBytes(of: bytes.count) { push($0.assumingMemoryBound(to: UInt8.self)) }
  }

  /// The bytes that `pushWithLength` added when it left `end` bytes on the stack.
  func string(endingAt end: Int) -> (start: Int, length: Int) {
    let offset = end - MemoryLayout<Int>.size
    let length = UnsafeRawPointer(base + offset).loadUnaligned(as: Int.self)
    return (offset - length, length)
  }
}
