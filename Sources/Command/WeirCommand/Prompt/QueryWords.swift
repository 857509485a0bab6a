/// The words that begin a line of a query or of an `if`, and never a statement.
enum QueryWords {
  /// Those that `by` stands behind, and others.
  private static let withBy: Set<Substring> = ["group", "order", "context", "pivot", "partition"]
  private static let alone: Set<Substring> = [
    "from", "where", "having", "limit", "offset", "fetch", "csort", "on", "and", "or", "union", "except", "intersect",
    "join", "slimit", "event_window",
  ]
  /// Clauses that look like calls. The script language has no functions of these names.
  private static let calls: Set<String> = [
    "interval", "sliding", "fill", "session", "state_window", "count_window", "every", "true_for", "tags",
  ]
  private static let joined: Set<Substring> = ["inner", "left", "right", "full", "cross"]
  private static let behindJoined: Set<Substring> = ["join", "outer", "semi", "semijoin", "anti", "asof", "window"]

  static let `else` = "else"

  /// The clause that `entry` begins with, or the call of a method; nil where the word is used as a name.
  static func first(of entry: String) -> String? {
    if entry.prefix(while: \.isLetter) == `else` { return `else` }
    let start = entry.drop(while: \.isWhitespace)
    if start.hasPrefix(".") { return start.prefix { $0 != "(" } + "()" }
    let word = start.prefix { $0.isLetter || $0 == "_" }
    if calls.contains(word.lowercased()), start.dropFirst(word.count).drop(while: \.isWhitespace).first == "(" {
      return word.lowercased()
    }
    let words = start.split(separator: " ", maxSplits: 2)
    guard words.count > 1, let second = words[1].first else { return nil }
    let first = words[0].lowercased()[...]
    if withBy.contains(first) { return words[1].lowercased() == "by" ? "\(first) by" : nil }
    if joined.contains(first) { return behindJoined.contains(words[1].lowercased()[...]) ? "\(first) join" : nil }
    return alone.contains(first) && (second.isLetter || second.isNumber || "_(\"`".contains(second))
      ? String(first) : nil
  }
}
