import WeirHost
import WeirRuntime
import WeirTables

/// The settings that a builder of pipelines gives to the call that creates one engine.
///
///     let request = EngineRequest(for: "bars", isTrial: true)
///     _ = try request.during { try createTheEngine() }
///     let columns = request.resultColumns
package final class EngineRequest: @unchecked Sendable {
  // Unchecked: one task uses it.

  private static let current: TaskLocal<EngineRequest> = TaskLocal<EngineRequest>()

  private let name: String
  /// Whether the call only sets the variables below, and creates no engine.
  let isTrial: Bool
  /// The place of the snapshots in the data directory, which the file rules of clients do not restrict.
  private let directory: String?
  /// The columns of the results, without rows; VOID where only real rows can tell the type.
  package private(set) var resultColumns: [Vector] = []
  package private(set) var fingerprint: StateFingerprint = StateFingerprint()
  /// A state that the trial reads.
  package var state: StoredState?
  /// Whether that state has the layout of the engine. An edited function may have changed it.
  package private(set) var isStateReadable: Bool = true

  package init(for name: String, isTrial: Bool = false, savingIn directory: String? = nil) {
    self.name = name
    self.isTrial = isTrial
    self.directory = directory
  }

  package func during(_ body: () throws -> Cell) throws -> Cell { try Self.current.withValue(self, body) }

  static func of(_ name: String) -> EngineRequest? { current.value.flatMap { $0.name == name ? $0 : nil } }

  /// Takes the results of a trial.
  func examine(_ core: any EngineCore, _ fingerprint: StateFingerprint) throws {
    resultColumns = core.resultColumns
    self.fingerprint = fingerprint
    guard let state else { return }
    do { try (core as? any SavedStates)?.decode(state.columns.map { $0.sharingHeader() }) } catch let error
      as KernelError
      where ![.memory, .interrupted].contains(error.kind)
    { isStateReadable = false }
  }

  /// No number of rows triggers a checkpoint. The builder calls `StreamHub.takeCheckpoint`.
  func snapshots(in session: SessionContext) throws -> EngineSnapshots? {
    guard let directory else { return nil }
    let host: Host = session.site.host.using(PipelineOwner.builder?.disk)
    return try EngineSnapshots(of: name, in: directory, every: .max, rules: session.legacy, on: host)
  }
}
