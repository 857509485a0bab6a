// MariaDB's driver 3.1 tells by the first word whether a statement has rows. It never reads the rows of another
// statement, such as `optimize table`, and crashes in the next query.
extension StatementWords {
  /// The first words of statements whose rows the driver reads.
  private static let readWords: Set<String> = [
    "select", "with", "show", "call", "analyze", "explain", "check", "checksum", "desc", "describe",
  ]
  /// The first words of frequent statements that leave no rows. They need no probe.
  private static let quietWords: Set<String> = [
    "insert", "replace", "update", "delete", "load", "create", "drop", "set", "begin", "start", "commit", "rollback",
  ]

  private var firstWords: [String] { Array(statements.first?.drop { $0 == "(" || $0 == "{" } ?? []) }

  /// Whether the first statement is known to have rows that the driver would not read.
  var hasUnreadRows: Bool {
    let words: [String] = firstWords
    guard words.starts(with: ["set", "statement"]) else { return Self.hasUnreadRows(words) }
    let inner: [String] = Array(words.drop { $0 != "for" }.dropFirst().drop { $0 == "(" })
    return Self.readWords.contains(inner.first ?? "") || inner.contains("returning") || Self.hasUnreadRows(inner)
  }

  private static func hasUnreadRows(_ words: [String]) -> Bool {
    let upkeep: [String] = ["analyze", "check", "optimize", "repair"]
    switch words.first {
    case "optimize", "repair", "values", "cache": return true
    case "load": return words.starts(with: ["load", "index"])
    case "xa": return words.contains("recover")
    case "handler": return words.contains("read")
    case "alter": return zip(words, words.dropFirst()).contains { upkeep.contains($0) && $1 == "partition" }
    default: return false
    }
  }

  /// Whether the first statement is known to leave no rows unread.
  var leavesNoRows: Bool {
    let words: [String] = firstWords
    guard let first = words.first, first == "call" || Self.quietWords.contains(first) else { return false }
    // Under `NO_BACKSLASH_ESCAPES`, a string may end before this word.
    if text.utf8.contains(UInt8(ascii: "\\")), text.lowercased().utf8.firstRange(of: "returning".utf8) != nil {
      return false
    }
    return !words.starts(with: ["set", "statement"]) && !words.contains("returning") && !hasUnreadRows
  }
}
