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
      throw ScriptError(.name, "Database not exist: \(written.text)", at: written.span)
    }
    let isTaken = site.streams.contains { other in
      other.name == create.name.seriesText && (other.database == home || !(other.hasLocalName || create.hasLocalName))
    }
    if isTaken {
      if create.ifNotExists { return }
      throw KernelError(.name, "Stream already exists: \(create.name.text)")
    }
    let stream = try StreamBuilder(self, create).build()
    let target = stream.target.destination
    let isNew = !target.isAttached && !target.name.isEmpty
    if isNew { target.attach() }
    try site.add(stream)
    do {
      if stream.options.fillsHistory { try stream.takeHistory(now: site.now) }
      site.network.note(stream)
      try site.network.publish(now: site.now)
    } catch {
      site.network.remove(stream)
      if isNew { target.detach() }
      throw error
    }
    site.lostStreams.removeAll { $0.name == stream.name && $0.belongs(to: stream.database) }
  }

  func pause(_ control: StreamControl) throws {
    try stream(control.name, ifExists: control.ifExists)?.pause()
    site.network.findNeeds()
  }

  func resume(_ control: StreamControl) throws {
    guard let stream = try stream(control.name, ifExists: control.ifExists) else { return }
    try stream.resume(ignoresUntreated: control.ignoreUntreated)
    site.network.findNeeds()
    site.network.note(stream)
    try site.network.publish(now: site.now)
  }

  /// `recalculate stream s from a to b`: the windows that begin in a range are written again.
  func recalculate(_ again: RecalculateStreamStatement) throws {
    guard let stream = try stream(again.name, ifExists: false) else { return }
    let context = context(stream.source.source.precision)
    guard let start = try context.tick(again.start), let end = try again.end.map({ try context.tick($0) }) ?? .max,
      start <= end
    else { throw ScriptError(.value, "two timestamps in ascending order are expected", at: again.start.span) }
    try stream.recalculate(start...end, now: site.now)
    site.network.note(stream)
    try site.network.publish(now: site.now)
  }
}
