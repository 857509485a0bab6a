/// The words and signs of SQL for another database, without its comments. Quoting follows PostgreSQL.
///
///     StatementWords("select 1; -- one").plainQuery  // "select 1"
struct StatementWords {
  /// The tokens of each statement, in lower case. A string or a quoted name is only its first byte.
  private(set) var statements: [[String]] = []
  /// The text before the semicolon that ends the first statement.
  private var first: String

  init(_ sql: String) {
    let bytes: [UInt8] = Array(sql.utf8)
    var tokens: [String] = []
    var start: Int = 0
    first = sql
    while start < bytes.count {
      let rest: ArraySlice<UInt8> = bytes[start...]
      let word: Int = bytes[start] == UInt8(ascii: "$") ? 0 : rest.prefix(while: Self.isWordByte).count
      let comment: Int? = Self.commentEnd(rest)
      if bytes[start] == UInt8(ascii: ";") {
        if statements.isEmpty { first = String(decoding: bytes[..<start], as: UTF8.self) }
        if !tokens.isEmpty || statements.isEmpty { statements.append(tokens) }
        tokens = []
      } else if comment == nil, bytes[start] > 0x20 {
        let hasEscapes: Bool = tokens.last == "e" && bytes[start - 1] | 0x20 == UInt8(ascii: "e")
        tokens.append(String(decoding: rest.prefix(max(word, 1)), as: UTF8.self).lowercased())
        start = Self.quoteEnd(rest, hasEscapes: hasEscapes) ?? start + max(word, 1)
        continue
      }
      start = comment ?? start + 1
    }
    if !tokens.isEmpty { statements.append(tokens) }
  }

  private static func isWordByte(_ byte: UInt8) -> Bool {
    HTTPCatalog.isAlphanumeric(byte) || byte >= 0x80 || "_$".utf8.contains(byte)
  }

  private static func commentEnd(_ rest: ArraySlice<UInt8>) -> Int? {
    if rest.starts(with: "--".utf8) { return rest.firstIndex { $0 == 10 || $0 == 13 } ?? rest.endIndex }
    guard rest.starts(with: "/*".utf8) else { return nil }
    var depth: Int = 0
    var index: Int = rest.startIndex
    repeat {
      let step: Int = rest[index...].starts(with: "/*".utf8) ? 1 : rest[index...].starts(with: "*/".utf8) ? -1 : 0
      depth += step
      index += step == 0 ? 1 : 2
    } while depth > 0 && index < rest.endIndex
    return index
  }

  private static func quoteEnd(_ rest: ArraySlice<UInt8>, hasEscapes: Bool) -> Int? {
    var mark: ArraySlice<UInt8> = rest.prefix(1)
    if mark.first == UInt8(ascii: "$") {
      mark = rest.prefix(rest.dropFirst().prefix { Self.isWordByte($0) && $0 != UInt8(ascii: "$") }.count + 2)
      guard mark.last == mark.first else { return nil }
    } else if !"'\"".utf8.contains(rest[rest.startIndex]) {
      return nil
    }
    var index: Int = mark.endIndex
    while index < rest.endIndex {
      let isMark: Bool = rest[index...].starts(with: mark)
      if isMark, !hasEscapes || !rest[(index + 1)...].starts(with: mark) { return index + mark.count }
      index += isMark || hasEscapes && rest[index] == UInt8(ascii: "\\") ? 2 : 1
    }
    return rest.endIndex
  }

  /// The text without its semicolon, if it is one query that changes no rows, so that a cursor can read it.
  var plainQuery: String? {
    guard statements.count == 1, let tokens = statements.first, !tokens.contains("into"),
      ["select", "with", "values", "table"].contains(tokens.first { $0 != "(" })
    else { return nil }
    let changes: Bool = zip(tokens, tokens.dropFirst()).contains {
      ["(", ")"].contains($0) && ["update", "delete"].contains($1)
    }
    return changes && tokens.contains("with") ? nil : first
  }

  /// Whether a statement is PostgreSQL's `copy` from or to the client, for which the driver would wait without end.
  var copiesWithClient: Bool {
    statements.contains { tokens in
      guard tokens.first == "copy" else { return false }
      return zip(tokens, tokens.dropFirst()).contains {
        ["from", "to"].contains($0) && ["stdin", "stdout"].contains($1)
      }
    }
  }

  /// Whether a statement sets MySQL's `time_zone`.
  var setsZone: Bool { statements.contains { $0.first == "set" && $0.contains("time_zone") } }

  /// Whether a statement ends the open transaction. MySQL also commits it before a definition or a new transaction.
  func endsTransaction(in dialect: ForeignDialect) -> Bool {
    let implicit: [String] = ["begin", "start", "create", "alter", "drop", "truncate", "rename", "lock"]
    return statements.contains { tokens in
      guard let word = tokens.first else { return false }
      return ["commit", "end", "abort"].contains(word) || word == "rollback" && !tokens.contains("to")
        || dialect == .mysql && implicit.contains(word) && !tokens.contains("temporary")
    }
  }
}
