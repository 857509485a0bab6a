import WeirHost
import WeirRuntime
import WeirTables

// `notify` hands the events of a stream to its `NoticeOutbox`, and no statement waits for a receiver. The thread of
// `notifying` does the rest under the lock: it pauses and resumes streams with `on_failure_pause`, and runs the events
// of the clock, which otherwise wait for the next statement.
extension SeriesSite {
  /// The time that events get to leave at the end of the process.
  private static let endingMilliseconds = 2000

  /// Gives a stream with `notify` its outbox. A process that only follows the journal leaves the sending to its writer.
  func openOutbox(of stream: SeriesStream) throws {
    guard let notice = (stream.core as? EventStreamCore)?.plan.notice, isRead || !isRepeating else { return }
    stream.outbox = try NoticeOutbox(notice, of: stream, at: self) { [weak self, weak site] in
      if let site { self?.requestSupervision(within: 0, at: site) }
    }
  }

  /// Tells the author of a new stream about the receivers that get nothing.
  func reportRefusedReceivers(of stream: SeriesStream) {
    for route in stream.outbox?.routes ?? [] {
      guard let refusal = route.refusal else { continue }
      site.notifyOnce(["`notify` sends nothing to \(route.name): \(refusal); `streamNotices` has the events"])
    }
  }

  /// Queues the new events of a stream.
  func post(eventsOf stream: SeriesStream, to outbox: NoticeOutbox) {
    guard let core = stream.core as? EventStreamCore else { return }
    let messages = core.messages.takeUnsent()
    guard outbox.sends else { return }
    if stream.wakeTime != .max {
      requestSupervision(within: stream.wakeTime.clampedDifference(site.host.clock.wallNanoseconds()), at: site)
    }
    guard !messages.isEmpty else { return }
    var events: [String] = []
    outbox.loss = nil
    for message in messages {
      do { events.append(try Self.whole { try core.plan.json(of: try message.get(), in: stream) }) } catch {
        outbox.loss = outbox.loss ?? ScriptError(error, at: .none).text
      }
    }
    for route in outbox.routes where route.refusal == nil {
      if !events.isEmpty { route.add(events) }
      if events.count < messages.count { route.drop(messages.count - events.count) }
    }
    if let loss = outbox.loss { site.notifyOnce(["`notify` of the stream `\(stream.name)` drops events: \(loss)"]) }
  }

  /// Ends the sending of a stream that is dropped.
  func discardOutbox(of stream: SeriesStream) {
    do { try stream.outbox.take()?.discard() } catch { tell("\(error)") }
  }

  /// Called for `pause stream` and `resume stream`, which take a held stream from its receiver.
  func endHold(of stream: SeriesStream) throws {
    guard let outbox = stream.outbox, outbox.isHolding else { return }
    outbox.isHolding = false
    try outbox.store()
  }

  /// Lets the events that wait leave for a limited time, and stores or reports the others.
  func closeOutboxes(waits: Bool) {
    let outboxes = network.streams.compactMap { stream in stream.outbox.take().map { (stream.name, $0) } }
    let deadline = Deadline(milliseconds: Self.endingMilliseconds)
    if waits { for wait in outboxes.flatMap({ $0.1.routes }).map({ $0.hurry() }) { wait(deadline) } }
    for (name, outbox) in outboxes {
      if outbox.droppedCount > 0 { tell("\(outbox.droppedCount) events of the stream `\(name)` were dropped") }
      do {
        try outbox.close()
        if outbox.isDurable { continue }
      } catch { tell("\(error)") }
      guard case let count = outbox.queuedCount, count > 0 else { continue }
      tell("\(count) events of the stream `\(name)` were not sent: \(outbox.failure ?? "the receiver is too slow")")
    }
    notifying.stop()
  }

  /// Has `supervise` called after so many nanoseconds at most. Any thread may call it.
  ///
  /// Not a closure with weak captures: where Swift 6.3 inlines one, it destroys them before the call.
  private func requestSupervision(within delay: Int64, at site: Site) {
    do {
      // The wall clock may be set meanwhile.
      try notifying.ring(within: min(max(0, delay), 60_000_000_000)) { [weak self, weak site] in
        if let site { self?.supervise(at: site) }
      }
    } catch { site.settings.notify("weir: \(error)") }
  }

  private func supervise(at site: Site) {
    SessionFactory(catalog: catalog).makeSession(at: site).enterFromOutside {
      lock.withLock(on: .all) {
        // After `close` the journal must not be opened again.
        guard network.streams.contains(where: { $0.outbox != nil }) else { return }
        do {
          try withLock(on: .all) {
            for stream in streams where stream.outbox != nil {
              replaceFileIfDue(of: stream)
              try holdOrResume(stream)
              network.note(stream)
            }
            try letStreamsWrite(reads: true)
          }
        } catch { site.notifyOnce(["the streams with `notify` cannot go on: \(ScriptError(error, at: .none).text)"]) }
      }
    }
  }

  private func replaceFileIfDue(of stream: SeriesStream) {
    guard let outbox = stream.outbox, outbox.needsStoring else { return }
    do { try outbox.store() } catch {
      site.notifyOnce(["the unsent events of the stream `\(stream.name)` cannot be stored: \(error)"])
    }
  }

  private func holdOrResume(_ stream: SeriesStream) throws {
    guard let outbox = stream.outbox, outbox.pausesOnFailure else { return }
    if outbox.routes.contains(where: \.isBehind) {
      guard !stream.isPaused else { return }
      // The flag is stored first: without it, the next process would take the pause for a `stop stream`.
      outbox.isHolding = true
      try outbox.store()
      try commit([.stream(stream.number, .pause)])
      tell("the stream `\(stream.name)` is held: \(outbox.failure ?? "its receiver is too slow")")
    } else if outbox.queuedCount == 0, outbox.isHolding {
      try commit([.stream(stream.number, .resume(ignoresUntreated: false))])
      outbox.isHolding = false
      try outbox.store()
    }
  }
}
