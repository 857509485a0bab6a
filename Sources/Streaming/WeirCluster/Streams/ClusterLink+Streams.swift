import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

extension ClusterLink {
  func stream(
    _ name: String, at server: String?, for action: String, reconnects: Bool, in session: SessionContext
  ) throws -> (any RemoteStream)? {
    let cluster = try cluster()
    guard let named = try server.map({ try cluster.node($0) }) ?? cluster.node(of: session) else { return nil }
    let node = reconnects ? Self.substitute(for: named, with: name, of: session, in: cluster) ?? named : named
    let table = try node.requireLife().site.shared.value(name)?.table
    guard let table, table.kind.isStream else {
      if server == nil { return nil }
      throw KernelError.value(
        "Cannot subscribe to the table \(name). Share this table before subscribing. RefId: S03007")
    }
    let source: FeedSource
    if let group = cluster.loop.perform({
      cluster.groups.first { $0.machine(of: node.id).table(name)?.table === table }
    }) {
      guard reconnects else {
        throw KernelError.value("Subscribing to the HA stream table \(name) needs reconnect=true.")
      }
      source = .group(group)
    } else if server == nil {
      return nil
    } else {
      source = .node(node.id)
    }
    return try StreamFeed(
      name, source, at: node.id, shape: table.columnShape(), for: action, reconnects: reconnects, of: session,
      in: cluster)
  }

  /// A member with a replica of a table, in place of one that the subscriber cannot reach; else nil. The next leader of
  /// a group makes its subscriptions again, and these often name the leader that has failed.
  private static func substitute(
    for node: ClusterNode, with table: String, of session: SessionContext, in cluster: SimulatedCluster
  ) -> ClusterNode? {
    let subscriber = cluster.node(of: session)?.id
    return cluster.loop.perform { () -> ClusterNode? in
      func answers(_ id: NodeID) -> Bool { cluster.nodes[id].isReachable && cluster.reaches(subscriber, id) }
      guard !answers(node.id) else { return nil }
      for group in cluster.groups where group.membership.members.contains(node.id) {
        let others = group.membership.members.filter { answers($0) && group.machine(of: $0).table(table) != nil }
        if let id = others.first(where: { $0 == group.currentLeader }) ?? others.first { return cluster.nodes[id] }
      }
      return nil
    }
  }

  func publisher(ofNode alias: String) -> String? { (try? cluster())?.findNode(alias)?.address }

  func publisher(ofGroup id: Int) -> String? {
    guard let cluster = try? cluster(), let group = try? cluster.group(id) else { return nil }
    return FeedSource.group(group).publisher(in: cluster)
  }

  func subscribers(of site: Site) -> [TableSubscriber] {
    guard let cluster = try? cluster() else { return [] }
    return cluster.loop.perform {
      guard let node = cluster.nodes.first(where: { $0.life?.site === site }) else { return [] }
      return cluster.feeds.compactMap { $0.feed?.subscriber(at: node.id) }
    }
  }

  func stopPublishing(_ table: String, _ action: String, to address: String, at site: Site) throws -> Bool {
    guard let cluster = try? cluster() else { return false }
    return try cluster.loop.perform { () throws -> Bool in
      guard let node = cluster.nodes.first(where: { $0.life?.site === site }) else { return false }
      let feed = cluster.feeds.compactMap(\.feed).first { feed in
        guard let subscriber = feed.subscriber(at: node.id) else { return false }
        return (subscriber.tableName, subscriber.actionName, subscriber.address) == (table, action, address)
      }
      try feed?.subscriber(at: node.id)?.requireControl()
      feed?.end(.value("\(node.alias) has stopped publishing it"))
      return feed != nil
    }
  }
}

// Subscriptions of groups.
extension ClusterLink {
  /// The parameters of `subscribeTable` that are others on later leaders.
  private enum Place {
    static let offset = 3
    static let handler = 4
    static let persistOffset = 11
  }

  private static func name(_ table: String, _ action: String) -> String {
    action.isEmpty ? table : "\(table)/\(action)"
  }

  func subscribe(_ call: borrowing Call, byGroupAt index: Int) throws -> Cell {
    let cluster = try cluster()
    let group = try call.group(index, in: cluster)
    let node = try call.member(of: group, in: cluster)
    let name = Self.name(try call.string(1), try call.string(2, default: ""))
    guard call[Place.handler].table == nil || call.session.shared.name(of: call[Place.handler]) != nil else {
      throw call.invalid(Place.handler, "must be shared, because the next leader takes its own table of that name")
    }
    let action = try call.string(2, default: "")
    let subscription = try GroupSubscription(
      table: try call.string(1), action: action,
      first: Self.portable("subscribeTable", call, without: index) { $0[Place.persistOffset] = .bool(true) },
      later: Self.portable("subscribeTable", call, without: index) {
        $0[Place.persistOffset] = .bool(true)
        $0[Place.offset] = .int(-2)
      },
      last: Self.portable("unsubscribeTable", call, without: 3) { $0[3] = .bool(false) },
      exists: Self.portable("existsSubscriptionTopic", call, without: 2) { $0[2] = .string(action) },
      targets: NamedTargets(of: call[Place.handler], in: call.session), of: call.session)
    // After a restart of the process the log has the name and the offset of a subscription, but not its handler.
    let stored = group.loop.perform { () -> Int? in
      guard group.isRestored, group.subscriptions[name] == nil else { return nil }
      return group.machine(of: node.id).subscriptions.first { $0.name == name }?.offset
    }
    let unused: GroupDisk? = group.loop.perform {
      group.machine(of: node.id).subscriptions.contains { $0.name == name } ? nil : group.graphs.disk(of: node.id)
    }
    if let unused {
      try StreamHub.removeJournal(in: unused.journal(ofSubscription: name), on: unused, at: call.session.site)
    }
    if stored == nil { _ = try group.commit(.subscribe(name), on: node.id) } else { try group.requireLead(on: node.id) }
    group.loop.perform { group.subscriptions[name] = subscription }
    do {
      try group.resumeEngines(on: node.id, in: call.session)
      return try subscription.begin(in: call.session, isNew: stored ?? -1 < 0)
    } catch {
      guard stored == nil else {
        group.loop.perform { group.subscriptions[name] = nil }
        throw error
      }
      _ = try group.commitAnywhere(.unsubscribe(name), for: node.id)
      throw error
    }
  }

  /// A call with the arguments of another one.
  /// - Parameter index: of the first argument that is left out, or changed.
  private static func portable(
    _ function: String, _ call: borrowing Call, without index: Int, _ change: (borrowing ArgumentSlab) -> Void
  ) throws -> PortableCall {
    guard let callee = call.session.function(named: function) else {
      throw KernelError(.name, "there is no function `\(function)`")
    }
    let slab = ArgumentSlab(count: index + 1)
    for place in 0..<index { slab[place] = place < call.count ? call[place].copy() : .missing }
    change(slab)
    var arguments: [EmbeddedValue] = []
    for place in 0...index { arguments.append(EmbeddedValue(slab[place].copy())) }
    return try PortableCall(callee, arguments, from: call.session).relocated(from: call.session.site)
  }

  func unsubscribe(_ call: borrowing Call, byGroupAt index: Int) throws {
    let cluster = try cluster()
    let group = try call.group(index, in: cluster)
    let node = try call.member(of: group, in: cluster)
    let name = Self.name(try call.string(1), try call.string(2, default: ""))
    let subscriber: String? = group.loop.perform { group.subscriptions[name]?.user }
    try call.session.requireAccess(toOffsetsOf: try call.string(1), subscriber: subscriber)
    _ = try group.commitAnywhere(.unsubscribe(name), for: node.id)
    group.loop.perform {
      guard let subscription = group.subscriptions.removeValue(forKey: name) else { return }
      if let leader = group.currentLeader { subscription.end(on: cluster.nodes[leader]) }
    }
  }

  func describeReplica(_ table: Table, at site: Site) throws -> ReplicaDescription? {
    guard table.isReplicated else { return nil }
    let cluster = try cluster()
    guard let node = cluster.nodes.first(where: { $0.life?.site === site }) else { return nil }
    return try cluster.loop.perform {
      for group in cluster.groups {
        if let description = try group.machine(of: node.id).describe(table) { return description }
      }
      return nil
    }
  }

  func offsetStore(_ table: String, _ action: String, at site: Site) -> (any OffsetStore)? {
    guard let cluster = try? cluster(), let node = cluster.nodes.first(where: { $0.life?.site === site }) else {
      return nil
    }
    let name = Self.name(table, action)
    let caller: StreamOwner? = StreamOwner.limitedCaller
    let group: ReplicationGroup? = cluster.loop.perform {
      cluster.groups.first { (group: ReplicationGroup) -> Bool in
        // Another user's subscription of that name must not move the offset of the group.
        if let caller, let known = group.subscriptions[name], known.user != caller.name { return false }
        return group.machine(of: node.id).subscriptions.contains { $0.name == name }
      }
    }
    return group.map { GroupOffsetStore($0, node.id, name) }
  }
}
