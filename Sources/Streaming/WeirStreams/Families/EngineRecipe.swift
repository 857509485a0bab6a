import Synchronization
import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// One creation of an engine in a Raft group. The nodes that have created the same engine share it.
package final class EngineCreation: Sendable {
  private let state: Mutex<(number: Int?, isOver: Bool)> = Mutex((nil, false))
  /// Whether `addAccessControl` has closed a copy, and so closes those of later leaders.
  let isProtected: Atomic<Bool> = Atomic(false)

  /// Its index in the log of the group; nil until a leader has run the engine.
  package var number: Int? {
    get { state.withLock { $0.number } }
    set { state.withLock { $0.number = newValue } }
  }

  /// Whether the group has dropped or replaced the engine.
  package var isOver: Bool { state.withLock { $0.isOver } }

  package func end() { state.withLock { $0.isOver = true } }
}

/// The call that has created an engine with `raftGroup`. The next leader of the group repeats it.
package final class EngineRecipe: Sendable {
  /// Set while a leader repeats a call.
  static let running = TaskLocal<EngineRecipe>()

  package let name: String
  package let groupID: Int
  package let owner: StreamOwner
  /// The texts of the arguments and of the functions that they name, which are equal in all copies of an engine.
  private let definition: [String]
  private let state: Mutex<EngineCreation> = Mutex(EngineCreation())
  private let call: PortableCall
  private let directory: String
  /// The objects that its `outputHandler` names; nil without one.
  private let targets: NamedTargets?
  /// The variables of the author's session that the metrics name.
  private let variables: [(name: String, value: Parcel)]

  /// Makes sessions with the privileges and the file rules of the engine's author.
  package var author: SessionFactory { call.factory }

  package var creation: EngineCreation {
    get { state.withLock { $0 } }
    set { state.withLock { $0 = newValue } }
  }

  /// Whether the engine of another recipe is a copy of this one's.
  package func accepts(_ other: EngineRecipe) -> Bool { owner.admits(other.owner) && definition == other.definition }

  /// - Returns: nil without `raftGroup`, and with a warning outside a cluster.
  /// - Throws: in a cluster, for an engine that cannot follow its group.
  static func of(_ call: borrowing Call, name: String, inputs: [TableSnapshot]) throws -> EngineRecipe? {
    guard call.isGiven("raftGroup"), !call[call.index(of: "raftGroup")].isNull else { return nil }
    do { return try running.value ?? EngineRecipe(call, name, inputs) } catch let error as KernelError {
      guard !(call.session.site.network is any PublishingNetwork) else {
        throw KernelError(
          refusing: .localEngine, "the engine `\(name)` cannot follow its `raftGroup`",
          spelling: "\(error.text), or leave `raftGroup` out for an engine of this node")
      }
      try WarningOrigin(call).warn(
        .localEngine, "the engine `\(name)` runs only on this node, in spite of `raftGroup`", hint: error.text)
      return nil
    }
  }

  private init(_ call: borrowing Call, _ name: String, _ inputs: [TableSnapshot]) throws {
    let session: SessionContext = call.session
    guard let network = session.site.network as? any PublishingNetwork, session.scope == nil,
      let function = session.function(named: call.name)
    else { throw KernelError.value("create it on a node of a cluster; see `createSimCluster`") }
    groupID = try network.groupID(call, at: call.index(of: "raftGroup"))
    guard call.isGiven("snapshotDir") else { throw KernelError.value("give it `snapshotDir` and an interval") }
    let output: Int = call.index(of: "outputTable")
    if call.has(output), call[output].table != nil, !call.isGiven("outputHandler") {
      guard session.shared.name(of: call[output]) != nil else { throw KernelError.value("share its `outputTable`") }
    }
    var arguments: [EmbeddedValue] = []
    for index in 0..<call.count { arguments.append(EmbeddedValue(call[index].copy())) }
    // Other nodes need not have the table that gave the columns.
    arguments[call.index(of: "dummyTable")] = EmbeddedValue(.table(Table(try call.shape("dummyTable"))))
    self.name = name
    self.call = try PortableCall(function, arguments, from: session).relocated(from: session.site)
    directory = try call.string(call.index(of: "snapshotDir"))
    let values: MetricValues = try MetricValues(of: call, over: inputs)
    variables = try values.globalNames.map { ($0, try Parcel(session.globals.value($0) ?? .missing)) }
    if call.isGiven("outputHandler") {
      targets = NamedTargets(of: call[call.index(of: "outputHandler")], in: session)
    } else {
      targets = nil
    }
    owner = StreamOwner(of: session)
    definition = Self.definition(of: call, checksum: values.checksum)
  }

  /// The definition of an engine that a group may adopt although it has no recipe; empty outside of clusters.
  static func definition(of call: borrowing Call, with snapshots: EngineSnapshots?) -> [String] {
    guard let snapshots, call.session.site.network != nil, call.isGiven("snapshotDir") else { return [] }
    return definition(of: call, checksum: snapshots.givenChecksum)
  }

  /// The arguments that may differ between the nodes, as may the fixed arguments of a handler.
  private static let localParameters: Set<String> = [
    "dummyTable", "snapshotDir", "snapshotIntervalInMsgCount", "raftGroup",
  ]

  private static func definition(of call: borrowing Call, checksum: UInt64) -> [String] {
    let session: SessionContext = call.session
    var texts: [String] = [call.name, String(checksum)]
    let survey: CodeSurvey = CodeSurvey(in: session)
    for index in 0..<call.count where call.has(index) && !call[index].isVoid {
      if localParameters.contains(call.parameterName(index)) { continue }
      if var function = call[index].function {
        while let partial = function as? PartialFunction { function = partial.target }
        survey.call(function, with: [])
      } else if call[index].rowTarget != nil {
        texts.append("\(index): \(DataflowTargets(of: call[index], in: session).ids(in: session))")
      } else if call[index].code != nil || call[index].tuple != nil {
        texts.append(call.codeText(call[index]))
        survey.add(call[index])
      } else {
        texts.append("\(index): \(call[index].text)")
      }
    }
    return texts + survey.definitions.map(\.text)
  }

  /// Tells the group of the engine that a script has just created. After an error, the engine is gone.
  /// - Parameter name: the name that drops it.
  func register(as name: String, in session: SessionContext) throws {
    guard Self.running.value == nil else { return }
    do { try (session.site.network as? any PublishingNetwork)?.add(self, in: session) } catch {
      try EngineBoard.of(session).remove(name)
      throw error
    }
  }

  /// Gives a new leader the engine. It keeps a copy with the number of this creation, and replaces any other copy.
  /// - Precondition: the creation has its number.
  /// - Throws: `.name` if an unrelated engine has the name, and the errors of the call.
  package func provide(in session: SessionContext) throws {
    precondition(creation.number != nil, "the engine \(name) is not in the log of its group")
    try targets?.requireSameOwners(in: session)
    let board: EngineBoard = EngineBoard.of(session)
    try provideCopy(on: board, in: session)
    if creation.isProtected.load(ordering: .relaxed) { (board.own(name) as? StreamEngine)?.protect() }
  }

  private func provideCopy(on board: EngineBoard, in session: SessionContext) throws {
    if let copy = board.own(name) as? StreamEngine, let own = copy.recipe, own.groupID == groupID {
      if own.creation.number == creation.number { return }
      board.retire(copy)
    } else if let other = board.own(name) {
      guard let engine = other as? StreamEngine, engine.recipe == nil, owner.admits(engine.creator),
        engine.callTexts == definition
      else {
        throw KernelError(.name, "an unrelated engine has its name", hint: "drop that engine, and transfer the lead")
      }
      // The owner or an administrator has created the same engine here without `raftGroup`.
      engine.recipe = self
      return
    }
    try onDisk { try session.host.disk.makeDirectories(directory) }
    for (name, value) in variables { session.globals.set(name, try value.copy().unpack(in: session)) }
    try Self.running.withValue(self) { _ = try call.run(in: session) }
  }
}
