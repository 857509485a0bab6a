import Synchronization
import WeirRuntime
import WeirTables

// The warnings that the rows of an engine cause, and their absence.
extension StreamEngine {
  /// Runs the open checks.
  /// - Precondition: the lock is held.
  @inline(never)
  func nextWarning(isFinal: Bool) -> EngineWarning? {
    defer {
      if checks?.isDone == true { checks = nil }
      checksWindows.store(checks?.shortWindow != nil, ordering: .relaxed)
    }
    return checks?.next(of: core, rowCount: rowCounts[0], isFinal: isFinal)
  }

  /// Called outside the lock, where the rights are those of the user who gets the warning.
  /// - Throws: `.value` when warnings are errors. The rows have been taken all the same.
  @inline(never)
  func give(_ warning: EngineWarning) throws {
    let quotes: Bool = (try? requireReadableInput()) != nil
    try origin.warn(warning.kind, warning.text(of: name, quotes: quotes), hint: warning.hint)
  }

  /// The warning for each input, should it still have no row when the script has ended; nil where that is no mistake.
  /// It needs the subscriptions, which end before the engines do.
  func idleWarnings() -> [EngineWarning?] {
    // A graph connects its own steps, and the engines of a group wait for the lead.
    guard pipelineNode.owner == nil, recipe == nil else { return [] }
    let hub: StreamHub = pipelineNode.hub
    let edges: [DataflowGraph.Edge] = hub.monitor.withLock { hub.dataflow.edges(to: pipelineNode) }
    return (0..<(engineKind.isJoin ? 2 : 1)).map { input in
      let predicate: String =
        "has got no row" + (engineKind.isJoin ? " on its \(input == 0 ? "left" : "right") input" : "")
      let feeds: [DataflowGraph.Edge] = edges.filter { $0.target.port ?? input == input }
      guard !feeds.isEmpty else {
        return EngineWarning(
          kind: .idleEngine, predicate: predicate + ", and nothing feeds it",
          hint: "subscribe it to a stream table with `subscribeTable`, or append rows to it")
      }
      guard feeds.allSatisfy({ $0.sender.subscription?.hasMissedAllRows == true }) else { return nil }
      return EngineWarning(
        kind: .idleEngine, predicate: predicate + ", because its subscription began after the rows of its table",
        hint: "subscribe before you insert the rows, or pass `offset=0`")
    }
  }

  /// Gives the warnings that are due when no more rows will come.
  /// - Parameters:
  ///   - idle: the result of `idleWarnings`.
  ///   - hasSource: whether the script has a table that is meant for it. Otherwise it may only try the definition.
  /// - Throws: `.value` when warnings are errors.
  func checkAtEnd(idle: [EngineWarning?], hasSource: Bool) throws {
    let (counts, isWaiting): ([Int], Bool) = try hold { (rowCounts, backlog.rowCount > 0) }
    let wasFed: Bool = hasUncountedBatch.load(ordering: .relaxed) || lastError.withLock { !$0.isEmpty }
    // A lookup join needs no right row.
    if !wasFed, hasSource && counts.allSatisfy({ $0 == 0 }) || isWaiting {
      for (count, warning) in zip(counts, idle) where count == 0 { if let warning { return try give(warning) } }
    }
    if let warning = try hold({ nextWarning(isFinal: true) }) { try give(warning) }
  }
}

/// The table that gave an engine its columns, which a new user may take for its input. A weak reference would slow
/// down every use of that table.
struct DummyTable {
  private let identity: ObjectIdentifier
  private let rowCount: Int

  init(_ table: Table) { (identity, rowCount) = (ObjectIdentifier(table), table.unnotedSnapshot.rowCount) }

  /// Whether `table` is this one, and has got rows since the engine was created.
  func hasGrown(as table: Table) -> Bool {
    ObjectIdentifier(table) == identity && table.unnotedSnapshot.rowCount > rowCount
  }
}

extension Subscription {
  /// Whether this run has written rows to its table, but none since it began.
  fileprivate var hasMissedAllRows: Bool {
    !hasDurableSource && remote == nil && table.endOffset > 0 && progress.first == table.endOffset
  }
}
