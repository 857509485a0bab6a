import WeirRuntime
import WeirStreams
import WeirTables

/// The shared tables and the engines that get the rows of messages. When one is dropped, nobody would see those rows.
struct WatchedTargets {
  private var targets: [(name: String, exists: () -> Bool)] = []

  /// - Parameter values: the handler, or the arguments that are fixed in it.
  init(among values: [EmbeddedValue], in session: SessionContext) {
    let (shared, engines) = (session.shared, EngineBoard.of(session))
    for value in values where value.cell.rowTarget != nil {
      if let engine = value.cell.object as? any NamedEngine {
        targets.append(("the engine '\(engine.name)'", { engines.own(engine.name) === engine }))
      } else if let name = shared.name(of: value.cell) {
        targets.append(("the shared table '\(name)'", { shared.name(of: value.cell) != nil }))
      }
    }
  }

  /// The description of one that was dropped; nil while all are there.
  var lost: String? { targets.first { !$0.exists() }?.name }
}
