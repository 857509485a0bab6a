import CWeir
import Synchronization
import Weir
import WeirHost
import WeirRuntime
import WeirServer

/// The wait of a workspace for its jobs and queued rows. The last session watches it without holding the workspace.
final class WorkspaceDrain: Sendable {
  let cancellation = Cancellation()
  let isOver = Atomic(false)
}

/// The workspace of some `weir_session`s. It ends with the thread of the last one.
final class ForeignWorkspace: @unchecked Sendable {
  // Unchecked: only `deinit` changes a variable, and the host program makes its callbacks thread-safe.
  private(set) var workspace: Workspace?
  let gate: CallbackGate
  let drain = WorkspaceDrain()
  let print: @Sendable (String) -> Void
  private let home: String
  let isHomeTemporary: Bool
  private let isWriter: Bool
  private let notify: @Sendable (String) -> Void

  private struct ProcessState {
    var id = SystemProcess.id
    var host = Host.system
    /// The homes that workspaces may write to.
    var openHomes: [String] = []
    /// The homes that were open when this process was forked.
    var inheritedHomes: [String] = []
  }

  private static let process = Mutex(ProcessState())

  private static func withProcess<Value>(_ body: (inout ProcessState) -> Value) -> Value {
    process.withLock { state in
      if state.id != SystemProcess.id {
        // The workers of the parent's pool do not exist in the child.
        (state.id, state.host.threads) = (SystemProcess.id, SystemThreads())
        (state.inheritedHomes, state.openHomes) = (state.inheritedHomes + state.openHomes, [])
      }
      return body(&state)
    }
  }

  static var host: Host { withProcess { $0.host } }

  init(_ options: weir_options) throws {
    let gate = CallbackGate()
    self.gate = gate
    print = ForeignWorkspace.output(options.print, options.context, gate)
    notify = HeldNotices.holding(ForeignWorkspace.output(options.notify, options.context, gate))
    let named: String? = options.home.map(SystemProcess.text).flatMap { $0 == HomeDirectory.memory ? nil : $0 }
    (isHomeTemporary, isWriter) = (named == nil, !options.read_only)
    let disk = Host.system.disk
    let path = try named ?? SystemProcess.makeTemporaryDirectory(prefix: "weir-")
    // A program may change its directory while the workspace is open.
    home = FilePath.normalized(path.hasPrefix("/") ? path : FilePath.join(try disk.canonical("."), path))
    if isWriter { try ForeignWorkspace.claim(home) }
    var directories: [String] = []
    while let directory = options.module_dirs?[directories.count] { directories.append(SystemProcess.text(directory)) }
    workspace = try Workspace(
      on: ForeignWorkspace.host, home: home, isReadOnly: options.read_only,
      moduleDirectories: directories.isEmpty ? ["modules"] : directories,
      configuration: options.config.map(SystemProcess.text) ?? "", connector: ClientSocket.connector, messages: notify)
  }

  deinit {
    // An interruption of a session that ended earlier was not meant for this wait.
    drain.cancellation.reset()
    workspace?.drain(waitsForJobs: true, until: drain.cancellation)
    drain.isOver.store(true, ordering: .relaxed)
    workspace = nil
    do { if isHomeTemporary { try Host.system.disk.removeTree(home) } } catch { notify("weir: \(error)") }
    gate.close()
    ForeignWorkspace.withProcess { state in
      if isWriter, let index = state.openHomes.firstIndex(of: home) { state.openHomes.remove(at: index) }
    }
  }

  /// The lock of a home holds for the whole process and its forks, so it does not stop a second writer among them.
  /// `deinit` takes the claim back, also after a failure.
  private static func claim(_ home: String) throws {
    let (isOpen, isInherited) = withProcess { state in
      defer { state.openHomes.append(home) }
      return (state.openHomes.contains(home), state.inheritedHomes.contains(home))
    }
    if isOpen { throw KernelError(.io, "this process writes to the home '\(home)' already; open a session beside it") }
    if isInherited {
      throw KernelError(.runtime, "the home '\(home)' was open at the fork; start this process by spawn instead")
    }
  }

  private static func output(
    _ callback: weir_output?, _ context: UnsafeMutableRawPointer?, _ gate: CallbackGate
  ) -> @Sendable (String) -> Void {
    guard let callback else { return { Swift.print($0) } }
    let address = UInt(bitPattern: context)
    return { line in
      let text = ForeignText(line)
      gate.pass { callback(UnsafeMutableRawPointer(bitPattern: address), text.start, text.count) }
      withExtendedLifetime(text) {}
    }
  }
}
