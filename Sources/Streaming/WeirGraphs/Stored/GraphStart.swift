import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// One start of a graph, in a new session of its owner. A start that fails removes what it has created.
final class GraphStart {
  enum Occasion {
    /// A new definition of the caller.
    case submission
    /// `startStreamGraph` or `resubmitStreamGraph`.
    case request
    /// The start of a server, which accepts no clients meanwhile.
    case serverStart
  }

  /// The time for which a starting server waits for the functions of a graph.
  private static let patienceSeconds: Int = 20

  private var entry: GraphEntry
  private let former: GraphEntry?
  private let occasion: Occasion
  private let caller: SessionContext
  private let session: SessionContext
  private let run: GraphRun = GraphRun()
  private let folder: GraphFolder
  private var wiring: GraphWiring?
  private var hasWrittenRecord: Bool = false

  init(_ entry: GraphEntry, replacing former: GraphEntry?, by occasion: Occasion, for caller: SessionContext) throws {
    self.occasion = occasion
    self.entry = entry
    self.former = former
    self.caller = caller
    folder = GraphFolder(of: caller.site)
    let sessions: SessionFactory = try entry.author?.sessions ?? entry.record.owner.sessions(beside: caller)
    session = sessions.makeSession(at: caller.site, output: GraphOutput(entry.name), cancellation: run.cancellation)
    if let author = entry.author { try session.receive(author.definitions) }
  }

  /// Whether no earlier run has left a state to go on from.
  private var isFresh: Bool { former?.isDestroyed != false }
  private var isSaved: Bool { entry.record.settings.hasCheckpoints }
  private var resumes: Bool { !isFresh && isSaved && former?.record.isSaved == true }

  /// - Returns: the running graph.
  func perform(_ origin: WarningOrigin) throws -> GraphEntry {
    do {
      try caller.cancellation.whileFollowed(by: run.cancellation) {
        let plan: GraphPlan = try makePlan(origin)
        try session.enterAsOwner { try PipelineOwner(of: session).acting { try build(plan, origin) } }
      }
    } catch {
      do { try undo() } catch {
        caller.notify("weir: a failed start of \(entry.name) has left parts: \(ScriptError(error, at: .none).text)")
      }
      throw error
    }
    entry.run = run
    entry.failure = nil
    return entry
  }

  /// Makes the plan, which calls the functions of the graph. No client could cancel them while a server starts.
  private func tryFunctions() throws -> GraphPlan {
    let watch: GraphTimer = GraphTimer("start", every: Self.patienceSeconds * 1000, cancellation: Cancellation()) {
      [run] in run.cancellation.request()
    }
    if occasion == .serverStart { try watch.start(at: session.site) }
    defer { watch.end() }
    do {
      return try session.enterFromOutside {
        try session.principal.acting { try GraphPlan(entry.record.definition, in: session) }
      }
    } catch {
      guard occasion == .serverStart, run.cancellation.isRequested else { throw error }
      throw KernelError(
        .runtime, "its functions have not returned in \(Self.patienceSeconds) seconds",
        hint: "`resubmitStreamGraph` waits without a limit")
    }
  }

  /// Makes the plan, and then encodes a new definition in the session of its author.
  private func makePlan(_ origin: WarningOrigin) throws -> GraphPlan {
    let plan: GraphPlan = try tryFunctions()
    guard occasion == .submission else { return plan }
    // Most names in metrics are columns, and a variable of the same name may be large.
    var needed: Set<String> = []
    for step in plan.definition.steps {
      let inputs: [TableSnapshot] = step.inputs.compactMap { plan.shapes[$0] }
      for argument in step.arguments {
        needed.formUnion(try argument.names().filter { name in inputs.allSatisfy { $0.columnIndex(name) == nil } })
      }
    }
    entry.record.definition.variables.removeAll { $0.stored.isEmpty && !needed.contains($0.name) }
    if let reason = try entry.record.definition.store(in: caller), caller.isRemote {
      try origin.warn(
        .unstoredJob, "the stream graph \(entry.name) will not survive a restart: \(reason)",
        hint: "let its functions open or load what they need")
    }
    return plan
  }

  private func build(_ plan: GraphPlan, _ origin: WarningOrigin) throws {
    let directory: String? = isSaved ? folder.path(entry.name, .checkpoint) : nil
    let wiring: GraphWiring = GraphWiring(plan, run, savingIn: directory, in: session)
    self.wiring = wiring
    try wiring.openTables()
    let earlier: [GraphSubscription] = try (former?.record.subscriptions ?? []).map { try $0.resolved(in: session) }
    if let directory {
      if !resumes { try folder.remove(entry.name, .checkpoint) }
      try onDisk { try folder.disk.makeDurableDirectories(directory) }
    }
    try wiring.createEngines()
    let replayed: [String] = try wiring.planSubscriptions(resuming: resumes ? earlier : [])
    try requireOwnTopics()
    if !resumes, !replayed.isEmpty, !isFresh || wiring.hasResults {
      try origin.warn(
        .repeatedResults,
        "\(entry.name) has no checkpoint, so it reads \(replayed.joined(separator: " and ")) again, and may repeat results",
        hint: "submit it with `{\"enable\": true}`, or set `subscription.sourceOffset` to -1")
    }
    if !resumes, isFresh || isSaved || former?.record.isSaved == true {
      let hub: StreamHub = try StreamHub.of(session)
      for subscription in earlier + run.subscriptions { try hub.forgetOffset(of: subscription.topic(at: session.site)) }
    }
    entry.record.wish = .running
    entry.record.isSaved = isSaved
    entry.record.subscriptions = run.subscriptions
    hasWrittenRecord = true
    try folder.write(entry.record.bytes, entry.name, .graph)
    try wiring.subscribe()
    try run.startTimers(of: entry.name, entry.record.settings, in: session)
    run.hub = try StreamHub.of(session)
    if !isSaved { try folder.remove(entry.name, .checkpoint) }
  }

  /// Graphs such as `a.orca_graph.b` and `orca_graph.a_b` name their subscriptions alike, and would share offsets.
  private func requireOwnTopics() throws {
    for other in try GraphBoard.of(session).all where other.name != entry.name && !other.isDestroyed {
      for own in run.subscriptions
      where other.record.subscriptions.contains(where: { $0.table == own.table && $0.action == own.action }) {
        throw KernelError(
          .name, "the subscription \(own.action) already exists, in \(other.name)", hint: "rename one of the graphs")
      }
    }
  }

  /// Uses another session, because that of the run may be cancelled.
  private func undo() throws {
    guard let wiring else { return }
    let cleaner: SessionContext = SessionFactory(inheriting: session).makeSession(at: session.site)
    try cleaner.enterAsOwner {
      if !hasWrittenRecord { run.subscriptions = [] }
      try run.end(in: cleaner)
      if isFresh { try Self.forgetProgress(of: entry.name, run.subscriptions, in: cleaner) }
      if hasWrittenRecord, let former { try folder.write(former.record.bytes, entry.name, .graph) }
      if hasWrittenRecord, former == nil { try folder.remove(entry.name, .graph) }
      for table in wiring.createdTables { try GraphTables.of(cleaner).drop(table, in: cleaner) }
    }
  }

  /// Removes the checkpoint and the offsets of a graph that does not run.
  static func forgetProgress(of name: String, _ subscriptions: [GraphSubscription], in session: SessionContext) throws {
    try GraphFolder(of: session.site).remove(name, .checkpoint)
    let hub: StreamHub = try StreamHub.of(session)
    for known in subscriptions { try hub.forgetOffset(of: try known.resolved(in: session).topic(at: session.site)) }
  }
}
