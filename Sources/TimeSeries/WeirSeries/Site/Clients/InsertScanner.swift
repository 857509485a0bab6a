import WeirAnalytics
import WeirHost
import WeirSyntax
import WeirTables

/// Reads an `insert` that has only literals and `now` straight from its bytes, without tokens or a syntax tree.
///
/// It takes a subset of the parser's grammar, with the same meaning, and reports no errors. For any other text, such as
/// one with a comment, an escape in a string or a keyword as a name, it gives nil, and the parser reads the statement.
struct InsertScanner {
  /// The text, with a zero byte after it.
  private let bytes: UnsafeBufferPointer<UInt8>
  private var position = 0
  private var found = InsertValues()
  /// `NumberScan.powersOfTen`.
  private let powers: UnsafePointer<Double>

  private static let reservedValuesMax: Int = 1 << 20
  private static let keywords = Set(Keyword.allCases.map(\.rawValue))
  private static let reservedWords = Set(Keyword.reserved.map(\.rawValue))

  static func values(of text: String) -> InsertValues? {
    guard let first = text.utf8.first(where: { !isBlank($0) }), first | 0x20 == UInt8(ascii: "i") else { return nil }
    guard Shortcut.typedInserts.isOn, text.utf8.count < UInt32.max else { return nil }
    var bytes: [UInt8] = []
    bytes.reserveCapacity(text.utf8.count + 1)
    text.withBytes { bytes.append(contentsOf: $0) }
    bytes.append(0)
    guard var found = scanning(bytes, { $0.scanStatement() ? $0.found : nil }) else { return nil }
    found.bytes = bytes
    found.expression = { [literals = found.literals, bytes] index in
      scanning(bytes) { scanner in
        scanner.position = Int(literals[index].offset) - (literals[index].kind == .text ? 1 : 0)
        return scanner.scanExpression()
      }
    }
    return found
  }

  private static func scanning<Result>(_ bytes: [UInt8], _ body: (inout InsertScanner) -> Result?) -> Result? {
    bytes.withUnsafeBufferPointer { bytes in
      NumberScan.powersOfTen.withUnsafeBufferPointer { powers in
        guard let powers = powers.baseAddress else { return nil }
        var scanner = InsertScanner(bytes: bytes, powers: powers)
        return body(&scanner)
      }
    }
  }

  private init(bytes: UnsafeBufferPointer<UInt8>, powers: UnsafePointer<Double>) {
    self.bytes = bytes
    self.powers = powers
  }

  // MARK: Clauses

  private mutating func scanStatement() -> Bool {
    guard take(word: "insert"), take(word: "into") else { return false }
    // Values rarely take fewer bytes, and growing a list would copy it.
    found.literals.reserveCapacity(min(bytes.count / 6, Self.reservedValuesMax))
    repeat {
      guard !StopFlag.isRaised, scanTarget() else { return false }
      skipBlanks()
    } while take(",") || bytes[position] != 0 && bytes[position] != UInt8(ascii: ";")
    while take(";") {}
    return position == bytes.count - 1
  }

  private mutating func scanTarget() -> Bool {
    guard let name = scanTableName(), var columns = scanNames() else { return false }
    var subtable: SubtableClause?
    if take(word: "using") {
      guard let clause = scanSubtable(), let later = scanNames() else { return false }
      subtable = clause
      if !later.isEmpty { columns = later }
    }
    guard take(word: "values"), take("(") else { return false }
    let first = found.rowCount
    repeat {
      repeat {
        guard let literal = scanValue() else { return false }
        found.literals.append(literal)
      } while take(",")
      guard take(")") else { return false }
      found.rowStarts.append(found.literals.count)
    } while takeRowStart()
    found.targets.append(
      InsertValues.Target(name: name, span: .none, subtable: subtable, columns: columns, rows: first..<found.rowCount))
    return true
  }

  /// Takes the `(` of a further row, and a comma before it.
  private mutating func takeRowStart() -> Bool {
    let start = position
    _ = take(",")
    if take("(") { return true }
    position = start
    return false
  }

  private mutating func scanSubtable() -> SubtableClause? {
    guard let family = scanTableName(), let names = scanNames(), take(word: "tags"), take("(") else { return nil }
    var tags: [Expression] = []
    repeat {
      guard let tag = scanExpression() else { return nil }
      tags.append(tag)
    } while take(",")
    return take(")") ? SubtableClause(superTable: family, tagNames: names, tagValues: tags) : nil
  }

  // MARK: Names

  private mutating func scanTableName() -> QualifiedName? {
    skipBlanks()
    guard let first = scanName(besides: Self.keywords) else { return nil }
    guard bytes[position] == UInt8(ascii: ".") else { return QualifiedName(parts: [first]) }
    position += 1
    return scanName(besides: Self.keywords).map { QualifiedName(parts: [first, $0]) }
  }

  /// Reads `(a, b)`.
  /// - Returns: no names where no list begins.
  private mutating func scanNames() -> [Identifier]? {
    guard take("(") else { return [] }
    var names: [Identifier] = []
    repeat {
      skipBlanks()
      guard let name = scanName(besides: Self.reservedWords) else { return nil }
      names.append(name)
    } while take(",")
    return take(")") ? names : nil
  }

  /// - Parameter words: in small letters. Only backquotes make them names.
  private mutating func scanName(besides words: Set<String>) -> Identifier? {
    let isQuoted = bytes[position] == UInt8(ascii: "`")
    if isQuoted { position += 1 }
    let start = position
    guard Self.isWordPart(bytes[start]), isQuoted || !Self.isDigit(bytes[start]) else { return nil }
    var (hasDigit, hasCapital) = (false, false)
    while Self.isWordPart(bytes[position]) || isQuoted && bytes[position] == UInt8(ascii: "-") {
      if Self.isDigit(bytes[position]) { hasDigit = true }
      if bytes[position] &- UInt8(ascii: "A") < 26 { hasCapital = true }
      position += 1
    }
    let text = Self.text(bytes[start..<position])
    guard isQuoted else {
      let isKeyword = !hasDigit && words.contains(hasCapital ? text.lowercased() : text)
      // A name in small letters means the same in backquotes, and then need not be converted again.
      return isKeyword ? nil : Identifier(text, span: .none, isQuoted: !hasCapital)
    }
    guard bytes[position] == UInt8(ascii: "`") else { return nil }
    position += 1
    let next = bytes[position]
    return Self.isWordPart(next) || next == UInt8(ascii: "`") ? nil : Identifier(text, span: .none, isQuoted: true)
  }

  // MARK: Values

  /// The caller checks that a comma or a parenthesis follows.
  private mutating func scanValue() -> InsertValues.Literal? {
    skipBlanks()
    let first: UInt8 = bytes[position]
    if Self.isDigit(first) || first == UInt8(ascii: "-") { return scanNumber() }
    if first == UInt8(ascii: "'") || first == UInt8(ascii: "\"") { return scanString(quote: first) }
    let offset: UInt32 = UInt32(truncatingIfNeeded: position)
    if take(word: "null") { return InsertValues.Literal(offset: offset, kind: .null) }
    if take(word: "true") { return InsertValues.Literal(bits: 1, offset: offset, kind: .integer) }
    if take(word: "false") { return InsertValues.Literal(bits: 0, offset: offset, kind: .integer) }
    guard take(word: "now") else { return nil }
    if bytes[position] == UInt8(ascii: "("), bytes[position + 1] == UInt8(ascii: ")") { position += 2 }
    return InsertValues.Literal(offset: offset, kind: .now)
  }

  /// Reads a value as the expression that the parser makes of it; nil for `now()`.
  private mutating func scanExpression() -> Expression? {
    skipBlanks()
    let start: Int = position
    guard let literal = scanValue() else { return nil }
    return Self.expression(of: literal.value(in: bytes), written: bytes[start..<position])
  }

  private mutating func scanString(quote: UInt8) -> InsertValues.Literal? {
    let start = position + 1
    var end: Int = start
    while bytes[end] != quote {
      if bytes[end] == 0 || bytes[end] == UInt8(ascii: "\\") { return nil }
      end &+= 1
    }
    position = end + 1
    return InsertValues.Literal(bits: Int64(end - start), offset: UInt32(truncatingIfNeeded: start), kind: .text)
  }

  private mutating func scanNumber() -> InsertValues.Literal? {
    let start = position
    let offset: UInt32 = UInt32(truncatingIfNeeded: start)
    let isNegative = bytes[position] == UInt8(ascii: "-")
    if isNegative { position += 1 }
    let first = position
    var whole: UInt64 = 0
    var end: Int = first
    while Self.isDigit(bytes[end]) {
      whole = whole &* 10 &+ UInt64(bytes[end] &- 48)
      end &+= 1
    }
    guard end > first else { return nil }
    position = end
    if bytes[position] == UInt8(ascii: "."), !skipDigits(after: 1) { return nil }
    let hasExponent = bytes[position] | 0x20 == UInt8(ascii: "e")
    if hasExponent, !skipDigits(after: "+-".utf8.contains(bytes[position + 1]) ? 2 : 1) { return nil }
    guard position > end else {
      // Up to 19 digits cannot have wrapped around.
      guard end - first <= 19, let number = Int64(exactly: whole) else { return nil }
      return InsertValues.Literal(bits: isNegative ? -number : number, offset: offset, kind: .integer)
    }
    let number = UnsafeBufferPointer(rebasing: bytes[start..<position])
    let quick = hasExponent ? nil : number.baseAddress.flatMap { NumberScan.double($0, powers) }
    return (quick?.value ?? NumberScan.slowDouble(number)).map { .real($0, at: offset) }
  }

  /// Skips some bytes and the digits after them.
  /// - Returns: false where there is no digit.
  private mutating func skipDigits(after count: Int) -> Bool {
    let first: Int = position + count
    var end: Int = first
    while Self.isDigit(bytes[end]) { end &+= 1 }
    position = end
    return end > first
  }

  private static func expression(of value: InsertValues.Value, written: Slice<TextBytes>) -> Expression? {
    guard case .literal(let scalar) = value else {
      return written.count == 3 ? Expression(.name(Name(String(decoding: written, as: UTF8.self)))) : nil
    }
    let isNegative = written.first == UInt8(ascii: "-")
    func number(_ value: NumberValue) -> Constant {
      let digits = String(decoding: written.dropFirst(isNegative ? 1 : 0), as: UTF8.self)
      return .number(NumberLiteral(text: digits, isNegative: isNegative, value: value))
    }
    let constant: Constant =
      switch scalar {
      case .text(let text): .string(StringLiteral(text, style: written.first == UInt8(ascii: "'") ? .single : .double))
      case .integer(let whole): isDigit(written[written.endIndex - 1]) ? number(.long(whole)) : .bool(whole == 1)
      case .real(let real): number(.double(real))
      case .null, .decimal: .null
      }
    return Expression(.constant(constant))
  }

  // MARK: Bytes

  private mutating func skipBlanks() { while Self.isBlank(bytes[position]) { position += 1 } }

  /// Skips blanks, and takes a sign if it follows.
  private mutating func take(_ sign: Unicode.Scalar) -> Bool {
    skipBlanks()
    guard bytes[position] == UInt8(ascii: sign) else { return false }
    position += 1
    return true
  }

  /// Skips blanks, and takes a word in any case if it follows.
  private mutating func take(word: StaticString) -> Bool {
    skipBlanks()
    let count = word.utf8CodeUnitCount
    for index in 0..<count where bytes[position + index] | 0x20 != word.utf8Start[index] { return false }
    guard !Self.isWordPart(bytes[position + count]) else { return false }
    position += count
    return true
  }

  private static func text(_ bytes: Slice<UnsafeBufferPointer<UInt8>>) -> String {
    String(decoding: UnsafeBufferPointer(rebasing: bytes), as: UTF8.self)
  }

  private static func isBlank(_ byte: UInt8) -> Bool { byte == 32 || byte == 10 || byte == 13 || byte == 9 }
  private static func isDigit(_ byte: UInt8) -> Bool { byte &- 48 <= 9 }

  private static func isWordPart(_ byte: UInt8) -> Bool {
    isDigit(byte) || (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte == UInt8(ascii: "_")
  }
}
