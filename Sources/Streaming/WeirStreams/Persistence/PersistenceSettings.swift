import WeirHost
import WeirRuntime

/// What the configuration says about persisted stream tables.
struct PersistenceSettings {
  /// See `SiteSettings.persistenceDirectory`.
  let directory: String?
  /// Threads that write for tables that do not wait for it: `persistenceWorkerNum`.
  let workerCount: Int
  /// A writer waits while more rows than these wait to be written: `maxPersistenceQueueDepth`.
  let queueRowsMax: Int
  /// A file of a table that has so many bytes gets no more rows: `streamLogFileSize`.
  let fileBytes: Int

  private static let workersMax = 64

  /// - Throws: `.value` for what is no such number.
  init(_ site: SiteSettings) throws {
    let configuration = site.configuration
    directory = site.persistenceDirectory
    let workers = try configuration.number("persistenceWorkerNum", default: 1, least: 0)
    workerCount = min(max(1, workers), PersistenceSettings.workersMax)
    queueRowsMax = try configuration.number("maxPersistenceQueueDepth", default: 10_000_000)
    fileBytes = try configuration.number("streamLogFileSize", default: 1 << 30)
  }
}
