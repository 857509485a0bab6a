/// Splits a text that arrives in pieces at each `;` outside of brackets, strings and comments.
///
/// Incomplete statements are buffered. Backquoted words need no special treatment: they cannot contain a `;`.
package struct StatementSplitter: Sendable {
  private enum State: Sendable {
    case plain
    case string(quote: UInt8)
    case escape(quote: UInt8)
    case lineComment
    case blockComment
  }

  /// A statement with its `;`, and the number of its first line, from 1.
  package struct Piece: Sendable, Hashable {
    package var bytes: [UInt8]
    package var firstLine: Int
  }

  private var pending: [UInt8] = []
  private var state = State.plain
  private var depth = 0
  private var line = 1
  private var firstLine = 1
  /// Where the text behind the last sign of a comment begins: `/*/` is still open.
  private var signsFrom = 0
  /// The pending bytes before this offset were searched for the words of SQL statements.
  private var searchedCount = 0
  private var hasQuery = false
  private var hasDefinition = false
  /// Whether a statement began with `use`, which may have named a time-series database.
  private var hasUse = false

  package init() {}

  /// Adds a piece of text, and gives the statements that it completes.
  package mutating func take(_ bytes: some Sequence<UInt8>) -> [Piece] {
    var pieces: [Piece] = []
    for byte in bytes {
      pending.append(byte)
      if byte == UInt8(ascii: "\n") { line += 1 }
      if step(byte) { pieces.append(cut()) }
    }
    return pieces
  }

  /// The rest at the end of the text; nil when it is blank.
  package mutating func finish() -> Piece? {
    let rest = cut()
    return rest.bytes.contains { !isBlank($0) && $0 != UInt8(ascii: "\n") } ? rest : nil
  }

  private mutating func cut() -> Piece {
    hasUse = hasUse || pending.drop { $0 <= 0x20 }.prefix(4).lazy.map(lowered).elementsEqual("use ".utf8)
    defer {
      (searchedCount, hasQuery, hasDefinition) = (0, false, false)
      pending = []
      firstLine = line
      state = .plain
      depth = 0
      signsFrom = 0
    }
    return Piece(bytes: pending, firstLine: firstLine)
  }

  /// Whether `byte` ends a statement.
  private mutating func step(_ byte: UInt8) -> Bool {
    switch state {
    case .plain: return stepPlain(byte)
    case .string(let quote):
      if byte == quote { state = .plain } else if byte == UInt8(ascii: "\\") { state = .escape(quote: quote) }
    case .escape(let quote): state = .string(quote: quote)
    case .lineComment: if byte == UInt8(ascii: "\n") { state = .plain }
    case .blockComment: if byte == UInt8(ascii: "/"), previous == UInt8(ascii: "*") { enter(.plain) }
    }
    return false
  }

  /// The byte before the one just appended; 0 when that belongs to a sign already.
  private var previous: UInt8 { pending.count > signsFrom + 1 ? pending[pending.count - 2] : 0 }

  private mutating func enter(_ next: State) {
    state = next
    signsFrom = pending.count
  }

  private mutating func stepPlain(_ byte: UInt8) -> Bool {
    if previous == UInt8(ascii: "-"), followsDashComment(byte) {
      if byte != UInt8(ascii: "\n") { state = .lineComment }
      return false
    }
    switch byte {
    case UInt8(ascii: ";"): return depth == 0
    case UInt8(ascii: "\""), UInt8(ascii: "'"): state = .string(quote: byte)
    case UInt8(ascii: "("), UInt8(ascii: "["), UInt8(ascii: "{"): depth += 1
    case UInt8(ascii: ")"), UInt8(ascii: "]"), UInt8(ascii: "}"): depth = max(0, depth - 1)
    case UInt8(ascii: "/") where previous == UInt8(ascii: "/"): state = .lineComment
    case UInt8(ascii: "*") where previous == UInt8(ascii: "/"): enter(.blockComment)
    case UInt8(ascii: "!") where line == 1 && pending == Array("#!".utf8): state = .lineComment
    default: break
    }
    return false
  }

  /// Whether `byte` follows a `--` that opens a comment. The rules are those of the lexer, without its knowledge of the
  /// session.
  private mutating func followsDashComment(_ byte: UInt8) -> Bool {
    guard pending.count >= signsFrom + 3, pending[pending.count - 3] == UInt8(ascii: "-") else { return false }
    let before = pending.dropLast(3)
    for word in before[min(searchedCount, before.count)...].split(whereSeparator: { !isNamePart($0) }) {
      let word = String(decoding: word, as: UTF8.self).lowercased()
      hasQuery = hasQuery || ["select", "exec", "insert", "delete", "alter", "drop"].contains(word)
      hasDefinition = hasDefinition || word == "create"
    }
    searchedCount = before.count
    if hasDefinition || (hasQuery && hasUse) { return true }
    guard let last = before.last(where: { !isBlank($0) }), last != UInt8(ascii: "\n") else { return !isDigit(byte) }
    return isBlank(byte) && (",(".utf8.contains(last) || hasQuery && before.last.map(isBlank) == true)
  }
}
