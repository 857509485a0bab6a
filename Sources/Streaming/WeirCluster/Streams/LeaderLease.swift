import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// The right of one node to commit the checkpoints of a group during one term.
final class LeaderLease: GroupLease {
  private static let pieceBytesMax = 1 << 20

  let term: Int
  private let group: ReplicationGroup
  private let node: NodeID

  /// Commits a fence, after which the node's replica has the last checkpoints that earlier leaders will ever commit.
  /// - Returns: nil if the node does not lead in that term any more.
  /// - Throws: `.interrupted`
  init?(_ group: ReplicationGroup, on node: NodeID, term: Int) throws {
    self.group = group
    self.node = node
    self.term = term
    while group.loop.perform({ group.machine(of: node).checkpoints.term }) != term {
      guard isValid else { return nil }
      do { try send(CheckpointCommand(kind: .fence, term: term)) } catch let error as KernelError
        where error.kind == .value
      {
        // A leader refuses entries while it tries to hand over the lead.
        _ = try group.loop.wait(for: "the lead", atMost: group.settings.heartbeatInterval) { () -> Bool? in nil }
      }
    }
  }

  var groupID: Int { group.id }
  private var isValid: Bool { group.loop.perform { group.leadingTerm(of: node) == term } }

  private func send(_ command: CheckpointCommand) throws { try send(GroupCommand.checkpoint(command)) }

  private func send(_ command: GroupCommand) throws {
    guard isValid else { throw KernelError.value("this node does not lead raft group \(group.id) any more") }
    _ = try group.commit(command, on: node)
  }

  func snapshot(of engine: String) -> [UInt8]? {
    group.loop.perform { group.machine(of: node).checkpoints.snapshots[engine]?.bytes }
  }

  private func creation(of engine: String) -> PartCreation? {
    group.loop.perform { group.machine(of: node).parts[engine] }
  }

  func owner(of engine: String) -> StreamOwner? { creation(of: engine)?.owner }

  func hasRecipe(for engine: String) -> Bool { group.loop.perform { group.engines.recipe(engine) != nil } }

  /// Gives the creation of an engine its number in the log, unless it has it.
  /// - Throws: `<NoPrivilege>` if the group has an engine of that name of another user; as `commit`.
  func record(_ recipe: EngineRecipe) throws {
    if let number = recipe.creation.number, number == creation(of: recipe.name)?.number { return }
    try send(GroupCommand.create(PartCreation(name: recipe.name, owner: recipe.owner), nil))
    guard let number = creation(of: recipe.name)?.number else {
      throw KernelError.value("the engine \(recipe.name) was dropped in raft group \(group.id)")
    }
    recipe.creation.number = number
  }

  /// Makes the creator of an engine the owner of its snapshot. A member without `raftGroup` has no recipe.
  private func claimSnapshot(of engine: String) throws {
    guard let creator = group.nodes[node].life.flatMap({ EngineBoard.existing(at: $0.site) })?.creator(of: engine)
    else { return }
    guard let owner = owner(of: engine) else {
      return try send(GroupCommand.create(PartCreation(name: engine, owner: creator), nil))
    }
    guard owner.admits(creator) else { throw GroupParts.refusal(of: engine) }
  }

  func commit(_ snapshots: [(engine: String, bytes: [UInt8])], offsets: [(store: any OffsetStore, offset: Int)]) throws
  {
    var last = CheckpointCommand(kind: .commit, term: term)
    for (engine, bytes) in snapshots {
      try claimSnapshot(of: engine)
      for start in stride(from: 0, to: bytes.count, by: Self.pieceBytesMax) {
        let piece: [UInt8] = Array(bytes[start...].prefix(Self.pieceBytesMax))
        try send(CheckpointCommand(kind: .piece, term: term, engines: [(engine, start)], bytes: piece))
      }
      last.engines.append((engine, bytes.count))
    }
    for case (let store as GroupOffsetStore, let offset) in offsets { last.offsets.append((store.name, offset)) }
    try send(last)
  }

  func replicates(_ table: Table) -> Bool { (table.replicator as? TableReplicator)?.group === group }

  func forget(_ engine: String) throws {
    guard isValid else { return }
    group.loop.perform {
      group.engines.recipe(engine)?.creation.end()
      group.engines.recipes.removeAll { $0.name == engine }
    }
    try send(CheckpointCommand(kind: .drop, term: term, engines: [(engine, 0)]))
  }
}
