import WeirRuntime
import WeirTables

/// A Raft group, as the stream graphs that follow its leader need it. Its functions take the monitor of the cluster.
package protocol GraphGroup: AnyObject, Sendable {
  var id: Int { get }
  /// Whether a text is its number or its alias.
  func isNamed(_ name: String) -> Bool
  func hasMember(_ site: Site) -> Bool
  /// The number of a replicated stream table; nil if the group has none of this name.
  func tableNumber(_ name: String) -> Int?
  /// The owner of a replicated table of graphs; nil if the group knows none.
  func owner(ofTable name: String, at site: Site) -> String?

  /// The disk of the present term; nil unless the site reaches its leader.
  func leadingDisk(seenFrom site: Site) -> GroupDisk?
  /// The files that the replica of a site has.
  func replica(at site: Site) -> GroupDisk

  /// Lets the graphs of the group run, from now on.
  func keepGraphs(with keeper: GraphKeeper)
  /// Returns the disk of a leader that has started the graphs.
  /// - Parameter keeper: is used if the group has none.
  /// - Throws: `.value` if the site reaches no such leader in time; `.interrupted`.
  func awaitLeader(from site: Site, _ keeper: GraphKeeper) throws -> GroupDisk
  /// Waits for a short time until the replica of a site has all that is committed.
  /// - Throws: `.interrupted`
  func catchUp(_ site: Site) throws

  /// Returns when the changes of a disk are committed.
  /// - Throws: `.interrupted`, also at the end of its term.
  func commit(_ disk: GroupDisk) throws
  /// Records for the picture of the cluster that a graph has begun or ended to run in a term.
  func note(graph: String, isRunning: Bool, on disk: GroupDisk)
}

/// Starts and ends the graphs of a group on its nodes.
package struct GraphKeeper: Sendable {
  /// Abandons the graphs of fenced disks, and starts those on the disk of a new term. It has a task of its own.
  package typealias Work = @Sendable (_ new: GroupDisk?, SessionContext) throws -> Void

  package let sessions: SessionFactory
  package let work: Work

  package init(sessions: SessionFactory, work: @escaping Work) {
    self.sessions = sessions
    self.work = work
  }
}

extension SessionContext {
  /// A shared table with its owner, also on the controller of a cluster, which has no replica of it.
  package func securedTable(_ name: String) -> SecuredObject {
    var object: SecuredObject = shared.secured(name)
    guard object.sharer == nil, GraphHooks.isTableName(name) else { return object }
    for group in site.graphGroups { object.sharer = object.sharer ?? group.owner(ofTable: name, at: site) }
    return object
  }
}

extension Site {
  /// The groups of stream tables of which it is a member; all for the client or the controller of a cluster.
  package var graphGroups: [any GraphGroup] { (network as? any PublishingNetwork)?.graphGroups(of: self) ?? [] }
}
