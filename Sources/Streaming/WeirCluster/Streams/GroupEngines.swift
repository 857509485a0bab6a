import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// The engines that follow the leader of a group. Used under the monitor of the event loop.
struct GroupEngines {
  /// In the order of creation, so that an engine comes after those to which it writes.
  var recipes: [EngineRecipe] = []
  /// By node: the changes of its role that are not carried out yet. The first is under way.
  fileprivate var changes: [NodeID: [RoleChange]] = [:]
}

private struct RoleChange: @unchecked Sendable {
  // Unchecked: nothing changes.
  let life: ClusterNode.Life
  /// Nil when the node has lost the lead.
  let term: Int?
  let subscriptions: [GroupSubscription]
}

extension ReplicationGroup {
  /// Nil unless the node leads.
  /// - Precondition: called under the monitor of the event loop.
  func leadingTerm(of node: NodeID) -> Int? { leading.contains(node) ? Int(servers[node].node.currentTerm) : nil }

  /// Moves the engines and subscriptions to a node that has won the lead, or stops them on one that has lost it.
  /// One thread makes the changes of a node in their order, so that no row of an old term reaches a restored engine.
  /// - Precondition: called by an event.
  func didChangeRole(of node: NodeID) {
    let moved: [GroupSubscription] = machine(of: node).subscriptions.compactMap { subscriptions[$0.name] }
    guard let life = nodes[node].life, !moved.isEmpty || !engines.recipes.isEmpty else { return }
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
    func attempt(_ subject: String, as author: SessionFactory, _ body: (SessionContext) throws -> Void) {
      do { try node.run(change.life, as: author, body) } catch {
        if change.life.site.incomingCalls.isOver { return }
        let reason: String = ScriptError(error, at: .none).text
        change.life.site.settings.notify("weir: \(subject) of a raft group on \(node.alias): \(reason)")
      }
    }
    guard let term = change.term else {
      for subscription in change.subscriptions { attempt("a subscription", as: subscription.author, subscription.end) }
      return
    }
    let recipes: [EngineRecipe] = loop.perform { engines.recipes }
    for recipe in recipes { attempt("the engine \(recipe.name)", as: recipe.author, recipe.create) }
    if let first = recipes.first { attempt("an engine", as: first.author) { try resume(on: node.id, term, in: $0) } }
    for subscription in change.subscriptions where loop.perform({ leadingTerm(of: node.id) }) == term {
      attempt("a subscription", as: subscription.author) { session in
        do { _ = try subscription.begin(in: session, isNew: false) } catch {
          if loop.perform({ leadingTerm(of: node.id) }) == term { throw error }
        }
      }
    }
  }

  private func resume(on node: NodeID, _ term: Int, in session: SessionContext) throws {
    if let lease = try LeaderLease(self, on: node, term: term) { try StreamHub.of(session).resumeEngines(with: lease) }
  }

  /// Restores the engines that a script has created on the leader.
  func resumeEngines(on node: NodeID, in session: SessionContext) throws {
    guard loop.perform({ !engines.recipes.isEmpty }) else { return }
    let term: Int?? = try loop.wait(for: "the engines of raft group \(id)", atMost: patience * 4) { () -> Int?? in
      engines.changes[node]?.isEmpty == false ? .none : .some(leadingTerm(of: node))
    }
    guard let term else { throw notLeader(nil) }
    if let term { try resume(on: node, term, in: session) }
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
    let former: EngineRecipe? = group.loop.perform {
      guard let index = group.engines.recipes.firstIndex(where: { $0.name == recipe.name }) else {
        group.engines.recipes.append(recipe)
        return nil
      }
      // The leader's definition is the one that its checkpoints fit.
      return group.leading.contains(node.id) ? exchange(&group.engines.recipes[index], with: recipe) : nil
    }
    do { try group.resumeEngines(on: node.id, in: session) } catch {
      group.loop.perform { group.engines.recipes = group.engines.recipes.compactMap { $0 === recipe ? former : $0 } }
      throw error
    }
  }
}
