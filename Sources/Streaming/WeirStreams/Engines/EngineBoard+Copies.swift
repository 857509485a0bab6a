import WeirHost
import WeirRuntime
import WeirTables

/// The connections of a stale copy, which its successor takes over.
struct RetiredCopy: Sendable {
  let creator: StreamOwner
  let neighbours: [PipelineNode]
}

// The copies that a node has of the engines of its Raft groups. A copy is a cache of its `EngineRecipe`.
extension EngineBoard {
  /// Nil for a site that has not needed a board.
  package static func existing(at site: Site) -> EngineBoard? {
    struct Missing: Error {}
    return try? site.services.service { () throws -> EngineBoard in throw Missing() }
  }

  package func creator(of name: String) -> StreamOwner? { (own(name) as? StreamEngine)?.creator }

  /// Whether the engine of a name is that of a user to whom `owner` leaves no rows, and a group would not replace it.
  package func hasForeignEngine(_ name: String, for owner: StreamOwner, in groupID: Int) -> Bool {
    guard let engine = own(name) as? StreamEngine, engine.recipe?.groupID != groupID else { return false }
    return !owner.admits(engine.creator)
  }

  /// Removes the copies of the engines that their groups have dropped or replaced.
  package func retireStaleCopies() {
    for engine in all where engine.recipe?.creation.isOver == true { retire(engine) }
  }

  /// Removes a stale copy without a checkpoint. Engines and handlers of this node that still write to it reach the next
  /// engine of its name.
  func retire(_ copy: StreamEngine) {
    guard own(copy.name) === copy else { return }
    let stages: [StreamEngine] = copy.pipeline.map { pipeline in all.filter { $0.pipeline == pipeline } } ?? [copy]
    let hub: StreamHub = copy.pipelineNode.hub
    let neighbours: [PipelineNode] = hub.monitor.withLock { stages.flatMap { $0.pipelineNode.neighbours } }
    retired.withLock { $0[copy.name] = RetiredCopy(creator: copy.creator, neighbours: neighbours) }
    for stage in stages {
      stage.isRetired.store(true, ordering: .relaxed)
      _ = takeOut(stage.name)
      stage.didDrop()
    }
  }

  /// Joins a new engine to the pipeline of the copy that it replaces, so that a leader restores all its members.
  func connectSuccessor(_ engine: StreamEngine) {
    guard let former = retired.withLock({ $0.removeValue(forKey: engine.name) }), former.creator.admits(engine.creator)
    else { return }
    let hub: StreamHub = engine.pipelineNode.hub
    hub.monitor.withLock { for node in former.neighbours { hub.pipelines.tie(node, to: engine.pipelineNode) } }
  }
}

extension StreamEngine {
  /// The recipe of which the engine is a copy; nil outside of Raft groups.
  var recipe: EngineRecipe? {
    get { groupRecipe.withLock { $0 } }
    set { groupRecipe.withLock { $0 = newValue } }
  }

  /// Whether a script that creates such an engine gets this one, which the group has created before it.
  func isClaimed(by new: EngineRecipe, signature: [String]) -> Bool {
    // The recipe has the given alignment, and the signature that of the snapshot.
    guard let own = recipe, !own.creation.isOver, own.accepts(new),
      signature.filter({ $0 != ClockAlignment.parameter }) == self.signature.filter({ $0 != ClockAlignment.parameter })
    else { return false }
    return isInherited.exchange(false, ordering: .relaxed)
  }

  /// The engine that takes the rows of a retired copy.
  @inline(never)
  func successor() throws -> StreamEngine {
    guard let next = board.own(name) as? StreamEngine, next !== self, creator.admits(next.creator) else {
      throw KernelError(.name, "the engine `\(name)` was dropped in its raft group")
    }
    return next
  }

  /// The engine of this name on the site of a session.
  /// - Throws: `.name` if there is none or an unrelated one, and `<NoPrivilege>` for that of another user.
  func namesake(in session: SessionContext) throws -> StreamEngine {
    let other: StreamEngine = try EngineBoard.of(session).engine(name)
    guard creator.admits(other.creator) || StreamOwner(of: session).admits(other.creator) else {
      throw KernelError.noPrivilege("The engine \(name) on \(session.site.alias) is that of another user")
    }
    if let own = recipe, !own.creation.isOver, other.recipe?.groupID != own.groupID {
      throw KernelError(.name, "the engine `\(name)` on \(session.site.alias) is not that of raft group \(own.groupID)")
    }
    return other
  }
}
