import WeirRuntime
import WeirStreams
import WeirTables

/// The plan by which a new definition replaces a stopped graph: which states stay, start empty or would be lost, and at
/// which offsets the subscriptions go on. Making it changes nothing.
///
///     let change = try GraphChange(from: record, savedIn: directory, of: folder, to: definition, plan, in: session)
///     try change.resume()
///     try change.check(allowsLoss: false, origin)
///     try change.writeStates(in: nextDirectory, adding: nil)
final class GraphChange {
  /// The subscriptions of the new graph that go on from a former one, with the offsets of their next rows.
  private(set) var subscriptions: [GraphSubscription] = []
  /// The subscriptions of the former graph, likewise.
  private(set) var formerSubscriptions: [GraphSubscription]
  /// Whether a subscription may skip the rows that retention has removed.
  var allowsGap: Bool = false
  /// Whether changed steps compute their states again. Otherwise these count as lost.
  var rebuildsStates: Bool = false
  /// The steps that do, and those that start empty because they follow the system clock.
  private(set) var rebuilt: [Int] = []
  private var emptied: [Int] = []
  private let formerRevision: Int
  /// For each table, the most rows that a subscription skips.
  private var gaps: [String: Int] = [:]
  private let isSaved: Bool
  private let plan: GraphPlan
  private let old: GraphLayout
  private let new: GraphLayout
  private let disk: GroupDisk?
  private let session: SessionContext
  private let states: GraphStates
  private let matching: StepMatching
  /// The former index of each step and shared variable that remains.
  private var formerSteps: [Int: Int]
  /// For each step that cannot go on, the reason.
  private var losses: [Int: String] = [:]
  /// The offsets of the next rows, by the indices of the routes. Routes that begin afresh have none.
  private var offsets: [Int: Int] = [:]
  private var formerOffsets: [Int: Int] = [:]
  private let inlets: [Set<GraphLayout.Inlet>]
  private let formerInlets: [Set<GraphLayout.Inlet>]
  /// The former inlets together with those after buffers.
  private let formerReach: [Set<GraphLayout.Inlet>]

  /// - Parameters:
  ///   - directory: the place of the former graph's checkpoint; nil for none.
  ///   - definition: that of the plan, with its arguments stored.
  init(
    from former: GraphRecord, savedIn directory: String?, of folder: GraphFolder, to definition: GraphDefinition,
    _ plan: GraphPlan, in session: SessionContext
  ) throws {
    let old: GraphLayout = try GraphLayout(former.definition, in: session)
    let new: GraphLayout = try GraphLayout(definition, in: session)
    let states: GraphStates = try GraphStates(of: old, in: directory, on: folder.disk, for: session)
    disk = folder.group
    self.plan = plan
    self.old = old
    self.new = new
    self.session = session
    self.states = states
    isSaved = directory != nil
    formerRevision = former.revision
    formerSubscriptions = try former.subscriptions.map { try $0.resolved(in: session) }
    inlets = new.routes.map { new.inlets(from: $0.consumer) }
    formerInlets = old.routes.map { old.inlets(from: $0.consumer) }
    formerReach = old.reachedInlets()
    matching = StepMatching(from: old, to: new) { step, former in
      states.sample(of: former).flatMap { plan.fingerprints[step].map($0.differences) }?.isEmpty != false
    }
    formerSteps = matching.formerSteps
    for (index, step) in new.steps.enumerated() where step.method.isVariable {
      formerSteps[index] = old.steps.firstIndex { $0.method.isVariable && $0.name == step.name }
    }
  }

  /// The steps and shared variables that remain, and have a state.
  private var stateful: [(step: Int, former: Int)] {
    formerSteps.filter { states.has($0.value) }.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  // MARK: States

  /// Plans a start from the former states and offsets.
  func resume() throws {
    let ancestors: [Set<Int>] = new.ancestors()
    let formerAncestors: [Set<Int>] = old.ancestors()
    let all: [(step: Int, former: Int)] = stateful
    for (step, former) in all {
      let isReordered: Bool = all.contains {
        ancestors[step].contains($0.step) && formerAncestors[$0.former].contains(former)
          || ancestors[$0.step].contains(step) && formerAncestors[former].contains($0.former)
      }
      var reason: String? = try misfit(step, former)
      if reason != nil,
        try plan.ignoreNewColumns(at: step, since: old.steps[former], if: { try misfit(step, former) == nil })
      {
        reason = nil
      }
      losses[step] = reason ?? (isReordered ? "has changed its place in the order of the steps" : nil)
    }
    // No trial shows whether the function of a sink takes new metrics, so it gets them only when it is edited.
    for (step, former) in formerSteps where new.destinations[step] == GraphLayout.function {
      guard new.steps[step].isCopy(of: old.steps[former]),
        plan.hasIgnoredColumns(old.steps[former]) || ancestors[step].contains(where: { losses[$0] != nil })
      else { continue }
      _ = try plan.ignoreNewColumns(at: step, since: old.steps[former]) { true }
    }
    let misfits: [Int] = rebuildsStates ? Array(exchange(&losses, with: [:]).keys) : []
    try readFormerOffsets()
    for index in new.routes.indices.reversed() { try continueRoute(index) }
    try checkRemovedBuffers()
    if rebuildsStates { try planRebuild(of: misfits) }
  }

  var marks: [Vector] { states.marks }

  /// Chooses the steps that compute their states again: the changed and the added ones, and those after them.
  private func planRebuild(of misfits: [Int]) throws {
    func after(_ steps: [Int]) -> Set<Int> {
      Set(steps.flatMap { new.inlets(from: GraphDefinition.Consumer(index: $0, side: 0)) }.map(\.step))
    }
    func isEdited(_ step: GraphStep, _ former: GraphStep) -> Bool {
      !step.isCopy(of: former) && !(step.arguments + former.arguments).contains { $0.stored.isEmpty }
    }
    let all: [Int] = new.steps.indices.filter { new.steps[$0].hasState }
    let changed: [Int] = all.filter { step in
      guard !new.steps[step].method.isVariable else { return false }
      guard let former = formerSteps[step] else { return true }
      let (now, before): ([GraphStep], [GraphStep]) = (new.functions(before: step), old.functions(before: former))
      return now.count != before.count || zip(now, before).contains(where: isEdited)
        || new.steps[step].method.role == .udf && isEdited(new.steps[step], old.steps[former])
    }
    let timed: Set<Int> = after(try all.filter { try new.steps[$0].followsClock(plan.values[$0]) })
    for step in after(changed + misfits).intersection(all).sorted() {
      if try getsAllRows(step) {
        if formerSteps[step].map(states.has) == true { emptied.append(step) }
      } else if timed.contains(step) {
        emptied.append(step)
      } else {
        rebuilt.append(step)
      }
    }
    for index in freshRoutes where new.routes[index].table.isKeyed {
      let name: String = GraphSchema.ownPart(of: new.routes[index].table.name)
      for step in rebuilt where needs(index, step) { noteLoss(of: step, "would miss the earlier rows of `\(name)`") }
    }
    for index in rebuiltRoutes.keys {
      guard let table = try table(of: new.routes[index]), try StreamHub.firstAvailableOffset(of: table) > 0 else {
        continue
      }
      let name: String = GraphSchema.ownPart(of: new.routes[index].table.name)
      for step in rebuilt where needs(index, step) {
        noteLoss(of: step, "has changed, and retention has removed the first rows of `\(name)`")
      }
    }
  }

  private func needs(_ route: Int, _ step: Int) -> Bool {
    new.steps[step].method.isVariable || dependents(of: route).contains { $0.step == step }
  }

  /// The routes from buffers that begin afresh. The steps after them get the earlier rows from the steps before them.
  var freshRoutes: [Int] { new.routes.indices.filter { new.routes[$0].isInner && offsets[$0] == nil } }

  /// For each route that feeds such a step, the offset at which it goes on.
  var rebuiltRoutes: [Int: Int] { offsets.filter { route, end in end > 0 && rebuilt.contains { needs(route, $0) } } }

  /// Plans a start without the former checkpoint.
  func discardCheckpoint() throws {
    for route in new.routes where !route.isInner { try requireOffset(route.sourceOffset, of: route) }
    for (step, _) in stateful where try !getsAllRows(step) {
      losses[step] = "would lose its state, because the graph has no checkpoints now, and does not read all rows again"
    }
  }

  /// The reason why a step would misread the state of a former one; nil if it can resume it.
  private func misfit(_ step: Int, _ former: Int) throws -> String? {
    let (own, other): (GraphStep, GraphStep) = (new.steps[step], old.steps[former])
    guard own.method === other.method else { return "replaces a step of `\(other.method.name)`" }
    if own.method.isVariable {
      // A value that has ended with its process cannot be compared.
      guard let before = try? other.values(in: session)["value"], let now = plan.values[step]["value"] else {
        return nil
      }
      return GraphVariables.layout(of: before) == GraphVariables.layout(of: now) ? nil : "has other columns or types"
    }
    if let state = states.sample(of: former), let fingerprint = plan.fingerprints[step] {
      let changed: [String] = state.differences(from: fingerprint)
      guard changed.isEmpty else { return "differs in its " + changed.joined(separator: " and ") }
      let edits: [String] = state.edits(in: fingerprint)
      guard edits.isEmpty else { return "was computed with another " + edits.joined(separator: " and ") }
      guard try plan.canRead(state, at: step) else { return "has a state of another layout" }
    }
    guard new.division(of: step) == old.division(of: former) else {
      return "differs in the column or the count of `parallelize`"
    }
    return matching.replacements.contains(step) ? "has other engines or tables before it, and no name" : nil
  }

  // MARK: Offsets

  private func table(of route: GraphLayout.Route) throws -> Table? {
    try GraphTables.of(session).find(route.table.name, in: session)?.cell.table
  }

  private func requireOffset(_ offset: Int, of route: GraphLayout.Route) throws {
    guard let table = try table(of: route) else { return }
    try route.table.explaining(of: new.definition.name) { try StreamHub.requireOffset(offset, in: table) }
  }

  private func readFormerOffsets() throws {
    for (index, route) in old.routes.enumerated() where isSaved || route.sourceOffset == -2 {
      guard let place = formerSubscriptions.firstIndex(where: { $0.isOf(route) }) else { continue }
      let next: Int =
        try formerSubscriptions[place].storedOffset(on: disk, in: session).map { $0 + 1 }
        ?? formerSubscriptions[place].firstOffset
      formerSubscriptions[place].firstOffset = next
      formerOffsets[index] = next
    }
  }

  /// The offsets up to which a side of a former step has got the rows of a route's table, directly or else through
  /// buffers.
  private func offsets(of inlet: GraphLayout.Inlet, like route: GraphLayout.Route) -> Set<Int> {
    var found: Set<Int> = []
    for reach in [formerInlets, formerReach] where found.isEmpty {
      for (index, other) in old.routes.enumerated() where other.table.name == route.table.name {
        let isOtherCopy: Bool = other.copyCount == route.copyCount && other.copy != route.copy
        if !isOtherCopy, reach[index].contains(inlet), let offset = formerOffsets[index] { found.insert(offset) }
      }
    }
    return found
  }

  /// The inlets that get each row of a route as a new one: its own, and those after a buffer that they have not read.
  /// - Precondition: the later routes have their offsets.
  private func dependents(of route: Int) -> Set<GraphLayout.Inlet> {
    var found: Set<GraphLayout.Inlet> = inlets[route]
    for later in new.routes.indices where later > route && offsets[later] == nil {
      if new.bufferRoutes(after: found).contains(later) { found.formUnion(inlets[later]) }
    }
    return found
  }

  /// Gives a subscription the offset at which the remaining steps after it have stopped, whatever step it feeds now.
  private func continueRoute(_ index: Int) throws {
    let route: GraphLayout.Route = new.routes[index]
    guard isSaved || route.sourceOffset == -2, let table = try table(of: route) else { return }
    let tableName: String = GraphSchema.ownPart(of: route.table.name)
    var wanted: [(step: Int, offsets: Set<Int>)] = []
    for inlet in dependents(of: index) {
      guard let former = formerSteps[inlet.step] else { continue }
      let own: Set<Int> = offsets(of: GraphLayout.Inlet(step: former, side: inlet.side), like: route)
      wanted.append((inlet.step, own))
      if own.isEmpty, !offsets(of: GraphLayout.Inlet(step: former, side: 1 - inlet.side), like: route).isEmpty {
        noteLoss(of: inlet.step, "gets the rows of `\(tableName)` on its other side")
      }
    }
    // A `map` has no state of its own, so it counts only where no other step remains.
    let others: [(step: Int, offsets: Set<Int>)] = wanted.filter { new.steps[$0.step].method.role != .map }
    if !others.isEmpty { wanted = others }
    // The steps after a join of a table with itself have two offsets, and accept either.
    let single: Int? = wanted.filter { $0.offsets.count == 1 }.flatMap(\.offsets).min()
    guard let offset = single ?? wanted.flatMap(\.offsets).min() ?? offsetOfVariables(for: index) else {
      // The steps may have got the rows of such a table on another way.
      let isResult: Bool = route.isInner || old.destinations.contains(route.table.name)
      let readsOldRows: Bool = max(route.firstOffset(before: table.endOffset), 0) < table.endOffset
      guard isSaved, isResult, readsOldRows, !wanted.isEmpty else { return }
      for (step, _) in wanted { noteLoss(of: step, "would get the rows of `\(tableName)` again") }
      return carry(table.endOffset, to: index)
    }
    for (step, own) in wanted where !own.isEmpty && !own.contains(where: { max($0, 0) == max(offset, 0) }) {
      noteLoss(of: step, "has read more rows of `\(tableName)` than another step that now shares its subscription")
    }
    let available: Int = try StreamHub.firstAvailableOffset(of: table)
    if allowsGap, (0..<available).contains(offset) {
      gaps[tableName] = max(gaps[tableName] ?? 0, available - offset)
      return carry(available, to: index)
    }
    try route.requireResuming(at: offset, in: table, of: new.definition)
    carry(offset, to: index)
  }

  /// The offset of a removed route whose functions a new route replaces. The shared variables have its rows already.
  private func offsetOfVariables(for route: Int) -> Int? {
    func callsFunctions(_ inlets: Set<GraphLayout.Inlet>, in layout: GraphLayout) -> Bool {
      inlets.contains { inlet in
        let role: StepMethod.Role = layout.steps[inlet.step].method.role
        return [.map, .udf].contains(role) || layout.destinations[inlet.step] == GraphLayout.function
      }
    }
    let hasVariables: Bool = stateful.contains { new.steps[$0.step].method.isVariable }
    guard hasVariables, callsFunctions(inlets[route], in: new) else { return nil }
    let kept: Set<Int> = Set(formerSteps.values)
    for (index, other) in old.routes.enumerated() where other.table.name == new.routes[route].table.name {
      let isRemoved: Bool = !formerInlets[index].contains { kept.contains($0.step) }
      if isRemoved, callsFunctions(formerInlets[index], in: old) { return formerOffsets[index] }
    }
    return nil
  }

  private func carry(_ offset: Int, to index: Int) {
    offsets[index] = offset
    let route: GraphLayout.Route = new.routes[index]
    let names: [String] =
      formerRoute(of: index).flatMap { own in formerSubscriptions.first { $0.isOf(old.routes[own]) } }.map {
        [PipelineOwner.journalName($0.table, $0.action, revision: formerRevision)] + $0.formerNames.prefix(7)
      } ?? []
    subscriptions.append(
      GraphSubscription(table: route.table.name, action: route.action, firstOffset: offset, formerNames: names))
  }

  /// The former route whose rounds in the journal a route repeats.
  private func formerRoute(of index: Int) -> Int? {
    let route: GraphLayout.Route = new.routes[index]
    let fed: [GraphLayout.Inlet] = dependents(of: index).compactMap { inlet in
      formerSteps[inlet.step].map { GraphLayout.Inlet(step: $0, side: inlet.side) }
    }
    let alike: [Int] = old.routes.indices.filter {
      old.routes[$0].table.name == route.table.name
        && (old.routes[$0].copyCount != route.copyCount || old.routes[$0].copy == route.copy)
    }
    return alike.max { formerReach[$0].intersection(fed).count < formerReach[$1].intersection(fed).count }
  }

  /// Whether a remaining step gets its rows from another subscription, or a table gets them in another way. Positions
  /// count the rounds of one subscription on one way, so the new graph cannot repeat the journal.
  var movesSteps: Bool {
    for case let table? in new.destinations where table != GraphLayout.function && old.destinations.contains(table) {
      if new.ways(to: table) != old.ways(to: table) { return true }
    }
    var served: Set<[Int]> = []
    for index in new.routes.indices where offsets[index] != nil {
      guard let route = formerRoute(of: index) else { continue }
      for inlet in inlets[index] { if let former = formerSteps[inlet.step] { served.insert([route, former]) } }
    }
    let kept: Set<Int> = Set(formerSteps.filter { new.steps[$0.key].method.role != .map }.values)
    return old.routes.indices.contains { route in
      formerInlets[route].contains { kept.contains($0.step) && !served.contains([route, $0.step]) }
    }
  }

  /// Rows that wait in a buffer reach no step that has stopped reading it.
  private func checkRemovedBuffers() throws {
    let reach: [Set<GraphLayout.Inlet>] = new.reachedInlets()
    for (index, route) in old.routes.enumerated() where route.isInner && isSaved {
      let readers: [Int] = new.routes.indices.filter { new.routes[$0].table.name == route.table.name }
      for (step, former) in formerSteps where formerInlets[index].contains(where: { $0.step == former }) {
        let isRead: Bool = readers.contains { reader in reach[reader].contains { $0.step == step } }
        guard new.steps[step].method.role != .map, !isRead,
          max(formerOffsets[index] ?? 0, 0) < (try table(of: route)?.endOffset ?? 0)
        else { continue }
        noteLoss(of: step, "has not read the last rows of `\(GraphSchema.ownPart(of: route.table.name))`")
      }
    }
  }

  private func noteLoss(of step: Int, _ reason: String) { losses[step] = losses[step] ?? reason }

  private func reaches(_ route: Int, _ step: Int) -> Bool { inlets[route].contains { $0.step == step } }

  /// Whether a step that starts empty gets all rows that its tables have ever had. A shared variable needs all routes.
  @inline(never)
  private func getsAllRows(_ step: Int) throws -> Bool {
    for (index, route) in new.routes.enumerated() where new.steps[step].method.isVariable || reaches(index, step) {
      let filled: Table? = try table(of: route).flatMap { $0.endOffset > 0 ? $0 : nil }
      if route.isInner, !route.table.isKeyed || filled == nil, offsets[index] == nil {
        guard try getsAllRows(route.tableIndex) else { return false }
        continue
      }
      guard let table = filled else { continue }
      guard offsets[index] ?? route.firstOffset(before: table.endOffset) <= 0,
        try table.replicator != nil || StreamHub.firstAvailableOffset(of: table) == 0
      else { return false }
    }
    return true
  }

  // MARK: The outcome

  /// Whether each engine and subscription has the state and the offset that are stored under its name.
  var keepsAllNames: Bool {
    let steps: [Int] = StepMatching.candidates(in: new)
    guard losses.isEmpty, rebuilt.isEmpty, emptied.isEmpty, matching.removedSteps.isEmpty,
      new.routes.count == old.routes.count
    else { return false }
    func isSame(_ route: GraphLayout.Route, _ former: GraphLayout.Route) -> Bool {
      route.table.name == former.table.name && route.action == former.action
        && (isSaved || route.sourceOffset == former.sourceOffset)
    }
    func keepsNames(_ step: Int) -> Bool {
      guard let former = formerSteps[step], old.steps[former].method === new.steps[step].method else { return false }
      return old.engineNames(of: former) == new.engineNames(of: step)
    }
    return steps.allSatisfy(keepsNames) && zip(new.routes, old.routes).allSatisfy(isSame) && offsets == formerOffsets
  }

  /// Whether a subscription has the same name and offset in both graphs.
  func keepsOffset(of subscription: GraphSubscription) -> Bool {
    func offset(in all: [GraphSubscription]) -> Int? {
      all.first { $0.table == subscription.table && $0.action == subscription.action }?.firstOffset
    }
    return offset(in: subscriptions) != nil && offset(in: subscriptions) == offset(in: formerSubscriptions)
  }

  /// - Throws: `.value` with all steps that cannot go on, unless that is allowed.
  func check(allowsLoss: Bool, _ origin: WarningOrigin) throws {
    let name: String = new.definition.name
    let lost: [Int] = losses.keys.sorted()
    guard lost.isEmpty || allowsLoss else {
      let reasons: [String] = lost.map { "\(new.steps[$0].title), \(losses[$0] ?? "")" }
      throw KernelError(
        .value, "\(name) cannot resume its checkpoint: " + reasons.joined(separator: "; "),
        hint: "`startStreamGraph` starts the former graph, and `\"\(GraphSettings.lossKey.name)\": true` in the "
          + "dictionary of `submit` lets these steps start empty")
    }
    for table in gaps.keys.sorted() {
      session.notify(
        "weir: \(name) keeps its states, and skips \(gaps[table] ?? 0) rows that retention has removed from \(table)")
    }
    let discarded: [GraphStep] = lost.filter { formerSteps[$0].map(states.has) == true }.map { new.steps[$0] }
    try warn(
      "discards the state of", discarded,
      hint: "all their metrics start empty, also the unchanged ones", origin)
  }

  /// Warns of the states that no step takes, and of the new engines that miss earlier rows.
  func warnOfOtherSteps(_ origin: WarningOrigin) throws {
    let kept: Set<Int> = Set(formerSteps.values)
    guard !rebuildsStates else { return }
    let removed: [Int] = old.steps.indices.filter { states.has($0) && !kept.contains($0) }
    try warn("resumes without the former", removed.map { old.steps[$0] }, hint: "their states are removed", origin)
    let added: [Int] = try new.steps.indices.filter {
      try isSaved && new.steps[$0].method.isBuiltinEngine && formerSteps[$0] == nil && !getsAllRows($0)
    }
    try warn(
      "has no state, and reads no earlier rows, for", added.map { new.steps[$0] },
      hint: "a new branch that begins at a source reads all its rows", origin)
  }

  private func warn(_ predicate: String, _ steps: [GraphStep], hint: String, _ origin: WarningOrigin) throws {
    guard !steps.isEmpty else { return }
    let titles: String = steps.map(\.title).joined(separator: "; ")
    try origin.warn(.partialCheckpoint, "\(new.definition.name) \(predicate) \(titles)", hint: hint)
  }

  /// Tells which steps have got other states.
  /// - Parameter stepError: the last error of the rebuild.
  func reportRebuild(stepError: String?) {
    let name: String = new.definition.name
    func titles(_ steps: [Int]) -> String { steps.map { new.steps[$0].title }.joined(separator: "; ") }
    if !rebuilt.isEmpty {
      session.notify(
        "weir: \(name) has changed, and has rebuilt the state of \(titles(rebuilt)); its earlier results stay as they are"
      )
    }
    if let stepError { session.notify("weir: the rebuilt states of \(name) lack rows that have failed: \(stepError)") }
    if !emptied.isEmpty { session.notify("weir: \(name) has changed, and starts \(titles(emptied)) without a state") }
  }

  /// Writes the states that stay, under the names of the new engines.
  /// - Parameter computed: the states of the new graph for the steps that rebuild theirs.
  func writeStates(in directory: String, adding computed: GraphStates?) throws {
    let kept: [Int: Int] = formerSteps.filter { losses[$0.key] == nil && !(rebuilt + emptied).contains($0.key) }
    try states.write(for: new, keeping: kept, adding: computed.map { ($0, rebuilt) }, in: directory)
  }
}

extension GraphSubscription {
  func isOf(_ route: GraphLayout.Route) -> Bool { table == route.table.name && action == route.action }

  /// The offset of the last row that it has handled: -1 if its table has lost all rows, and nil if none is stored.
  func storedOffset(on disk: GroupDisk?, in session: SessionContext) throws -> Int? {
    try StreamHub.of(session).storedOffset(of: topic(at: session.site), on: disk)
  }
}
