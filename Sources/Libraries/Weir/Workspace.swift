import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// What several sessions have in common: shared tables, databases on disk, subscriptions, stream engines and jobs.
///
/// A workspace can go to any thread, and each thread makes its own session in it:
///
/// ```swift
/// let workspace = try Workspace(home: directory)
/// let (writer, reader) = (AsyncSession(in: workspace), Session(in: workspace))
/// ```
///
/// It ends with the last session in it, once nobody else holds it either. Then its jobs stop, its subscriptions get
/// their queued rows, and its files are closed. `messages` names the jobs that were stopped, and the rows of handlers
/// that made no progress for `closeWaitSeconds`.
public final class Workspace: Sendable {
  package let site: Site
  let moduleDirectories: [String]
  private let isDrained = Atomic(false)
  private let releasedSessions = Mutex<[ReleasedSession]>([])

  /// A session that was closed or released. Its engines may keep it, and its cancellation with it.
  private struct ReleasedSession: @unchecked Sendable {
    // Unchecked: only the end of the workspace uses the session, when its engines have stopped.
    weak var context: SessionContext?
    weak var cancellation: Cancellation?
  }

  /// - Parameters:
  ///   - home: the directory of databases; nil for that of the command, `$WEIR_HOME` or `~/.local/share/weir`.
  ///     With `":memory:"`, all databases end with the workspace.
  ///   - isReadOnly: whether scripts may change no database. Reading takes no lock of the directory either way.
  ///   - moduleDirectories: where `use` looks for modules, in this order.
  ///   - configuration: lines `name=value`, as in a file for the command's option `--config`.
  ///   - messages: called on any thread with what belongs to no running script, such as the prints and errors of
  ///     subscription handlers.
  /// - Throws: `WeirError` of kind `value` for an invalid configuration.
  public convenience init(
    home: String? = nil, isReadOnly: Bool = false, moduleDirectories: [String] = ["modules"],
    configuration: String = "", messages: @escaping @Sendable (String) -> Void = { print($0) }
  ) throws {
    let home = home ?? HomeDirectory.path
    if home != HomeDirectory.memory { PendingReleases.shared.wait(for: home) }
    try self.init(
      on: .system, home: home, isReadOnly: isReadOnly, moduleDirectories: moduleDirectories,
      configuration: configuration, messages: messages)
  }

  package convenience init(
    on host: Host, home: String, isReadOnly: Bool, moduleDirectories: [String], configuration: String,
    connector: ServerLink.Connector? = nil, messages: @escaping @Sendable (String) -> Void
  ) throws {
    var settings = SiteSettings(home: home, isReadOnly: isReadOnly)
    (settings.notify, settings.connector) = (messages, connector)
    settings.configuration = try WeirError.catching {
      let configuration = try Configuration(configuration, path: "configuration")
      try configuration.applyToProcess()
      return configuration
    }
    try WeirError.catching {
      try settings.requireCompleteHome(on: host.disk)
      try RetentionUpgrade(settings, on: host.disk).readSetting()
    }
    for warning in settings.configuration.warnings { messages("weir: \(warning)") }
    self.init(settings, moduleDirectories: moduleDirectories, on: host)
  }

  init(
    _ settings: SiteSettings = SiteSettings(home: HomeDirectory.path), moduleDirectories: [String] = ["modules"],
    on host: Host = .system
  ) {
    site = Site(on: host, settings: settings)
    self.moduleDirectories = moduleDirectories
  }

  /// Calls `Site.drain`, the first time only.
  package func drain(waitsForJobs: Bool, until cancellation: Cancellation? = nil) {
    guard !isDrained.exchange(true, ordering: .relaxed) else { return }
    site.drain(waitsForJobs: waitsForJobs, until: cancellation)
  }

  /// Has a session stopped, and its definitions removed, when the workspace ends.
  /// - Parameter isRunning: whether a script still uses the definitions. The session then removes them itself.
  func didRelease(_ context: SessionContext, isRunning: Bool = false) {
    let session = ReleasedSession(context: isRunning ? nil : context, cancellation: context.cancellation)
    releasedSessions.withLock { $0 = $0.filter { $0.cancellation != nil } + [session] }
  }

  deinit {
    drain(waitsForJobs: false)
    let sessions = releasedSessions.withLock { $0 }
    for session in sessions { session.cancellation?.request() }
    site.close()
    for session in sessions { session.context?.forgetDefinitions() }
  }
}
