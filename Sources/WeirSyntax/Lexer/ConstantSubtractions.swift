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
    var previous = Keyword.none
    for token in tokens {
      defer { previous = token.keyword }
      guard !token.flags.contains(.timeSeries), !beforeTables.contains(previous) else { continue }
      let text = bytes[Int(token.start)..<Int(token.end)].filter { !"`'\"".utf8.contains($0) }
      words.insert(String(decoding: text, as: UTF8.self).lowercased())
    }
    return words
  }

  private static let beforeTables: Set<Keyword> = [.use, .database, .exists, .table, .from, .join, .describe]
}
