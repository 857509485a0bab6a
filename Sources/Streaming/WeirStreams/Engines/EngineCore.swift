import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// What a stream engine computes: rows and moments come in, rows go out. It knows no names, no locks and no tables.
///
/// A `StreamEngine` has one, and calls it from one task at a time.
protocol EngineCore: AnyObject {
  /// The columns of the rows that go out, without rows; VOID where only real rows can tell the type.
  var resultColumns: [Vector] { get }
  /// How many of these columns, such as times and keys, stand before the metrics.
  var leadingColumnCount: Int { get }
  var metricCount: Int { get }
  /// Groups that have a state.
  var groupCount: Int { get }
  /// Rows that came too late and were left out.
  var droppedRowCount: Int { get }
  /// The warning for dropped rows, if the core has another reason than their lateness.
  var dropWarning: DropWarning? { get }
  /// Nil for a core without windows.
  var windowFacts: WindowFacts? { get }

  /// Takes rows in, at least one. When it throws, the rows have changed nothing.
  /// - Parameters:
  ///   - rows: with the names and types of the input.
  ///   - input: the index of the input. Joins have two: 0 is the left table.
  ///   - clock: of the host. To be looked at once per batch, and only by cores that compute with it.
  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws

  /// Whether `takeRow` may ever take a row.
  var takesRows: Bool { get }
  /// Takes one row of scalars without making vectors of it.
  func takeRow(_ values: UnsafePointer<Cell>) throws -> RowOutcome

  /// Takes a batch where that gives no results and runs no script.
  /// - Returns: false when `take` has to finish the batch; that must be the next call.
  func takeQuietly(_ rows: TableSnapshot, at clock: any Clock) throws -> Bool

  /// Whether any batch gives the results of its single rows in their order, provided that the metrics are pure. Such a
  /// core calls `EngineResults.attribute` for all results. It never changes.
  var ignoresBatches: Bool { get }
  /// The number of rows from `first` on that `take` may get as one batch; nil if it never takes several.
  func joinableRowCount(of rows: TableSnapshot, from first: Int) -> Int?
  /// The core itself, if it is a join that may get the messages of both inputs at once.
  var turnTaker: (any TurnTakingJoin)? { get }

  /// Adds what open windows have so far to the results, and ends them.
  func showUnfinished(_ results: EngineResults) throws

  /// The rows that the engine shows when it is read as a table; nil for one that cannot be read.
  var readableRows: TableSnapshot? { get }

  /// Whether `wakeTime` may ever be set.
  var usesClock: Bool { get }
  /// When `wake` is to be called though no rows come, in nanoseconds of the monotonic clock; nil for never.
  var wakeTime: Int64? { get }
  func wake(at clock: any Clock, _ results: EngineResults) throws
  /// Sets `wakeTime` for restored states.
  func resumeTimers(at clock: any Clock)
}

extension EngineCore {
  var droppedRowCount: Int { 0 }
  var dropWarning: DropWarning? { nil }
  var windowFacts: WindowFacts? { nil }
  var takesRows: Bool { false }
  func takeRow(_ values: UnsafePointer<Cell>) throws -> RowOutcome { .refused }
  func takeQuietly(_ rows: TableSnapshot, at clock: any Clock) throws -> Bool { false }
  var ignoresBatches: Bool { false }
  func joinableRowCount(of rows: TableSnapshot, from first: Int) -> Int? {
    ignoresBatches ? rows.rowCount - first : nil
  }
  var turnTaker: (any TurnTakingJoin)? { nil }
  func showUnfinished(_ results: EngineResults) throws {}
  var readableRows: TableSnapshot? { nil }
  var usesClock: Bool { false }
  func resumeTimers(at clock: any Clock) {}
  var wakeTime: Int64? { nil }
  func wake(at clock: any Clock, _ results: EngineResults) throws {}
}

struct DropWarning {
  let kind: Warning
  /// Continues "the engine drops rows".
  let rows: String
  let hint: String
}

/// The outcome of a row of scalars in a core.
enum RowOutcome {
  /// Nothing was done: `take` has to get the row.
  case refused
  case noResult
  /// The states have taken the row, and a later step has failed.
  case failed(any Error)
  /// One row of results, valid until the core gets the next row.
  case result(UnsafePointer<Cell>, count: Int)
}

/// Metrics that are added to an engine while rows come.
struct AddedMetrics {
  let codes: [CodeObject]
  /// The length of their windows; nil for the first one that the engine has.
  var windowSize: Int64?
  /// The length as a duration, in place of `windowSize`.
  var windowDuration: Duration?
  /// What they are for windows without rows; empty for null.
  var fills: [EmptyWindowFill] = []
  /// The session whose functions they name.
  let author: SessionContext
}

/// A core that takes further metrics, whose columns stand behind all others.
protocol GrowingCore: EngineCore {
  /// - Parameter accept: gets a column without rows for each new result. When it throws, nothing has changed.
  func add(_ new: AddedMetrics, _ accept: ([Vector]) throws -> Void) throws
}

/// States that can be saved as plain columns.
protocol SavedStates {
  /// All states as columns, which need not be as long as each other.
  func encode() throws -> [Vector]
  /// Replaces the states by those that `encode` gave, of states that were made in the same way.
  /// - Throws: `.io` for columns that are no such states.
  func decode(_ columns: [Vector]) throws
  /// The metrics that release 0.5.0 computed wrongly: see `SlotMetrics.formerCollisions`.
  var formerCollisions: [String] { get }
}

extension SavedStates {
  var formerCollisions: [String] { [] }
}

/// A core whose states can be saved.
protocol SavedCore: EngineCore, SavedStates {}

/// A core that writes rows to several outputs itself.
protocol RoutingCore: EngineCore, SavedStates {
  var outputs: [EngineOutput] { get }
}

/// The states of engines that hand their rows on to each other, which are saved together: between two batches of the
/// first one no rows are on their way.
struct PipelineStates: SavedStates {
  let parts: [any SavedStates]

  var formerCollisions: [String] { parts.flatMap(\.formerCollisions) }

  func encode() throws -> [Vector] { try RunningFunction.joined(try parts.map { try $0.encode() }) }

  func decode(_ columns: [Vector]) throws {
    for (part, columns) in zip(parts, try RunningFunction.split(columns, into: parts.count)) {
      try part.decode(columns)
    }
  }
}

/// Rows that an engine gives for one batch, in their order.
final class EngineResults {
  private(set) var columns: [Vector] = []

  var rowCount: Int { columns.first?.count ?? 0 }

  /// - Parameter rows: one vector for each of the core's `resultColumns`.
  func add(_ rows: [Vector]) throws {
    guard rows.first?.count ?? 0 > 0 else { return }
    guard !columns.isEmpty else { return columns = rows }
    if !isOwn {
      columns = try columns.map { column in
        let own = try column.emptyLike(capacity: column.count * 2)
        try own.append(contentsOf: column)
        return own
      }
      isOwn = true
    }
    for (index, values) in zip(columns.indices, rows) {
      if columns[index].type != values.type { columns[index] = try columns[index].widened(for: values) }
      try columns[index].append(contentsOf: values)
    }
  }

  func removeAll() {
    failures.removeAll()
    if isAttributing { beginAttributing() }
    guard !columns.isEmpty else { return }
    columns = []
    isOwn = false
  }

  /// Whether nobody else has the columns, so that rows can be added to them.
  private var isOwn = false
  let failures = MetricFailures()
  /// Nil unless the engine's graph has a dead-letter table.
  var rejected: RejectedRows?

  // MARK: Causes

  /// Whether the batch is made of `JoinedMessages`.
  private(set) var isAttributing = false
  /// For each result, the row of the batch that has caused it. A join names its turns instead.
  private(set) var causes: [Int] = []
  private(set) var failedCauses: [(row: Int, error: any Error)] = []
  /// The position in the batch of the first row that the core has got.
  var firstRow = 0

  func beginAttributing() {
    isAttributing = true
    failures.log = []
    causes.removeAll(keepingCapacity: true)
    (failedCauses, firstRow) = ([], 0)
  }

  /// Forgets the results and the failures.
  func endAttributing() {
    isAttributing = false
    failures.log = nil
    removeAll()
  }

  /// Records the causes of the items that the core has just computed, such as rows, windows or pairs.
  /// - Parameters:
  ///   - rows: the cause of each item.
  ///   - kept: the items that have given a result; nil for all that have not failed.
  @inline(never)
  func attribute(to rows: [Int], kept: [Int]? = nil) {
    let log = exchange(&failures.log, with: []) ?? []
    for (item, error) in log { failedCauses.append((firstRow + rows[item ?? 0], error)) }
    var failed = log[...]
    for item in kept ?? Array(rows.indices) {
      if kept == nil, failed.first?.item == item { failed.removeFirst() } else { causes.append(firstRow + rows[item]) }
    }
  }

  /// Ends a row that the core has got by itself, and attributes its error to it.
  func endRow() {
    if isAttributing { attribute(to: [0], kept: []) }
    firstRow = 0
  }
}
