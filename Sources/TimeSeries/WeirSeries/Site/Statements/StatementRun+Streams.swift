import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  /// What `explain create stream …` shows. Everything is checked as if the stream were made.
  func explain(_ create: CreateStreamStatement) throws -> Cell {
    let stream = try StreamBuilder(self, create).build()
    return .table(try StreamPlan(stream, isNewTarget: !stream.target.destination.isAttached).table)
  }

  func createStream(_ create: CreateStreamStatement) throws {
    guard try !createStream(create, admitsWriters: true) else { return }
    let again = StatementRun(site, session, variables).following(legacy)
    _ = try again.createStream(create, admitsWriters: false)
  }

  private func stream(namedBy create: CreateStreamStatement) -> SeriesStream? {
    let home = database(of: create)
    return site.streams.first { other in
      other.name == create.name.seriesText && (other.database == home || !(other.hasLocalName || create.hasLocalName))
    }
  }

  /// - Parameter admitsWriters: whether other statements may run while the stream takes in a long history.
  /// - Returns: false, with nothing done, if one of these has changed what the stream was built for.
  private func createStream(_ create: CreateStreamStatement, admitsWriters: Bool) throws -> Bool {
    if let written = create.database, create.hasLocalName, site.database(written.seriesText) == nil {
      throw ScriptError(missing: .database, "Database not exist: \(written.text)", at: written.span)
    }
    if let old = stream(namedBy: create) {
      guard create.ifNotExists else {
        throw KernelError(existing: .stream, "Stream already exists: \(create.name.text)")
      }
      try warnOfKeptDefinition(old.definition, of: "stream", create.name, text: session.text(of: create.span))
      return true
    }
    let stream = try StreamBuilder(self, create).build()
    try site.requireRights(for: stream)
    if admitsWriters, !stream.source.source.isMirror {
      try warnOfWholeDays(in: create, stream.source.source.precision)
    }
    if admitsWriters { try warnOfSkippedHistory(of: stream, create) }
    (stream.bindings, bindings.isBinding) = (bindings, false)
    let target = stream.target.destination
    let isNew = !target.isAttached && !target.name.isEmpty
    try site.network.publish(now: site.now)
    var load: HistoryLoad?
    if admitsWriters, site.admitsWriters(duringHistoryOf: stream) {
      load = try site.loadHistory(of: stream)
      guard load != nil, self.stream(namedBy: create) == nil, !isNew || !target.database.hasTable(target.name) else {
        return false
      }
      try site.requireFree(stream.target, for: stream.source, hasTrigger: stream.core is EventStreamCore)
    }
    try add(stream, withNewTarget: isNew, after: load)
    // Stored code of an earlier format may have made the stream.
    site.renewRowRules()
    return true
  }

  /// The journal gets the stream only after it has taken in the history without an error.
  /// - Parameter load: nil if the stream has not begun with its history.
  private func add(_ stream: SeriesStream, withNewTarget isNew: Bool, after load: HistoryLoad?) throws {
    let target = stream.target.destination
    let replaced = site.lostStreams.filter { $0.name == stream.name && $0.belongs(to: stream.database) }.map(\.number)
    stream.number = site.nextStreamNumber
    if isNew { target.attach() }
    stream.target.isOwned = isNew
    func takeBack() {
      site.network.remove(stream)
      if isNew { target.detach() }
    }
    do { try site.add(stream) } catch {
      takeBack()
      throw error
    }
    func start() throws {
      do {
        let now = site.now
        if let steps = load?.takeSteps() {
          try site.lock.released { try stream.take(missed: steps) }
        } else {
          stream.begin(now: now)
          if stream.options.fillsHistory { try site.lock.released { try stream.takeHistory(now: now) } }
        }
        try stream.createChildren(now: now)
        try site.record(
          replaced.map { .stream($0, .drop) } + (isNew ? [target.creation] : []) + [
            .addStream(try StreamDefinition(stream)), .stream(stream.number, .target(isOwned: isNew, loss: nil)),
          ])
      } catch {
        takeBack()
        throw error
      }
      site.lostStreams.removeAll { replaced.contains($0.number) }
      site.reportRefusedReceivers(of: stream)
      try publish(stream)
      guard load?.needsCheckpoint == true else { return }
      SeriesSite.whole {
        site.lock.released(stream.evictClosedWindows)
        site.recordCheckpoint(of: stream)
      }
    }
    guard stream.options.fillsHistory, let database = site.database(stream.sourceDatabase) else { return try start() }
    try site.claiming(database, isLong: true) {
      try site.admitReaders(to: database, without: isNew ? target.name : nil) { stream.source.store.rowCount }
      try start()
    }
  }

  private func publish(_ stream: SeriesStream) throws {
    site.network.note(stream)
    try SeriesSite.whole { try site.network.publish(now: site.now) }
  }

  func pause(_ control: StreamControl) throws {
    guard let stream = try stream(control.name, ifExists: control.ifExists) else { return }
    try site.commit([.stream(stream.number, .pause)])
    try site.endHold(of: stream)
  }

  func resume(_ control: StreamControl) throws {
    guard let stream = try stream(control.name, ifExists: control.ifExists) else { return }
    try resume(stream, ignoresUntreated: control.ignoreUntreated)
  }

  func resume(_ stream: SeriesStream, ignoresUntreated: Bool) throws {
    if let failure = site.damage(under: stream) { throw failure }
    if let wait = stream.functionWait { throw KernelError(.name, wait.reason, cause: .unknownName) }
    if !site.isRepeating { stream.release() }
    try site.commit([.stream(stream.number, .resume(ignoresUntreated: ignoresUntreated))])
    try site.endHold(of: stream)
    if stream.suspension != nil, !site.isRepeating {
      try site.rebuild(stream, ignoresUntreated: ignoresUntreated)
    }
    try publish(stream)
  }

  /// `recalculate stream s from a to b`: the windows that overlap a range are written again.
  func recalculate(_ again: RecalculateStreamStatement) throws {
    guard let stream = try stream(again.name, ifExists: false) else { return }
    let context = context(stream.source.source.precision)
    guard let start = try context.tick(again.start), let end = try again.end.map({ try context.tick($0) }) ?? .max,
      start <= end
    else { throw ScriptError(.value, "two timestamps in ascending order are expected", at: again.start.span) }
    try stream.recalculate(start...end, now: site.now)
    site.recordApplied([.stream(stream.number, .recalculate(start...end))])
    try publish(stream)
  }
}

extension StreamTarget.Destination {
  /// The effect that creates the table.
  fileprivate var creation: SeriesEffect {
    let tags: [SeriesColumn]? = if case .family(let family) = self { family.tags } else { nil }
    return .createTable(
      SeriesPath(database.name, name), columns: columns, tags: tags, hasSecondKey: store.hasSecondKey)
  }
}

extension StatementRun {
  /// The binder of a stream has no session to warn, so the statement checks the windows.
  fileprivate func warnOfWholeDays(in create: CreateStreamStatement, _ precision: TimePrecision) throws {
    let triggers: [StreamEvent.Kind] = create.event.map { [$0.kind] + $0.layers.map(\.kind) } ?? []
    let windows: [WindowClause?] = triggers.map { trigger in
      switch trigger {
      case .window(let window, _): window
      case .sliding(let length, let offset): .interval(length: length, offset: offset, sliding: nil)
      case .period: nil
      }
    }
    let context: QueryContext = context(precision)
    for window in windows { try context.warnOfWholeDays(in: window, isBounded: false, to: session) }
    try context.warnOfWholeDays(inStored: create.query, to: session)
  }
}
