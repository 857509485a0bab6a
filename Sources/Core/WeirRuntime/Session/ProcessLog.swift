import Synchronization
import WeirHost
import WeirTables

/// The log file for scripts (`writeLog`), named by the configuration `logFile`. Without a file, lines are dropped.
package final class ProcessLog: Sendable {
  package enum Level: Int, CaseIterable, Sendable {
    case debug, info, warning, error

    package var name: String { ["DEBUG", "INFO", "WARNING", "ERROR"][rawValue] }
  }

  private let path: String?
  /// Lines of lower levels are dropped. The lock also keeps the lines of several sessions apart.
  private let lowestLevel: Mutex<Level>

  init(_ configuration: Configuration) {
    path = configuration.values["logFile"]
    lowestLevel = Mutex(configuration.logLevel)
  }

  package func drop(below level: Level) { lowestLevel.withLock { $0 = level } }

  /// Appends lines to the file, each with time and level.
  package func write(_ lines: [String], _ level: Level, on host: Host) throws {
    guard let path else { return }
    let now = Cell.integer(TemporalConversion.floorDivide(host.clock.localNanoseconds(), 1_000_000), .timestamp)
    let time = now.text
    let text = lines.map { "\(time) <\(level.name)> :\($0)\n" }.joined()
    try lowestLevel.withLock { lowest in
      guard level.rawValue >= lowest.rawValue else { return }
      let file = try host.disk.open(path, .readWrite)
      try file.write(Array(text.utf8), at: try file.size())
    }
  }
}
