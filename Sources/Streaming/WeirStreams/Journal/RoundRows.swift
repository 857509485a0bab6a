import WeirLog
import WeirStorage
import WeirTables

/// The rows of a round that no source has, as its journal stores them.
enum RoundRows {
  /// Stands in place of the number of columns before a `SavedValue`, which can also hold columns of tuples.
  private static let savedMark: UInt32 = .max

  /// - Throws: `.unsupported` for values that only a running script has, such as functions.
  static func encoded(_ columns: [Vector]) throws -> [UInt8] {
    do {
      guard columns.contains(where: { $0.storage == .any }) else { return try SnapshotFile.encoded(columns) }
      var encoder: ByteEncoder = ByteEncoder()
      encoder.add(savedMark)
      return encoder.bytes + (try SavedValue.encode(.vector(AnyVector(vectors: columns))))
    } catch let error as KernelError where error.kind == .unsupported {
      throw KernelError(
        .unsupported, "the journal of the graph cannot store these rows, because \(error.text)",
        hint: "append plain data to the engine, such as the name of a function")
    }
  }

  /// - Throws: `.io`
  static func columns(from decoder: inout ByteDecoder) throws -> [Vector] {
    var rest: ByteDecoder = decoder
    guard try rest.number(UInt32.self) == savedMark else { return try SnapshotFile.columns(from: &decoder) }
    let header: [UInt8] = Array(try rest.run(SavedValue.headerBytes))
    let saved: Cell = try SavedValue.decode(header: header, body: Array(try rest.rest()), in: rest.next.path, at: 0)
    decoder = rest
    guard let tuple = saved.tuple else { throw rest.next.damaged("the rows of a round are no columns") }
    return (0..<tuple.count).compactMap { tuple.cell(at: $0).vector }
  }
}
