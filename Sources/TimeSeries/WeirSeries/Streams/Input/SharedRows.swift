import WeirHost
import WeirRuntime
import WeirTables

/// New rows of a store that several streams read.
///
///     SharedRows(change.inserted).give(to: streams, threads, now: now)
///
/// Each column is read once, and new children get their partitions once. Streams that touch only their own state take
/// the rows in on several threads. They write their output later, one after the other, so the threads cannot change it
/// or its order.
final class SharedRows {
  private typealias Input = (stream: SeriesStream, input: StreamInput)

  private let rows: RowNumbers
  /// The ordinal of each row's table.
  var tables: [Word]?
  /// By the index of the column in the store.
  var columns: [Int: Vector] = [:]

  /// Fewer rows are not worth waking a thread.
  private static let threadRowsMin = 1 << 12
  /// The bytes that a row may add to the state of a stream: ten times those of usual windows.
  private static let rowBytesMax = 1 << 9

  init(_ rows: Range<Int>) { self.rows = RowNumbers(rows) }

  /// - Parameter now: nanoseconds since 1970.
  func give(to streams: [SeriesStream], _ threads: any Threads, now: Int64) {
    let usesThreads = rows.count >= Self.threadRowsMin && hasRoom(for: streams.count)
    var independent: [Input] = []
    for stream in streams {
      guard let input = stream.input(of: StreamChange(inserted: rows), sharing: self, now: now) else { continue }
      if usesThreads, stream.runsOnAnyThread(input) {
        independent.append((stream, input))
        // The inputs that wait take memory.
        if independent.count == 16 * threads.parallelism { takeIn(&independent, threads, now: now) }
      } else {
        // Its queries and script code find the earlier streams up to date.
        takeIn(&independent, threads, now: now)
        stream.take(aligned: input, now: now)
      }
    }
    takeIn(&independent, threads, now: now)
  }

  /// Whether `maxMemSize` is far. A stream that fills the memory would also suspend the one that runs beside it.
  private func hasRoom(for streamCount: Int) -> Bool {
    let limit = MemoryLimit.bytes
    return limit == .max || rows.count * streamCount < (limit - SystemMemory.usedBytes) / Self.rowBytesMax
  }

  private func takeIn(_ inputs: inout [Input], _ threads: any Threads, now: Int64) {
    guard let source = inputs.first?.stream.source else { return }
    // A super table builds the columns of its tags at their first use. After a failure, each stream reports it.
    let hasTags = source.family.map { (try? $0.childColumns()) != nil } ?? true
    let finders = hasTags ? shareNewChildren(among: inputs) : []
    defer { for finder in finders { finder.shared = nil } }
    // `StreamWatch` finds the time limit of the statement through the session.
    let (all, session) = (inputs, SessionContext.ofTask.value)
    (hasTags ? threads : SerialThreads()).perform(count: all.count) { index in
      func take() { all[index].stream.take(aligned: all[index].input, now: now) }
      if let session { SessionContext.ofTask.withValue(session, take) } else { take() }
    }
    inputs = []
  }

  /// Finds the partitions of new children once for the streams that have the same keys and see all rows.
  /// - Returns: the finders that have got them.
  private func shareNewChildren(among inputs: [Input]) -> [PartitionFinder] {
    guard let tables else { return [] }
    var byKeys: [PartitionFinder.PlainKeys: [PartitionFinder]] = [:]
    for case let core as WindowStreamCore in inputs.map(\.stream.core) where core.query.filter == nil {
      guard let finder = (core.book as? IntervalBook)?.finder, let keys = finder.plainKeys else { continue }
      byKeys[keys, default: []].append(finder)
    }
    return byKeys.values.flatMap { finders -> [PartitionFinder] in
      // After a failure, each stream finds the partitions itself, and reports it.
      guard finders.count > 1, let new = try? finders[0].numberInCopy(tables) else { return [] }
      for finder in finders { finder.shared = new }
      return finders
    }
  }
}

extension SeriesStream {
  /// Whether taking in new rows touches nothing but the stream itself.
  fileprivate func runsOnAnyThread(_ input: StreamInput) -> Bool {
    (core as? WindowStreamCore)?.runsOnAnyThread(input) == true && !bindings.callsScripts && backlog.isEmpty
      && !source.store.needsAnnouncing
  }
}
