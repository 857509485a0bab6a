import WeirHost
import WeirRuntime

/// The events of one stream on their way to its receivers. The lock of the site guards it.
///
/// With `on_failure_pause` and a home, an `OutboxFile` keeps the events until the receivers have confirmed them.
final class NoticeOutbox {
  let routes: [NoticeRoute]
  let pausesOnFailure: Bool
  /// Whether a receiver is the reason for the pause of the stream, which then resumes by itself.
  var isHolding = false
  /// The reason why some of the last events could not be made; nil if all could.
  var loss: String?
  /// Guards the queues of all routes and the file, so that the file has their changes in order.
  private let monitor: Monitor
  private let file: OutboxFile?

  /// - Parameter reportChange: called on any thread when the stream may have to be held or may go on, and when the file
  ///   may have to be replaced.
  init(
    _ notice: EventNotice, of stream: SeriesStream, at site: any StreamSite,
    reportChange: @escaping @Sendable () -> Void
  ) throws {
    pausesOnFailure = notice.pausesOnFailure
    let home = notice.pausesOnFailure && !site.site.settings.isReadOnly ? site.home : nil
    var shared = NoticeRoute.Shared(
      streamName: notice.format == .tdengine ? "\(stream.database).\(stream.name)" : stream.name,
      file: home.map { OutboxFile(of: stream, in: $0) })
    if notice.pausesOnFailure { shared.reportChange = reportChange }
    monitor = shared.monitor
    file = shared.file
    let stored = try shared.file?.load()
    routes = try notice.addresses.enumerated().map { index, url in
      try NoticeRoute(url, index: index, queue: stored?.queues[index] ?? NoticeQueue(), shared, at: site.site)
    }
    guard let stored, let file else { return }
    isHolding = stored.isHolding
    if let damage = stored.damage {
      site.tell(
        "the stream `\(stream.name)` may have lost events: \(damage); \(queuedCount) readable events will be sent, "
          + "and the file is kept as '\(file.damagedPath)'")
    }
    do { try store() } catch { site.tell("\(error)") }
    for route in routes { route.start() }
    reportChange()
  }

  /// Whether a receiver may be reached.
  var sends: Bool { routes.contains { $0.refusal == nil } }
  var queuedCount: Int { routes.reduce(0) { $0 + $1.state.events.count } }
  var droppedCount: Int { routes.reduce(0) { $0 + $1.state.droppedCount } }

  /// The reason why a receiver does not get its events, or may lose some; nil when all is well.
  var failure: String? {
    let failures = routes.compactMap { route in (route.refusal ?? route.state.failure).map { "\(route.name): \($0)" } }
    return failures.first ?? monitor.withLock { file?.failure } ?? loss
  }

  /// Whether `store` keeps the events for the next process.
  var isDurable: Bool { file != nil }
  var needsStoring: Bool { monitor.withLock { file?.needsReplacing == true } }

  /// Replaces the file by the events that wait now.
  func store() throws {
    try monitor.withLock { try file?.replace(with: routes.map(\.queueUnderMonitor), isHolding: isHolding) }
  }

  /// Ends the sending, and stores the events that have not left.
  func close() throws {
    for route in routes { route.close() }
    defer { monitor.withLock { file?.close() } }
    try store()
  }

  /// Ends the sending, and removes the file.
  func discard() throws {
    for route in routes { route.close() }
    try monitor.withLock { try file?.remove() }
  }
}
