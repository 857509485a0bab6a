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
    let home = database(of: create)
    if let written = create.database, create.hasLocalName, site.database(written.seriesText) == nil {
      throw ScriptError(missing: .database, "Database not exist: \(written.text)", at: written.span)
    }
    let isTaken = site.streams.contains { other in
      other.name == create.name.seriesText && (other.database == home || !(other.hasLocalName || create.hasLocalName))
    }
    if isTaken {
      if create.ifNotExists { return }
      throw KernelError(.name, "Stream already exists: \(create.name.text)")
    }
    let stream = try StreamBuilder(self, create).build()
    try site.requireRights(for: stream)
    (stream.number, stream.bindings, bindings.isBinding) = (site.nextStreamNumber, bindings, false)
    let target = stream.target.destination
    let isNew = !target.isAttached && !target.name.isEmpty
    let replaced = site.lostStreams.filter { $0.name == stream.name && $0.belongs(to: stream.database) }.map(\.number)
    // The journal gets the stream only after it has taken in the history without an error.
    try site.network.publish(now: site.now)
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
        stream.begin(now: now)
        if stream.options.fillsHistory { try site.lock.released { try stream.takeHistory(now: now) } }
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
    }
    guard stream.options.fillsHistory, let database = site.database(stream.sourceDatabase) else { return try start() }
    try site.claiming(database) {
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
    for name in [stream.sourceDatabase, stream.targetDatabase] { try site.database(name)?.requireReadable() }
    if !site.isRepeating { stream.release() }
    try site.commit([.stream(stream.number, .resume(ignoresUntreated: control.ignoreUntreated))])
    try site.endHold(of: stream)
    if stream.suspension != nil, !site.isRepeating {
      try site.rebuild(stream, ignoresUntreated: control.ignoreUntreated)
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
