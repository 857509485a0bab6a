import WeirRuntime
import WeirSyntax
import WeirTables

/// What a stream may select, and which options go with it.
final class StreamChecks {
  let query: SelectStatement
  let options: StreamOptions
  let written: [StreamOption]
  let source: SeriesSource

  init(query: SelectStatement, options: StreamOptions, written: [StreamOption], source: SeriesSource) {
    self.query = query
    self.options = options
    self.written = written
    self.source = source
  }

  private var calls: CallCollector {
    (query.items.map(\.expression) + query.conditions).reduce(into: CallCollector()) { $0.visit($1) }
  }

  private var functions: Set<String> { calls.names }

  /// An error at the first of some clauses that the query has.
  private func unsupported(_ text: String, at words: Keyword...) -> ScriptError {
    let clause = query.clauses.first { words.contains($0.word) }
    return ScriptError(StreamTerms.unsupported(text), at: clause?.span ?? .none)
  }

  private func unsupported(_ text: String, atCall name: String) -> ScriptError {
    ScriptError(StreamTerms.unsupported(text), at: calls.places[name] ?? .none)
  }

  private var isFamily: Bool { if case .family = source.kind { true } else { false } }

  private var isPartedByTable: Bool {
    query.partition.contains { $0.expression.seriesName?.text.lowercased() == SeriesSource.tableName }
  }

  private static let refusedFunctions: Set<String> = [
    "leastsquares", "percentile", "top", "bottom", "elapsed", "derivative", "irate", "histogram", "diff", "statecount",
    "stateduration", "csum", "mavg", "sample", "tail", "unique", "mode",
  ]

  /// Clauses that no stream has.
  static func checkClauses(_ query: SelectStatement) throws {
    let refused =
      !query.grouping.isEmpty
      ? "group by"
      : query.having != nil
        ? "having"
        : !query.order.isEmpty
          ? "order by"
          : query.limit != nil
            ? "limit"
            : query.partitionLimit != nil
              ? "slimit"
              : query.isDistinct
                ? "distinct"
                : !query.commonTables.isEmpty
                  ? "with" : query.isExec ? "exec" : query.setOperations.first?.kind.rawValue
    if let refused { throw StreamTerms.unsupported("`\(refused)` has no place in a stream") }
  }

  /// Whether the query asks for the time of the statement.
  static func readsClock(_ query: SelectStatement) -> Bool {
    readsClock(query.items.map(\.expression) + query.conditions + query.partition.map(\.expression))
  }

  static func readsClock(_ expressions: [Expression]) -> Bool {
    var names = NameCollector()
    var calls = CallCollector()
    for expression in expressions {
      names.visit(expression)
      calls.visit(expression)
    }
    return !calls.names.union(names.names.map { $0.lowercased() }).isDisjoint(with: ["now", "today"])
  }

  func check() throws {
    // A window that the clock closes is computed once.
    let refused = StreamChecks.refusedFunctions.subtracting(options.trigger == .forceWindowClose ? ["elapsed"] : [])
    if let name = functions.intersection(refused).min() {
      throw unsupported("`\(name)` cannot be kept up to date", atCall: name)
    }
    let hasAggregate = query.items.contains { $0.expression.hasAggregate }
    let isInterpolation = functions.contains("interp")
    guard query.window != nil || !hasAggregate else { throw StreamTerms.unsupported("an aggregate needs a window") }
    try checkWindow()
    if functions.contains("twa") { try checkTimeWeighted() }
    if isInterpolation || query.every != nil || !query.range.isEmpty { try checkInterpolation() }
    if options.trigger == .forceWindowClose { try checkForced() }
    if options.trigger == .continuousWindowClose {
      guard case .interval = query.window else {
        throw StreamTerms.unsupported("`continuous_window_close` goes with `interval`")
      }
    }
  }

  private func checkWindow() throws {
    switch query.window {
    case nil, .interval, .session: return
    case .count:
      let isExplicit = written.contains { if case .ignoreExpired = $0.kind { true } else { false } }
      guard isExplicit, options.ignoresExpired, options.watermark > 0 else {
        throw unsupported("`count_window` needs `ignore expired 1` and a `watermark`", at: .countWindow)
      }
    case .external: throw StreamTerms.unsupported("`external_window` has no place in a stream")
    case .state, .event: break
    }
    guard !isFamily || isPartedByTable else {
      throw unsupported(
        "this window over a super table needs `partition by tbname`", at: .stateWindow, .eventWindow, .countWindow)
    }
    guard !source.hasSecondKey else {
      throw unsupported(
        "this window does not go with a second column in the key", at: .stateWindow, .eventWindow, .countWindow)
    }
  }

  private func checkTimeWeighted() throws {
    guard options.trigger == .forceWindowClose, case .interval = query.window, !isFamily || isPartedByTable else {
      throw unsupported(
        "`twa` needs `trigger force_window_close`, `interval`, and over a super table `partition by tbname`",
        atCall: "twa")
    }
  }

  private func checkInterpolation() throws {
    guard functions.contains("interp"), query.range.isEmpty, query.every != nil, query.window == nil else {
      throw unsupported("`interp` in a stream has `every`, and neither `range` nor a window", atCall: "interp")
    }
    guard options.trigger == .atOnce || options.trigger == .forceWindowClose else {
      throw StreamTerms.unsupported("`interp` goes with `at_once` and `force_window_close`")
    }
    guard !isFamily || isPartedByTable else {
      throw unsupported("`interp` over a super table needs `partition by tbname`", atCall: "interp")
    }
  }

  private func checkForced() throws {
    switch query.window {
    case nil: break
    case .interval(_, _, nil): break
    case .interval(let length, _, let step?)
    where try TickSpan(length, source.precision) == TickSpan(step, source.precision):
      break
    default: throw StreamTerms.unsupported("`force_window_close` goes with `interval`, without `sliding`")
    }
    if let mode = query.fill?.mode, [.next, .linear, .near].contains(mode) {
      throw StreamTerms.unsupported("`force_window_close` does not know what comes next: fill with what was before")
    }
  }
}
