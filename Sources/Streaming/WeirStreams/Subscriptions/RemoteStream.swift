import WeirRuntime
import WeirTables

/// A cluster whose nodes publish their stream tables to each other.
package protocol PublishingNetwork: SiteNetwork {
  /// See `Site.graphGroups`.
  func graphGroups(of site: Site) -> [any GraphGroup]

  /// The stream table that a node publishes under a name.
  /// - Parameters:
  ///   - action: the name of the subscription.
  ///   - server: nil for the session's own site.
  ///   - reconnects: whether the rows go on when the connection is lost.
  /// - Returns: nil for a table that only the session's own site has.
  /// - Throws: `.value` where there is no such table; `.io` when the node cannot be reached.
  func stream(
    _ name: String, at server: String?, for action: String, reconnects: Bool, in session: SessionContext
  ) throws -> (any RemoteStream)?

  /// Makes a subscription that belongs to a Raft group: whichever node leads the group has it.
  /// - Parameters:
  ///   - call: of `subscribeTable`.
  ///   - index: of the argument that names the group.
  /// - Returns: the topic.
  func subscribe(_ call: borrowing Call, byGroupAt index: Int) throws -> Cell
  /// - Parameter call: of `unsubscribeTable`.
  func unsubscribe(_ call: borrowing Call, byGroupAt index: Int) throws

  /// The id of the Raft group that an argument names.
  /// - Throws: `.value` unless the caller's site is a member of such a group.
  func groupID(_ call: borrowing Call, at index: Int) throws -> Int
  /// Lets a new engine follow the leader of its group. On the leader, it gets the states of its last checkpoint.
  func add(_ recipe: EngineRecipe, in session: SessionContext) throws
  /// Tells the group that a script has dropped the engine of a recipe. That ends an engine which no leader has run.
  func didDrop(_ recipe: EngineRecipe)
  /// The owner of an engine in the groups of which a site is a member; nil for none.
  func owner(ofEngine name: String, at site: Site) -> StreamOwner?

  /// The first part of the topics of a node; nil if there is no such node.
  func publisher(ofNode alias: String) -> String?
  /// The first part of the topics of a group; nil if there is no such group.
  func publisher(ofGroup id: Int) -> String?

  /// How a replicated table of a site is kept there; nil for any other table.
  /// - Throws: `.io` when its last rows cannot be written.
  func describeReplica(_ table: Table, at site: Site) throws -> ReplicaDescription?

  /// The subscriptions by which sites get rows of the stream tables of a site, but for those within the site that ask
  /// nobody.
  func subscribers(of site: Site) -> [TableSubscriber]

  /// Stops sending the rows of a table of `site` to a subscriber.
  /// - Returns: false when there is no such subscription.
  func stopPublishing(_ table: String, _ action: String, to address: String, at site: Site) throws -> Bool

  /// Where a group keeps the offset of such a subscription; nil for any other one.
  func offsetStore(_ table: String, _ action: String, at site: Site) -> (any OffsetStore)?
}

/// The replicator of a table whose earlier rows are on the disk of its node. Callers hold no lock of the table.
package protocol ReplicaHistory {
  /// The offset of the first row on disk; nil while there is none.
  var firstStoredOffset: Int? { get }
  /// The stored rows from an offset on, one vector per column; nil where that row is not on disk.
  /// - Throws: `.io`
  func storedRows(from offset: Int, rowsMax: Int) throws -> [Vector]?
}

/// A subscription as its publisher knows it.
package struct TableSubscriber {
  package let tableName: String
  package let actionName: String
  /// `host:port` of the subscriber.
  package let address: String
  /// Of the last row of the table.
  package let lastOffset: Int
  /// Nil unless the subscription is a part of a stream graph.
  let owner: PipelineOwner?

  package init(tableName: String, actionName: String, address: String, lastOffset: Int, owner: PipelineOwner? = nil) {
    self.owner = owner
    (self.tableName, self.actionName, self.address, self.lastOffset) = (tableName, actionName, address, lastOffset)
  }

  /// - Throws: `<NoPrivilege>` if it is a part of another user's stream graph.
  package func requireControl() throws { try owner?.requireControl(of: "\(tableName)/\(actionName)") }
}

/// A stream table that other sites publish. Its rows come to a table on this site.
package protocol RemoteStream: AnyObject, Sendable {
  /// A stream table without rows, until `begin`.
  var table: Table { get }
  /// What the topics of its subscriptions begin with.
  var publisher: String { get }
  /// The alias of the site that is asked for rows at present.
  var serverAlias: String { get }
  var filterColumn: String? { get }
  /// Whether the publisher's rows outlive a power failure.
  var areRowsSynced: Bool { get }
  /// Whether a publisher has rows that have not come to `table`. It may wait for the cluster.
  var isBehind: Bool { get }
  /// The offset after the last row that the publisher had at `open`.
  var storedEnd: Int { get }
  /// Whether a subscription may be named by this server.
  func isServed(by server: String) -> Bool

  /// Finds the first row, which `table` numbers alike.
  /// - Parameter offset: also one of `MessageBlock.latest` and `earliest`.
  /// - Returns: the offset of that row.
  /// - Throws: `.value` when the row is gone, or no publisher answers; `.interrupted`.
  func open(from offset: Int) throws -> Int
  /// Lets rows come.
  /// - Parameter didFail: called on any thread when no more can come.
  func begin(didFail: @escaping @Sendable (KernelError) -> Void)
  func end()
  /// Brings the rows that a leader on the subscriber's own site has applied. It may wait for the cluster.
  func fetch()
}

extension Table {
  /// Whether the rows of a stream table outlive a power failure.
  package var areRowsSynced: Bool { (sink as? TablePersistence)?.options.syncsWrites ?? false }

  /// Adds rows that have come from another site. Does not wait for subscriptions.
  /// - Parameter origin: whose statements wait for the rows; nil for none.
  /// - Returns: a function that tells whether their queues have room for more.
  package func receive(_ columns: [Vector], for origin: RowOrigin?) throws -> () -> Bool {
    let waits = try PostponedWaits().collecting { _ = try origin.acting { try append(columns) } }
    let crowded = waits?.subscriptions ?? []
    return { crowded.allSatisfy(\.hasRoom) }
  }
}
