import WeirHost
import WeirRuntime
import WeirTables

/// Hands what happens to a time-series table on to a stream table, which can be subscribed to.
final class SeriesFeed {
  let source: StreamSource
  /// Whether rows that are no more are handed on too, with a column `weight` of 1 or -1.
  let hasRemoved: Bool
  let table: Table
  /// The topic that it serves; nil for a subscription of the table itself.
  var topic: String?
  private let projection: TopicProjection
  private let clock: SeriesClock
  /// Whether it was made for a reader that needs instants. Handlers get another feed, with local times.
  private let isForInstants: Bool
  /// Gives a notice once.
  private let notify: (String) -> Void

  /// The stream table keeps about as many rows in memory, so that slow handlers find theirs.
  private static let rowsMax = 1_000_000

  /// - Parameters:
  ///   - projection: nil for all rows and columns.
  ///   - zone: nil for instants, which are times in UTC.
  init(
    _ source: SeriesSource, _ projection: TopicProjection? = nil, hasRemoved: Bool, _ zone: TimeZone?, at site: Site
  ) throws {
    notify = { [weak site] in site?.notifyOnce([$0]) }
    (self.hasRemoved, clock) = (hasRemoved, SeriesClock(precision: source.precision, zone: zone ?? .utc))
    isForInstants = zone == nil
    let isFamily = if case .family = source.kind { true } else { false }
    let all = isFamily ? source.columns.indices : 0..<source.valueCount
    self.projection =
      projection.flatMap { $0.items.isEmpty ? nil : $0 }
      ?? TopicProjection(
        used: Set(all), filter: projection?.filter,
        columns: source.columns[all].map { SeriesColumn(name: $0.name, type: $0.type) },
        items: all.map { .column($0, source.columns[$0].type) })
    self.source = try StreamSource(source, used: self.projection.used)
    var names = self.projection.columns.map(\.name)
    var columns = try self.projection.columns.map { try $0.type.storage(source.precision).empty() }
    if hasRemoved {
      names.append("weight")
      columns.append(try Vector.empty(.int))
    }
    table = Table(try TableSnapshot(names: names, columns: columns), kind: .stream)
    table.becomeFeed()
    try table.purgeCache(by: CachePurge(rowsMax: SeriesFeed.rowsMax, ageRule: nil))
  }

  /// Whether a further subscriber can share the feed.
  /// - Parameter zone: as for `init`.
  func serves(hasRemoved: Bool, _ zone: TimeZone?) -> Bool {
    self.hasRemoved == hasRemoved && (zone == nil ? clock.zone.isUTC : !isForInstants && clock.zone == zone)
  }

  /// The rows of the stream table that tell of a change: first those that are no more, then the new ones.
  func rows(of change: StreamChange, now: Int64) throws -> [Vector] {
    let gone = Set(change.replaced + change.deleted)
    let first = change.inserted.isEmpty ? Int.max : change.inserted[0]
    let removed = hasRemoved ? gone.filter { $0 < first }.sorted() : []
    let new = change.inserted.map { $0 }.filter { !gone.contains($0) }
    let rows = try source.read(RowNumbers(removed + new))
    return try self.rows(of: rows.columns, count: rows.count, removedCount: removed.count, now: now)
  }

  /// The rows of the stream table for a message of its topic.
  /// - Parameter columns: those of the topic's source.
  func rows(of message: TopicRows, _ columns: [SeriesSource.Column], now: Int64) throws -> [Vector] {
    let empty: Vector = try Vector.empty(.long)
    let inputs = try columns.indices.map { projection.used.contains($0) ? try message.values(of: columns[$0]) : empty }
    return try rows(of: inputs, count: message.count, removedCount: 0, now: now)
  }

  private func rows(of inputs: [Vector], count: Int, removedCount: Int, now: Int64) throws -> [Vector] {
    var batch = RowBatch(inputs, count: count, now: clock.precision.ticks(ofNanoseconds: now))
    let kept = try projection.filter?.trueRows(in: batch) ?? Array(0..<count)
    if kept.count < count {
      batch = RowBatch(try inputs.map { $0.isEmpty ? $0 : try $0.gather(kept) }, count: kept.count, now: batch.now)
    }
    var columns = try zip(projection.columns, projection.items).map { column, item in
      let values = try item.values(batch)
      return try column.type.form == .time ? clock.shown(values) : fitted(values, of: column)
    }
    if hasRemoved { columns.append(try FixedVector(words: kept.map { $0 < removedCount ? -1 : 1 }).cast(to: .int)) }
    return columns
  }

  /// Values in the type that the stream table has for them. An integer that needs a wider one becomes null.
  private func fitted(_ values: Vector, of column: SeriesColumn) throws -> Vector {
    let (stored, usual) = (try column.stored(values, clock.precision), column.type.storage(clock.precision).element)
    guard case .integer = column.type.kind, stored.type != usual else { return stored }
    notify(
      "a subscription gets null for a value of `\(column.name)` that \(usual.name) cannot hold; subscribe to a topic "
        + "whose query casts the column to a wider type")
    let rows = (0..<values.count).map { row in
      let needed = ElementType(holding: Scalar(values, at: row).whole?.magnitude ?? 0)
      return needed.storage.width > usual.storage.width ? -1 : row
    }
    return try column.stored(try values.gather(rows), clock.precision)
  }
}

/// Rows on their way to the stream tables of feeds. They are handed on when no statement has the databases, because the
/// handlers of subscriptions may run statements of their own.
///
/// Whichever statement ends next hands on all rows, for their writers: no cancellation stops that. Only a writer waits
/// for the subscribers of its rows, and gets their errors.
final class FeedDeliveries: @unchecked Sendable {
  // Unchecked: the monitor guards `steps`, and `order` the errors of the debts.
  /// What is left for a task when its rows have been handed on.
  private final class Debt {
    var tables: [Table] = []
    var error: (any Error)?
  }

  private struct Step {
    let debt: Debt
    let origin = RowOrigin.current
    let run: () throws -> Void
  }

  private static let debt = TaskLocal<Debt>()
  private let monitor = Monitor()
  private let order = RecursiveLock()
  private var steps: [Step] = []

  /// - Parameter columns: an error stands for rows that the query of a topic could not compute.
  func add(_ columns: Result<[Vector], any Error>, to table: Table) {
    let debt = add { try table.appendCommitted(try columns.get()) }
    if !debt.tables.contains(where: { $0 === table }) { debt.tables.append(table) }
  }

  func addEnd(of table: Table, at site: Site, because reason: String) {
    _ = add { [weak site] in site?.services.didEndFeed(table, because: reason) }
  }

  private func add(_ run: @escaping () throws -> Void) -> Debt {
    let debt = FeedDeliveries.debt.value ?? Debt()
    FeedDeliveries.debt.value = debt
    monitor.withLock { steps.append(Step(debt: debt, run: run)) }
    return debt
  }

  /// Hands on everything in its order.
  /// - Precondition: the task does not hold the lock of the site.
  func deliver() throws {
    let debt = FeedDeliveries.debt.value
    guard debt != nil || monitor.withLock({ !steps.isEmpty }) else { return }
    FeedDeliveries.debt.value = nil
    order.withLock {
      while let step = monitor.withLock({ steps.isEmpty ? nil : steps.removeFirst() }) {
        do { try step.origin?.acting(step.run) ?? step.run() } catch { step.debt.error = step.debt.error ?? error }
      }
    }
    for table in debt?.tables ?? [] { table.catchUp() }
    if let error = debt?.error { throw error }
  }
}
