import WeirTables

/// Parsed JSON as one flat array of tokens, which refer to the bytes of the source. Parsing allocates nothing for a
/// value, unless it is a string with escapes. A value is identified by the index of its token.
///
///     let tape = JSONTape(messages)
///     let root = try tape.replace(withDocumentAt: row)
///     let price = tape.member(Array("px".utf8), of: root)
///
/// - Source: Langdale and Lemire, "Parsing gigabytes of JSON per second" (2019).
package final class JSONTape: JSONBuilder {
  enum Kind: UInt8 { case null, bool, number, string, array, object }

  /// The tokens of the elements or members follow that of their container.
  struct Token {
    /// The name of a member.
    var name: TextBytes
    /// The digits of a number, the bytes of a string, or the word of a truth value.
    var bytes: TextBytes
    /// The index after the last token of this value.
    var end: Int
    var kind: Kind
  }

  private let source: StringVector
  private(set) var tokens: [Token] = []
  private var openContainers: [Int] = []
  private var text = TextBytes(start: nil, count: 0)
  private var name = TextBytes(start: nil, count: 0)
  private var unescapedStrings: [UnsafeMutablePointer<UInt8>] = []

  /// The result of `distinctNames`.
  private var names: [String]?
  /// By name in small letters, the members of wide objects with the index of their object. Nil until it is needed.
  var membersByName: [String: [(row: Int, token: Int)]]?

  package init(_ source: StringVector) { self.source = source }

  deinit { for bytes in unescapedStrings { bytes.deallocate() } }

  /// Parses the one document in a row of the source, in place of all earlier tokens. Returns its token.
  /// - Throws: `.value` for invalid JSON.
  func replace(withDocumentAt row: Int) throws -> Int {
    tokens.removeAll(keepingCapacity: true)
    openContainers.removeAll(keepingCapacity: true)
    name = TextBytes(start: nil, count: 0)
    while let bytes = unescapedStrings.popLast() { bytes.deallocate() }
    text = source.bytes(at: row)
    var builder: JSONTape = self
    try JSONParser.read(text, into: &builder)
    return 0
  }

  /// Parses the documents in some rows of the source. Each is an object or an array of objects.
  /// - Returns: the tokens of the objects; nil if there is another value.
  /// - Throws: `.value` for invalid JSON.
  package func parseObjects(_ rows: Range<Int>) throws -> [Int]? {
    var objects: [Int] = []
    objects.reserveCapacity(rows.count)
    tokens.reserveCapacity(8 * rows.count)
    var builder: JSONTape = self
    for row in rows {
      var next: Int = tokens.count
      text = source.bytes(at: row)
      try JSONParser.readDocuments(text, path: nil, into: &builder)
      while next < tokens.count {
        let end: Int = tokens[next].end
        if tokens[next].kind == .array { next += 1 }
        while next < end {
          guard tokens[next].kind == .object else { return nil }
          objects.append(next)
          next = tokens[next].end
        }
      }
    }
    return objects
  }

  // MARK: Reading

  @inline(__always)
  func forEachChild(of container: Int, _ body: (Int) -> Void) {
    var child: Int = container &+ 1
    while child < tokens[container].end {
      body(child)
      child = tokens[child].end
    }
  }

  /// Returns a value as a tree; null for the index -1.
  @inline(never)
  package func value(at index: Int) -> JSONValue {
    guard index >= 0 else { return .null }
    switch tokens[index].kind {
    case .null: return .null
    case .bool: return .bool(isTrue(index))
    case .number: return .number(String(decoding: tokens[index].bytes, as: UTF8.self))
    case .string: return .string(String(decoding: tokens[index].bytes, as: UTF8.self))
    case .array: return .array(members(of: index).map(\.value))
    case .object: return .object(members(of: index))
    }
  }

  @inline(never)
  package func members(of object: Int) -> [JSONValue.Member] {
    var members: [JSONValue.Member] = []
    forEachChild(of: object) {
      members.append(JSONValue.Member(name: String(decoding: tokens[$0].name, as: UTF8.self), value: value(at: $0)))
    }
    return members
  }

  /// The names of the members of the objects that `parseObjects` has returned.
  package func distinctNames(of objects: [Int]) -> [String] {
    if let names { return names }
    var found: Set<String> = []
    for object in objects {
      forEachChild(of: object) { found.insert(String(decoding: tokens[$0].name, as: UTF8.self)) }
    }
    names = found.sorted()
    return names ?? []
  }

  func isTrue(_ index: Int) -> Bool { tokens[index].bytes[0] == UInt8(ascii: "t") }

  /// Returns the last member with a name; -1 if there is none.
  func member(_ name: [UInt8], of object: Int) -> Int {
    name.withUnsafeBufferPointer { member($0, isASCII: $0.isASCII, of: object, isExact: true) }
  }

  @inline(__always)
  func member(_ name: TextBytes, isASCII: Bool, of object: Int, isExact: Bool) -> Int {
    guard object >= 0, tokens[object].kind == .object else { return -1 }
    var found: Int = -1
    forEachChild(of: object) { if hasName($0, name, isASCII: isASCII, isExact: isExact) { found = $0 } }
    return found
  }

  @inline(__always)
  func hasName(_ member: Int, _ name: TextBytes, isASCII: Bool, isExact: Bool) -> Bool {
    let own: TextBytes = tokens[member].name
    return isASCII ? Self.equalASCII(own, name, isExact) : Self.equalUnicode(own, name, isExact)
  }

  @inline(__always)
  private static func equalASCII(_ left: TextBytes, _ right: TextBytes, _ isExact: Bool) -> Bool {
    guard left.count == right.count else { return false }
    for index in 0..<left.count where left[index] != right[index] {
      guard !isExact, left[index] ^ right[index] == 32, (left[index] | 32) &- 97 < 26 else { return false }
    }
    return true
  }

  @inline(never)
  private static func equalUnicode(_ left: TextBytes, _ right: TextBytes, _ isExact: Bool) -> Bool {
    if equalASCII(left, right, isExact) { return true }
    let first = String(decoding: left, as: UTF8.self)
    let second = String(decoding: right, as: UTF8.self)
    return isExact ? first == second : first.lowercased() == second.lowercased()
  }

  /// Returns the member or element at a position, counted from 1, or backwards from -1; -1 if there is none.
  func element(_ position: Int, of container: Int) -> Int {
    guard container >= 0 else { return -1 }
    var remaining: Int = position
    if position < 0 {
      remaining += 1
      forEachChild(of: container) { _ in remaining += 1 }
    }
    var found: Int = -1
    forEachChild(of: container) { child in
      remaining &-= 1
      if remaining == 0 { found = child }
    }
    return found
  }

  // MARK: Building

  @inline(__always)
  private func add(_ kind: Kind, _ bytes: TextBytes = TextBytes(start: nil, count: 0)) {
    tokens.append(Token(name: name, bytes: bytes, end: tokens.count &+ 1, kind: kind))
  }

  /// Copies bytes that are no part of the source, because the parser reuses their memory.
  @inline(__always)
  private func retained(_ bytes: TextBytes) -> TextBytes {
    let offset: UInt = UInt(bitPattern: bytes.baseAddress) &- UInt(bitPattern: text.baseAddress)
    if offset < UInt(bitPattern: text.count) { return bytes }
    let copy = UnsafeMutablePointer<UInt8>.allocate(capacity: bytes.count)
    bytes.copy(to: copy)
    unescapedStrings.append(copy)
    return TextBytes(start: copy, count: bytes.count)
  }

  func addNull() { add(.null) }
  func add(number digits: TextBytes) { add(.number, digits) }
  func add(string bytes: TextBytes) { add(.string, retained(bytes)) }
  func add(name bytes: TextBytes) { name = retained(bytes) }

  func add(_ flag: Bool) {
    let word: StaticString = flag ? "true" : "false"
    add(.bool, TextBytes(start: word.utf8Start, count: word.utf8CodeUnitCount))
  }

  func begin(isObject: Bool) {
    openContainers.append(tokens.count)
    add(isObject ? .object : .array)
  }

  func endArray(count: Int) { endObject(count: count) }

  func endObject(count: Int) {
    let end: Int = tokens.count
    tokens[openContainers.removeLast()].end = end
  }
}
