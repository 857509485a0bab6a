import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// The engines that follow the leader of a group. Used under the monitor of the event loop.
struct GroupEngines {
  /// In the order of creation, so that an engine comes after those to which it writes.
  var recipes: [EngineRecipe] = []
  /// Whether the group has had an engine, of which nodes may have stale copies.
  fileprivate var isInUse = false
  /// By node: the changes of its role that are not carried out yet. The first is under way.
  fileprivate var changes: [NodeID: [RoleChange]] = [:]

  func recipe(_ name: String) -> EngineRecipe? { recipes.first { $0.name == name } }
}

private struct RoleChange: @unchecked Sendable {
  // Unchecked: nothing changes.
  let life: ClusterNode.Life
  /// Nil when the node has lost the lead.
  let term: Int?
  let subscriptions: [(name: String, calls: GroupSubscription)]
}

extension ReplicationGroup {
  /// Nil unless the node leads.
  /// - Precondition: called under the monitor of the event loop.
  func leadingTerm(of node: NodeID) -> Int? { leading.contains(node) ? Int(servers[node].node.currentTerm) : nil }

  /// Moves the engines and subscriptions to a node that has won the lead, or stops them on one that has lost it.
  /// One thread makes the changes of a node in their order, so that no row of an old term reaches a restored engine.
  /// - Precondition: called by an event.
  func didChangeRole(of node: NodeID) {
    let moved: [(name: String, calls: GroupSubscription)] = machine(of: node).subscriptions.compactMap { known in
      subscriptions[known.name].map { (known.name, $0) }
    }
    guard let life = nodes[node].life, !moved.isEmpty || engines.isInUse else { return }
    engines.changes[node, default: []].append(RoleChange(life: life, term: leadingTerm(of: node), subscriptions: moved))
    guard engines.changes[node]?.count == 1 else { return }
    do {
      _ = try nodes[node].host.threads.start(name: "weir subscribe", stackBytes: sessionStackBytes) { [self] in
        var next: RoleChange? = loop.perform { engines.changes[node]?.first }
        while let change = next {
          carryOut(change, on: nodes[node])
          next = loop.perform {
            engines.changes[node]?.removeFirst()
            return engines.changes[node]?.first
          }
        }
      }
    } catch {
      engines.changes[node] = nil
      life.site.settings.notify("weir: a subscription of a raft group cannot go on: \(error)")
    }
  }

  private func carryOut(_ change: RoleChange, on node: ClusterNode) {
    let site: Site = change.life.site
    /// - Returns: whether `body` has succeeded. A node that has stopped, or has lost the lead again, reports nothing.
    @discardableResult
    func attempt(_ subject: String, as author: SessionFactory, _ body: (SessionContext) throws -> Void) -> Bool {
      do { try node.run(change.life, as: author, body) } catch {
        let isCurrent: Bool = change.term == nil || loop.perform { leadingTerm(of: node.id) } == change.term
        guard isCurrent, !site.incomingCalls.isOver else { return false }
        site.settings.notify("weir: \(subject) of a raft group on \(node.alias): \(ScriptError(error, at: .none).text)")
        return false
      }
      return true
    }
    guard let term = change.term else {
      for (_, calls) in change.subscriptions { attempt("a subscription", as: calls.author, calls.end) }
      return
    }
    EngineBoard.existing(at: site)?.retireStaleCopies()
    let recipes: [EngineRecipe] = loop.perform { engines.recipes }
    var unusable: [String] = []
    for recipe in recipes {
      let isProvided: Bool = attempt("the engine \(recipe.name)", as: recipe.author) { session in
        guard let lease = try LeaderLease(self, on: node.id, term: term) else { throw notLeader(nil) }
        try lease.record(recipe)
        try recipe.provide(in: session)
      }
      if !isProvided { unusable.append(recipe.name) }
    }
    unusable += loop.perform { machine(of: node.id).parts.all }.filter { part in
      EngineBoard.existing(at: site)?.creator(of: part.name).map(part.owner.admits) == false
    }.map(\.name)
    if let first = recipes.first {
      attempt("an engine", as: first.author) { _ = try resume(on: node.id, term, in: $0) }
    }
    for (name, calls) in change.subscriptions where loop.perform({ leadingTerm(of: node.id) }) == term {
      attempt("a subscription", as: calls.author) { session in
        if let engine = unusable.first(where: { feeds(name, calls, $0, on: node.id) }) {
          throw KernelError.value("\(name) takes no rows, because this leader lacks the right engine `\(engine)`")
        }
        _ = try calls.begin(in: session, isNew: false)
      }
    }
  }

  /// Whether the handler of a subscription names an engine, or the last checkpoint has them both.
  private func feeds(_ name: String, _ calls: GroupSubscription, _ engine: String, on node: NodeID) -> Bool {
    calls.targets.ids.contains(StreamNode.Kind.engine.id(engine))
      || loop.perform { machine(of: node).checkpoints.snapshots[engine]?.offsets.contains { $0.name == name } == true }
  }

  private func resume(on node: NodeID, _ term: Int, in session: SessionContext) throws -> LeaderLease? {
    guard let lease = try LeaderLease(self, on: node, term: term) else { return nil }
    try StreamHub.of(session).resumeEngines(with: lease)
    return lease
  }

  /// Restores the engines that a script has created on the leader.
  /// - Returns: nil on any other node, and for a group without engines.
  @discardableResult
  func resumeEngines(on node: NodeID, in session: SessionContext) throws -> LeaderLease? {
    guard loop.perform({ !engines.recipes.isEmpty }) else { return nil }
    let term: Int?? = try loop.wait(for: "the engines of raft group \(id)", atMost: patience * 4) { () -> Int?? in
      engines.changes[node]?.isEmpty == false ? .none : .some(leadingTerm(of: node))
    }
    guard let term else { throw notLeader(nil) }
    guard let term else { return nil }
    return try resume(on: node, term, in: session)
  }

  /// Decides whether a new engine is a copy of the group's engine, replaces it, or is stale from the start.
  /// - Returns: the recipe that it has replaced.
  /// - Precondition: called under the monitor of the event loop.
  fileprivate func enrol(_ recipe: EngineRecipe, on node: NodeID) -> EngineRecipe? {
    engines.isInUse = true
    guard let index = engines.recipes.firstIndex(where: { $0.name == recipe.name }) else {
      engines.recipes.append(recipe)
      return nil
    }
    let known: EngineRecipe = engines.recipes[index]
    let isLeader: Bool = leading.contains(node)
    if known.accepts(recipe), !isLeader || known.owner == recipe.owner {
      recipe.creation = known.creation
      if !isLeader { return nil }
    }
    // The leader's definition is the one that its checkpoints fit. Until a leader has run one, the latest counts.
    guard isLeader || known.creation.number == nil else { return nil }
    engines.recipes[index] = recipe
    return known
  }

  /// - Throws: `<NoPrivilege>` if a member has another user's engine of this name, and so could not lead.
  fileprivate func requireName(of recipe: EngineRecipe) throws {
    for node in loop.perform({ membership.members }) {
      let board: EngineBoard? = nodes[node].life.flatMap { EngineBoard.existing(at: $0.site) }
      guard board?.hasForeignEngine(recipe.name, for: recipe.owner, in: id) == true else { continue }
      throw KernelError.noPrivilege("Another user has an engine \(recipe.name) on \(nodes[node].alias)")
    }
  }
}

extension ClusterLink {
  func groupID(_ call: borrowing Call, at index: Int) throws -> Int {
    let cluster: SimulatedCluster = try cluster()
    let group: ReplicationGroup = try call.group(index, in: cluster)
    _ = try call.member(of: group, in: cluster)
    return group.id
  }

  func add(_ recipe: EngineRecipe, in session: SessionContext) throws {
    let cluster: SimulatedCluster = try cluster()
    let group: ReplicationGroup = try cluster.group(recipe.groupID)
    guard let node = cluster.node(of: session) else { return }
    try group.requireName(of: recipe)
    let former: EngineRecipe? = group.loop.perform { group.enrol(recipe, on: node.id) }
    do {
      let lease: LeaderLease? = try group.resumeEngines(on: node.id, in: session)
      if group.loop.perform({ group.engines.recipe(recipe.name) === recipe }) { try lease?.record(recipe) }
    } catch {
      group.loop.perform { group.engines.recipes = group.engines.recipes.compactMap { $0 === recipe ? former : $0 } }
      throw error
    }
    if let former, former.creation !== recipe.creation { former.creation.end() }
    guard let own = group.loop.perform({ group.engines.recipe(recipe.name) }), own.creation !== recipe.creation else {
      return
    }
    session.notify(
      "weir: raft group \(group.id) runs another definition of the engine `\(recipe.name)`, which replaces this one "
        + "when \(node.alias) leads. To change the engine, drop it and create it on the leader.")
  }

  func didDrop(_ recipe: EngineRecipe) {
    guard recipe.creation.number == nil, let group = try? cluster().group(recipe.groupID) else { return }
    group.loop.perform { group.engines.recipes.removeAll { $0 === recipe } }
  }

  func owner(ofEngine name: String, at site: Site) -> StreamOwner? {
    guard let cluster = try? cluster(), let node = cluster.nodes.first(where: { $0.life?.site === site }) else {
      return nil
    }
    return cluster.loop.perform { () -> StreamOwner? in
      for group in cluster.groups where group.membership.members.contains(node.id) {
        let logged: PartCreation? = group.latestReplica.flatMap { group.machine(of: $0).parts[name] }
        if let owner = logged?.owner ?? group.engines.recipe(name)?.owner { return owner }
      }
      return nil
    }
  }
}
