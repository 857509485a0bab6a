/// What could stand at the cursor, as far as the text alone tells.
package struct CompletionContext: Equatable, Sendable {
  package enum Place: Equatable, Sendable {
    /// Inside a string: the name of a file.
    case file
    /// Behind the dot of `name.`.
    case member(of: String)
    /// Inside the string of `name["`: a column of a table, a key of a dictionary.
    case key(of: String)
    /// Behind `from` and the like: a table.
    case table
    /// Anything that a script can name.
    case name
    /// Inside a comment.
    case nowhere
  }

  package var place: Place
  /// The typed part of the word at the cursor, with its module, or of a file's path.
  package var prefix: String
  /// The names behind `from`, `update`, `delete from` and `insert into` of the statement: the tables whose columns are
  /// in sight.
  package var sources: [String]
  /// The strings among the sources: the path of a file, or a database and its table.
  package var sourceStrings: [String]
  /// The statement has begun with a query's word: names may be columns.
  package var isInQuery: Bool
  /// The function in whose arguments the cursor stands.
  package var call: String?
  /// Whether the word at the cursor begins an argument of `call`, so that it may be the name of a parameter.
  package var beginsArgument = false
  /// The `dfs://` path that is the previous argument, as in `loadTable`, when a string is being written.
  package var database: String?

  package init(_ request: CompletionRequest) {
    let before = request.earlier.isEmpty ? request.before : request.earlier + "\n" + request.before
    let words = ScriptWords(before)
    (sources, sourceStrings) = Self.sources(in: before + request.behind, around: before.utf8.count)
    call = Self.enclosingCall(words.items)
    isInQuery = words.items.reversed().prefix { $0.text != ";" }.contains {
      Self.queryWords.contains($0.text.lowercased())
    }
    if let start = words.openString {
      place = Self.indexed(words.items).map { .key(of: $0) } ?? .file
      prefix = String(decoding: before.utf8.dropFirst(start), as: UTF8.self)
      database = Self.database(words, before: start)
      return
    }
    prefix = String(decoding: before.utf8.reversed().prefix { ScriptWords.isWordByte($0) }.reversed(), as: UTF8.self)
    place = words.endsInComment ? .nowhere : Self.place(words.items, prefix)
    let start = before.utf8.count - prefix.utf8.count
    if before.utf8.dropFirst(max(0, start - 1)).first == UInt8(ascii: "`") {
      database = Self.database(words, before: start)
      return
    }
    let earlier = words.items.filter { $0.start < start }
    beginsArgument = call != nil && ["(", ","].contains(earlier.last?.text)
    let modules = Self.modules(in: earlier, endingAt: start)
    if !modules.isEmpty, place != .nowhere { (place, prefix) = (.name, modules + prefix) }
  }

  /// The modules that end at an offset, as in `a::b::`; empty where there is none.
  private static func modules(in items: [ScriptWords.Item], endingAt end: Int) -> String {
    var (rest, text) = (items[...], "")
    while let name = rest.dropLast(2).last, name.isWord, rest.suffix(2).map(\.text) == [":", ":"],
      name.end + 2 + text.utf8.count == end
    {
      text = name.text + "::" + text
      rest.removeLast(3)
    }
    return text
  }

  /// The `dfs://` path that a comma separates from the string at `start`.
  private static func database(_ words: ScriptWords, before start: Int) -> String? {
    guard let path = words.strings.last(where: { $0.start < start }), path.text.hasPrefix("dfs://") else { return nil }
    return words.items.filter { $0.start > path.start }.map(\.text) == [","] ? path.text : nil
  }

  private static func place(_ items: [ScriptWords.Item], _ prefix: String) -> Place {
    var rest = items[...]
    if !prefix.isEmpty { rest = rest.dropLast() }
    guard let last = rest.popLast() else { return .name }
    if Self.beforeTable.contains(last.text.lowercased()) { return .table }
    guard last.text == ".", let owner = rest.last, owner.end == last.start, owner.isWord else { return .name }
    return .member(of: owner.text)
  }

  /// The name whose index begins at the end; nil where none does.
  private static func indexed(_ items: [ScriptWords.Item]) -> String? {
    guard items.count > 1, let bracket = items.last, bracket.text == "[" else { return nil }
    let owner = items[items.count - 2]
    return owner.isWord && owner.end == bracket.start ? owner.text : nil
  }

  /// The word before the innermost bracket that is open at the end.
  private static func enclosingCall(_ items: [ScriptWords.Item]) -> String? {
    var depth = 0
    for (index, item) in items.enumerated().reversed() {
      switch item.text {
      case ")", "]", "}": depth += 1
      case "(", "[", "{":
        if depth == 0 { return item.text == "(" ? functionName(atEndOf: items[..<index]) : nil }
        depth -= 1
      case ";" where depth == 0: return nil
      default: break
      }
    }
    return nil
  }

  /// The last word with its modules, and with the `!` of a name such as `append!`.
  private static func functionName(atEndOf items: ArraySlice<ScriptWords.Item>) -> String? {
    let bang = items.last?.text == "!" ? "!" : ""
    let rest = items.dropLast(bang.count)
    guard let name = rest.last, name.isWord else { return nil }
    return modules(in: Array(rest.dropLast()), endingAt: name.start) + name.text + bang
  }

  /// - Parameter cursor: in bytes; only the statement that it stands in counts.
  private static func sources(in text: String, around cursor: Int) -> (names: [String], strings: [String]) {
    let words = ScriptWords(text)
    // A string keeps a quote, so that it is taken for no sign or keyword.
    let quoted = words.strings.map { ScriptWords.Item(text: "\"" + $0.text, isWord: false, start: $0.start) }
    let items = (words.items + quoted).sorted { $0.start < $1.start }
    let start = items.lastIndex { $0.text == ";" && $0.start < cursor }.map { $0 + 1 } ?? 0
    let end = items.firstIndex { $0.text == ";" && $0.start >= cursor } ?? items.count
    var sources: [String] = []
    var strings: [String] = []
    var isInside = false
    for item in items[min(start, end)..<end] {
      if isInside, item.text.hasPrefix("\"") { strings.append(String(item.text.dropFirst())) }
      guard item.isWord else { continue }
      let word = item.text.lowercased()
      if ["from", "update", "into", "join"].contains(word) {
        isInside = true
      } else if Self.endsSources.contains(word) {
        isInside = false
      } else if isInside {
        sources.append(item.text)
      }
    }
    return (sources, strings)
  }

  private static let beforeTable: Set<String> = ["from", "into", "update", "join", "describe"]

  private static let queryWords: Set<String> = ["select", "exec", "update", "delete"]

  private static let endsSources: Set<String> = [
    "where", "group", "context", "pivot", "order", "having", "limit", "top", "set", "values", "select", "exec", "csort",
    "cgroup", "map", "partition", "interval", "on",
  ]
}
