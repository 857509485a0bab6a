/// A set of the clauses that a query may have beside its items and its source.
///
/// A shortcut names the clauses that it accepts, so it cannot ignore one that is added later. It keeps them in a
/// static constant, because a literal allocates an array each time.
///
///     private static let clauses: ClauseSet = [.conditions, .order]
///     guard statement.hasOnly(Self.clauses) else { return nil }
package struct ClauseSet: OptionSet, Sendable {
  package let rawValue: UInt32

  package init(rawValue: UInt32) { self.rawValue = rawValue }

  package static let exec: ClauseSet = ClauseSet(rawValue: 1 << 0)
  package static let export: ClauseSet = ClauseSet(rawValue: 1 << 1)
  package static let with: ClauseSet = ClauseSet(rawValue: 1 << 2)
  package static let hints: ClauseSet = ClauseSet(rawValue: 1 << 3)
  package static let distinct: ClauseSet = ClauseSet(rawValue: 1 << 4)
  package static let tags: ClauseSet = ClauseSet(rawValue: 1 << 5)
  package static let top: ClauseSet = ClauseSet(rawValue: 1 << 6)
  package static let conditions: ClauseSet = ClauseSet(rawValue: 1 << 7)
  package static let grouping: ClauseSet = ClauseSet(rawValue: 1 << 8)
  package static let having: ClauseSet = ClauseSet(rawValue: 1 << 9)
  package static let namedWindows: ClauseSet = ClauseSet(rawValue: 1 << 10)
  package static let order: ClauseSet = ClauseSet(rawValue: 1 << 11)
  package static let limit: ClauseSet = ClauseSet(rawValue: 1 << 12)
  package static let map: ClauseSet = ClauseSet(rawValue: 1 << 13)
  package static let partition: ClauseSet = ClauseSet(rawValue: 1 << 14)
  package static let range: ClauseSet = ClauseSet(rawValue: 1 << 15)
  package static let every: ClauseSet = ClauseSet(rawValue: 1 << 16)
  package static let window: ClauseSet = ClauseSet(rawValue: 1 << 17)
  package static let trueFor: ClauseSet = ClauseSet(rawValue: 1 << 18)
  package static let fill: ClauseSet = ClauseSet(rawValue: 1 << 19)
  package static let partitionLimit: ClauseSet = ClauseSet(rawValue: 1 << 20)
  package static let setOperations: ClauseSet = ClauseSet(rawValue: 1 << 21)

  /// The clauses that are applied before or after the query computes its own rows.
  package static let surrounding: ClauseSet = [.exec, .export, .with, .hints, .namedWindows, .setOperations]
}

extension SelectStatement {
  /// The clauses that the query has now. `clauses` has only the written ones, and does not follow a rewrite.
  package var clauseSet: ClauseSet {
    var bits: UInt32 = 0
    if isExec { bits |= ClauseSet.exec.rawValue }
    if isExported { bits |= ClauseSet.export.rawValue }
    if !commonTables.isEmpty { bits |= ClauseSet.with.rawValue }
    if !hints.isEmpty { bits |= ClauseSet.hints.rawValue }
    if isDistinct { bits |= ClauseSet.distinct.rawValue }
    if readsTags { bits |= ClauseSet.tags.rawValue }
    if top != nil { bits |= ClauseSet.top.rawValue }
    if !conditions.isEmpty { bits |= ClauseSet.conditions.rawValue }
    if !grouping.isEmpty { bits |= ClauseSet.grouping.rawValue }
    if having != nil { bits |= ClauseSet.having.rawValue }
    if !namedWindows.isEmpty { bits |= ClauseSet.namedWindows.rawValue }
    if !order.isEmpty { bits |= ClauseSet.order.rawValue }
    if limit != nil { bits |= ClauseSet.limit.rawValue }
    if isMap { bits |= ClauseSet.map.rawValue }
    if !partition.isEmpty { bits |= ClauseSet.partition.rawValue }
    if !range.isEmpty { bits |= ClauseSet.range.rawValue }
    if every != nil { bits |= ClauseSet.every.rawValue }
    if window != nil { bits |= ClauseSet.window.rawValue }
    if trueFor != nil { bits |= ClauseSet.trueFor.rawValue }
    if fill != nil { bits |= ClauseSet.fill.rawValue }
    if partitionLimit != nil { bits |= ClauseSet.partitionLimit.rawValue }
    if !setOperations.isEmpty { bits |= ClauseSet.setOperations.rawValue }
    return ClauseSet(rawValue: bits)
  }

  package func hasOnly(_ accepted: ClauseSet) -> Bool { clauseSet.rawValue & ~accepted.rawValue == 0 }
}
