import WeirHost
import WeirLog
import WeirTables

extension WireEncoder {
  /// The type code of a table whose columns may be compressed.
  private static let compressedTable: UInt8 = 8
  private static let blockBytes = 65_536

  /// Writes a table with LZ4 for the columns of numbers, times and strings that it shortens.
  /// - Precondition: `check` has accepted the table, and the writer is little-endian.
  static func write(compressing table: TableSnapshot, to writer: WireWriter) throws {
    var encoder = WireEncoder(writer, false)
    try encoder.addHeader(compressedTable, .table, table.rowCount, table.columns.count)
    for name in [""] + table.names { try writer.add(terminated: name) }
    for column in table.columns where try !encoder.addCompressed(column) { try encoder.add(column, isColumn: true) }
  }

  /// - Returns: false, with nothing written, for a column that is sent plain.
  private func addCompressed(_ column: Vector) throws -> Bool {
    guard column.storage.isFixedWidth || column.storage == .string, !column.type.isDecimal else { return false }
    let body = try WireWriter.collect {
      var plain = WireEncoder($0, false)
      try plain.addBody(column)
    }
    guard let body, body.count < Int32.max / 2 else { return false }
    var blocks: [[UInt8]] = []
    for start in stride(from: 0, to: body.count, by: Self.blockBytes) {
      let part = body[start...].prefix(Self.blockBytes)
      guard let block = part.withUnsafeBytes(LZ4Block.block) else { return false }
      blocks.append(block)
    }
    let size = blocks.reduce(20) { $0 + 4 + $1.count }
    guard size < body.count else { return false }
    try addHeader(WireType.compressed, .vector, size, 1)
    // The version, little-endian, no character code, LZ4, the type and the width of an element.
    let width = column.storage == .string ? 0 : UInt8(column.storage.width)
    for byte in [0, 1, 0xFF, 1, column.type.rawValue, width] { try writer.add(byte) }
    // No scale, no extra field, the elements, no checksum.
    try writer.add(Int16(0))
    for number in [-1, column.count, -1] { try writer.add(count: number) }
    for block in blocks {
      try writer.add(count: block.count)
      try block.withUnsafeBytes(writer.add)
    }
    return true
  }
}
