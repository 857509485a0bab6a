import WeirHost
import WeirLog
import WeirRuntime
import WeirStreams

/// The file with the `DeadLetterLedger` of a graph. It may be older than the ledger in the graph's checkpoint.
final class LedgerFile {
  static let mark: FormatMark = "weirled1"

  private let graph: String
  let table: String
  private let folder: GraphFolder
  private let lock: RecursiveLock = RecursiveLock()
  /// The ledger that the file has; nil if it has none of this table.
  private(set) var stored: DeadLetterLedger?

  init(of graph: String, table: String, in folder: GraphFolder) {
    self.graph = graph
    self.table = table
    self.folder = folder
  }

  /// - Throws: `.io` for a damaged file.
  func load() throws {
    let path: String = folder.path(graph, .letters)
    guard try onDisk({ try folder.disk.exists(path) }) else { return }
    let contents: (table: String, ledger: DeadLetterLedger) = try Self.read(path, on: folder.disk)
    if contents.table == table { stored = contents.ledger }
  }

  static func read(_ path: String, on disk: any Disk) throws -> (table: String, ledger: DeadLetterLedger) {
    try ManifestFile.read(path, kind: mark, on: disk) { decoder in
      let table: String = try decoder.text()
      guard let ledger = DeadLetterLedger(numbers: try decoder.numbers()) else {
        throw decoder.next.damaged("the states of its entries overlap")
      }
      return (table, ledger)
    }
  }

  /// Writes the ledger if it has changed.
  /// - Parameter prepare: makes the rows durable that the ledger calls taken.
  func save(_ letters: DeadLetters, after prepare: () throws -> Void = {}) throws {
    try lock.withLock {
      let ledger: DeadLetterLedger = letters.ledger
      guard ledger != stored else { return }
      try prepare()
      try letters.makeDurable()
      var encoder: ByteEncoder = ByteEncoder()
      encoder.add(table)
      encoder.add(numbers: ledger.numbers)
      try folder.write(encoder.bytes, graph, .letters)
      stored = ledger
    }
  }
}
