import WeirRuntime
import WeirSyntax
import WeirTables

extension SeriesSource {
  /// The name of the second key of a mirror table, which copies a table of the script for streams.
  static let mirrorKeyName: String = "_row"

  var isMirror: Bool { hasSecondKey && columns[1].name == Self.mirrorKeyName }
}

extension QueryContext {
  /// The rules of a query's windows and their gaps.
  func windowRules(of statement: SelectStatement, on source: SeriesSource) -> LegacyRules {
    if source.isMirror { return owner.legacy.ofScriptTables }
    guard source.store == nil, statement.source != nil else { return owner.legacy }
    return statement.sourceNames.allSatisfy { ordinaryTable($0) != nil } ? owner.legacy.ofScriptTables : owner.legacy
  }

  /// Checks the windows of a stream's or view's query and of its subqueries, whose binder has no session to warn.
  func warnOfWholeDays(inStored query: SelectStatement?, to session: SessionContext) throws {
    guard let query else { return }
    func check(_ source: TableSource) throws {
      switch source.kind {
      case .join(_, let left, let right, _, _), .product(let left, let right):
        try check(left)
        try check(right)
      case .table(let expression):
        if case .select(let inner) = expression.kind { try warnOfWholeDays(inStored: inner, to: session) }
      }
    }
    try warnOfWholeDays(in: query.window, isBounded: !query.conditions.isEmpty, to: session)
    if let source = query.source { try check(source) }
    for operation in query.setOperations { try warnOfWholeDays(inStored: operation.query, to: session) }
  }

  /// Warns of an `interval(24h)` whose windows begin at another time than those of `interval(1d)`.
  /// - Parameter isBounded: whether the time has a lower bound, with which the offset `auto` begins the windows.
  /// - Throws: `.value` when all warnings are errors.
  func warnOfWholeDays(in window: WindowClause?, isBounded: Bool, to session: SessionContext?) throws {
    guard case .interval(let written, let offset, let sliding) = window, let session, !clock.zone.isUTC,
      !owner.legacy.alignsWholeDaysLocally
    else { return }
    if isBounded, offset?.seriesName?.text.lowercased() == "auto" { return }
    // Binding the window reports an invalid length.
    guard let length = try? TickSpan(written, clock.precision), length.ticks > 0, !length.isInDays,
      length.inWholeDays(clock.precision).isInDays, let step = try? TickSpan(sliding ?? written, clock.precision).ticks,
      step > 0
    else { return }
    // The offset of a zone may be 0 in one half of the year.
    let seasons: [Int64] = [now, now - 182 * clock.precision.ticksPerDay]
    guard seasons.contains(where: { clock.offset(atTick: $0) % step != 0 }) else { return }
    let days: Int64 = length.ticks / clock.precision.ticksPerDay
    try session.warn(
      .dayInterval, at: written.span,
      "windows of this length are counted from midnight in UTC, as in TDengine, and not from local midnight",
      hint: days == 1 ? "write `1d` for local days" : "write `\(days)d`, a multiple of `1d`, for local days")
  }
}
