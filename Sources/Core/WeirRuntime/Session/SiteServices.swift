import Synchronization
import WeirStorage
import WeirTables

/// State that a module above the runtime keeps for a site, such as its subscriptions.
package protocol SiteService: AnyObject, Sendable {
  /// Called before a shared object loses its name.
  /// - Throws: when it is in use.
  func checkRemoval(of name: String) throws

  /// Called before another object takes the name of a shared one.
  /// - Throws: `.interrupted`
  func willReplace(_ name: String) throws

  /// Called before a statement removes stored tables. The caller holds no lock.
  /// - Throws: `.interrupted`
  func willRemove(_ target: StoredTarget) throws

  /// Called after a statement that has erased values from stored tables.
  /// - Parameter target: nil for any tables.
  /// - Throws: `.interrupted`
  func didErase(_ target: StoredTarget?) throws

  /// Called when a shared object has lost its name.
  func didRemove(_ name: String)

  /// Called when a stream table that follows another table has got its last rows. The caller holds no table's lock.
  /// - Parameter reason: a clause, such as "the table `d.t` was dropped".
  func didEndFeed(_ feed: Table, because reason: String)

  /// Called before each statement at the top level of a script: waits until the rows of `RowOrigin.current` have had
  /// their effects.
  /// - Throws: `.interrupted`
  func settle() throws

  /// Called before a backup: waits until the rows that were acknowledged so far are in their files.
  /// - Throws: `.io`, `.interrupted`
  func writeQueuedRows() throws

  /// Called before `drain` and `finish` of any service: ends what brings rows from outside, so that the other services
  /// still get its last rows.
  /// - Parameter isWanted: the rows that were received are delivered first, however many there are.
  func stopSources(isWanted: Bool)

  /// Called when a signal ends the process, perhaps by another thread during `finish`.
  func willStop()

  /// Called again and again during such an end, by another thread. From the first call on, rows that the next process
  /// will replay stay in their sources.
  /// - Returns: for each queue whose rows would be lost now, a number that falls while it makes progress.
  func limitToOwedRows() -> [ObjectIdentifier: Int]

  /// Called at the end of a workspace, before `finish`: delivers queued rows for as long as that makes progress.
  /// - Parameter patienceMilliseconds: the longest time without progress.
  /// - Returns: a notice for each queue whose rows are lost.
  func drain(patienceMilliseconds: Int) -> [String]

  /// Called at the end of a script: ends what runs beside it.
  /// - Parameter isWanted: what is under way is finished first.
  /// - Returns: errors that no script has asked for.
  func finish(isWanted: Bool) -> [ScriptError]

  /// Called when all services have finished: ends what they may have used until then.
  /// - Returns: errors that no script has asked for.
  func close() -> [ScriptError]

  /// Called when a closed site has removed the service: ends the reference cycles among its objects.
  /// - Parameter check: gets the objects that have to be freed with the site.
  func release(_ check: LeakCheck)
}

extension SiteService {
  package func willReplace(_ name: String) throws {}
  package func willRemove(_ target: StoredTarget) throws {}
  package func didErase(_ target: StoredTarget?) throws {}
  package func didRemove(_ name: String) {}
  package func didEndFeed(_ feed: Table, because reason: String) {}
  package func writeQueuedRows() throws {}
  package func stopSources(isWanted: Bool) {}
  package func willStop() {}
  package func limitToOwedRows() -> [ObjectIdentifier: Int] { [:] }
  package func drain(patienceMilliseconds: Int) -> [String] { [] }
  package func close() -> [ScriptError] { [] }
  package func release(_ check: LeakCheck) {}
}

/// The services of a site, by type. Each is created at its first use.
package struct SiteServices: ~Copyable, Sendable {
  private let services = Mutex<[any SiteService]>([])
  /// Most sites have no service, and pay one look at this for each statement.
  private let areMissing = Atomic(true)

  private var all: [any SiteService] { areMissing.load(ordering: .acquiring) ? [] : services.withLock { $0 } }

  /// The service of a type; `make` creates it at the first use.
  package func service<Service: SiteService>(_ make: () throws -> Service) rethrows -> Service {
    try services.withLock { services in
      if let known: Service = Self.find(in: services) { return known }
      let service = try make()
      services.append(service)
      areMissing.store(false, ordering: .releasing)
      return service
    }
  }

  /// Nil for a service that the site has not needed.
  package func existing<Service: SiteService>() -> Service? { Self.find(in: all) }

  /// A lazy sequence of a generic type would look up its metadata in each call.
  private static func find<Service: SiteService>(in services: [any SiteService]) -> Service? {
    for service in services { if let found = service as? Service { return found } }
    return nil
  }

  func checkRemoval(of name: String) throws { for service in all { try service.checkRemoval(of: name) } }
  func willReplace(_ name: String) throws { for service in all { try service.willReplace(name) } }
  func didRemove(_ name: String) { for service in all { service.didRemove(name) } }
  package func willRemove(_ target: StoredTarget) throws { for service in all { try service.willRemove(target) } }
  package func didErase(_ target: StoredTarget?) throws { for service in all { try service.didErase(target) } }
  package func settle() throws { for service in all { try service.settle() } }
  package func writeQueuedRows() throws { for service in all { try service.writeQueuedRows() } }

  package func didEndFeed(_ feed: Table, because reason: String) {
    for service in all { service.didEndFeed(feed, because: reason) }
  }

  package func willStop() { for service in all { service.willStop() } }
  package func stopSources(isWanted: Bool) { for service in all { service.stopSources(isWanted: isWanted) } }

  package func limitToOwedRows() -> [ObjectIdentifier: Int] {
    all.reduce([:]) { $0.merging($1.limitToOwedRows(), uniquingKeysWith: max) }
  }

  func drain(patienceMilliseconds: Int) -> [String] {
    stopSources(isWanted: true)
    return all.flatMap { $0.drain(patienceMilliseconds: patienceMilliseconds) }
  }

  package func finish(isWanted: Bool) -> [ScriptError] {
    stopSources(isWanted: isWanted)
    let services = all
    return services.flatMap { $0.finish(isWanted: isWanted) } + services.flatMap { $0.close() }
  }

  /// Removes all services. They hold sessions, which hold the site, so neither would be freed otherwise.
  func removeAll(_ check: LeakCheck) {
    for service in services.withLock({ exchange(&$0, with: []) }) { service.release(check) }
  }
}
