import WeirHost
import WeirTables

/// Encodes the rows of a result as the binary blocks of `/ws`, one block at a time.
package struct RestBlocks: Sendable {
  package let columns: [RestColumn]
  /// The finest unit among the timestamps: a result has one precision.
  private let ticksPerSecond: Int64
  private var nextRow = 0

  private static let rowsMax = 4096
  /// A block of long strings has fewer rows.
  private static let textBytesMax = 16 << 20

  package init(_ columns: [RestColumn]) {
    self.columns = columns
    ticksPerSecond = columns.map(\.ticksPerSecond).max() ?? 1000
  }

  /// 0 for milliseconds, 1 for microseconds, 2 for nanoseconds.
  package var precision: Int { ticksPerSecond == 1000 ? 0 : ticksPerSecond == 1_000_000 ? 1 : 2 }

  /// - Returns: nil after the last block.
  /// - Throws: `.range` for a value that the format cannot hold.
  package mutating func next() throws -> [UInt8]? {
    let rows = nextRows()
    guard !rows.isEmpty else { return nil }
    nextRow = rows.upperBound
    return try block(rows)
  }

  /// The number of rows in the blocks that `next` has given.
  package var encodedRowCount: Int { nextRow }

  /// - Parameter padding: the number of zeros at the end.
  func block(_ rows: Range<Int>, padding: Int = 0) throws -> [UInt8] {
    let parts = try columns.map { column in
      guard let width = column.type.width else { return try strings(column, rows) }
      return try column.type.isDecimal ? decimals(column, rows, width: width) : numbers(column, rows, width: width)
    }
    var block: [UInt8] = []
    let size = parts.reduce(28 + 9 * columns.count + padding) { $0 + $1.index.count + $1.data.count }
    block.reserveCapacity(size)
    for number in [1, size, rows.count, columns.count, 0, 0, 0] { block.append(littleEndian: number, width: 4) }
    for column in columns {
      block.append(column.type.rawValue)
      let decimal = column.length << 24 | column.digits.precision << 8 | column.digits.scale
      block.append(littleEndian: column.type.isDecimal ? decimal : column.length, width: 4)
    }
    for part in parts { block.append(littleEndian: part.data.count, width: 4) }
    for part in parts {
      block += part.index
      block += part.data
    }
    block += repeatElement(0, count: padding)
    return block
  }

  private func nextRows() -> Range<Int> {
    let strings = columns.compactMap { $0.values as? StringVector }
    let limit = min(columns.first?.values.count ?? 0, nextRow + Self.rowsMax)
    var (end, bytes) = (nextRow, 0)
    while end < limit, bytes < Self.textBytesMax {
      for column in strings { bytes += column.bytes(at: end).count }
      end += 1
    }
    return nextRow..<end
  }

  /// A bitmap of nulls, and a value for every row.
  private func numbers(_ column: RestColumn, _ rows: Range<Int>, width: Int) throws -> (index: [UInt8], data: [UInt8]) {
    var nulls = [UInt8](repeating: 0, count: (rows.count + 7) / 8)
    // Each value is stored as 8 bytes, and the next one overwrites the surplus.
    var data = [UInt8](repeating: 0, count: rows.count * width + 8)
    let (values, scale) = (column.values, column.type == .timestamp ? ticksPerSecond / column.ticksPerSecond : 1)
    try data.withUnsafeMutableBytes { data in
      for (index, row) in rows.enumerated() {
        var (bits, overflows) = (Int64(0), false)
        if values.isNull(at: row) {
          nulls[index >> 3] |= 0x80 >> UInt8(index & 7)
        } else if values.storage == .string {
          bits = Int64(bitPattern: UInt64(values.text(at: row)) ?? 0)
        } else if column.type == .float {
          bits = Int64(values.pointer(UInt32.self)[row])
        } else {
          (bits, overflows) = values.pointer(Int64.self)[row].multipliedReportingOverflow(by: scale)
        }
        if overflows { throw KernelError.range("a time of `\(column.name)` does not fit the result's precision") }
        data.storeBytes(of: bits.littleEndian, toByteOffset: index * width, as: Int64.self)
      }
    }
    data.removeLast(8)
    return (nulls, data)
  }

  /// A bitmap of nulls, and for every row the digits as an integer.
  private func decimals(_ column: RestColumn, _ rows: Range<Int>, width: Int) throws -> (index: [UInt8], data: [UInt8])
  {
    var nulls = [UInt8](repeating: 0, count: (rows.count + 7) / 8)
    var data: [UInt8] = []
    for (index, row) in rows.enumerated() {
      if column.values.isNull(at: row) { nulls[index >> 3] |= 0x80 >> UInt8(index & 7) }
      let parts = column.values.text(at: row).split(separator: ".")
      let fraction = (parts.count > 1 ? parts[1] : "") + String(repeating: "0", count: column.digits.scale)
      guard let units = Int128((parts.first ?? "0") + fraction.prefix(column.digits.scale)),
        width == 16 || Int64(exactly: units) != nil
      else { throw KernelError.range("a value of `\(column.name)` does not fit its type") }
      withUnsafeBytes(of: units.littleEndian) { data += $0.prefix(width) }
    }
    return (nulls, data)
  }

  /// An offset for every row, and the strings with their lengths.
  private func strings(_ column: RestColumn, _ rows: Range<Int>) throws -> (index: [UInt8], data: [UInt8]) {
    var (offsets, data) = ([UInt8](), [UInt8]())
    let lengthBytes = column.type == .blob ? 4 : 2
    for row in rows {
      let start = data.count
      offsets.append(littleEndian: column.values.isNull(at: row) ? -1 : start, width: 4)
      if column.values.isNull(at: row) { continue }
      data.append(littleEndian: 0, width: lengthBytes)
      column.withText(at: row) { Self.append($0, as: column.type, to: &data) }
      guard let length = UInt16(exactly: data.count - start - lengthBytes) else {
        throw KernelError.range("a value of `\(column.name)` is longer than the 65535 bytes that /ws can send")
      }
      (data[start], data[start + 1]) = (UInt8(length & 0xFF), UInt8(length >> 8))
    }
    return (offsets, data)
  }

  private static func append(_ text: TextBytes, as type: RestType, to data: inout [UInt8]) {
    switch type {
    case .nchar:
      for scalar in String(decoding: text, as: UTF8.self).unicodeScalars {
        data.append(littleEndian: Int(scalar.value), width: 4)
      }
    case .varbinary, .blob, .geometry:
      let digit = { (byte: UInt8) in (byte & 0xF) + 9 * (byte >> 6 & 1) }
      for index in 0..<text.count / 2 { data.append(digit(text[2 * index]) << 4 | digit(text[2 * index + 1])) }
    default: data.append(contentsOf: text)
    }
  }
}

extension [UInt8] {
  mutating func append(littleEndian number: Int, width: Int) {
    for index in 0..<width { append(UInt8(truncatingIfNeeded: number >> (8 * index))) }
  }

  /// Appends a number that is not negative, seven bits to a byte.
  mutating func append(varint number: Int) {
    var rest = number
    while rest >= 0x80 {
      append(UInt8(rest & 0x7F) | 0x80)
      rest >>= 7
    }
    append(UInt8(rest))
  }
}
