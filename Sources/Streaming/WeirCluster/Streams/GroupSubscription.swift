import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// A subscription that belongs to a Raft group: whichever node leads the group has it. A new leader goes on behind the
/// last rows of which the group knows that the handler has taken them.
final class GroupSubscription: @unchecked Sendable {
  // Unchecked: the calls never change.
  /// The engines and tables that its handler was given or names.
  let targets: NamedTargets
  private let table: String
  private let action: String
  private let first: PortableCall
  private let later: PortableCall
  private let last: PortableCall
  private let exists: PortableCall
  /// Later leaders run the handler with the rights and the file rules of the user who has subscribed.
  let author: SessionFactory
  /// The name of that user.
  let user: String
  private let notify: @Sendable (String) -> Void

  /// - Parameters:
  ///   - first: subscribes when the handler has taken no rows yet.
  ///   - later: subscribes behind the rows that it has taken.
  ///   - last: unsubscribes.
  ///   - exists: tells whether a node has the subscription.
  init(
    table: String, action: String, first: PortableCall, later: PortableCall, last: PortableCall, exists: PortableCall,
    targets: NamedTargets, of session: SessionContext
  ) {
    self.table = table
    self.action = action
    self.targets = targets
    (self.first, self.later, self.last, self.exists) = (first, later, last, exists)
    author = SessionFactory(inheriting: session)
    user = session.principal.identity.name
    notify = session.site.settings.notify
  }

  /// - Parameter isNew: whether the handler has taken no rows yet.
  /// - Returns: the topic.
  func begin(in session: SessionContext, isNew: Bool) throws -> Cell {
    try targets.requireSameOwners(in: session)
    return try (isNew ? first : later).run(in: session)
  }

  /// A node that has led only for a moment may not have subscribed, or another user may have taken the name there.
  func end(in session: SessionContext) throws {
    guard try !StreamHub.of(session).hasOnlyOthers(than: user, ofTable: table, action: action) else { return }
    if try exists.run(in: session).asInt64() != 0 { _ = try last.run(in: session) }
  }

  /// Called under the monitor of the event loop, so it unsubscribes on a thread of its own.
  func end(on node: ClusterNode) {
    guard let life = node.life else { return }
    do {
      _ = try node.host.threads.start(name: "weir subscribe", stackBytes: sessionStackBytes) { [self] in
        do { try node.run(life, as: author) { try end(in: $0) } } catch {
          if life.site.incomingCalls.isOver { return }
          notify("weir: a subscription of a raft group on \(node.alias): \(ScriptError(error, at: .none).text)")
        }
      }
    } catch { notify("weir: a subscription of a raft group cannot go on: \(error)") }
  }
}

/// Keeps the offset of such a subscription in the log of the group. Only its leader can.
final class GroupOffsetStore: OffsetStore {
  private let group: ReplicationGroup
  private let node: Int
  let name: String
  var groupID: Int? { group.id }

  init(_ group: ReplicationGroup, _ node: Int, _ name: String) {
    (self.group, self.node, self.name) = (group, node, name)
  }

  var offset: Int? {
    let known = group.loop.perform { group.machine(of: node).subscriptions.first { $0.name == name }?.offset }
    return known.flatMap { $0 < 0 ? nil : $0 }
  }

  var journalPlace: (disk: GroupDisk, directory: String)? {
    group.loop.perform { group.graphs.disk(of: node) }.map { ($0, $0.journal(ofSubscription: name)) }
  }

  func store(_ offset: Int) throws { _ = try group.commit(.setOffset(name, offset), on: node) }

  /// A later leader begins with the same row, also when the handler has not taken any.
  func begin(at offset: Int) throws { if self.offset == nil, offset > 0 { try store(offset - 1) } }
}
