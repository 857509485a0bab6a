import WeirHost
import WeirTables

/// Compares what a stream has written with what its query gives over the present rows.
struct StreamReferee {
  private let stream: SeriesStream
  /// Nil for a stream without windows.
  private let windows: WindowStreamCore?
  private let clock: SeriesClock
  private let outputs: [StreamOutput]
  /// Earlier windows have lost rows to expiry, and are not compared.
  private let firstStart: Int64
  /// The first tick of the target that has not expired there.
  private let firstKeptInTarget: Int64
  /// The first tick that has not expired.
  private let expiry: Int64
  /// The times of the rows that the stream has written, where it knows them.
  private let written: [(key: [Scalar], times: [Int64])]

  /// - Throws: `.unsupported` for a stream whose query read rows that are gone by now, with the reason.
  init(_ stream: SeriesStream, _ site: SeriesSite, _ zone: TimeZone) throws {
    self.stream = stream
    clock = SeriesClock(precision: stream.source.source.precision, zone: zone)
    // The window around the first live tick may have earlier rows, which the stream has retained.
    let rows = try stream.source.storedRows(.min ... .max)
    expiry = stream.expiry(now: site.now)
    firstStart = stream.source.store.shownExpiredRows.isEmpty ? expiry : .min
    firstKeptInTarget = stream.target.database.firstTick(now: site.now)
    windows = stream.core as? WindowStreamCore
    switch stream.core {
    case let core as WindowStreamCore:
      written = core.states.indices.map { partition in
        // A window that has continued keeps its earlier result until the watermark passes it again.
        let open: Int64? = core.options.writesPassedWindows ? core.firstOpenStart(in: partition) : nil
        return (core.key(partition), core.states[partition].written.times.filter { $0 < open ?? .max })
      }
      outputs = try StreamReferee.output(of: core, stream, rows, now: site.now)
    case let core as PointStreamCore where !core.isForced:
      written = core.written.indices.map { (core.key($0), core.written[$0].times) }
      outputs = try StreamReferee.output(of: try site.unused(stream).core, rows, now: site.now)
    case is RowStreamCore:
      written = []
      outputs = try StreamReferee.output(of: try site.unused(stream).core, rows, now: site.now)
    case let core as EventStreamCore:
      try core.plan.requireRepeatable()
      written = []
      let unused = try site.unused(stream).core
      try (unused as? EventStreamCore)?.takeStored(rows, now: site.now)
      outputs = try unused.wholeOutput(now: site.now)
    default:
      throw KernelError.unsupported(
        "`interp` gave its points when the clock passed them, from the rows of then: they are not compared")
    }
  }

  private struct Difference {
    let start: Int64
    let partition: String
    let column: String
    let written: Scalar
    let expected: Scalar
    let reason: String
  }

  @_optimize(size)
  func differences() throws -> Table {
    let target = stream.target
    let parts = try outputs.flatMap { output in
      let expected = try target.writtenColumns.map { column, source in
        (column: column, values: try target.uncut(output.columns[source], of: source, for: target.columns[column]))
      }
      return output.parts.map { (part: $0, columns: output.columns, expected: expected) }
    }
    let partitions = Set(parts.map(\.part.key) + written.map(\.key))
    let tables = Dictionary(grouping: try partitions.map(stream.target.name(ofPartition:))) { $0 }
    var found: [Difference] = []
    var starts: [[Scalar]: Set<Int64>] = [:]
    for (part, columns, expected) in parts {
      let isShared = tables[try stream.target.name(ofPartition: part.key)]?.count ?? 0 > 1
      found += try differences(part, columns, expected, isShared: isShared)
      starts[part.key, default: []].formUnion(part.rows.map { Scalar(columns[0], at: $0).tick })
    }
    for (key, times) in written {
      let surplus = times.filter { starts[key]?.contains($0) != true }
      found += try surplus.compactMap { try difference(surplus: $0, key) }
    }
    found.removeAll { $0.start < firstStart || target.tick($0.start) < firstKeptInTarget }
    for key in partitions.sorted(by: { StreamTarget.groupNumber($0) < StreamTarget.groupNumber($1) }) {
      guard let child = try target.knownChild(key) else { continue }
      for (index, whole) in try target.cutTags(of: key, in: child) {
        let column = child.tagColumns[index]
        found.append(
          Difference(
            start: .null, partition: child.name, column: column.name, written: child.tags[index], expected: whole,
            reason: "the tag was cut"))
      }
    }
    if let reason = stream.lostSourceReason {
      found.append(Difference(start: .null, partition: "", column: "", written: .null, expected: .null, reason: reason))
    }
    if let gap = stream.core.unfilledGap {
      found.append(
        Difference(
          start: gap, partition: "", column: "", written: .null, expected: .null, reason: StreamGap.reason))
    }
    func texts(_ values: [Scalar]) throws -> Vector {
      try Vector.of(values.map { $0.converted(to: .text, clock) }, .text)
    }
    return try Table(
      names: ["start", "partition", "column", "written", "expected", "reason"],
      columns: [
        try clock.shown(try ValueForm.time.vector(found.map(\.start), TextPool())),
        try StringVector(found.map(\.partition)), try StringVector(found.map(\.column)),
        try texts(found.map(\.written)), try texts(found.map(\.expected)), try StringVector(found.map(\.reason)),
      ])
  }

  /// What a stream over windows would have written if all rows had come at once.
  private static func output(
    of core: WindowStreamCore, _ stream: SeriesStream, _ rows: SeriesSource.Rows, now: Int64
  ) throws -> [StreamOutput] {
    var options = core.options
    (options.ignoresExpired, options.ignoresUpdates, options.fillsHistory) = (false, false, true)
    // Open windows are written, too, each in its time.
    if case .maxDelay = options.trigger { options.trigger = .atOnce }
    // A clock that closes windows begins when the stream was made.
    let referee = WindowStreamCore(
      core.query, stream.source, options, core.clock, readsClock: false, output: ResultOutput(),
      now: core.agenda.clockRule.isForced ? stream.created : now)
    try referee.takeHistory(rows, now: now)
    // A row that was deleted since may have closed windows.
    referee.latest = referee.latest.map { max($0, core.latest ?? $0) }
    referee.lastHistoryStart = core.lastHistoryStart
    if core.agenda.clockRule.isForced { try referee.wake(now: now) }
    return try referee.wholeOutput(now: now)
  }

  /// - Parameter core: one that has taken in nothing yet.
  private static func output(
    of core: any StreamCore, _ rows: SeriesSource.Rows, now: Int64
  ) throws -> [StreamOutput] {
    try core.takeHistory(rows, now: now)
    return try core.wholeOutput(now: now)
  }

  /// - Parameters:
  ///   - expected: the output columns as the columns of the target hold them.
  ///   - isShared: whether other partitions write to the same table.
  private func differences(
    _ part: StreamTarget.Part, _ columns: [Vector], _ expected: [(column: Int, values: Vector)], isShared: Bool
  ) throws -> [Difference] {
    let target = stream.target
    let name = try target.name(ofPartition: part.key)
    let child = try target.knownChild(part.key)
    var found: [Difference] = []
    var seen: Set<[Scalar]> = []
    for row in part.rows.reversed() {
      let start = Scalar(columns[0], at: row).tick
      let second = second(of: part.key, columns, row)
      // Of several rows for one place the last one is there.
      guard seen.insert([.integer(start), second ?? .null]).inserted else { continue }
      let place = child?.rows(at: [(target.tick(start), second)]).last
      var own: [Difference] = []
      for (column, values) in expected where column > 0 {
        let type = target.columns[column]
        let expected = type.type.stored(Scalar(values, at: row))
        let written = try place.map { try value(column, of: $0) } ?? .null
        guard place == nil || written != expected else { continue }
        var reason = reason(start, isMissing: place == nil)
        if child == nil, target.database.hasTable(name) {
          reason = "another table has the name of the subtable"
        } else if isShared, place != nil {
          reason = "several partitions write to this table"
        } else if let whole = expected.letters, !type.type.holds(whole), written == .text(type.type.cut(whole)) {
          reason = StreamTarget.cutReason(type)
        }
        own.append(
          Difference(
            start: start, partition: name, column: type.name, written: written, expected: expected,
            reason: reason))
        if place == nil { break }
      }
      found += own.reversed()
    }
    return found.reversed()
  }

  /// The second column of the key that an expected row has; nil where the time alone is the key.
  private func second(of key: [Scalar], _ columns: [Vector], _ row: Int) -> Scalar? {
    guard stream.target.store.hasSecondKey, let source = stream.target.sources[1] else { return nil }
    return Scalar(columns[source], at: row).converted(to: stream.target.columns[1].type.form, clock)
  }

  /// A row that the stream has written for a window which the query does not give; nil when it is no more.
  private func difference(surplus start: Int64, _ key: [Scalar]) throws -> Difference? {
    let target = stream.target
    guard let child = try target.knownChild(key),
      let place = child.rows(at: [(target.tick(start), child.hasSecondKey ? target.secondValue(of: key) : nil)]).last,
      let column = stream.target.writtenColumns.first(where: { $0.column > 0 })?.column
    else { return nil }
    return Difference(
      start: start, partition: child.name, column: stream.target.columns[column].name,
      written: try value(column, of: place), expected: .null, reason: reason(start, isMissing: false))
  }

  private func value(_ column: Int, of row: Int) throws -> Scalar {
    let stored = stream.target.store.columns[column].slice(row, 1)
    return Scalar(try stream.target.columns[column].values(of: stored, stream.target.database.precision), at: 0)
  }

  /// The times of rows that decide about a window. Windows that follow from the rows before them have no borders, and
  /// those that are filled take the values of others.
  private func reach(ofWindow start: Int64) -> Range<Int64> {
    guard let query = windows?.query, case .interval(let rule) = query.program.rule, query.fill == nil else {
      return .min..<Int64.max
    }
    return start..<rule.end(of: start)
  }

  private func reason(_ start: Int64, isMissing: Bool) -> String {
    if start < expiry { return "the window is older than `keep`" }
    let reach = reach(ofWindow: start)
    if let windows, windows.agenda.clockRule.isForced, !windows.agenda.lateRows.mayHave(reach),
      windows.query.looksBeyondWindows
    {
      return "`twa` and `elapsed` look at the rows beside a window, and those have changed"
    }
    if windows?.mayHaveIgnoredRows(reach) == true {
      return windows?.agenda.clockRule.isForced == true
        ? "rows came or changed after the clock had closed the window" : "the stream ignored late rows"
    }
    let waiting = windows?.agenda.clockRule.waiting ?? []
    if waiting.contains(where: { $0.start == start }) || (!waiting.isEmpty && windows?.query.fill != nil) {
      return "the change waits for its `max_delay`"
    }
    if stream.deviations.contains(.droppedTables) || !stream.source.isAttached {
      return "rows of a table that was dropped are still counted"
    }
    if stream.deviations.contains(.oldTags) { return "rows are counted under the tags that their table had then" }
    if stream.deviations.contains(.otherSources) { return "a virtual table has had other sources" }
    // An update adds no interval, but it may be the row that completes another window.
    if stream.options.ignoresUpdates, let windows, !isMissing || !windows.query.program.rule.isInterval {
      return "the stream adds updates as new rows"
    }
    if stream.untreated.mayHave(reach) { return "rows of a pause were not treated" }
    if let end = windows?.historyEnd, reach.lowerBound <= end { return "rows came before the stream" }
    if stream.deviations.contains(.rebuilt) { return "the stream was held, and has not written this window again" }
    if let failure = stream.failure { return "the stream could not compute something: \(failure)" }
    if stream.isPaused { return "the stream is paused" }
    if stream.core is PointStreamCore, stream.deviations.contains(.earlierRows) { return "rows came before the stream" }
    if windows == nil, isMissing, !stream.options.fillsHistory {
      return "the row came before the stream, or was deleted from the target"
    }
    if (stream.core as? RowStreamCore)?.contest != nil, stream.deviations.contains(.earlierRows),
      start <= stream.core.rereadSource?.ledger.lastMarkedTick ?? .max
    {
      return "rows came before the stream"
    }
    if stream.core is RowStreamCore, stream.source.store.hasSecondKey, !stream.target.store.hasSecondKey {
      return "the target has no composite key, so rows with one timestamp replace each other"
    }
    if stream.core is EventStreamCore { return "the rows that the query read have changed since its event" }
    if windows == nil, stream.core.dependsOnStatements { return "the query asks for the time of the statement" }
    if expiry > .min, reach.lowerBound == .min { return "rows that decide about the window have expired" }
    return isMissing ? "the row was deleted from the target, or this is a fault of Weir" : "this is a fault of Weir"
  }
}
