import Synchronization
import WeirStorage

/// The sites of this process that write a journal. The lock of a home excludes only other processes.
enum JournalOwners {
  private struct Owner {
    weak var site: SeriesSite?
    weak var home: DatabaseHome?
  }

  private static let owners = Mutex<[Owner]>([])

  /// - Returns: false when another site writes the journal of the home.
  static func take(_ home: DatabaseHome, for site: SeriesSite) -> Bool {
    owners.withLock { owners in
      owners.removeAll { $0.site == nil || $0.home == nil }
      if let owner = owners.first(where: { $0.home === home }) { return owner.site === site }
      owners.append(Owner(site: site, home: home))
      return true
    }
  }

  static func release(_ site: SeriesSite) { owners.withLock { $0.removeAll { $0.site === site } } }
}
