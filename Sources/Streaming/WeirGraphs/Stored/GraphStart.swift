import Synchronization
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

  /// The ways in which a submission reads tables that have gained columns since the last run, in the order of trial.
  enum Attempt {
    /// No step may lose its state.
    case allColumns
    case formerColumns
    case allColumnsWithLoss
  }

  /// The time for which a starting server waits for the functions of a graph.
  private static let patienceSeconds: Int = 20

  /// The cause of a submission that fails until the former graph has finished the rounds of its journal.
  static let unsavedRoundsCause: ErrorCause = .refused("unsaved-rounds")

  private var entry: GraphEntry
  private var former: GraphEntry?
  /// Whether steps may start without the states that they cannot resume.
  private let allowsLoss: Bool
  /// Whether subscriptions may skip the rows that retention has removed.
  private let allowsGap: Bool
  private let occasion: Occasion
  private let caller: SessionContext
  private let session: SessionContext
  private let run: GraphRun = GraphRun()
  private let board: GraphBoard
  private var folder: GraphFolder { board.folder }
  private var wiring: GraphWiring?
  private var hasWrittenRecord: Bool = false
  var attempt: Attempt = .allColumns
  /// Set when the record of a changed graph is written.
  private var hasCommittedChange: Bool = false

  init(
    _ entry: GraphEntry, replacing former: GraphEntry?, on board: GraphBoard, by occasion: Occasion,
    for caller: SessionContext
  ) throws {
    self.occasion = occasion
    var own: GraphEntry = entry
    allowsLoss = own.record.settings.given.removeValue(forKey: GraphSettings.lossKey.name) == 1
    allowsGap = own.record.settings.given.removeValue(forKey: GraphSettings.gapKey.name) == 1
    self.entry = own
    self.former = former
    self.caller = caller
    self.board = board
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
        try StoredWork.run(if: occasion != .submission) {
          let plan: GraphPlan = try makePlan(origin)
          try session.enterAsOwner {
            let owner: PipelineOwner = PipelineOwner(of: session, on: folder.group)
            run.owner = owner
            try owner.acting { try build(plan, origin) }
          }
        }
      }
      // A request after the last check in `build` has cancelled the run too, which would then drop all its rows.
      try caller.checkCancellation()
      try removeFormerCheckpoints()
    } catch {
      do { try undo() } catch  where !board.isFenced {
        caller.notify("weir: a failed start of \(entry.name) has left parts: \(ScriptError(error, at: .none).text)")
      } catch {}
      throw error
    }
    entry.run = run
    entry.failure = nil
    entry.awaitsRetry = false
    return entry
  }

  /// Makes the plan, which calls the functions of the graph. No client could cancel them while a server starts.
  private func tryFunctions() throws -> GraphPlan {
    let watch: GraphTimer = GraphTimer("start", every: Self.patienceSeconds * 1000, cancellation: Cancellation()) {
      [run] in run.cancellation.request()
    }
    if occasion == .serverStart { try watch.start(at: session.site) }
    defer { watch.end() }
    let inputs: [String: Int] = try formerInputs()
    do {
      return try session.enterFromOutside {
        try session.principal.acting {
          let isNarrow: Bool = !isFresh && (occasion != .submission || attempt == .formerColumns)
          let counts: [String: Int] = isNarrow ? try formerColumnCounts() : [:]
          return try GraphPlan(
            entry.record.definition, columnCounts: counts, formerInputs: inputs, keepsInputs: occasion != .submission,
            in: session)
        }
      }
    } catch {
      guard occasion == .serverStart, run.cancellation.isRequested else { throw error }
      throw KernelError(
        .runtime, "its functions have not returned in \(Self.patienceSeconds) seconds",
        hint: "`resubmitStreamGraph` waits without a limit")
    }
  }

  /// The input columns of the steps of the last run. A record of release 0.7.0 lacks them, so its graph is planned.
  private func formerInputs() throws -> [String: Int] {
    guard !isFresh, let record = former?.record else { return [:] }
    guard record.columnCounts.isEmpty, occasion == .submission, record.definition.isStored else {
      return record.columnCounts
    }
    // The plan sets the variables of its graph.
    let own: SessionContext = SessionFactory(inheriting: session)
      .makeSession(at: session.site, output: session.output, cancellation: run.cancellation)
    do {
      return try own.enterFromOutside {
        try own.principal.acting {
          try GraphPlan(record.definition, columnCounts: try formerColumnCounts(), in: own).readColumnCounts
        }
      }
    } catch {
      // The functions of a former graph need not work any more. Each step then gets all columns.
      try caller.checkCancellation()
      return [:]
    }
  }

  /// Whether a submission that has failed may succeed in another `Attempt`.
  func hasReadNewColumns() -> Bool {
    guard occasion == .submission, !isFresh, !hasWrittenRecord else { return false }
    // The start has reported a table that cannot be read.
    let counts: [String: Int] = (try? formerColumnCounts()) ?? [:]
    return counts.contains { name, count in
      let shape: TableSnapshot? = try? caller.shared.value(name)?.table?.columnShape()
      // The other names stand for the inputs of steps.
      return shape.map { $0.columns.count > count } == true
    }
  }

  /// Whether outputs may gain columns, and steps may lose states. If not, the next `Attempt` tries the former columns.
  private var mayAdaptColumns: Bool { attempt != .allColumns || !hasReadNewColumns() }

  /// The tables that the last run has written, if a changed graph may add columns to them.
  private func growingOutputs() -> Set<String> {
    guard occasion == .submission, !isFresh, mayAdaptColumns, let definition = former?.record.definition else {
      return []
    }
    let names: Set<String> = Set(definition.steps.compactMap { GraphLayout.destination(of: $0, in: session) })
    return names.subtracting([GraphLayout.function, GraphTables.namelessTable])
  }

  /// The indices of the steps that the last run had too. It has all indices only if no step was removed.
  private func keptSteps() -> Set<Int> {
    let steps: [GraphStep] = entry.record.definition.steps
    guard let formers = former?.record.definition.steps, !isFresh else { return [] }
    let kept: [Int] = steps.indices.filter { occasion != .submission || formers.contains(where: steps[$0].isCopy) }
    return Set(steps.count == formers.count ? kept : kept.filter { steps[$0].method.role == .sink })
  }

  /// The columns that the last run has read. A record of release 0.7.0 lacks them, and had only tables as created.
  private func formerColumnCounts() throws -> [String: Int] {
    var counts: [String: Int] = former?.record.columnCounts ?? [:]
    for step in entry.record.definition.steps where [.sourceByName, .buffer].contains(step.method.role) {
      counts[step.name] =
        try counts[step.name] ?? GraphTables.of(session).createdColumnCount(of: step.name, in: session)
    }
    return counts
  }

  /// Makes the plan, and then encodes a new definition in the session of its author.
  private func makePlan(_ origin: WarningOrigin) throws -> GraphPlan {
    let plan: GraphPlan = try tryFunctions()
    guard occasion == .submission else { return plan }
    try entry.record.definition.dropVariables(unusedIn: plan)
    if let reason = try entry.record.definition.store(in: caller), caller.peer != nil {
      throw KernelError(
        .value, "the stream graph \(entry.name) cannot be stored: \(reason)",
        hint: "let its functions open or load what they need, or submit it in the startup script")
    }
    return plan
  }

  /// Compares a new definition with the graph that it replaces, before anything of that graph is changed.
  /// - Returns: nil unless states or offsets have to move.
  private func planChange(_ plan: GraphPlan, _ origin: WarningOrigin) throws -> GraphChange? {
    guard occasion == .submission, !isFresh, let record = former?.record, record.isSaved || !isSaved else { return nil }
    // A checkpoint that may be discarded need not be readable.
    if allowsLoss, record.isSaved, !isSaved { return nil }
    let directory: String? = record.isSaved ? folder.checkpoint(of: record) : nil
    let change: GraphChange = try GraphChange(
      from: record, savedIn: directory, of: folder, to: entry.record.definition, plan, in: session)
    change.allowsGap = allowsGap
    change.rebuildsStates = record.isSaved && entry.record.settings.given["enable"] == nil && !allowsLoss
    // The steps may fit the former columns of their tables, which the next attempt tries.
    if !mayAdaptColumns { change.rebuildsStates = false }
    if record.isSaved == isSaved { try change.resume() } else { try change.discardCheckpoint() }
    if resumes, !entry.mayRepeatResults, change.movesSteps || !entry.record.definition.isCopy(of: record.definition) {
      try requireRepeatableRounds(for: change)
    }
    try change.check(allowsLoss: allowsLoss && mayAdaptColumns, origin)
    guard record.isSaved == isSaved else { return nil }
    try change.warnOfOtherSteps(origin)
    return change.keepsAllNames ? nil : change
  }

  /// - Throws: an error with `unsavedRoundsCause` if the journal has rounds that the changed graph cannot repeat.
  private func requireRepeatableRounds(for change: GraphChange) throws {
    let marks: GraphMarks = GraphMarks()
    try marks.decode(change.marks)
    let journal: PipelineJournal = try openJournal(after: marks)
    try journal.close()
    guard change.movesSteps ? journal.hasRecordedRounds : journal.hasRecordedTurns else { return }
    throw KernelError(
      .value, "this change of \(entry.name) needs a checkpoint of its last rows",
      hint: "start the former graph, and stop it", cause: Self.unsavedRoundsCause)
  }

  private func openJournal(after marks: GraphMarks) throws -> PipelineJournal {
    try PipelineJournal(
      of: entry.name, in: folder.journal(of: entry.name), on: folder.group, after: max(marks.round ?? 0, 0),
      try StreamHub.of(session))
  }

  /// Returns the directory of the snapshots; nil without checkpoints. That of a changed graph is a new one.
  private func prepareCheckpoint(for change: GraphChange?, _ plan: GraphPlan, _ origin: WarningOrigin) throws -> String?
  {
    guard isSaved else { return nil }
    if !resumes { try folder.removeCheckpoint(of: entry.name, at: session.site) }
    if resumes { try folder.removeCheckpoints(except: entry.record) }
    if change != nil { entry.record.revision += 1 }
    let directory: String = folder.checkpoint(of: entry.record)
    try onDisk { try folder.disk.makeDurableDirectories(directory) }
    run.owner?.revision.store(entry.record.revision, ordering: .relaxed)
    guard let change else { return directory }
    let rebuild: StateRebuild = StateRebuild(of: plan, passing: change.freshRoutes, in: folder, session)
    var computed: GraphStates?
    if !change.rebuilt.isEmpty {
      let marks: GraphMarks = GraphMarks()
      try marks.decode(change.marks)
      try run.readLedger(of: entry.record, after: former?.record, marks, in: session)
      let spare: String = FilePath.join(folder.path(entry.name, .checkpoint), "rebuilt")
      try onDisk { try folder.disk.makeDirectories(spare) }
      computed = try rebuild.run(upTo: change.rebuiltRoutes, beside: run.deadLetters?.log, savingIn: spare, origin)
    }
    try change.writeStates(in: directory, adding: computed)
    change.reportRebuild(stepError: rebuild.stepError)
    return directory
  }

  /// Removes the stored offsets whose names change their meaning. The former record gets them first, so that the former
  /// graph stays whole until the new record is written.
  private func releaseOffsets(for change: GraphChange) throws {
    former?.record.subscriptions = change.formerSubscriptions
    if let former { try board.save(former) }
    let hub: StreamHub = try StreamHub.of(session)
    for subscription in change.formerSubscriptions + run.subscriptions where !change.keepsOffset(of: subscription) {
      try hub.forgetOffset(of: subscription.topic(at: session.site), on: folder.group)
    }
  }

  private func build(_ plan: GraphPlan, _ origin: WarningOrigin) throws {
    let wiring: GraphWiring = GraphWiring(plan, run, keptSteps: keptSteps(), origin, in: session)
    self.wiring = wiring
    let layout: GraphLayout = try plan.layout()
    if layout.hasGivenOffset {
      entry.record.settings.given["enable"] = entry.record.settings.given["enable"] ?? 0
    }
    try wiring.openTables(growing: growingOutputs(), in: folder)
    try requireOwnName(wiring, layout)
    let earlier: [GraphSubscription] = try (former?.record.subscriptions ?? []).map { try $0.resolved(in: session) }
    if occasion == .submission { try plan.checkUpdates() }
    let change: GraphChange? = try planChange(plan, origin)
    guard mayAdaptColumns || !plan.definition.steps.contains(where: plan.ignoresColumns) else {
      throw KernelError.shape("a step of \(entry.name) cannot take the columns that its tables have gained")
    }
    try wiring.growTables()
    let continued: GraphRecord? = isFresh ? nil : former?.record
    entry.record.renames = try run.renames(
      from: continued, to: entry.record.definition, isSubmitted: occasion == .submission, in: session)
    try wiring.createEngines(savingIn: try prepareCheckpoint(for: change, plan, origin))
    let keepsOffsets: Bool = !isFresh && isSaved == former?.record.isSaved
    let replayed: [String] = try wiring.planSubscriptions(
      after: keepsOffsets ? change?.subscriptions ?? earlier : [], resumes: resumes, isChanged: change != nil)
    if attempt == .formerColumns {
      try origin.warn(
        .fewerColumns, "\(entry.name) does not read the columns that its tables have gained",
        hint: "its outputs, or the states of its engines, do not fit them")
    }
    for table in wiring.widerTables.sorted() {
      try origin.warn(
        .fewerColumns, "\(entry.name) writes nulls to the columns that were added to \(table)",
        hint: "submit the graph with results for them")
    }
    try requireOwnTopics()
    if isSaved, let continued, !continued.hasPositions {
      entry.record.formerEnds = wiring.tableEnds()
      entry.record.hadNoCheckpoints = !continued.isSaved
    } else if !resumes {
      entry.record.formerEnds = [:]
    }
    if !resumes, entry.record.formerEnds.isEmpty, !replayed.isEmpty, !isFresh || wiring.hasResults {
      try origin.warn(
        .repeatedResults,
        "\(entry.name) has no checkpoint, so it reads \(replayed.joined(separator: " and ")) again, and may repeat results",
        hint: isSaved
          ? "drop its outputs first, or set `subscription.sourceOffset` to -1"
          : "submit it with `{\"enable\": true}`, or set `subscription.sourceOffset` to -1")
    }
    if let change { try releaseOffsets(for: change) }
    if !keepsOffsets {
      let hub: StreamHub = try StreamHub.of(session)
      for subscription in earlier + run.subscriptions {
        try hub.forgetOffset(of: subscription.topic(at: session.site), on: folder.group)
      }
    }
    entry.record.wish = .running
    entry.record.isSaved = isSaved
    entry.record.subscriptions = run.subscriptions
    entry.record.columnCounts = plan.readColumnCounts
    entry.record.hasPositions = true
    entry.record.callsFunction = layout.destinations.contains(GraphLayout.function)
    hasWrittenRecord = true
    if change == nil {
      try folder.write(entry.record.bytes, entry.name, .graph)
    } else {
      try board.save(entry)
      hasCommittedChange = true
    }
    try resume(wiring, after: continued, isChanged: change != nil, origin)
    run.tables = Set(entry.record.definition.tables)
    run.hub = try StreamHub.of(session)
  }

  /// Repeats the journal, and lets the subscriptions and timers go on.
  private func resume(
    _ wiring: GraphWiring, after continued: GraphRecord?, isChanged: Bool, _ origin: WarningOrigin
  )
    throws
  {
    guard let owner = run.owner else { return }
    let hub: StreamHub = try StreamHub.of(session)
    let stored: [Int] = try wiring.firstOffsets()
    try run.readLedger(of: entry.record, after: continued, run.marks, in: session)
    if let continued { try settleEntries(of: continued, readingFrom: stored) }
    try run.saveFirstLedger()
    if isSaved {
      owner.rounds.journal = try openJournal(after: run.marks)
      try wiring.dropFormerResults(of: entry.record, from: stored)
      if continued?.hasPositions == false { try warnOfFormerResults(readingFrom: stored, origin) }
    }
    try run.startMergers(of: entry.name, in: session)
    let offsets: [Int] = try wiring.repeatJournal(of: entry.record, from: stored, isStrict: !isChanged && !allowsLoss)
    try wiring.subscribe(at: offsets)
    owner.rounds.open(of: owner, in: hub)
    try run.startTimers(of: entry.name, entry.record.settings, in: session)
  }

  /// Ends the debt for the failed rows that come again without a journal.
  private func settleEntries(of former: GraphRecord, readingFrom offsets: [Int]) throws {
    guard let letters = run.deadLetters, let name = letters.name else { return }
    if resumes, run.marks.round == nil, let mark = run.marks[name], let first = mark.first {
      // The offset of an entry whose row was sure to come again is inverted bit by bit.
      let earlier: [Int] = mark.filter { $0 < 0 }.map { ~$0 }
      if former.revision == entry.record.revision {
        try letters.log.expectEntries(from: first, and: earlier, in: session)
      } else if !former.hasPositions {
        letters.log.replaceEntries(from: first, and: earlier)
      }
      return
    }
    guard !resumes || !former.hasPositions else { return }
    for (own, offset) in zip(run.subscriptions, offsets) where !own.isInner {
      guard let table = session.shared.value(own.table)?.table, offset <= 0,
        try StreamHub.firstAvailableOffset(of: table) == 0
      else { return }
    }
    letters.log.replaceEntries(from: 0)
  }

  /// Warns if a graph of a format without positions may repeat results that no filter recognises.
  private func warnOfFormerResults(readingFrom offsets: [Int], _ origin: WarningOrigin) throws {
    let ends: [String: Int] = entry.record.formerEnds
    guard zip(run.subscriptions, offsets).contains(where: { max($1, 0) < ends[$0.table] ?? 0 }) else { return }
    let hasOthers: Bool = run.gates.contains { gate in
      guard let table = gate.target.cell.table, table.kind.isStream else { return true }
      return table.key == nil && !entry.record.hadNoCheckpoints
    }
    guard hasOthers || entry.record.callsFunction && entry.record.hadNoCheckpoints else { return }
    try origin.warn(
      .repeatedResults, "\(entry.name) was stored by an earlier release, and may repeat its last results once",
      hint: "this start stores the positions that prevent it from now on")
  }

  private func removeFormerCheckpoints() throws {
    if !isSaved { try folder.removeCheckpoint(of: entry.name, at: session.site) }
    guard isSaved, hasCommittedChange, !board.isFenced else { return }
    // The former graph cannot come back after this, and the next start tries the removal again.
    do { try folder.removeCheckpoints(except: entry.record) } catch {
      guard folder.group?.isFenced != true else { return }
      caller.notify(
        "weir: the former checkpoint of \(entry.name) is not removed: \(ScriptError(error, at: .none).text)")
    }
  }

  /// Two graphs of one name that read a replicated table would write the same results to a common output.
  private func requireOwnName(_ wiring: GraphWiring, _ layout: GraphLayout) throws {
    for group in session.site.graphGroups where folder.group == nil {
      if layout.routes.contains(where: { group.tableNumber($0.table.name) != nil }), try wiring.hasCommonOutput() {
        try board.reserve(entry.record, in: group, for: session)
      } else {
        try board.requireNoNamesake(of: entry.record, in: group, at: session.site)
      }
    }
  }

  /// Graphs such as `a.orca_graph.b` and `orca_graph.a_b` name their subscriptions alike, and would share offsets.
  private func requireOwnTopics() throws {
    for other in board.neighbours where other.name != entry.name && !other.isDestroyed {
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
      // The next leader goes on with whatever this start has committed.
      if board.isFenced { return }
      if hasCommittedChange, try !revertChange(in: cleaner) { return }
      if isFresh { try Self.forgetProgress(of: entry.name, run.subscriptions, in: folder, cleaner) }
      if hasWrittenRecord, let former { try folder.write(former.record.bytes, entry.name, .graph) }
      if hasWrittenRecord, former == nil { try folder.remove(entry.name, .graph) }
      if resumes, let former { try folder.removeCheckpoints(except: former.record) }
      try board.dropUnused(wiring.createdTables, of: entry.name, in: cleaner)
    }
  }

  /// Brings the former graph back, unless the changed one has stored an offset past its first rows.
  /// - Returns: whether it has done so.
  private func revertChange(in cleaner: SessionContext) throws -> Bool {
    guard let former, run.owner?.rounds.hasOpened != true else { return false }
    for subscription in run.subscriptions {
      let stored: Int? = try subscription.storedOffset(on: folder.group, in: cleaner)
      if let stored, stored >= subscription.firstOffset { return false }
    }
    let hub: StreamHub = try StreamHub.of(cleaner)
    for own in run.subscriptions { try hub.forgetOffset(of: own.topic(at: cleaner.site), on: folder.group) }
    try board.save(former)
    return true
  }

  /// Removes the checkpoint, the ledger and the offsets of a graph that does not run.
  static func forgetProgress(
    of name: String, _ subscriptions: [GraphSubscription], in folder: GraphFolder, _ session: SessionContext
  ) throws {
    try folder.removeProgress(of: name, at: session.site)
    let hub: StreamHub = try StreamHub.of(session)
    for known in subscriptions {
      try hub.forgetOffset(of: try known.resolved(in: session).topic(at: session.site), on: folder.group)
    }
  }
}
