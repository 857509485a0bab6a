import WeirHost
import WeirRuntime
import WeirTables

// A stream that was suspended in a shortage of memory or descriptors resumes by itself. Its rows are in its table.
extension SeriesSite {
  private static let shortagePauseNanoseconds: Int64 = 1_000_000_000

  /// Has the streams that await the end of a shortage looked at again.
  func setShortageAlarm(for streams: [SeriesStream]) {
    guard streams.contains(where: \.awaitsResources), !site.settings.isReadOnly else { return }
    do {
      try resuming.ring(within: Self.shortagePauseNanoseconds) { [weak self, weak site] in
        if let site { self?.resumeAfterShortage(at: site) }
      }
    } catch { site.notifyOnce(["held streams cannot resume by themselves: \(ScriptError(error, at: .none).text)"]) }
  }

  private func resumeAfterShortage(at site: Site) {
    let session: SessionContext = SessionFactory(catalog: catalog).makeSession(at: site, cancellation: resumingStop)
    let due: [SeriesStream] = lock.withLock(on: .all) {
      resumingStop.isRequested ? [] : streams.filter(\.mayResumeAfterShortage)
    }
    for stream in due {
      do { try session.enterFromOutside { try resumeIfDue(stream, in: session) } } catch {
        if !resumingStop.isRequested { site.notifyOnce([ScriptError(error, at: .none).text]) }
      }
    }
    lock.withLock(on: .all) { if !resumingStop.isRequested { setShortageAlarm(for: streams) } }
  }

  private func resumeIfDue(_ stream: SeriesStream, in session: SessionContext) throws {
    try withLock(on: .all) {
      // A script may have resumed or dropped it meanwhile.
      guard !resumingStop.isRequested, streams.contains(where: { $0 === stream }), stream.mayResumeAfterShortage
      else { return }
      try journalForWriting()
      try StatementRun(self, session, [:]).resume(stream, ignoresUntreated: false)
      try finishRecord(listedDatabases)
      tell("the stream `\(stream.name)` runs again")
      try flushIfDue()
    }
  }
}

extension SeriesStream {
  /// A stream may have filled the memory itself, so after a failed attempt it needs clearly more than was left.
  fileprivate var mayResumeAfterShortage: Bool {
    guard awaitsResources, !isPaused, !isHeld, !Simulation.lacksMemory,
      (try? DescriptorQuota.check(toOpen: name, count: 8)) != nil
    else { return false }
    guard let left = freeBytesAtSuspension else { return true }
    return MemoryPressure.freeBytes + BufferPool.memory.idle > max(left, 0) + MemoryWatch.roomBytes / 8
  }
}
