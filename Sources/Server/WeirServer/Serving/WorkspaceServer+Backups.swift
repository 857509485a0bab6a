import Weir
import WeirHost
import WeirRuntime
import WeirStorage

extension WorkspaceServer {
  /// Starts the backup that `weir backup` has asked for, if there is one. The owner calls it at short intervals.
  package func takeBackupRequest() throws {
    guard let request = try BackupRequest.take(in: site.databases.home) else { return }
    try resources.run { [self] in
      do {
        try request.answer { notify in
          try site.backUpHome(to: request.target, rereads: request.rereads, LanguageCatalog.functions, notify: notify) {
            [resources] in
            guard !resources.isStopping else { throw ServerRefusal.stopping }
            try request.requireCommand()
          }
        }
      } catch { site.settings.notify("weir: `weir backup` gets no answer: \(error)") }
    }
  }
}
