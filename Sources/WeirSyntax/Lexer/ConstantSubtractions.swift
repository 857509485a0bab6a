/// Decides in which statements `2 -1` subtracts: in those whose tables are all known to be time-series tables.
///
/// `SQLTracker` takes an unknown name for a time-series table. That is too weak here, where the wrong dialect would
/// give other values instead of an error.
struct ConstantSubtractions {
  private var statements: [(minuses: [Int], sources: StatementSources, database: String?)] = []
  /// The time-series tables that the text has created, in small letters.
  private var created: Set<String> = []
  /// The database of the text's last `use`.
  var database: String?

  mutating func noteCreated(_ name: String) { created.insert(name.lowercased()) }

  /// Notes a statement that seems to be on time-series tables, with the indices of its minus tokens.
  mutating func add(_ minuses: [Int], _ sources: StatementSources) {
    if !sources.hasOther { statements.append((minuses, sources, database)) }
  }

  /// The indices of the minus tokens that subtract. Call it last: the text may bind a name after its use.
  func minuses(
    _ tokens: [Token], _ bytes: UnsafeBufferPointer<UInt8>, _ names: TimeSeriesNames, isDatabase: (String) -> Bool
  ) -> [Int] {
    guard !statements.isEmpty else { return [] }
    let words = Self.wordsOfScript(tokens, bytes)
    return statements.flatMap { minuses, sources, database in
      let areKnown = sources.names.allSatisfy { name, isQualifier in
        guard !words.contains(name.lowercased()), !names.isVariable(name) else { return false }
        return isQualifier ? isDatabase(name) : created.contains(name.lowercased()) || names.isTable(name, database)
      }
      return areKnown ? minuses : []
    }
  }

  /// The names and strings outside of time-series statements, in small letters. Any of them may become a variable.
  private static func wordsOfScript(_ tokens: [Token], _ bytes: UnsafeBufferPointer<UInt8>) -> Set<String> {
    var words: Set<String> = []
    for (index, token) in tokens.enumerated() {
      guard !token.flags.contains(.timeSeries), !namesTable(tokens, at: index) else { continue }
      let text = bytes[Int(token.start)..<Int(token.end)].filter { !"`'\"".utf8.contains($0) }
      words.insert(String(decoding: text, as: UTF8.self).lowercased())
    }
    return words
  }

  /// Whether the words around a token show that it names a table or database which it does not bind.
  private static func namesTable(_ tokens: [Token], at index: Int) -> Bool {
    let previous = index > 0 ? tokens[index - 1].keyword : .none
    if beforeTables.contains(previous) { return true }
    if previous == .desc || previous == .show, !tokens[index].hasNewlineBefore { return true }
    let rest = tokens[(index + 1)...]
    let next = rest.dropFirst(rest.first?.kind == .dot ? 2 : 0).first
    return (next?.keyword == .values || next?.keyword == .using) && next?.flags.contains(.timeSeries) == true
  }

  private static let beforeTables: Set<Keyword> = [.use, .database, .exists, .table, .from, .join, .describe]
}
