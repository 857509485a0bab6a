import WeirHost
import WeirTables

/// Joins the parts of an `insert` or `create table` into statements that are short enough for TDengine.
///
///     try batch.add("(1, 2)", after: " t values ")
///     try batch.flush()
final class StatementBatch {
  /// TDengine takes less than 1 MiB.
  private static let bytesMax: Int = 1_000_000

  private let opening: String
  private let send: (_ statement: String, _ partCount: Int) throws -> Void
  private var text: String = ""
  private var lastHead: String?
  private var partCount: Int = 0

  init(_ opening: String, send: @escaping (_ statement: String, _ partCount: Int) throws -> Void) {
    self.opening = opening
    self.send = send
  }

  /// Sends the earlier parts first if this one does not fit beside them.
  /// - Parameter head: written once before successive parts that share it.
  /// - Throws: `.range` for a part that fits into no statement.
  func add(_ part: String, after head: String = "") throws {
    let bytes: Int = opening.utf8.count + head.utf8.count + part.utf8.count
    guard bytes <= Self.bytesMax else {
      throw KernelError.range("one row needs more than \(Self.bytesMax) bytes: \(opening)\((head + part).prefix(200))")
    }
    if text.utf8.count + bytes > Self.bytesMax { try flush() }
    if lastHead?.hasSameBytes(as: head) != true { text += head }
    lastHead = head
    text += part
    partCount += 1
  }

  func flush() throws {
    if partCount > 0 { try send(opening + text, partCount) }
    text = ""
    lastHead = nil
    partCount = 0
  }
}
