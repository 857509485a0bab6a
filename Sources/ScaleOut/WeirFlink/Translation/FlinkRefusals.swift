import WeirHost
import WeirRuntime
import WeirSyntax

/// The parts of a script that are not translated to Flink.
final class FlinkRefusals {
  private var found: [ScriptError] = []
  /// The functions of the script, in small letters.
  var scriptFunctions: Set<String> = []
  /// The location of refusals that have none of their own.
  var statement = SourceSpan.none

  /// The list of the whole script; nil for that list itself.
  private var whole: FlinkRefusals?
  /// The expressions that are translated although their results may differ.
  private(set) var notes: [ScriptError] = []

  /// In the order of the script.
  var errors: [ScriptError] { found.sorted { ($0.span.file, $0.span.start) < ($1.span.file, $1.span.start) } }

  /// The errors for the user. The last refusal names the other way to many machines.
  var reported: [ScriptError] {
    var sorted = errors
    guard let last = sorted.lastIndex(where: { $0.kind == .unsupported }) else { return sorted }
    let way = "`weir.dask` runs queries and functions without translating them: see docs/scale-out.md"
    sorted[last].hint = sorted[last].hint.map { "\($0). \(way)" } ?? way
    return sorted
  }

  /// An empty list for one definition of the present statement.
  func forDefinition() -> FlinkRefusals {
    let own = FlinkRefusals()
    (own.statement, own.scriptFunctions) = (statement, scriptFunctions)
    own.whole = whole ?? self
    return own
  }

  /// Adds a note to the list of the whole script, once for each statement.
  func note(_ text: String) {
    let list = whole ?? self
    guard !list.notes.contains(where: { $0.span == statement && $0.text == text }) else { return }
    list.notes.append(ScriptError(.unsupported, text, at: statement))
  }

  func add(_ subject: String, at span: SourceSpan, hint: String? = nil) {
    add(KernelError(.unsupported, subject, hint: hint), at: span)
  }

  /// - Parameter error: a `KernelError.unsupported` has only the subject of the sentence. Others are kept as they are.
  func add(_ error: any Error, at span: SourceSpan) {
    var refusal = ScriptError(error, at: span == .none ? statement : span)
    if (error as? KernelError)?.kind == .unsupported { refusal.text += " is not translated to Flink" }
    if !found.contains(where: { $0.span == refusal.span && $0.text == refusal.text }) { found.append(refusal) }
  }

  func add(function name: String, at span: SourceSpan) {
    if scriptFunctions.contains(name.lowercased()) { return add("the function `\(name)` of the script", at: span) }
    let hint =
      ["first", "last", "last_row", "firstNot", "lastNot"].contains(name)
      ? "Flink follows the order of arrival"
      : "the functions are count, sum, avg, min, max, spread, stddev, std and wavg"
    add("the function `\(name)`", at: span, hint: hint)
  }

  /// Refuses the clauses of a query that no job has.
  func addClauses(of query: SelectStatement) {
    let words: Set<Keyword> = [
      .stateWindow, .eventWindow, .countWindow, .externalWindow, .trueFor, .range, .every, .slimit, .limit, .fill,
    ]
    let clauses = query.clauses.filter {
      words.contains($0.word) && ($0.word != .fill || query.fill?.mode != FillClause.Mode.none)
    }
    for clause in clauses { add("`\(clause.word.rawValue)`", at: clause.span) }
    let others: [(String, Bool)] = [
      ("`distinct`", query.isDistinct), ("`top`", query.top != nil), ("`with`", !query.commonTables.isEmpty),
      ("`map`", query.isMap), ("`select tags`", query.readsTags),
      ("`limit`", query.limit != nil && !clauses.contains { $0.word == .limit }),
    ]
    for (subject, isThere) in others where isThere { add(subject, at: query.span) }
    for operation in query.setOperations { add("`\(operation.kind.rawValue)`", at: operation.query.span) }
    let groupings: [GroupingKind: String] = [.context: "context by", .pivot: "pivot by", .cumulativeGroup: "cgroup by"]
    for clause in query.grouping {
      if let words = groupings[clause.kind] { add("`\(words)`", at: clause.span) }
      if !clause.sets.isEmpty { add("`rollup`, `cube` or `grouping sets`", at: clause.span) }
    }
    for item in query.items where item.aliases.count > 1 { add("an item with several names", at: item.span) }
  }
}
