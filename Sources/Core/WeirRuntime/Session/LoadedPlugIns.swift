import Synchronization
import WeirHost

/// The built-in plug-ins that scripts have passed to `loadPlugin`, in the order of their first loading.
package final class LoadedPlugIns: SiteService {
  package struct Entry: Sendable {
    package let name: String
    package let user: String
    package let localNanoseconds: Int64
  }

  private let list = Mutex<[Entry]>([])

  package static func of(_ site: Site) -> LoadedPlugIns { site.services.service { LoadedPlugIns() } }

  package var entries: [Entry] { list.withLock { $0 } }

  package func add(_ plugIn: PlugIn, by session: SessionContext) {
    let entry = Entry(name: plugIn.name, user: session.user, localNanoseconds: session.host.clock.localNanoseconds())
    list.withLock { list in if !list.contains(where: { $0.name == entry.name }) { list.append(entry) } }
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }
}
