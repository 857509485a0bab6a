import WeirHost
import WeirRuntime

/// The events of one stream on their way to its receivers. The lock of the site guards it.
///
/// With `on_failure_pause`, the events that wait are kept in a file while the stream is held, and at the end of the
/// process. Its first line says whether the stream is held; each other line has the index of a route and an event.
final class NoticeOutbox {
  let routes: [NoticeRoute]
  let pausesOnFailure: Bool
  /// Whether a receiver is the reason for the pause of the stream, which then resumes by itself.
  var isHolding = false
  /// Nil without a home, and for a stream that does not pause.
  private let path: String?
  private let disk: any Disk
  private(set) var isStored = false

  private static let holdMark = "held"

  /// - Parameter reportChange: called on any thread when the stream may have to be held, or may go on.
  init(
    _ notice: EventNotice, of stream: SeriesStream, at site: SeriesSite, reportChange: @escaping @Sendable () -> Void
  ) throws {
    pausesOnFailure = notice.pausesOnFailure
    var report: (@Sendable () -> Void)?
    if notice.pausesOnFailure { report = reportChange }
    routes = try notice.addresses.map { try NoticeRoute($0, stream: stream.name, at: site.site, reportChange: report) }
    let home = notice.pausesOnFailure && !site.site.settings.isReadOnly ? site.home : nil
    path = home.map { FilePath.join($0.directory, "notify/\(stream.created)-\(stream.number)") }
    disk = home?.disk ?? site.site.host.disk
    guard let path, try disk.exists(path) else { return }
    let lines = try disk.contents(of: path).split(separator: 0x0A).map { String(decoding: $0, as: UTF8.self) }
    isStored = true
    isHolding = lines.first == Self.holdMark
    for (index, route) in routes.enumerated() {
      let prefix = "\(index) "
      route.add(lines.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) })
    }
    reportChange()
  }

  /// Whether a receiver may be reached.
  var sends: Bool { routes.contains { $0.refusal == nil } }
  var queuedCount: Int { routes.reduce(0) { $0 + $1.state.events.count } }

  /// The reason why a receiver does not get its events; nil when all do.
  var failure: String? {
    routes.compactMap { route in (route.refusal ?? route.state.failure).map { "\(route.name): \($0)" } }.first
  }

  /// Whether `store` keeps the events for the next process.
  var isDurable: Bool { path != nil }

  /// Replaces the file by the events that wait now.
  func store() throws {
    guard let path else { return }
    let lines = routes.enumerated().flatMap { index, route in route.state.events.map { "\(index) \($0)\n" } }
    guard isHolding || !lines.isEmpty else { return try removeFile() }
    try disk.makeDurableDirectories(FilePath.parent(of: path))
    try disk.replace(path, with: Array(((isHolding ? Self.holdMark : "ready") + "\n" + lines.joined()).utf8))
    isStored = true
  }

  func removeFile() throws {
    if let path, isStored { try disk.remove(path) }
    isStored = false
  }

  func close() { for route in routes { route.close() } }
}
