/// The kinds of errors, notes and hints about likely mistakes. Comments and the setting `disabledWarnings` use the raw
/// values, which `docs/reference/warnings.md` lists. The function that reports a kind decides its level: see
/// `SessionContext.refuse`, `SessionContext.warn` and `Lowerer.hint`.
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
  case invalidBytes = "invalid-bytes"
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
  case partialCheckpoint = "partial-checkpoint"
  case repeatedResults = "repeated-results"
  case localEngine = "local-engine"
  case sortKey = "sort-key"
  case outerAggregate = "outer-aggregate"
  case joinBacklog = "join-backlog"
  case dateUnit = "date-unit"
  case firstType = "first-type"
  case changedValue = "changed-value"
  case lostZone = "lost-zone"
  case digitCharacters = "digit-characters"
  case fewerColumns = "fewer-columns"
  case openTransaction = "open-transaction"
  case temporaryTable = "temporary-table"
  case replacedRows = "replaced-rows"
  case unixSeconds = "unix-seconds"
  case nullComparison = "null-comparison"
  case asofKey = "asof-key"
  case midnightMatch = "midnight-match"
  case hiddenBuiltin = "hidden-builtin"
  case dayInterval = "day-interval"
  case skippedCompaction = "skipped-compaction"
  case negativeSlice = "negative-slice"
  case queryComma = "query-comma"
  case graphCycle = "graph-cycle"
  case changedState = "changed-state"
  case unfinishedWindow = "unfinished-window"
  case nullColumn = "null-column"
  case changedColumns = "changed-columns"
  case skippedFiles = "skipped-files"
  case resultOrder = "result-order"
  case resultLoss = "result-loss"
  case editedState = "edited-state"
  case sourceGap = "source-gap"
  case nullInteger = "null-integer"
  case tableCase = "table-case"
  case takenEntries = "taken-entries"
  case owedEntries = "owed-entries"
  case missingMember = "missing-member"
  case mixedZones = "mixed-zones"
  case tableFormat = "table-format"
  case rowCount = "row-count"
  case renamedColumns = "renamed-columns"
  case missedLabels = "missed-labels"
  case nanosecondSpan = "nanosecond-span"
  case shortWindow = "short-window"
  case waitingRows = "waiting-rows"
  case idleEngine = "idle-engine"
  case mixedTables = "mixed-tables"
  case ignoredTag = "ignored-tag"
  case skippedHistory = "skipped-history"
  case keptDefinition = "kept-definition"
}

extension Warning {
  /// Whether a note of this kind says that a value or a row was changed, lost or ignored.
  package var changesValue: Bool {
    switch self {
    case .lostValue, .cutString, .lostFraction, .lostTime, .lostRows, .digitCharacters,
      .overflow, .indexRange, .missingKey, .missedLabels, .datePattern, .fileFormat, .columnOrder,
      .metricOrder, .lateRows, .joinBacklog, .replacedRows, .resultLoss, .ignoredTag, .unusedOption:
      true
    default: false
    }
  }
}
