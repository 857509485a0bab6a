import Synchronization
import WeirHost
import WeirStreams
import WeirTables

/// The lists of numbers in a graph's checkpoint, besides its states: its last round and the ledger of its dead letters.
///
/// Before format 11 there was no round. Each keyed output had the offsets of its first row in memory and of its next
/// row. The dead-letter table had the offset of its next entry, and then those that a replay still expected.
final class GraphMarks: Sendable {
  /// No table has a name with a space.
  private static let roundMark: String = "weirjrn1 round"
  private static let ledgerMark: String = "weirled1 of "

  private let marks: Mutex<[String: [Int]]> = Mutex([:])

  /// Nil without a checkpoint, and for one of an earlier format.
  var round: Int? { self[Self.roundMark]?.first }

  subscript(name: String) -> [Int]? { marks.withLock { $0[name] } }

  func ledger(of table: String) -> DeadLetterLedger? {
    self[Self.ledgerMark + table].flatMap(DeadLetterLedger.init(numbers:))
  }

  /// The names, and then each list. Called while the pipeline is at rest.
  static func encode(_ journal: PipelineJournal?, _ letters: DeadLetterTable?) throws -> [Vector] {
    var all: [(name: String, numbers: [Int])] = [(roundMark, [journal?.reach ?? 0])]
    letters?.log.replaceFormerEntries()
    if let name = letters?.name, let ledger = letters?.log.ledger { all.append((ledgerMark + name, ledger.numbers)) }
    var columns: [Vector] = [try StringVector(all.map(\.name))]
    for (_, numbers) in all {
      let column: FixedVector = try FixedVector(.long, count: numbers.count, scale: 0)
      for (index, number) in numbers.enumerated() { column.pointer(Int64.self)[index] = Int64(number) }
      columns.append(column)
    }
    return columns
  }

  /// - Parameter columns: none in a checkpoint of release 0.7.0.
  func decode(_ columns: [Vector]) throws {
    var found: [String: [Int]] = [:]
    for (name, column) in zip(try columns.first?.literals() ?? [], columns.dropFirst()) {
      found[name] = (0..<column.count).map { Int(column.cell(at: $0).rawInteger) }
    }
    marks.withLock { [found] in $0 = found }
  }
}
