import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// A vector or table as compressed bytes.
final class CompressedObject: CompressedValue, TextRepresentable, DescribedObject, SessionlessObject {
  private let bytes: [UInt8]
  /// Of the bytes before; nil where they did not get shorter.
  private let plainCount: Int?

  /// - Throws: `.unsupported` for functions, open files and the like.
  init(_ value: borrowing Cell) throws {
    let plain = try SavedValue.encode(value)
    let packed = plain.withUnsafeBytes { LZ4Block.compress($0) }
    (bytes, plainCount) = (packed ?? plain, packed == nil ? nil : plain.count)
  }

  func value() throws -> Cell {
    let name = "a compressed value"
    let plain =
      try plainCount.map { count in
        try bytes.withUnsafeBytes { try LZ4Block.decompress($0, count: count, at: FilePlace(name, 0)) }
      } ?? bytes
    return try SavedValue.decode(
      header: Array(plain.prefix(SavedValue.headerBytes)), body: Array(plain.dropFirst(SavedValue.headerBytes)),
      in: name, at: 0)
  }

  let formNumber = Form.vector.rawValue
  var elementCount: Int { bytes.count }
  var typeText: String { "HUGE COMPRESSED VECTOR" }
  var displayText: String { "compressed, \(bytes.count) bytes" }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
}
