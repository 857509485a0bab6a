import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

// The checks of the lengths of time among the arguments of an engine.
extension Call {
  /// The parameters that count in the unit of the time column. A `step` is not longer than its `windowSize`.
  private static let spanParameters: [String] = [
    "windowSize", "sessionGap", "window", "triggeringInterval", "delayedTime", "maxDelayedTime", "acceptedDelay",
    "forceTriggerTime", "updateTime", "subWindow",
  ]

  /// The type of the times in which the lengths of an engine count; nil if it has none.
  func spanType(of shape: TableSnapshot, _ kind: EngineKind) throws -> ElementType? {
    if kind == .crossSectional, try string(index(of: "triggeringPattern"), default: "") != "dataInterval" { return nil }
    if try flag("useSystemTime") { return .timestamp }
    guard isGiven("timeColumn"), let names = try? strings(index(of: "timeColumn")) else { return nil }
    // A join names the column of its left table first, and a window the time of day last.
    return (kind.isJoin ? names.first : names.last).flatMap { shape.columnIndex($0) }.map { shape.columns[$0].type }
  }

  /// Warns of the lengths that are wrong whatever rows come.
  /// - Returns: the checks that need rows; nil for none.
  /// - Throws: `.value` when warnings are errors.
  func checks(
    of core: any EngineCore, _ kind: EngineKind, over shape: TableSnapshot, at span: SourceSpan
  ) throws
    -> EngineChecks?
  {
    guard Self.spanParameters.contains(where: { isGiven($0) }) || kind.isJoin, let type = try spanType(of: shape, kind)
    else { return nil }
    for parameter in Self.spanParameters where isGiven(parameter) {
      guard let found = NanosecondSpan(self[index(of: parameter)], of: type) else { continue }
      try found.report("`\(parameter)` of the engine `\(try engineName())`", at: span, in: session)
      // The other lengths are most likely in the same unit.
      break
    }
    let checks: EngineChecks = EngineChecks(type: type)
    if let join = core as? any WaitingJoin, join.mayStall { checks.join = join }
    guard core.windowFacts != nil else { return checks.isDone ? nil : checks }
    for parameter in ["windowSize", "sessionGap"] where type.nanosecondsPerUnit == 1_000_000 && isGiven(parameter) {
      let value: Cell = self[index(of: parameter)].copy()
      var length: Int64 = 0
      for place in 0..<(value.vector?.count ?? 1) {
        let size: Cell = value.vector?.cell(at: place) ?? value.copy()
        if size.elementType.isNumeric { length = max(length, try size.asInt64()) }
      }
      // Whole seconds show that the author knows the unit.
      guard length % 1000 != 0, try !flag("useSystemTime") else { continue }
      checks.shortWindow = (parameter, length)
    }
    return checks.isDone ? nil : checks
  }
}

extension Call {
  /// Whether the metrics, filters and functions among the arguments of a new engine are self-contained.
  @inline(never)
  func hasPureCode(over inputs: [TableSnapshot]) -> Bool {
    var tables: [Int] = []
    for name in ["dummyTable", "outputTable", "leftTable", "rightTable"] where hasParameter(name) {
      tables.append(index(of: name))
    }
    let survey: CodeSurvey = CodeSurvey(in: session)
    var qualifiers: [String] = []
    for index in 0..<count where !tables.contains(index) && has(index) && self[index].stringValue == nil {
      survey.add(self[index])
      for item in inputs.count > 1 ? self[index].code?.items ?? [] : [] {
        item.expression.forEachPart { part in
          if case .member(let table, _) = part.kind, let name = table.plainName { qualifiers.append(name) }
          return true
        }
      }
    }
    return survey.isSelfContained(over: inputs, named: qualifiers, in: session)
  }
}
