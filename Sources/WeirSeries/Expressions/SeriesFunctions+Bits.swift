import WeirAnalytics
import WeirTables

extension SeriesFunctions {
  /// `bit_count(7)`: the ones among the 64 bits of a number, which is rounded to a whole one.
  /// - Throws: `.type` for moments.
  static func bitCount(_ argument: VectorExpression) throws -> VectorExpression {
    guard argument.type.form != .time else { throw KernelError.type("`bit_count` takes a number") }
    return .scalars([argument], .bigint) { values in
      if case .integer(let whole) = values[0] { return .integer(Int64(whole.nonzeroBitCount)) }
      guard let number = values[0].number else { return .null }
      let rounded = number.rounded(values[0].letters == nil ? .toNearestOrAwayFromZero : .towardZero)
      return Int64(exactly: rounded).map { .integer(Int64($0.nonzeroBitCount)) } ?? .null
    }
  }

  /// `crc32(x)`: the checksum of a text, or of the bytes that a number has in a column of its type.
  static func checksum(_ argument: VectorExpression) -> VectorExpression {
    let type = argument.type
    if type.form == .text { return .integers([argument], .bigint) { Int64(CRC32.checksum($0.text(0), start: 0)) } }
    return .scalars([argument], .bigint) { values in
      let bytes: [UInt8]
      switch values[0] {
      case .null, .text: return .null
      case .integer(let number): bytes = Array(littleEndianBytes(UInt64(bitPattern: number)).prefix(type.size))
      case .real(let number) where type.kind == .float: bytes = littleEndianBytes(Float(number).bitPattern)
      case .real(let number): bytes = littleEndianBytes(number.bitPattern)
      case .decimal(let number): bytes = Array(number.text.utf8)
      }
      return .integer(Int64(bytes.withUnsafeBufferPointer { CRC32.checksum($0, start: 0) }))
    }
  }

  private static func littleEndianBytes(_ number: some FixedWidthInteger) -> [UInt8] {
    withUnsafeBytes(of: number.littleEndian) { Array($0) }
  }
}
