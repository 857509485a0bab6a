import WeirHost
import WeirRuntime
import WeirTables

/// The call that has created an engine with `raftGroup`. The next leader of the group repeats it.
package final class EngineRecipe: Sendable {
  /// Set while a leader repeats a call.
  static let running = TaskLocal<EngineRecipe>()

  package let name: String
  package let groupID: Int
  private let call: PortableCall
  private let directory: String
  /// The variables of the author's session that the metrics name.
  private let variables: [(name: String, value: Parcel)]

  /// Makes sessions with the privileges and the file rules of the engine's author.
  package var author: SessionFactory { call.factory }

  /// - Returns: nil without `raftGroup`, and with a warning for an engine that cannot follow its group.
  static func of(_ call: borrowing Call, name: String, inputs: [TableSnapshot]) throws -> EngineRecipe? {
    guard call.isGiven("raftGroup"), !call[call.index(of: "raftGroup")].isNull else { return nil }
    do { return try running.value ?? EngineRecipe(call, name, inputs) } catch let error as KernelError {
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
    variables = try MetricValues(of: call, over: inputs).globalNames.map {
      ($0, try Parcel(session.globals.value($0) ?? .missing))
    }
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

  /// Creates the engine, unless the site has one of its name.
  package func create(in session: SessionContext) throws {
    guard !EngineBoard.of(session).contains(name) else { return }
    try onDisk { try session.host.disk.makeDirectories(directory) }
    for (name, value) in variables { session.globals.set(name, try value.copy().unpack(in: session)) }
    try Self.running.withValue(self) { _ = try call.run(in: session) }
  }
}
