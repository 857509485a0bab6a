import Synchronization
import WeirHost
import WeirTables

/// The log file for scripts (`writeLog`), named by the configuration `logFile`.
package final class ProcessLog: Sendable {
  package enum Level: Int, CaseIterable, Sendable {
    case debug, info, warning, error

    package var name: String { ["DEBUG", "INFO", "WARNING", "ERROR"][rawValue] }
  }

  private let path: String?
  /// Lines of lower levels are dropped. The lock also keeps the lines of several sessions apart.
  private let lowestLevel: Mutex<Level>

  /// Takes the lines if there is no file; nil drops them.
  private let otherwise: (@Sendable (String) -> Void)?

  init(_ configuration: Configuration, otherwise: (@Sendable (String) -> Void)?) {
    self.otherwise = otherwise
    path = configuration.values["logFile"]
    lowestLevel = Mutex(configuration.logLevel)
  }

  package func drop(below level: Level) { lowestLevel.withLock { $0 = level } }

  /// Appends lines to the file, each with time and level.
  package func write(_ lines: [String], _ level: Level, on host: Host) throws {
    guard path != nil || otherwise != nil else { return }
    let now = Cell.integer(TemporalConversion.floorDivide(host.clock.localNanoseconds(), 1_000_000), .timestamp)
    let time = now.text
    let entries = lines.map { "\(time) <\(level.name)> :\(ControlCharacters.escapedLine($0))" }
    try lowestLevel.withLock { lowest in
      guard level.rawValue >= lowest.rawValue else { return }
      guard let path else { return entries.forEach { otherwise?($0) } }
      let file = try host.disk.open(path, .readWrite)
      try file.write(Array(entries.map { $0 + "\n" }.joined().utf8), at: try file.size())
    }
  }
}
