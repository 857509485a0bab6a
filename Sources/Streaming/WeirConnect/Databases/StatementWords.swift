/// The words and signs of SQL for another database, without its comments. Quotes and comments are those of MySQL or
/// else of PostgreSQL.
///
///     StatementWords("select 1; -- one", .postgresql).plainQuery  // "select 1"
struct StatementWords {
  /// The tokens of each statement, in lower case. A string or a quoted name is only its first byte.
  private(set) var statements: [[String]] = []
  /// The text before the semicolon that ends the last statement.
  private(set) var text: String

  init(_ sql: String, _ dialect: ForeignDialect) {
    let isMySQL: Bool = dialect == .mysql
    let bytes: [UInt8] = Array(sql.utf8)
    var tokens: [String] = []
    var start: Int = 0
    var end: Int = bytes.count
    while start < bytes.count {
      let rest: ArraySlice<UInt8> = bytes[start...]
      let word: Int = bytes[start] == UInt8(ascii: "$") ? 0 : rest.prefix(while: Self.isWordByte).count
      let comment: Int? = isMySQL ? Self.mysqlCommentEnd(rest) : Self.commentEnd(rest)
      if bytes[start] == UInt8(ascii: ";") {
        if !tokens.isEmpty || statements.isEmpty {
          statements.append(tokens)
          end = start
        }
        tokens = []
      } else if comment == nil, bytes[start] > 0x20 {
        let hasEscapes: Bool =
          isMySQL ? rest.first != UInt8(ascii: "`") : tokens.last == "e" && bytes[start - 1] | 0x20 == UInt8(ascii: "e")
        tokens.append(String(decoding: rest.prefix(max(word, 1)), as: UTF8.self).lowercased())
        start = Self.quoteEnd(rest, marks: isMySQL ? "'\"`" : "'\"$", hasEscapes: hasEscapes) ?? start + max(word, 1)
        continue
      }
      start = comment ?? start + 1
    }
    if !tokens.isEmpty { statements.append(tokens) }
    text = tokens.isEmpty ? String(decoding: bytes[..<end], as: UTF8.self) : sql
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

  /// MySQL runs the content of `/*!40000 … */`, so only its opening mark counts as a comment.
  private static func mysqlCommentEnd(_ rest: ArraySlice<UInt8>) -> Int? {
    if rest.first == UInt8(ascii: "#") || rest.starts(with: "--".utf8) && rest.dropFirst(2).first ?? 0 <= 0x20 {
      return rest.firstIndex(of: 10) ?? rest.endIndex
    }
    guard rest.starts(with: "/*".utf8) else { return nil }
    let content: ArraySlice<UInt8> = rest.dropFirst(rest.starts(with: "/*M!".utf8) ? 3 : 2)
    if content.first == UInt8(ascii: "!") { return content.dropFirst().drop { $0 &- 48 <= 9 }.startIndex }
    return content.indices.first { content[$0...].starts(with: "*/".utf8) }.map { $0 + 2 } ?? rest.endIndex
  }

  private static func quoteEnd(_ rest: ArraySlice<UInt8>, marks: String, hasEscapes: Bool) -> Int? {
    guard marks.utf8.contains(rest[rest.startIndex]) else { return nil }
    var mark: ArraySlice<UInt8> = rest.prefix(1)
    if mark.first == UInt8(ascii: "$") {
      mark = rest.prefix(rest.dropFirst().prefix { Self.isWordByte($0) && $0 != UInt8(ascii: "$") }.count + 2)
      guard mark.last == mark.first else { return nil }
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
    return changes && tokens.contains("with") ? nil : text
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

  /// Whether a statement asks MySQL for the count of the one before.
  var readsRowCount: Bool { statements.contains { $0.contains("row_count") } }

  /// Whether a statement sets MySQL's `autocommit`.
  var setsAutocommit: Bool { statements.contains { $0.first == "set" && $0.contains("autocommit") } }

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
