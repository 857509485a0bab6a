import WeirTables
import WeirWire

/// Joins the parts of an `insert` or `create table` into statements that are short enough for TDengine.
///
///     try batch.add(.init(table: "t", head: " t values ", text: "(1, 2)"))
///     try batch.flush()
final class StatementBatch {
  /// One row, or one child table.
  struct Part {
    let table: String
    /// Written once before successive parts that share it.
    var head: String = ""
    let text: String
  }

  /// Called before the parts so far are sent.
  var willFlush: () throws -> Void = {}
  /// Called when all parts so far are stored or rejected.
  var didFlush: () throws -> Void = {}

  /// TDengine takes less than 1 MiB.
  private static let bytesMax: Int = 1_000_000
  /// The codes for a value that is invalid, out of range or too long.
  private static let valueCodes: [Int] = [0x0216, 0x060B, 0x2653]

  private let opening: String
  private let target: CopiedDatabase
  private let reject: (Part, _ reason: String) throws -> Void
  private var parts: [Part] = []
  private var text: String

  /// - Parameter reject: gets each part that is too long, or has a value that the target refuses.
  init(_ opening: String, to target: CopiedDatabase, reject: @escaping (Part, _ reason: String) throws -> Void) {
    self.opening = opening
    self.target = target
    self.reject = reject
    text = opening
  }

  /// Sends the earlier parts first if this one does not fit beside them.
  func add(_ part: Part) throws {
    let bytes: Int = part.head.utf8.count + part.text.utf8.count
    guard opening.utf8.count + bytes <= Self.bytesMax else {
      return try reject(part, "a statement has at most \(Self.bytesMax) bytes")
    }
    if text.utf8.count + bytes > Self.bytesMax { try flush() }
    if parts.last?.table.hasSameBytes(as: part.table) != true { text += part.head }
    text += part.text
    parts.append(part)
  }

  /// Sends the parts. If the target refuses a value, it gets each half on its own.
  func flush() throws {
    guard !parts.isEmpty else { return }
    try willFlush()
    do { _ = try target.client.run(text) } catch let failure as RestFailure {
      guard Self.valueCodes.contains(failure.code) else { throw target.explained(failure, of: text) }
      if parts.count == 1 { try reject(parts[0], failure.message) }
      for half in [parts[..<(parts.count / 2)], parts[(parts.count / 2)...]] where parts.count > 1 {
        let batch = StatementBatch(opening, to: target, reject: reject)
        for part in half { try batch.add(part) }
        try batch.flush()
      }
    }
    parts = []
    text = opening
    try didFlush()
  }
}
