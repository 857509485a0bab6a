import WeirTables

/// The changes of a new stream's source that come while the stream takes in its history (`SeriesSite+History`).
///
/// It is used under the lock of the site. It never touches the stream, which another task uses without that lock.
final class HistoryLoad {
  /// Reads the original table, while the stream reads a version.
  let source: StreamSource
  /// Whether the state of the stream shows which rows were history, and which came in one statement.
  let needsStatements: Bool
  let reach: Int64
  private let target: RowStore
  private let ignoresUpdates: Bool
  private let takesWrittenValues: Bool

  /// The input that the stream has not taken yet.
  private var steps: [StreamStep] = []
  /// The work in `steps`, as a number of rows.
  private(set) var rowCount = 0
  private let rowsMax: Int
  /// Whether a statement has done something that `steps` cannot express. The history has to be taken again then.
  private(set) var isOutdated = false
  /// Whether replay, which takes all rows as history, would not give the stream the same state.
  private(set) var needsCheckpoint = false

  /// The work of a step without rows, as a number of rows.
  private static let stepRows = 64

  init(for stream: SeriesStream) throws {
    source = try StreamSource(stream.source.source, used: stream.source.used)
    needsStatements =
      stream.dependsOnStatements || stream.options.trigger == .continuousWindowClose
      || source.source.database?.retention.keepMilliseconds != nil
    reach = stream.core.reach
    target = stream.target.store
    ignoresUpdates = stream.options.ignoresUpdates
    takesWrittenValues = stream.takesWrittenValues
    // The history itself is in memory, so the steps may take as much again.
    rowsMax = max(source.store.rowCount, 1 << 21)
  }

  /// - Parameter repeated: the rows that have come again with the same values, and those that they have replaced.
  func note(_ change: StreamChange, repeated: Set<Int>, now: Int64, _ lock: SeriesLock) {
    let firstTime = source.source.database?.firstTime(now: now) ?? .min
    let part = change.without(repeated.filter { !ignoresUpdates && source.store.key(of: $0).time >= firstTime })
    guard !isOutdated, !part.isNothing else { return }
    if needsStatements || !part.replaced.isEmpty || !part.deleted.isEmpty { needsCheckpoint = true }
    rowCount += Self.stepRows + part.inserted.count + part.replaced.count + part.deleted.count
    guard rowCount <= rowsMax else { return outdate() }
    do {
      let input: StreamInput = try lock.released { try source.input(of: part, asWritten: takesWrittenValues) }
      steps.append(StreamStep(.input(input), now: now))
    } catch {
      // The writer has stored its rows, so the next attempt reads them from the table.
      outdate()
    }
  }

  /// Called before an effect is applied.
  /// - Parameter store: returns the store of a table or super table.
  func note(_ effect: SeriesEffect, store: (SeriesPath) -> RowStore?) {
    switch effect {
    case .dropTable(let path), .alter(let path, _), .setTags(let path, _):
      guard let changed = store(path) else { return }
      if changed === source.store || changed === target { outdate() }
    case .dropDatabase(let name): if name == source.store.database || name == target.database { outdate() }
    case .setRetention(let database, _): if database == source.store.database { outdate() }
    default: return
    }
  }

  func outdate() {
    isOutdated = true
    _ = takeSteps()
  }

  func takeSteps() -> [StreamStep] {
    rowCount = 0
    return exchange(&steps, with: [])
  }
}
