import Synchronization
import WeirHost
import WeirRunning
import WeirRuntime
import WeirStreams
import WeirTables

/// A submitted graph.
struct GraphEntry: @unchecked Sendable {
  // Unchecked: the values of a stored definition do not change, and each session unpacks its own copies.

  var record: GraphRecord
  /// The Raft group whose leader it follows; nil for a graph of one site.
  var group: (any GraphGroup)?
  /// The alias of the site whose board has it; empty for a record of a replica.
  var node: String = ""
  /// The functions and settings of its author; nil for a graph of an earlier process.
  var author: (definitions: Definitions, sessions: SessionFactory)?
  var run: GraphRun?
  /// The reason why its last start has failed.
  var failure: String?
  /// A replicated table for which the start of the server has put it off.
  var awaitedTable: String?
  /// Whether the start of the server has met a full disk or a function that fails, so that it is tried again.
  var awaitsRetry: Bool = false
  /// Whether it replaces a graph that could not finish the rounds of its journal.
  var mayRepeatResults: Bool = false

  var name: String { record.name }
  var isDestroyed: Bool { record.wish == .destroyed }
}

/// The stream graphs of a site. Each has a file, but only a server starts graphs by itself: those of its clients.
///
/// While the site leads a Raft group, a further board below its own has the graphs of that group.
final class GraphBoard: SiteService, @unchecked Sendable {
  // Unchecked: the weak references are written once.
  let folder: GraphFolder
  private(set) weak var site: Site?
  private weak var parent: GraphBoard?
  /// The boards of groups, until their graphs are abandoned.
  let terms: Mutex<[GraphBoard]> = Mutex([])
  private let claims: GraphClaims = GraphClaims()
  /// Held while a graph takes the names of its engines and tables, and while a table is dropped. No function of a graph
  /// runs under it.
  private let lock: RecursiveLock
  /// The graphs whose start is under way, with their new definitions.
  private let starting: Mutex<[String: GraphEntry]> = Mutex([:])
  private let entries: Mutex<[String: GraphEntry]> = Mutex([:])
  /// The errors of the files that cannot be read, by the names of their graphs.
  private let damage: Mutex<[String: String]> = Mutex([:])
  /// Whether the entries stay true without another look at the folder.
  private let isLoaded: Atomic<Bool> = Atomic(false)
  private let isInCluster: Bool
  let alias: String
  private let notify: @Sendable (String) -> Void
  /// Stops the starts that the scheduler of retries has begun.
  let ending: Cancellation = Cancellation()

  init(_ site: Site, on disk: GroupDisk? = nil, below parent: GraphBoard? = nil) {
    self.site = site
    self.parent = parent
    folder = disk.map(GraphFolder.init(on:)) ?? GraphFolder(of: site)
    lock = parent?.lock ?? RecursiveLock()
    isInCluster = site.network != nil
    alias = site.alias
    notify = site.settings.notify
    guard parent == nil else { return }
    site.users.observe { [weak self, weak site] in
      guard let self, let site else { return }
      for entry in self.neighbours where entry.record.owner.isDeleted(at: site) { entry.run?.disown() }
    }
  }

  static func of(_ session: SessionContext) throws -> GraphBoard {
    let board: GraphBoard = session.site.services.service { GraphBoard(session.site) }
    try board.load()
    board.reserveNames(at: session.site)
    return board
  }

  var root: GraphBoard { parent ?? self }
  var groupBoards: [GraphBoard] { terms.withLock { $0 } }
  /// Whether its graphs have passed to another leader.
  var isFenced: Bool { folder.group?.isFenced == true }
  /// The boards of the site, without those that are fenced.
  private var family: [GraphBoard] { [root] + root.groupBoards.filter { !$0.isFenced } }

  /// Reads the folder, each time until the process has the lock of its home. No graph runs before that.
  func load() throws {
    guard !isLoaded.load(ordering: .acquiring) else { return }
    try lock.withLock {
      guard !isLoaded.load(ordering: .acquiring) else { return }
      let isFinal: Bool = folder.group != nil || site.map { $0.hasHomeLock || $0.settings.isReadOnly } != false
      entries.withLock { $0 = [:] }
      var errors: [String: String] = [:]
      for name in try folder.names(.graph) {
        do { put(GraphEntry(record: try GraphRecord.read(folder.path(name, .graph), on: folder.disk))) } catch
          where !error.isShortage
        {
          errors[name] = ScriptError(error, at: .none).text
        }
      }
      damage.withLock { $0 = errors }
      isLoaded.store(isFinal, ordering: .releasing)
    }
  }

  /// In alphabetical order, also the records that have another `home`.
  var records: [GraphEntry] { entries.withLock { Array($0.values) }.sorted { $0.name < $1.name } }
  /// The graphs that it has, in alphabetical order.
  var all: [GraphEntry] { records.filter(\.record.home.isEmpty) }
  /// The graphs of all boards of the site.
  var neighbours: [GraphEntry] { family.flatMap(\.all) }
  /// Those of them that are starting, and then the others that are not destroyed.
  private var present: [GraphEntry] {
    family.flatMap { board in board.starting.withLock { Array($0.values) } } + neighbours.filter { !$0.isDestroyed }
  }
  /// Of all its graphs, also of those that are starting.
  var names: [String] { Set(starting.withLock { Array($0.keys) } + all.map(\.name)).sorted() }
  var unreadable: [String: String] { damage.withLock { $0 } }

  /// Also an entry that has another `home`.
  subscript(name: String) -> GraphEntry? { entries.withLock { $0[name] } }

  func put(_ given: GraphEntry) {
    var entry: GraphEntry = given
    entry.group = folder.group?.group
    entry.node = alias
    // The former entry is released after the lock.
    let former: GraphEntry? = entries.withLock { [entry] in $0.updateValue(entry, forKey: entry.name) }
    guard let disk = folder.group, former?.run !== entry.run else { return }
    disk.group.note(graph: entry.name, isRunning: entry.run != nil, on: disk)
  }

  @discardableResult
  func forget(_ name: String) -> GraphEntry? { entries.withLock { $0.removeValue(forKey: name) } }

  /// - Throws: `.name` if there is no such graph, and `<NoPrivilege>` for that of another user.
  func entry(_ name: String, for session: SessionContext) throws -> GraphEntry {
    if let reason = unreadable[name] {
      throw KernelError(.io, "\(name) cannot be read: \(reason)", hint: "an administrator can drop it")
    }
    guard let entry = self[name], entry.record.home.isEmpty else {
      throw KernelError(.name, "there is no stream graph \(name)", hint: "`getStreamGraphMeta()` lists them")
    }
    return try session.controlled(entry)
  }

  static func requireOutsideOfPipelines() throws {
    guard !StreamHub.isInsidePipeline, GraphVariables.current.value == nil else {
      throw KernelError(
        .value, "a handler, or a function of a stream graph, cannot change stream graphs", hint: "use `submitJob`")
    }
  }

  /// Runs a change as the only one of these graphs.
  func changing(_ names: [String], in session: SessionContext, _ body: () throws -> Void) throws {
    try Self.requireOutsideOfPipelines()
    try GraphFolder.prepareWriting(at: session.site)
    try root.load()
    try controlling(names) {
      guard !isFenced else { throw GroupDisk.fenceError }
      try body()
    }
  }

  func controlling(_ names: [String], _ body: () throws -> Void) throws { try claims.holding(names, body) }

  /// Writes the record of an entry, and then shows the entry.
  func save(_ entry: GraphEntry) throws {
    try folder.write(entry.record.bytes, entry.name, .graph)
    put(entry)
  }

  // MARK: Starting

  static func existing(_ name: String) -> KernelError {
    KernelError(
      .name, "the stream graph \(name) already exists",
      hint: "stop it to submit a changed one with its checkpoint, or drop it to start afresh")
  }

  /// Starts a new definition. It resumes the checkpoint of an earlier graph of that name, unless that was dropped.
  func submit(
    _ placement: GraphPlacement, _ settings: GraphSettings, in session: SessionContext, _ origin: WarningOrigin
  ) throws {
    var definition: GraphDefinition = placement.definition
    let name: String = definition.name
    try changing([name], in: session) {
      let former: GraphEntry? = self[name]
      if let former, !former.record.home.isEmpty { throw former.takenName }
      if former?.isDestroyed == false || unreadable[name] != nil { _ = try entry(name, for: session) }
      if former?.isDestroyed != false { try session.requireCatalog(of: name) }
      try definition.alignWindows(like: former?.isDestroyed == false ? former?.record.definition : nil, in: session)
      if let running = former?.record, former?.run != nil {
        // Each member of a group may submit its graph, and a client repeats its request after a fail-over.
        guard folder.group != nil, try definition.store(in: session) == nil, definition.isCopy(of: running.definition),
          running.settings.hasCheckpointKeys(of: settings)
        else { throw Self.existing(name) }
        return
      }
      let now: Int = Int(session.host.clock.localNanoseconds() / 1_000_000)
      var record: GraphRecord = GraphRecord(
        owner: try GraphOwner(of: session), definition: definition, settings: settings, created: now)
      record.obstacle = placement.obstacle
      if let earlier = former?.record, earlier.wish != .destroyed {
        record.created = earlier.created
        record.isSaved = earlier.isSaved
        record.subscriptions = earlier.subscriptions
        record.revision = earlier.revision
        record.formerEnds = earlier.formerEnds
        record.hadNoCheckpoints = earlier.hadNoCheckpoints
      }
      var entry: GraphEntry = GraphEntry(record: record)
      if folder.group == nil { entry.author = (Definitions(of: session), SessionFactory(inheriting: session)) }
      do { try launch(entry, replacing: former, by: .submission, for: session, origin) } catch {
        guard let former, ErrorCause.of(error) == GraphStart.unsavedRoundsCause else { throw error }
        do { try finishRounds(of: former, for: session, origin) } catch {
          try session.checkCancellation()
          let reason: String =
            "\(former.name) cannot finish its last rows with its former steps: \(ScriptError(error, at: .none).text)"
          guard settings.given[GraphSettings.lossKey.name] == 1 else {
            throw KernelError(
              .runtime, reason, hint: "with `\"\(GraphSettings.lossKey.name)\": true`, their results may come twice")
          }
          try origin.warn(.repeatedResults, reason, hint: "their results may come twice")
          entry.mayRepeatResults = true
        }
        try launch(entry, replacing: try self.entry(former.name, for: session), by: .submission, for: session, origin)
      }
    }
  }

  /// Runs a graph that a crash has ended until it has taken all rows, and ends it with a checkpoint.
  private func finishRounds(
    of known: GraphEntry, for session: SessionContext, _ origin: WarningOrigin
  ) throws {
    session.notify("weir: \(known.name) first finishes the rows of its last run, with its former steps")
    try start(known, for: session, origin)
    let running: GraphEntry = try entry(known.name, for: session)
    let outcome: Result<Void, any Error> = Result { try running.run?.flush(in: session) }
    try stop(running, as: known.record.wish, in: session)
    try outcome.get()
  }

  /// Starts a graph that is stopped, failed or destroyed. After an error, a graph that was not destroyed has failed.
  func start(
    _ known: GraphEntry, by occasion: GraphStart.Occasion = .request, for session: SessionContext,
    _ origin: WarningOrigin
  ) throws {
    do {
      try known.record.owner.requireActive(at: session.site)
      guard known.author != nil || known.record.definition.isStored else {
        throw KernelError.value("\(known.name) has a value that has ended with its process; submit the graph again")
      }
      try launch(known, replacing: known, by: occasion, for: session, origin)
    } catch {
      var failed: GraphEntry = known
      failed.failure = ScriptError(error, at: .none).text
      failed.awaitsRetry = isPassing(error) && (occasion == .serverStart || known.awaitsRetry)
      if !known.isDestroyed { put(failed) }
      throw error
    }
  }

  private func launch(
    _ given: GraphEntry, replacing former: GraphEntry?, by occasion: GraphStart.Occasion, for caller: SessionContext,
    _ origin: WarningOrigin
  ) throws {
    // This node may have to run the graphs of its groups.
    let following: [GraphEntry] = occasion == .submission ? try visible(at: caller.site) : []
    try lock.withLock {
      for other in present + following.filter({ $0.group != nil && !$0.isDestroyed }) where other.name != given.name {
        guard let name = other.record.definition.engineNames.first(where: given.record.definition.engineNames.contains)
        else { continue }
        throw KernelError(.name, "the engine \(name) already exists, in \(other.name)")
      }
      starting.withLock { $0[given.name] = given }
    }
    defer { _ = starting.withLock { $0.removeValue(forKey: given.name) } }
    try GraphCycle.warn(of: given, among: neighbours, origin)
    let attempts: [GraphStart.Attempt] = [.allColumns, .formerColumns, .allColumnsWithLoss]
    for attempt in attempts {
      let start: GraphStart = try GraphStart(given, replacing: former, on: self, by: occasion, for: caller)
      start.attempt = attempt
      func perform() throws -> GraphEntry { try start.perform(origin) }
      do { return put(try StoredWork.run(if: occasion != .submission, perform)) } catch {
        guard attempt != .allColumnsWithLoss, !isFenced, start.hasReadNewColumns() else { throw error }
      }
    }
  }

  /// Opens all tables, and starts the graphs of clients. A failure is reported, and the graph is kept.
  /// - Returns: as `GraphCatalog.resumeGraphs`.
  func resume(in session: SessionContext, _ awaitReplicas: () -> Set<String>?) throws -> Bool {
    let site: Site = session.site
    for (name, reason) in unreadable.sorted(by: { $0.key < $1.key }) {
      site.settings.notify("weir: the stream graph \(name) cannot be loaded, and is kept: \(reason)")
    }
    let tables: [String] = try folder.names(.table)
    let ready: Set<String>? = tables.isEmpty && all.isEmpty ? nil : awaitReplicas()
    // A table without a readable record may be one that another node has declared.
    func isPostponed(_ table: String) -> Bool {
      guard ready?.contains(table) == false else { return false }
      return (try? GraphTables.of(session).record(table, at: site))?.step.method.isReplicated != false
    }
    for name in tables where !isPostponed(name) {
      try report("the stream table \(name) cannot be opened", in: session) {
        _ = try GraphTables.of(session).find(name, in: session)
      }
    }
    try resumeGraphs(in: session, isPostponed)
    return ready == nil
  }

  /// Starts the graphs of clients, and all graphs of a group.
  /// - Parameter isPostponed: whether a table is not there yet.
  func resumeGraphs(in session: SessionContext, _ isPostponed: (String) -> Bool) throws {
    for known in all where !isFenced {
      try report("the stream graph \(known.name) cannot start, and is kept", in: session) {
        try controlling([known.name]) {
          // A client may have changed the graph meanwhile.
          guard var entry = self[known.name], entry.run == nil, entry.record.wish == .running,
            entry.record.owner.isRemote || folder.group != nil
          else { return }
          entry.awaitedTable = entry.record.definition.tables.first(where: isPostponed)
          guard entry.awaitedTable == nil else { return put(entry) }
          try startWithServer(entry, for: session)
        }
      }
    }
  }

  private func report(_ subject: String, in session: SessionContext, _ body: () throws -> Void) throws {
    try session.checkCancellation()
    do { try body() } catch {
      try session.checkCancellation()
      if !isFenced { notify("weir: \(subject): \(ScriptError(error, at: .none).text)") }
    }
  }

  /// Nobody waits for the start on a new leader, so that is tried again whatever has failed.
  private func isPassing(_ error: any Error) -> Bool {
    guard folder.group == nil else { return !isFenced }
    let cause: ErrorCause? = ErrorCause.of(error)
    return FailureClass(of: error) == .stop(.storage) || cause == GraphRounds.divergenceCause || cause == .noLeader
  }

  func retryPart(of name: String) -> RetryScheduler.Part { RetryScheduler.Part(.graph, name, of: self) }

  /// Starts a graph of an earlier process. After a passing failure, the scheduler of retries does that later.
  private func startWithServer(_ entry: GraphEntry, for session: SessionContext) throws {
    do { try start(entry, by: .serverStart, for: session, WarningOrigin(session, at: .none)) } catch
      where isPassing(error)
    {
      let (name, site, sessions) = (entry.name, session.site, SessionFactory(inheriting: session))
      let report: String = "the stream graph \(name) cannot start: \(ScriptError(error, at: .none).text)"
      RetryScheduler.of(site).noteFailure(of: retryPart(of: name), report) { [self] in
        retryStart(of: name, in: sessions.makeSession(at: site, cancellation: ending))
      }
    }
  }

  private func retryStart(of name: String, in session: SessionContext) {
    guard !ending.isRequested else { return }
    let retries: RetryScheduler = RetryScheduler.of(session.site)
    let part: RetryScheduler.Part = retryPart(of: name)
    do {
      try session.enterFromOutside {
        try controlling([name]) {
          // A client may have started, stopped or dropped the graph meanwhile.
          if let entry = self[name], entry.awaitsRetry { try startWithServer(entry, for: session) }
          let entry: GraphEntry? = self[name]
          if entry?.run != nil { retries.noteSuccess(of: part) }
          if entry?.awaitsRetry != true { retries.cancel(part) }
        }
      }
    } catch {
      retries.cancel(part)
      guard !ending.isRequested, !isFenced else { return }
      session.notify("weir: the stream graph \(name) cannot start, and is kept: \(ScriptError(error, at: .none).text)")
    }
  }

  // MARK: Stopping

  /// Stops a graph. The wish is stored first, so that a crash in between does not start it again.
  func stop(_ known: GraphEntry, as wish: GraphRecord.Wish, in session: SessionContext) throws {
    if wish == .stopped { try known.run?.saveBeforeStop(in: session) }
    var entry: GraphEntry = known
    entry.record.wish = wish
    entry.failure = nil
    entry.awaitsRetry = false
    try session.site.databases.home.reserve.freeingSpace { try save(entry) }
    try entry.run?.end(in: session)
    entry.run = nil
    put(entry)
  }

  func drop(_ name: String, withTables: Bool, in session: SessionContext) throws {
    // The owner of a damaged or lost file is unknown.
    if session.isAdministrator, self[name] == nil, try folder.knows(name, .graph) {
      return try purge(name, at: session.site)
    }
    let entry: GraphEntry = try entry(name, for: session)
    let declared: [GraphStep] = entry.record.definition.steps.filter { $0.method.role != .sourceByName }
    var tables: [String] = withTables ? Set(declared.compactMap(\.declaredTable)).sorted() : []
    if withTables, let own = try DeadLetterTable.ownTable(of: name, owner: entry.record.owner.name, folder, session) {
      tables.append(own)
    }
    for table in tables {
      let staying: [GraphEntry] = entry.group.map { Self.graphsOfMembers(of: $0, for: session) } ?? []
      try requireUnused(table, except: name, beside: try visible(at: session.site) + staying)
      _ = try GraphTables.of(session).checkDrop(of: table, in: session)
    }
    try stop(entry, as: .destroyed, in: session)
    try GraphStart.forgetProgress(of: name, entry.record.subscriptions, in: folder, session)
    try dropUnused(tables, of: name, in: session)
  }

  /// Drops tables of a graph, except those that another graph has begun to use meanwhile.
  func dropUnused(_ tables: [String], of graph: String, in session: SessionContext) throws {
    for table in tables {
      try drop(table: table, in: session) { board in board.users(of: table).allSatisfy { $0.name == graph } }
    }
  }

  /// Drops a table that no graph uses.
  func dropTable(_ name: String, in session: SessionContext) throws {
    try changing([], in: session) {
      try drop(table: name, in: session) { board in
        try board.requireUnused(name)
        return true
      }
    }
  }

  /// - Parameter isFree: is asked of this board, and for a replicated table also of that of its leader.
  private func drop(table: String, in session: SessionContext, if isFree: (GraphBoard) throws -> Bool) throws {
    guard let group = session.site.graphGroups.first(where: { $0.tableNumber(table) != nil }),
      folder.group?.group !== group
    else {
      return try lock.withLock {
        if try isFree(self) { try GraphTables.of(session).drop(table, from: folder, in: session) }
      }
    }
    guard try isFree(self) else { return }
    try Self.changing([], on: group, for: session) { try $0.drop(table: table, in: $1, if: isFree) }
    if group.tableNumber(table) == nil { try folder.remove(table, .table) }
  }

  /// Drops the graphs and tables of a catalog, or nothing if the user may not drop one of them.
  func dropAll(of catalog: String, in session: SessionContext) throws {
    let known: [GraphEntry] = try visible(at: session.site)
    let graphs: [String] = known.map(\.name).filter { $0.hasPrefix(GraphSchema.graph.name("", in: catalog)) }
    let tables: [String] = try GraphTables.names(at: session.site)
      .filter { $0.hasPrefix(GraphSchema.table.name("", in: catalog)) }
    guard !graphs.isEmpty || !tables.isEmpty else { return }
    try changing(graphs, in: session) {
      for name in graphs { _ = try visibleEntry(name, for: session) }
      for table in tables {
        _ = try GraphTables.of(session).checkDrop(of: table, in: session)
        if let user = users(of: table, beside: known).first(where: { !graphs.contains($0.name) }) {
          throw KernelError.value("the stream table \(table) cannot be dropped, because \(user.name) uses it")
        }
      }
      for name in graphs {
        try Self.changing(name, in: session) { board, session in
          try board.drop(name, withTables: false, in: session)
          try board.purge(name, at: session.site)
        }
      }
      for table in tables { try dropTable(table, in: session) }
    }
  }

  func purge(_ name: String, at site: Site) throws {
    try folder.removeProgress(of: name, at: site)
    try folder.remove(name, .graph)
    forget(name)
    damage.withLock { $0[name] = nil }
  }

  /// The graphs of the site that read or write a table.
  /// - Parameter others: graphs among which it also takes those of other nodes.
  func users(of table: String, beside others: [GraphEntry] = []) -> [GraphEntry] {
    (present + others.filter { $0.node != alias && !$0.isDestroyed }).filter {
      $0.record.definition.tables.contains(table) || $0.run?.deadLetters?.name == table
    }
  }

  func requireUnused(_ table: String, except graph: String = "", beside others: [GraphEntry] = []) throws {
    guard let user = users(of: table, beside: others).first(where: { $0.name != graph }) else { return }
    throw KernelError.value("the stream table \(table) cannot be dropped, because \(user.name) uses it")
  }

  // MARK: Service

  func checkRemoval(of name: String) throws {
    if users(of: name).contains(where: { $0.run != nil }) { try requireUnused(name) }
  }

  func settle() {}

  func stopSources(isWanted: Bool) {
    for board in groupBoards { board.stopSources(isWanted: isWanted) }
    if !isWanted { folder.group?.fence() }
    ending.request()
    for run in all.compactMap(\.run) {
      if !isWanted { run.cancellation.request() }
      // A node may crash within an event of its cluster, for which a timer that writes is waiting.
      run.endTimers(waits: isWanted || !isInCluster)
    }
  }

  func finish(isWanted: Bool) -> [ScriptError] { [] }

  /// The hub and the board of engines have ended the parts of the runs.
  func close() -> [ScriptError] {
    folder.group?.fence()
    for board in terms.withLock({ exchange(&$0, with: []) }) { _ = board.close() }
    for run in all.compactMap(\.run) where !run.cancellation.isRequested { run.saveLastLedger(notify) }
    for run in all.compactMap(\.run) { run.release(waits: !isInCluster) }
    _ = entries.withLock { exchange(&$0, with: [:]) }
    damage.withLock { $0 = [:] }
    isLoaded.store(false, ordering: .releasing)
    return []
  }
}

extension SessionContext {
  /// - Throws: `<NoPrivilege>` for the graph of another user.
  func controlled(_ entry: GraphEntry) throws -> GraphEntry {
    guard controls(entry) else {
      throw KernelError.noPrivilege("The stream graph \(entry.name) is that of another user")
    }
    return entry
  }

  func controls(_ entry: GraphEntry) -> Bool {
    let owner: GraphOwner = entry.record.owner
    return isAdministrator || controlsClients(of: owner.name) && !owner.isDeleted(at: site)
  }
}
