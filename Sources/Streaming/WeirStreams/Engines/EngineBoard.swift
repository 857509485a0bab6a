import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The engines of a site by name. A sub-engine of event processing has an inner board, whose names hide the site's.
package final class EngineBoard: SiteService, Sendable {
  private let engines = Mutex<[String: any NamedEngine]>([:])
  /// The runs of script files that have created engines, by the names of the engines.
  private let creators = Mutex<[String: ScriptReading]>([:])
  private let clock: EngineClock
  /// The site's board; nil when this is that board.
  private let outer: EngineBoard?
  /// Runs the wake of an engine of this board.
  private let waking: EngineClock.Waking
  /// Throws if a name is kept for another user.
  private let requireName: @Sendable (String) throws -> Void
  /// The stale copies of engines of Raft groups that `retire` has removed, until their successors are created.
  let retired = Mutex<[String: RetiredCopy]>([:])

  /// The engines that `close` checks, with their `idleWarnings`.
  private let reviewed = Mutex<[(engine: StreamEngine, idle: [EngineWarning?], hasSource: Bool)]>([])

  private init(_ session: SessionContext, _ retries: RetryScheduler) {
    clock = EngineClock(session.host, retries, notify: session.site.settings.notify)
    outer = nil
    waking = { try $0.wake() }
    requireName = { [weak site = session.site] in try PartNames.require(.engine($0), at: site) }
  }

  /// An inner board.
  /// - Parameter waking: calls `wake` of an engine, under the lock of the board's owner.
  package init(inside outer: EngineBoard, waking: @escaping @Sendable (any NamedEngine) throws -> Void) {
    clock = outer.clock
    self.outer = outer
    self.waking = waking
    requireName = { _ in }
  }

  package static func of(_ session: SessionContext) -> EngineBoard {
    if let board: EngineBoard = session.scope?.board ?? session.site.services.existing() { return board }
    let retries: RetryScheduler = RetryScheduler.of(session.site)
    return session.site.services.service { EngineBoard(session, retries) }
  }

  /// - Throws: `.name` when another engine has the name, `.io` when the engine needs a thread and there is none.
  package func add(_ engine: any NamedEngine) throws {
    try requireFree(engine.name)
    if engine.usesClock { try clock.watch(engine, waking: waking) }
    let isAdded = engines.withLock { engines in
      guard engines[engine.name] == nil else { return false }
      engines[engine.name] = engine
      return true
    }
    guard !isAdded else {
      if let engine = engine as? StreamEngine {
        engine.pipelineNode.hub.add(engine)
        connectSuccessor(engine)
      }
      return creators.withLock { $0[engine.name] = ScriptReading.current.value }
    }
    clock.forget(engine)
    throw EngineBoard.taken(engine.name)
  }

  /// Drops the engine with this name if an earlier run of the running script file has created it.
  /// It also removes the copy of an engine that its Raft group has dropped.
  /// - Returns: whether it has dropped one of the script.
  /// - Throws: `.name` when any other engine has the name, `<NoPrivilege>` when it is kept for another user, and the
  ///   errors of `didDrop`.
  @discardableResult
  func requireFree(_ name: String) throws -> Bool {
    if let copy = own(name) as? StreamEngine, copy.recipe?.creation.isOver == true { retire(copy) }
    guard let existing = own(name) else {
      try requireName(name)
      return false
    }
    guard creators.withLock({ $0[name]?.isSuperseded == true }) else { throw EngineBoard.taken(name) }
    // Another engine may have the name of the pipeline.
    let dropped = existing.pipeline.map { pipeline in allNamed.filter { $0.pipeline == pipeline } } ?? [existing]
    for engine in dropped { try remove(engine.name) }
    return true
  }

  package static func taken(_ name: String) -> KernelError {
    KernelError(
      .name,
      "The engine '\(name)' already exists. Choose another name or release the existing engine using 'dropStreamEngine()'. RefId: S03001"
    )
  }

  /// The engine of this board alone.
  package func own(_ name: String) -> (any NamedEngine)? { engines.withLock { $0[name] } }

  /// Returns a stream engine of this board alone, as a value for scripts.
  package func ownValue(_ name: String) -> EmbeddedValue? {
    guard let engine = own(name) as? StreamEngine else { return nil }
    return EmbeddedValue(.engine(engine))
  }

  /// - Throws: `.name` when there is none of that name.
  package func named(_ name: String) throws -> any NamedEngine {
    guard let engine = own(name) ?? outer?.own(name) else { throw EngineBoard.unknown(name) }
    try (engine as? StreamEngine)?.pipelineNode.owner?.requireControl(of: name)
    try engine.requireGrant(.insert)
    return engine
  }

  /// - Throws: `.name` when there is none of that name, `.type` for an engine of event processing.
  func engine(_ name: String) throws -> StreamEngine {
    let engine = try named(name)
    guard let engine = engine as? StreamEngine else {
      throw KernelError.type("the engine '\(name)' is a \(engine.kindName)")
    }
    return engine
  }

  package func contains(_ name: String) -> Bool { own(name) != nil }

  /// Removes an engine, or all engines of a pipeline.
  /// - Throws: `.name` when there is none of that name, and the errors of `didDrop`.
  package func remove(_ name: String) throws {
    for engine in own(name).map({ [$0] }) ?? allNamed.filter({ $0.pipeline == name }) {
      try (engine as? StreamEngine)?.require(.drop)
      try engine.requireGrant(.drop)
    }
    if let node = ((own(name) ?? own(name + "0")) as? StreamEngine)?.pipelineNode {
      try node.owner?.requireControl(of: name)
      try node.hub.awaitCheckpoints(of: node, storesOffsets: true)
    }
    let removed: [any NamedEngine] = takeOut(name)
    guard !removed.isEmpty else { throw EngineBoard.unknown(name) }
    for engine in removed { try engine.didDrop() }
  }

  /// Takes an engine, or all engines of a pipeline, off the board. The caller calls their `didDrop`.
  func takeOut(_ name: String) -> [any NamedEngine] {
    let removed = engines.withLock { engines in
      let removed = engines[name].map { [$0] } ?? engines.values.filter { $0.pipeline == name }
      for engine in removed { engines[engine.name] = nil }
      return removed
    }
    creators.withLock { for engine in removed { $0[engine.name] = nil } }
    for engine in removed { clock.forget(engine) }
    return removed
  }

  /// In alphabetical order.
  package var allNamed: [any NamedEngine] { engines.withLock { Array($0.values) }.sorted { $0.name < $1.name } }
  var all: [StreamEngine] { allNamed.compactMap { $0 as? StreamEngine } }

  private static func unknown(_ name: String) -> KernelError {
    KernelError(.name, "Invalid engine: there is none called '\(name)'. RefId: S03038")
  }

  /// An engine is to be woken earlier than before.
  package func wakeTimeChanged(of engine: any NamedEngine) { clock.wakeTimeChanged(of: engine) }

  /// Makes the end of the site check the engines, after their last rows. Called when a script has run to its end; the
  /// engines of a server or a prompt may just not have been used.
  package static func willEndScript(in session: SessionContext) {
    guard let board: EngineBoard = session.site.services.existing() else { return }
    let hasStreams: Bool = session.shared.names.contains { session.shared.value($0)?.table?.kind.isStream == true }
    let tables: [Table] = session.globals.names.compactMap { session.globals.value($0)?.table }
    let hasFilledStreams: Bool = tables.contains { $0.kind.isStream && $0.unnotedSnapshot.rowCount > 0 }
    let engines = board.all.map { engine in
      let hasGrown: Bool = tables.contains { engine.dummyTable?.hasGrown(as: $0) == true }
      return (engine: engine, idle: engine.idleWarnings(), hasSource: hasStreams || hasFilledStreams || hasGrown)
    }
    board.reviewed.withLock { $0 = engines }
  }

  // MARK: Service

  package func checkRemoval(of name: String) {}
  /// Rows go through an engine on the thread that appends them.
  package func settle() {}

  package func finish(isWanted: Bool) -> [ScriptError] {
    clock.finish()
    if !isWanted { reviewed.withLock { $0 = [] } }
    return []
  }

  package func close() -> [ScriptError] {
    var failures: [ScriptError] = []
    for (engine, idle, hasSource) in reviewed.withLock({ exchange(&$0, with: []) }) where own(engine.name) === engine {
      do { try engine.checkAtEnd(idle: idle, hasSource: hasSource) } catch {
        failures.append(ScriptError(error, at: .none))
      }
    }
    _ = retired.withLock { exchange(&$0, with: [:]) }
    // Released after the lock, because engines may free much memory.
    let last = engines.withLock { engines in
      defer { engines = [:] }
      return engines
    }
    for engine in last.values {
      clock.forget(engine)
      engine.didClose()
    }
    return failures
  }
}
