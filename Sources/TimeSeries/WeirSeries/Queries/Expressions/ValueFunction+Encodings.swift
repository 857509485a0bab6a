import WeirAnalytics
import WeirTables

// Digests, and strings in other forms.
extension ValueFunction {
  static let encodings: [String: ValueFunction] = [
    "md5": bytes(1...1, [.text]) { row, result in
      var digest = MD5()
      digest.update(row.text(0))
      let sum = digest.finish()
      withUnsafeBytes(of: (sum.high.bigEndian, sum.low.bigEndian)) {
        for byte in $0 { result.append(hexadecimal: byte) }
      }
    },
    "sha": sha1, "sha1": sha1,
    "sha2": bytes(2...2, [.text, .bigint]) { row, result in
      guard let hash = sha2[row[1]] else {
        throw KernelError.value("the length of `sha2` must be 224, 256, 384 or 512")
      }
      hash.digest(row.text(0)) { result.append(hexadecimal: $0) }
    },
    "crc32": checksum, "char": letters, "to_base64": toBase64, "base64": toBase64,
    "from_base64": bytes(1...1, [.text]) { row, result in
      try result.appendValid { try Base64.decode(row.text(0), to: &$0) }
    },
    "to_json": parsing(1...1, .text, gives: DataType(.json)) { values in
      _ = try JSONParser.document(values[0].letters ?? "")
      return values[0]
    },
  ]

  private static let sha1 = bytes(1...1, [.text]) { row, result in
    SecureHash.sha1.digest(row.text(0)) { result.append(hexadecimal: $0) }
  }
  private static let sha2: [Int64: SecureHash] = [224: .sha224, 256: .sha256, 384: .sha384, 512: .sha512]
  private static let toBase64 = bytes(1...1, [.text]) { try Base64.encode($0.text(0), to: &$1) }

  /// `crc32(x)`: the checksum of a string, or of the bytes that a number has in a column of its type.
  private static let checksum = ValueFunction(1...1) { operands, clock in
    let type = operands[0].type
    if type.form == .text || type.isDecimal {
      let texts = type.isDecimal ? operands[0].converted(to: .text, clock) : operands[0]
      return .integers([texts], .bigint) { Int64(CRC32.checksum($0.text(0), start: 0)) }
    }
    let (isFloat, size) = (type.kind == .float, min(type.size, 8))
    func checksum(_ bits: Int64) -> Int64 {
      withUnsafeBytes(of: bits.littleEndian) {
        Int64(CRC32.checksum($0.assumingMemoryBound(to: UInt8.self).bytes(0..<size), start: 0))
      }
    }
    if type.form == .unsigned {
      return .scalars(operands, .bigint) { values in
        values[0].whole.map { .integer(checksum(Int64(truncatingIfNeeded: $0))) } ?? .null
      }
    }
    return .integers(operands, .bigint) { checksum(isFloat ? Int64(Float($0.real(0)).bitPattern) : $0[0]) }
  }

  /// `char(77, 256 * 77)`: the bytes of each number, the highest first. Null is passed over.
  private static let letters = ValueFunction(1 ... .max, taking: [.bigint]) { operands, _ in
    .texts(operands, .text, takesNull: true) { row, result in
      result.appendValid { bytes in
        for index in 0..<row.count where !row[index].isNull {
          let number = UInt32(truncatingIfNeeded: row[index])
          let last = (31 - (number | 1).leadingZeroBitCount) / 8
          for place in (0...last).reversed() { bytes.append(UInt8(truncatingIfNeeded: number >> (place * 8))) }
        }
      }
    }
  }

  // MARK: Shapes

  private static let shape = DataType(.geometry, length: DataType.lengthMax)

  static let shapes: [String: ValueFunction] = [
    "st_geomfromtext": parsing(1...1, .text, gives: shape) { $0[0] == .text("") ? .null : try shape.normalized($0[0]) },
    "st_astext": bytes(1...1, [shape]) { $1 += $0.text(0) },
    "st_makepoint": parsing(2...2, .double, gives: shape) { values in
      try shape.normalized(.text("POINT(\(values[0].number ?? 0) \(values[1].number ?? 0))"))
    },
    "st_intersects": relation(\.intersects), "st_equals": relation(\.equals), "st_touches": relation(\.touches),
    "st_covers": relation(\.covers), "st_contains": relation(\.contains),
    "st_containsproperly": relation(\.containsProperly),
  ]

  private static func relation(_ holds: @escaping @Sendable (ShapeRelation) -> Bool) -> ValueFunction {
    parsing(2...2, shape, gives: .bool) { values in
      let figures = try values.map { try ShapeText($0.letters ?? "", sizeMax: shape.length).figures }
      return .integer(holds(ShapeRelation(figures[0], figures[1])) ? 1 : 0)
    }
  }

  /// A function that builds a tree of its arguments, once for each distinct row of them.
  private static func parsing(
    _ counts: ClosedRange<Int>, _ takes: DataType, gives: DataType,
    _ body: @escaping @Sendable ([Scalar]) throws -> Scalar
  ) -> ValueFunction {
    ValueFunction(counts, taking: [takes]) { operands, _ in
      .scalars(operands, gives) { $0.contains(.null) ? .null : try body($0) }
    }
  }
}

extension [UInt8] {
  fileprivate mutating func append(hexadecimal byte: UInt8) {
    append(byte >> 4 + (byte >> 4 < 10 ? 48 : 87))
    append(byte & 15 + (byte & 15 < 10 ? 48 : 87))
  }

  /// Appends the bytes of `write`, with U+FFFD for bytes that are no UTF-8.
  fileprivate mutating func appendValid(_ write: (inout [UInt8]) throws -> Void) rethrows {
    let start = count
    try write(&self)
    guard !withUnsafeBufferPointer({ $0.bytes(start..<$0.count).isASCII }) else { return }
    replaceSubrange(start..., with: String(decoding: self[start...], as: UTF8.self).utf8)
  }
}
