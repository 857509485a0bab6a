import WeirRuntime
import WeirTables

/// An engine on an `EngineBoard`: a `StreamEngine`, or an engine of a module above this one.
package protocol NamedEngine: HeapObject, Sendable {
  var name: String { get }
  var user: String { get }
  /// The key of its table in `getStreamEngineStat`.
  var kindName: String { get }
  /// The name that drops all engines of its pipeline.
  var pipeline: String? { get }
  /// Whether `wakeTime` may ever be set.
  var usesClock: Bool { get }
  /// The time of the next `wake`, in nanoseconds of the monotonic clock; nil for never. Read without a lock.
  var wakeTime: Int64? { get }
  func wake() throws
  /// Called when a script has dropped the engine.
  func didDrop() throws
  /// Called at the end of the site, when no task uses the engine. It runs no script.
  func didClose()
}

extension NamedEngine {
  package var pipeline: String? { nil }
  package func didDrop() throws {}
  package func didClose() {}

  /// Passes the gate for an engine that is no `StreamEngine`. Only `--require-grants` protects it.
  func requireGrant(_ access: TableAccess) throws {
    guard !(self is StreamEngine), (Principal.current?.policy as? UserDirectory)?.requiresGrants == true else { return }
    var object = SecuredObject(.shared, table: name)
    object.sharer = user
    try AccessGate.require(access, to: object)
  }
}

/// An engine that is no `StreamEngine`, and makes its own row of `getStreamEngineStat`.
package protocol ReportingEngine: NamedEngine {
  /// Scalars by the names of their columns.
  func status() throws -> DictionaryObject
}

/// An engine that is no `StreamEngine`, and for which the last argument of `appendMsg` is the kind of the message.
package protocol MessageTarget: RowTarget {
  /// - Parameter call: has the engine, the message and its kind.
  func takeMessage(_ call: borrowing Call) throws -> Cell
}

/// The owner of the engines that a monitor of event processing makes.
package protocol EngineNamespace: AnyObject {
  var board: EngineBoard { get }
  /// A function that any session may call. It runs `handler` in the monitor's session, under its engine's lock.
  func confined(_ handler: Function) -> Function
}

extension SessionContext {
  var scope: (any EngineNamespace)? { engineScope.flatMap { $0 as? any EngineNamespace } }
}
