import WeirHost
import WeirStorage
import WeirSyntax
import WeirTables

/// Saves the states of an engine every so many rows, and gives them back to an engine that is made anew.
final class EngineSnapshots {
  private let engine: String
  let directory: String
  /// Rows between two snapshots.
  let interval: Int
  /// The rules by which the engine computes. States do not record their types, so an engine that resumes keeps the
  /// rules of its snapshot.
  let rules: LegacyRules
  /// See `MetricValues`.
  var valuesChecksum: UInt64 = 0
  private let file: StateFile
  private let host: Host
  private var rowsSinceLast = 0
  /// The id of the last message that the engine took; -1 when it got rows without one.
  private var lastMessage: Int64 = -1
  /// The same for the last snapshot; null before the first.
  private(set) var savedMessage: Int64 = .null
  /// When the last snapshot was made, in local milliseconds; null before the first.
  private(set) var savedTime: Int64 = .null

  /// The last entry of a stored signature is this text and the format of the rules.
  private static let rulesMark = "rules of format "
  /// Precedes that entry since format 7, in which different metrics never share a state.
  private static let distinctMark = "distinct states"
  /// May precede both, with `valuesChecksum`.
  private static let valuesMark = "values of checksum "

  /// - Parameter rules: for an engine without a snapshot.
  /// - Throws: `.io` when there is no such directory, and for a snapshot that is damaged or of a newer format.
  init(of engine: String, in directory: String, every interval: Int, rules: LegacyRules, on host: Host) throws {
    self.engine = engine
    self.directory = directory
    self.interval = interval
    self.host = host
    file = StateFile(engine, in: directory, on: host.disk)
    guard try onDisk({ try host.disk.status(of: directory)?.kind == .directory }) else {
      throw KernelError(.io, "The snapshot directory '\(directory)' does not exist.")
    }
    self.rules = try file.read().map { try EngineSnapshots.header(of: $0).rules } ?? rules
  }

  private static func header(of columns: [Vector]) throws -> (signature: [String], rules: LegacyRules) {
    guard columns.count >= 2, columns[0].type == .long, columns[0].count >= 2, let texts = try columns[1].literals()
    else { throw RunningFunction.damaged }
    guard let mark = texts.last, mark.hasPrefix(rulesMark) else { return (texts, .unmarkedSnapshots) }
    guard let format = UInt8(mark.dropFirst(rulesMark.count)), format <= LegacyRules.currentFormat else {
      throw KernelError(.io, "the snapshot was written by a newer Weir")
    }
    return (Array(texts.dropLast()), LegacyRules(format: format))
  }

  /// Counts rows that were computed and written to the output, and saves the states when it is time.
  /// - Parameters:
  ///   - signature: says what was computed, so that no other engine takes the states.
  ///   - message: the id of the last row's message; nil for rows that came in another way.
  func took(
    _ rowCount: Int, message: Int64?, _ states: any SavedStates, signature: [String], rowCounts: [Int]
  ) throws {
    lastMessage = message ?? lastMessage
    rowsSinceLast += rowCount
    guard rowsSinceLast >= interval else { return }
    let now = host.clock.localNanoseconds() / 1_000_000
    let numbers = try FixedVector(.long, count: rowCounts.count + 2)
    for (index, number) in ([lastMessage, now] + rowCounts.map { Int64($0) }).enumerated() {
      numbers.pointer(Int64.self)[index] = number
    }
    try file.write([numbers, try header(signature)] + (try states.encode()))
    (savedMessage, savedTime, rowsSinceLast) = (lastMessage, now, 0)
  }

  private func header(_ signature: [String]) throws -> Vector {
    try StringVector(signature + [valuesEntry, Self.distinctMark, "\(Self.rulesMark)\(rules.format)"])
  }

  private var valuesEntry: String { Self.valuesMark + String(valuesChecksum) }

  /// Gives a new engine the states of the last snapshot, if there is one.
  /// - Parameter notify: gets the notice about metrics whose states were wrong.
  /// - Returns: the rows that each input had taken.
  /// - Throws: `.io` for a damaged file, `.value` for the snapshot of another engine.
  func restore(_ states: any SavedStates, signature: [String], notify: (String) -> Void) throws -> [Int]? {
    guard let columns = try file.read() else { return nil }
    var saved = try EngineSnapshots.header(of: columns).signature
    let values = saved.lastIndex { $0.hasPrefix(Self.valuesMark) }.map { saved.remove(at: $0) }
    guard saved == signature || saved == signature + [EngineSnapshots.distinctMark] else {
      throw KernelError.value(
        "The snapshot of '\(engine)' has the states of other metrics, columns or keys. Remove it, or choose another name."
      )
    }
    try states.decode(Array(columns[2...]))
    if let values, values != valuesEntry {
      notify(
        "weir: the engine `\(engine)` resumes from a snapshot that was computed with other values of the variables in "
          + "its metrics, so its next results mix both. To start afresh, drop the engine and remove its snapshot from "
          + "\(directory).")
    }
    if saved == signature, !states.formerCollisions.isEmpty {
      notify(
        "weir: the snapshot of the engine `\(engine)` is from release 0.5.0 or earlier, which gave "
          + "\(states.formerCollisions.map { "`\($0)`" }.joined(separator: ", ")) the values of another metric. "
          + "The stored results of these metrics are wrong, and the windows that are open may lack their earlier rows. "
          + "To recompute them, drop the engine, remove its snapshot from \(directory), and replay its input.")
      // The mark keeps a later start from giving the notice again.
      try file.write([columns[0], try header(signature)] + states.encode())
    }
    let numbers = try (0..<columns[0].count).map { try columns[0].cell(at: $0).asInt64() }
    (lastMessage, savedMessage, savedTime) = (numbers[0], numbers[0], numbers[1])
    return numbers[2...].map { Int($0) }
  }
}
