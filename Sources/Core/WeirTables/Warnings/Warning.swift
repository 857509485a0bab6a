extension Warning {
  /// Whether release 0.6.0 had the warning. `warningsAsErrors` covers only these, so that a new check stops no program.
  package var isOriginal: Bool { !Self.allCases.drop { $0 != .changedMeaning }.dropFirst().contains(self) }
}

/// The kinds of warnings. Comments and the setting `disabledWarnings` use the raw values, which `docs/warnings.md`
/// lists. New kinds go at the end.
package enum Warning: String, CaseIterable, Sendable {
  case lostValue = "lost-value"
  case cutString = "cut-string"
  case lostFraction = "lost-fraction"
  case lostTime = "lost-time"
  case lostRows = "lost-rows"
  case keptType = "kept-type"
  case lateRows = "late-rows"
  case nullSamples = "null-samples"
  case fileFormat = "file-format"
  case unusedOption = "unused-option"
  case columnOrder = "column-order"
  case metricOrder = "metric-order"
  case missingReturn = "missing-return"
  case missingKey = "missing-key"
  case unsorted
  case datePattern = "date-pattern"
  case jsonKey = "json-key"
  case dateNumber = "date-number"
  case timeUnit = "time-unit"
  case sqlHabit = "sql-habit"
  case hiddenVariable = "hidden-variable"
  case numberCondition = "number-condition"
  case integerDivision = "integer-division"
  case overflow
  case pythonHabit = "python-habit"
  case indexRange = "index-range"
  case unusedResult = "unused-result"
  case closureCopy = "closure-copy"
  case unstoredJob = "unstored-job"
  case changedMeaning = "changed-meaning"
  case partialCheckpoint = "partial-checkpoint"
  case repeatedResults = "repeated-results"
  case localEngine = "local-engine"
  case sortKey = "sort-key"
  case constantRow = "constant-row"
  case outerAggregate = "outer-aggregate"
  case joinBacklog = "join-backlog"
  case roundedMatch = "rounded-match"
  case dateUnit = "date-unit"
  case firstType = "first-type"
  case changedValue = "changed-value"
  case lostZone = "lost-zone"
  case digitCharacters = "digit-characters"
  case fewerColumns = "fewer-columns"
  case openTransaction = "open-transaction"
}
