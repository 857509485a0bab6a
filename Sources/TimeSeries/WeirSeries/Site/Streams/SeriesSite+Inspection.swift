import WeirRuntime
import WeirTables

extension SeriesSite {
  /// - Parameter name: `s` or `db.s`. A name that only one stream has needs no database.
  private func stream(named name: String, in session: SessionContext) throws -> SeriesStream {
    let named = streams.filter { stream in
      [stream.name, "\(stream.database).\(stream.name)"].contains { $0 == name.lowercased() || $0 == name }
    }
    guard let stream = try named.count == 1 ? named[0] : StatementRun(self, session, [:]).choose(among: named, in: nil)
    else { throw KernelError(.name, "Stream not exist: \(name)") }
    try requireSource(of: stream)
    if !stream.targetName.isEmpty { try require(.read, to: .series(stream.targetDatabase, stream.targetName)) }
    if stream.awaitsResume { throw KernelError.value(SeriesStream.recoveryHoldReason) }
    stream.catchUp()
    if let reason = stream.holdReason { throw KernelError.value(reason) }
    return stream
  }

  func lateRows(_ name: String, in session: SessionContext) throws -> Table {
    try withLock(on: .all, locksHome: false) {
      let stream = try stream(named: name, in: session)
      let late = (stream.core.windows?.newestLateRows ?? []) + Array(stream.untreated.newest)
      let precision = stream.source.source.precision
      let clock = SeriesClock(precision: precision, zone: zone(of: session))
      let times = try ValueForm.time.vector(late.map(\.time), TextPool())
      let arrivals = try ValueForm.time.vector(late.map { precision.ticks(ofNanoseconds: $0.arrival) }, TextPool())
      return try Table(
        names: ["time", "arrival", "delay", "reason"],
        columns: [
          try clock.shown(times), try clock.shown(arrivals),
          try ValueForm.integer.vector(late.map(\.delay), TextPool()), try StringVector(late.map(\.reason.text)),
        ])
    }
  }

  func notices(_ name: String, in session: SessionContext) throws -> Table {
    try withLock(on: .all, locksHome: false) {
      let stream = try stream(named: name, in: session)
      let messages = Array((stream.core as? EventStreamCore)?.messages.newest ?? [])
      let precision = stream.source.source.precision
      let clock = SeriesClock(precision: precision, zone: zone(of: session))
      // The clock's events have no start and end among the times of rows.
      let isOfClock = (stream.core as? EventStreamCore)?.plan.trigger.windows == nil
      func times(_ ticks: [Int64?]) throws -> Vector {
        try clock.shown(try ValueForm.time.vector(ticks.map { $0 ?? .null }, TextPool()))
      }
      return try Table(
        names: ["time", "event", "table", "start", "end", "result"],
        columns: [
          try times(messages.map { precision.ticks(ofNanoseconds: $0.time) }),
          try StringVector(messages.map(\.event.rawValue)), try StringVector(messages.map(\.table)),
          try times(messages.map { isOfClock ? nil : $0.start }),
          try times(messages.map { isOfClock ? nil : $0.end }), try StringVector(messages.map(\.result)),
        ])
    }
  }

  func verify(_ name: String, in session: SessionContext) throws -> Table {
    try withLock(on: .all, locksHome: false) {
      let stream = try stream(named: name, in: session)
      // The comparison looks rows of the target up by their numbers.
      let store = stream.target.store
      try network.thaw(store.sealedTimes(ofTables: Array(store.lines.indices)), of: store, now: now)
      return try StreamReferee(stream, self, zone(of: session)).differences()
    }
  }
}
