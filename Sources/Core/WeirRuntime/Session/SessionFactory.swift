import WeirHost
import WeirTables

/// Makes all sessions, and defines what each inherits from its parent.
///
/// | made by | used for | user | modules | database | cancellation |
/// |---|---|---|---|---|---|
/// | `init(catalog:)` | the command, the library, internal work | admin | none | none | own |
/// | `init(catalog:serving:)` | connections of clients | guest | given | none | own |
/// | `init(inheriting:)` | jobs, handlers of subscriptions | yes | yes | yes | own |
/// | `init(forCodeStoredBy:)` | views and streams on time-series tables | the author | none | none | own |
/// | `init(forClient:)` | sessions on other nodes | yes | yes | none | own |
/// | `helper(of:)` | `peach`, `ploop` | yes | yes | yes | shared |
/// | `engineHelper(of:)` | metrics and output handlers of engines | yes | yes | yes | that of the calling task |
/// | `isolatedHelper(of:)` | `run`, `test`, `xdb`, partition functions | yes | yes | none | shared |
///
/// "Modules" are the search directories. "Database" is the time-series database in use, and the schema catalog.
/// Variables are never inherited; functions travel as `Definitions`. The `SessionPolicy` is always inherited, and so is
/// the channel of notices. A session starts with the time zone that its parent had when the factory was made, and only
/// a `helper` goes on sharing it.
package struct SessionFactory: Sendable {
  private let catalog: FunctionCatalog
  private(set) var identity = Identity()
  private var moduleDirectories: [String]
  private var timeSeriesDatabase: String?
  private var zone: SessionZone.State?
  private var clientZone: TimeZone?
  private var schemaCatalog = ""
  private var peer: RemotePeer?
  /// Nil also for a remote session, which gets the policy of the site where it runs.
  package private(set) var restriction: SessionPolicy?
  /// Nil gives each session a channel of its own.
  private var notices: NoticeChannel?

  /// A factory of sessions without a parent.
  package init(catalog: FunctionCatalog, moduleDirectories: [String] = []) {
    (self.catalog, self.moduleDirectories) = (catalog, moduleDirectories)
  }

  /// A factory of remote sessions.
  package init(catalog: FunctionCatalog, moduleDirectories: [String], serving peer: RemotePeer) {
    self.init(catalog: catalog, moduleDirectories: moduleDirectories)
    identity.user = RemoteLogins.guest
    identity.isRemote = true
    self.peer = peer
    notices = NoticeChannel(hasClient: true)
  }

  /// A factory of sessions that serve `client` as a new connection does. It keeps no reference to the client.
  package init(forClient client: SessionContext) {
    self.init(catalog: client.catalog, moduleDirectories: client.modules.directories)
    identity = client.principal.identity
    peer = client.peer
    restriction = client.restriction
    notices = client.notices
    zone = client.zone.inherited
  }

  /// A factory of sessions for the functions in a view or stream that `author` stores.
  package init(forCodeStoredBy author: SessionContext) {
    self.init(catalog: author.catalog)
    identity = author.identityOfStoredCode
    restriction = author.restriction
  }

  /// A factory of sessions that run functions of `parent`, with the settings that the parent has now.
  package init(inheriting parent: SessionContext) {
    self.init(forClient: parent)
    (timeSeriesDatabase, schemaCatalog) = (parent.timeSeriesDatabase, parent.schemaCatalog)
    clientZone = parent.clientZone
  }

  /// - Parameter output: by default the session is silent.
  package func makeSession(
    at site: Site, output: any OutputSink = SilentOutput(), cancellation: Cancellation = Cancellation()
  ) -> SessionContext {
    let session = SessionContext(at: site, catalog: catalog, output: output, cancellation: cancellation)
    configure(session)
    return session
  }

  /// A session that runs functions of `parent`, belongs to its job, and stops with it.
  package static func helper(of parent: SessionContext, output: any OutputSink) -> SessionContext {
    let session = SessionFactory(inheriting: parent).makeHelper(of: parent, output, parent.cancellation)
    session.zone = parent.zone
    return session
  }

  /// A helper that outlives the running statement of `parent`. It runs on the task that appends rows, and stops only
  /// with that task.
  package static func engineHelper(of parent: SessionContext, output: any OutputSink) -> SessionContext {
    SessionFactory(inheriting: parent).makeHelper(of: parent, output, parent.cancellation.forEngine())
  }

  /// A helper for code that must not depend on the database that `parent` uses.
  package static func isolatedHelper(of parent: SessionContext, output: any OutputSink) -> SessionContext {
    SessionFactory(forClient: parent).makeHelper(of: parent, output, parent.cancellation)
  }

  private func makeHelper(
    of parent: SessionContext, _ output: any OutputSink, _ cancellation: Cancellation
  ) -> SessionContext {
    let session = makeSession(at: parent.site, output: output, cancellation: cancellation)
    session.work(for: parent)
    return session
  }

  /// Gives a session the inherited settings; also one that is reused.
  func configure(_ session: SessionContext) {
    session.changeIdentity { $0 = identity }
    session.modules.directories = moduleDirectories
    (session.timeSeriesDatabase, session.schemaCatalog) = (timeSeriesDatabase, schemaCatalog)
    if let zone { session.zone = session.site.makeZone(zone) }
    session.clientZone = clientZone
    session.policy = restriction ?? (identity.isRemote ? session.site.clientPolicy : nil)
    session.peer = peer
    if let notices { session.notices = notices }
  }
}

/// Discards all output.
package final class SilentOutput: OutputSink {
  package init() {}
  package func show(_ value: borrowing Cell, in session: SessionContext) {}
  package func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}
}
