import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// Computes the states of an edited graph from the retained rows. A spare copy of the graph reads them up to the
/// offsets of the former graph, writes nothing, calls no sink, and leaves out the failed rows that are still owed.
///
///     let states = try StateRebuild(of: plan, passing: [], in: folder, session).run(upTo: ends, …)
final class StateRebuild {
  private let plan: GraphPlan
  private let folder: GraphFolder
  private let freshRoutes: [Int]
  private let session: SessionContext
  private let spare: GraphRun = GraphRun()

  /// The last error of a step; nil for none.
  private(set) var stepError: String?

  init(of plan: GraphPlan, passing freshRoutes: [Int], in folder: GraphFolder, _ session: SessionContext) {
    self.folder = folder
    self.plan = plan
    self.freshRoutes = freshRoutes
    self.session = session
  }

  /// - Parameters:
  ///   - ends: for each route that is needed, the offset of its next row.
  ///   - directory: an empty one, for the snapshots.
  func run(
    upTo ends: [Int: Int], beside letters: DeadLetters?, savingIn directory: String, _ origin: WarningOrigin
  ) throws -> GraphStates {
    let owner: PipelineOwner = PipelineOwner(of: session, on: folder.group)
    spare.owner = owner
    owner.rounds.isMuted = true
    owner.rounds.isEnding.store(true, ordering: .relaxed)
    let muted: DeadLetters = DeadLetters(of: plan.definition.name, to: nil, in: session) {
      preconditionFailure("a graph that rebuilds states has written an entry")
    }
    try muted.mute(leavingOut: letters ?? muted, in: session)
    owner.deadLetters = muted
    let outcome: Result<Void, any Error> = Result {
      try owner.acting { try compute(upTo: ends, savingIn: directory, as: owner, origin) }
    }
    // The session of the start may be cancelled.
    let cleaner: SessionContext = SessionFactory(inheriting: session).makeSession(at: session.site)
    try cleaner.enterAsOwner { try spare.end(in: cleaner) }
    try outcome.get()
    return try GraphStates(of: try plan.layout(), in: directory, on: folder.disk, for: session)
  }

  private func compute(
    upTo ends: [Int: Int], savingIn directory: String, as owner: PipelineOwner, _ origin: WarningOrigin
  ) throws {
    let hub: StreamHub = try StreamHub.of(session)
    let wiring: GraphWiring = GraphWiring(plan, spare, keptSteps: [], origin, in: session)
    try wiring.createEngines(savingIn: directory, passing: freshRoutes)
    try spare.startMergers(of: plan.definition.name, in: session)
    try wiring.subscribe(upTo: ends)
    owner.rounds.open(of: owner, in: hub)
    for (subscription, route) in zip(spare.subscriptions, ends.keys.sorted()) {
      try hub.flush(topic: subscription.topic(at: session.site), before: ends[route] ?? 0)
    }
    for merger in spare.mergers.reversed() { merger.drain() }
    spare.hub = hub
    stepError = spare.stepError
    _ = try spare.takeCheckpoint(hub, session.host.clock)
  }
}
