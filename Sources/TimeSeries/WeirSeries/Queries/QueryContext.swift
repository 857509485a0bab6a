import WeirRuntime
import WeirSyntax
import WeirTables

/// What every part of a statement knows: whose it is, when it runs, and how times are read.
struct QueryContext {
  let site: any QuerySite
  var owner: QueryOwner
  var variables: CapturedVariables
  private(set) var clock: SeriesClock
  let nowNanoseconds: Int64
  /// The instant of the statement, in ticks.
  var now: Int64 { clock.precision.ticks(ofNanoseconds: nowNanoseconds) }
  /// Whether the query finds the events of a stream, for which one row can be a window.
  var findsEvents = false
  /// The event that lets the query of a stream run.
  var moment: StreamMoment?
  /// Calls functions of the script language.
  var caller: ScriptCaller?
  /// The snapshots of a query that runs without the lock of the site.
  var sources: QuerySources?
  /// The session whose settings say where rows spill; nil for a query that has to fit.
  var spillingSession: SessionContext?
  /// The views that the query is a part of; nil for none.
  var openViews: OpenViews?
  /// Whether the query is only checked, so that views may stand in with their columns and no rows.
  var takesShapes = false
  /// See `ExpressionBinder.refusesTicks`.
  var refusesTicks = false
  /// See `ExpressionBinder.storedIntegers`.
  var storedIntegers: [SourceSpan] = []
  /// See `ExpressionBinder.storedStrings`.
  var storedStrings: [SourceSpan] = []
  /// See `ExpressionBinder.flagConditions`.
  var flagConditions: [SourceSpan] = []

  init(_ site: any QuerySite, _ session: SessionContext, _ variables: CapturedVariables, _ precision: TimePrecision) {
    let owner = QueryOwner(session, database: session.timeSeriesDatabase)
    self.init(site, owner, variables, SeriesClock(precision: precision, zone: site.zone(of: session)), now: site.now)
    caller = ScriptCaller(session)
  }

  /// - Parameter now: nanoseconds since 1970.
  init(
    _ site: any QuerySite, _ owner: QueryOwner, _ variables: CapturedVariables, _ clock: SeriesClock, now: Int64
  ) {
    (self.site, self.owner, self.variables, self.clock) = (site, owner, variables, clock)
    nowNanoseconds = now
  }

  /// The context of a query whose sources have a precision. The query of a stream counts no coarser than its trigger.
  func counting(in precision: TimePrecision) throws -> QueryContext {
    let precision = moment == nil ? precision : max(precision, clock.precision)
    guard precision != clock.precision else { return self }
    var own = self
    own.clock = SeriesClock(precision: precision, zone: clock.zone)
    for (name, value) in moment?.values ?? [:] where value.type.form == .time {
      let ticks = try precision.ticks(value.values(RowBatch([], count: 1, now: now)), of: clock.precision)
      own.moment?.values[name] = .constant(Scalar(ticks, at: 0), value.type)
    }
    return own
  }

  /// The context of a view's query.
  func inside(_ view: SeriesView) -> QueryContext {
    var own = QueryContext(site, view.owner, view.variables, clock, now: nowNanoseconds)
    (own.sources, own.openViews, own.takesShapes) = (sources, openViews ?? OpenViews(), takesShapes)
    own.spillingSession = spillingSession
    return own
  }

  /// The ordinary table that a name stands for: see `TimeSeriesRows.tableName`.
  func ordinaryTable(_ name: QualifiedName) -> EmbeddedValue? {
    name.last.text.contains(" ") ? variables[name.last.text] : nil
  }

  /// Binds expressions that name no column.
  var constants: ExpressionBinder { binder(NoColumns.shared) }

  func binder(_ scope: any ExpressionScope) -> ExpressionBinder {
    let entropy = site.site.host.entropy
    var clock: SeriesClock = clock
    clock.isLenient = !owner.legacy.readsTimesStrictly
    return ExpressionBinder(
      clock: clock, variables: variables, scope: scope, placeholders: moment?.values ?? [:],
      random: { entropy.makeRandom(for: "time-series rand") }, system: SystemFunctions(owner: owner), caller: caller,
      legacy: owner.legacy,
      refusesTicks: refusesTicks, storedIntegers: storedIntegers, storedStrings: storedStrings,
      flagConditions: flagConditions, notify: { [weak owner = site.site] in owner?.notifyOnce([$0]) })
  }

  /// The value of an expression without columns, as a timestamp; nil for null.
  func tick(_ expression: Expression) throws -> Int64? {
    var bound = try constants.bind(expression)
    // A DATE that a script function returns counts days.
    if bound.type.sessionElement != nil, bound.type.hasDate { bound = try constants.moment(bound) }
    if let tick = bound.farTick { return tick }
    switch try bound.scalar(now: now) {
    case .integer(let tick): return tick
    case .text(let text):
      if let tick = clock.ticks(ofMoment: text) { return tick }
      throw ScriptError(.value, "`\(text)` is not a timestamp", at: expression.span, hint: KernelError.timestampHint)
    default: return nil
    }
  }

  /// A length of time in ticks, perhaps with a sign before it.
  func length(_ expression: Expression) throws -> Int64 {
    if case .unary(.negate, let operand) = expression.kind { return try -length(operand) }
    let span = try TickSpan(expression, clock.precision)
    guard !span.isCalendar else {
      throw ScriptError(.value, "a length of time without months and years is expected", at: expression.span)
    }
    return span.ticks
  }

  func count(_ expression: Expression?, _ what: String) throws -> Int? {
    guard let expression else { return nil }
    guard case .integer(let value) = try constants.bind(expression).scalar(now: now), value >= 0 else {
      throw ScriptError(.value, "\(what) must be a whole number of 0 or more", at: expression.span)
    }
    return Int(value)
  }

  /// The name of a column without an alias: the text of its expression, in small letters outside of quotes. It keeps
  /// its blanks only if one of them stands between two words, as in `cast(v as bigint)`.
  func name(of item: SelectItem) -> String {
    if let alias = item.aliases.first { return alias.seriesText }
    if let name = item.columnName {
      return ScriptParameters.isVariableName(name.text)
        ? ScriptParameters.columnName(of: name.text).lowercased() : name.seriesText
    }
    var (name, spaced, partsWords) = ("", "", false)
    var quote: Character?
    for letter in owner.text(of: item.expression.span) {
      if let open = quote {
        if letter == open { quote = nil }
      } else if letter == "\"" || letter == "'" || letter == "`" {
        quote = letter
      }
      if quote == nil, letter.isWhitespace {
        if spaced.last != " " { spaced.append(" ") }
        continue
      }
      if quote == nil, spaced.last == " ", letter.isWordPart, name.last?.isWordPart == true { partsWords = true }
      name += quote == nil ? letter.lowercased() : String(letter)
      spaced += quote == nil ? letter.lowercased() : String(letter)
    }
    return partsWords && !owner.legacy.joinsWordsOfColumnNames ? spaced : name
  }
}

extension Character {
  fileprivate var isWordPart: Bool { isLetter || isNumber || self == "_" }
}

extension SelectItem {
  /// The column that the item is called after: `a` for `a` and for `t.a`; nil for any other item.
  package var columnName: Identifier? {
    guard case .member(_, let member) = expression.kind, !keepsQualifier else { return expression.seriesName }
    return member.identifier(at: expression.span)
  }
}

/// For whom a query runs: a session, or a stream that outlives it.
struct QueryOwner {
  /// The time-series database in use.
  let database: String?
  /// A copy of the session's principal; for a view or stream, that of its author.
  let principal: Principal
  var user: String { principal.identity.name }
  private let sources: SourceLibrary
  /// See `SessionContext.isPortable`.
  let isPortable: Bool
  /// The former meanings that a stored statement keeps.
  var legacy: LegacyRules

  init(_ session: SessionContext, database: String?) {
    (self.database, principal, sources) = (database, session.principal.copy(), session.sources)
    legacy = session.legacy
    isPortable = session.isPortable
  }

  func text(of span: SourceSpan) -> String { sources[span]?.text(span) ?? "" }
}

/// The scope of expressions outside of queries.
final class NoColumns: ExpressionScope, Sendable {
  static let shared = NoColumns()

  func column(_ name: Identifier, of table: String?) -> VectorExpression? { nil }
}
