import Weir
import WeirHost
import WeirRuntime
import WeirServer
import WeirWide

/// Runs the jobs that `weir datax` sends to a server. The server calls `poll` at short intervals.
final class JobService {
  private let site: Site
  private let resources: ServerResources
  /// Held from the moment that the server has its home.
  private var announcement: (any FileLock)?

  init(at site: Site, _ resources: ServerResources) { (self.site, self.resources) = (site, resources) }

  func poll() throws {
    let home = site.databases.home
    guard home.isLocked, !home.isReadOnly else { return }
    announcement = try announcement ?? ServedJob.announceServer(of: home)
    try ServedJob.take(in: home) { request in
      try resources.run { [site, resources] in
        let session = SessionFactory(catalog: LanguageCatalog.functions).makeSession(at: site)
        do {
          try session.asTask { try request.run(in: session) { if resources.isStopping { throw Interruption.error } } }
        } catch { site.settings.notify("weir: `weir datax` gets no answer: \(error)") }
      }
    }
  }
}
