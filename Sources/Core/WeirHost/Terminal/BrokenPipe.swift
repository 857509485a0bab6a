import CLibrary
import Synchronization

/// Keeps `weir script.dos | head` ending with its reader in a process that must ignore `SIGPIPE`, because it has
/// sockets or a temporary directory to remove.
package enum BrokenPipe {
  private static let endsProcess = Atomic(false)

  /// Ignores `SIGPIPE`. If the signal ended the process so far, a closed standard output or error still does.
  package static func ignoreForSockets() {
    if signal(SIGPIPE, SIG_IGN) == nil { endsProcess.store(true, ordering: .relaxed) }
  }

  /// Called after a write to `descriptor` has failed with `EPIPE`.
  static func handle(at descriptor: Int32) {
    guard descriptor <= STDERR_FILENO, endsProcess.load(ordering: .relaxed) else { return }
    ScratchDirectory.removeAll()
    signal(SIGPIPE, SIG_DFL)
    kill(getpid(), SIGPIPE)
  }
}
