import WeirAnalytics
import WeirRuntime
import WeirTables

// Digests, checksums and other codes.
extension StandardCatalog {
  static let encoding: [Builtin] = digests + base64 + hexadecimal + characterSets + genomes + layouts + points

  private static let digests: [Builtin] = [
    Builtin("md5(X)", rowwiseFrom: 1) { call in
      try mappingTextsInPieces(call) { column in
        try TextRows.mapped(column) { texts in
          let result = try FixedVector(.int128, count: texts.count)
          var target = result.pointer(Wide.self)
          try TextRows.forEach(texts) { text in
            var digest = MD5()
            digest.update(text)
            target.pointee = digest.finish()
            target += 1
          }
          return result
        }
      }
    },
    Builtin("gmd5(X)") { call in
      var digest = MD5()
      try naming(call.name) { try ElementBytes.add(call[0], to: &digest) }
      return .wide(digest.finish(), .int128)
    },
    Builtin("rowGmd5(args...)") { call in
      let parts = try (0..<call.count).map { try call.vector($0) }
      guard let rows = parts.first?.count, parts.allSatisfy({ $0.count == rows }) else {
        throw KernelError.shape("rowGmd5: the arguments must have equally many rows")
      }
      return .vector(try naming(call.name) { try ElementBytes.digests(ofRows: parts) })
    },
    Builtin("hmac(key, message, [digest='sha256'])") { call in
      let (key, message) = (ForeignBytes.bytes(of: try call.string(0)), ForeignBytes.bytes(of: try call.string(1)))
      let name = try call.string(2, default: "sha256").lowercased()
      let hash = SecureHash(rawValue: name)
      guard hash != nil || name == "md5" else {
        throw call.invalid(2, "must be \"sha1\", \"sha224\", \"sha256\", \"sha384\", \"sha512\" or \"md5\"")
      }
      let code = MessageCode.compute(key, message, blockSize: hash?.blockSize ?? 64) {
        hash?.digest($0) ?? MessageCode.md5($0)
      }
      return .string(code.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined())
    },
    Builtin("crc32(str, [cksum=0])", rowwiseFrom: 1) { call in
      let start = UInt32(truncatingIfNeeded: try call.int(1, default: 0))
      return try mappingTexts(call, toInts: { Int(Int32(bitPattern: CRC32.checksum($0, start: start))) })
    },
    Builtin("objectChecksum(vector, [prev=0])") { call in
      let start = UInt32(truncatingIfNeeded: try call.int(1, default: 0))
      return .int(Int(Int32(bitPattern: try checksum(try call.vector(0), start: start))))
    },
  ]

  /// Of the bytes as they lie in memory, those of texts behind each other.
  private static func checksum(_ vector: Vector, start: UInt32) throws -> UInt32 {
    guard !vector.storage.isNested else {
      throw KernelError.type("objectChecksum: a vector of one type is expected, got \(vector.type.name)")
    }
    guard vector.storage.isFixedWidth, vector.storage != .symbol else {
      var sum = start
      try TextRows.forEach(vector) { sum = CRC32.checksum($0, start: sum) }
      return sum
    }
    let bytes = vector.raw.assumingMemoryBound(to: UInt8.self)
    return withExtendedLifetime(vector) {
      CRC32.checksum(TextBytes(start: bytes, count: vector.count * vector.storage.width), start: start)
    }
  }

  private static let base64: [Builtin] = [
    Builtin("base64Encode(X)", rowwiseFrom: 1) { call in
      try editingTexts(call, Base64.encode)
    },
    Builtin("base64Decode(X)", rowwiseFrom: 1) { call in
      try mappingTextsInPieces(call) { try TextRows.strings($0, Base64.decode).cast(to: .blob) }
    },
  ]

  private static let hexadecimal: [Builtin] = [
    Builtin("hex(X, [reverse=false])", axis: .elementwise) { call in
      let isReversed = try call.bool(1, default: false)
      return try mapping(call) { numbers in
        guard numbers.storage.isFixedWidth else { throw call.expected(0, "numbers") }
        return try inPieces(numbers, call) { try hexadecimalTexts($0, isReversed: isReversed) }
      }
    }
  ]

  private static func hexadecimalTexts(_ numbers: Vector, isReversed: Bool) throws -> Vector {
    let width = numbers.storage.width
    let first = numbers.raw.assumingMemoryBound(to: UInt8.self) + (isReversed ? 0 : width - 1)
    defer { withExtendedLifetime(numbers) {} }
    return try StringVector.written(count: numbers.count, bytesMax: 2 * width) { row, text in
      let (source, step, target) = (first + row &* width, isReversed ? 1 : -1, UnsafeMutableRawBufferPointer(text))
      for index in 0..<width {
        let byte = UInt16(source[index &* step])
        // Both digits at once; one above 9 carries into bit 4 when 6 is added.
        let digits = byte &>> 4 | (byte & 15) &<< 8
        let letters = digits &+ 0x3030 &+ 39 &* ((digits &+ 0x0606) &>> 4 & 0x0101)
        target.storeBytes(of: letters.littleEndian, toByteOffset: 2 &* index, as: UInt16.self)
      }
      return 2 * width
    }
  }

  private static let genomes: [Builtin] = [
    Builtin("encodeShortGenomeSeq(X)", aliases: ["encodeSGS"]) { call in
      if let bases = call[0].vector, bases.type == .char {
        let letters: [UInt8] = try (0..<bases.count).mapRows { UInt8(bitPattern: bases.pointer(Int8.self)[$0]) }
        return letters.withUnsafeBufferPointer(GenomeSequence.encoded).map { .long($0) } ?? .null(.long)
      }
      return try mappingTextsInPieces(call) { try TextRows.integers($0, .long) { GenomeSequence.encoded($0) } }
    }.takingRowByRow(0),
    Builtin("decodeShortGenomeSeq(X)", aliases: ["decodeSGS"], axis: .elementwise) { call in
      try mapping(call) { codes in
        let integers =
          try (codes.type.isIntegerLike || codes.type.isDecimal) && codes.storage.isFixedWidth
          ? codes.cast(to: .long).longs()
          : FixedVector.ofIntegers(.long, count: codes.count) { try codes.cell(at: $0).asInt64() }
        return try inPieces(integers, call) { longs in
          let values = longs.pointer(Int64.self)
          return try StringVector.written(count: longs.count, bytesMax: GenomeSequence.basesMax) {
            GenomeSequence.decode(values[$0], to: $1)
          }
        }
      }
    },
    Builtin("genShortGenomeSeq(X, window)", aliases: ["genSGS"]) { call in
      let window = try call.int(1)
      guard (2...GenomeSequence.basesMax).contains(window) else {
        throw call.invalid(1, "must be 2 to \(GenomeSequence.basesMax), got \(window)")
      }
      var bases: [UInt8] = []
      if let chars = call[0].vector {
        try TextRows.forEach(chars) { bases += $0 }
      } else {
        bases = Array(try call.string(0).utf8)
      }
      let type: ElementType = window <= 4 ? .short : window <= 12 ? .int : .long
      return .vector(
        try bases.withUnsafeBufferPointer { bases in
          try FixedVector.ofIntegers(type, count: bases.count) { start in
            start + window <= bases.count ? GenomeSequence.encoded(bases.bytes(start..<start + window)) : nil
          }
        })
    },
  ]

  private static let layouts: [Builtin] = [
    Builtin("pack(format, args...)") { call in .string(try naming(call.name) { try BytePacking.packed(call) }) },
    Builtin("unpack(format, buf)") { call in
      .vector(
        try naming(call.name) { try BytePacking.unpacked(try BinaryLayout(try call.string(0)), try call.string(1)) })
    },
  ]

  private static let points: [Builtin] = [
    Builtin("rdp(pointList, epsilon)") { call in
      let epsilon = try call.double(1)
      guard epsilon >= 0 else { throw call.invalid(1, "must not be negative") }
      return .vector(try naming(call.name) { try LineSimplification.simplified(try call.vector(0), epsilon: epsilon) })
    }
  ]
}

/// The bytes of values, one behind the other.
private enum ElementBytes {
  /// Returns the digest of each row of some columns, as INT128.
  /// - Precondition: there is a column, and all have equal length.
  static func digests(ofRows columns: [Vector]) throws -> Vector {
    let parts: [(values: Vector, offsets: [Int]?)] = try columns.map { column in
      let lists = column as? ArrayVector
      let values: Vector = lists?.values ?? column
      return (values.storage == .symbol ? try values.cast(to: .string) : values, lists?.offsets)
    }
    let result = try FixedVector(.int128, count: columns[0].count)
    for row in 0..<result.count {
      try Interruption.check(atRow: row)
      var digest = MD5()
      for (values, offsets) in parts {
        let elements: Range<Int> = offsets.map { $0[row]..<$0[row + 1] } ?? row..<row + 1
        if values.storage.isNested {
          for index in elements { try add(values.cell(at: index), to: &digest) }
        } else {
          add(values, elements, to: &digest)
        }
      }
      result.pointer(Wide.self)[row] = digest.finish()
    }
    return result
  }

  static func add(_ value: borrowing Cell, to digest: inout MD5) throws {
    try ValueWalk.check()
    switch value.heapKind {
    case .vector:
      let vector = value.unsafeObject(as: Vector.self)
      if let tuple = vector as? AnyVector {
        for index in 0..<tuple.count { try add(tuple.cell(at: index), to: &digest) }
      } else {
        try add((vector as? ArrayVector)?.values ?? vector, to: &digest)
      }
    case .matrix: try add(value.unsafeObject(as: MatrixObject.self).values, to: &digest)
    case .pair: try add(value.unsafeObject(as: PairObject.self).elements, to: &digest)
    default:
      guard value.isScalar else {
        throw KernelError.type("a scalar, vector, pair or matrix is expected, got \(ValueDescription.short(value))")
      }
      try add(try Vector.repeating(value, count: 1), to: &digest)
    }
  }

  private static func add(_ vector: Vector, to digest: inout MD5) throws {
    guard vector.storage.isFixedWidth else { return try TextRows.forEach(vector) { digest.update($0) } }
    add(vector, 0..<vector.count, to: &digest)
  }

  /// - Precondition: the elements are strings, or have a fixed width.
  private static func add(_ vector: Vector, _ elements: Range<Int>, to digest: inout MD5) {
    if let strings = vector as? StringVector {
      for index in elements { ForeignBytes.withBytes(of: strings.bytes(at: index)) { digest.update($0) } }
      return
    }
    let width: Int = vector.storage.width
    let start = vector.raw.assumingMemoryBound(to: UInt8.self) + elements.lowerBound * width
    withExtendedLifetime(vector) { digest.update(TextBytes(start: start, count: elements.count * width)) }
  }
}

/// Values in bytes.
private enum BytePacking {
  static func packed(_ call: borrowing Call) throws -> String {
    let layout = try BinaryLayout(try call.string(0))
    var bytes: [UInt8] = []
    var next = 1
    for field in layout.fields {
      bytes += [UInt8](repeating: 0, count: field.gap)
      guard call.has(next) else {
        throw KernelError.arguments("\(layout.fields.count) values are expected, got \(next - 1)")
      }
      bytes += try self.bytes(call[next], field, layout)
      next += 1
    }
    return ForeignBytes.text(bytes)
  }

  private static func bytes(
    _ value: borrowing Cell, _ field: BinaryLayout.Field, _ layout: BinaryLayout
  ) throws -> [UInt8] {
    switch field.kind {
    case .padding: return [UInt8](repeating: 0, count: field.size)
    case .text:
      let text = Array(ForeignBytes.bytes(of: value.text).prefix(field.size))
      return text + [UInt8](repeating: 0, count: field.size - text.count)
    case .float: return layout.bytes(UInt64(Float(try value.asDouble()).bitPattern), size: field.size)
    case .double: return layout.bytes(try value.asDouble().bitPattern, size: field.size)
    case .char where value.stringValue != nil: return [ForeignBytes.bytes(of: value.text).first ?? 0]
    default: return layout.bytes(UInt64(bitPattern: try value.asInt64()), size: field.size)
    }
  }

  static func unpacked(_ layout: BinaryLayout, _ text: String) throws -> Vector {
    let bytes = ForeignBytes.bytes(of: text)
    guard bytes.count == layout.byteCount else {
      throw KernelError.value("the format has \(layout.byteCount) bytes, the buffer \(bytes.count)")
    }
    let result = AnyVector(capacity: layout.fields.count)
    var position = 0
    for field in layout.fields {
      let own = bytes[(position + field.gap)..<(position + field.gap + field.size)]
      position += field.gap + field.size
      result.push(value(own, field, layout))
    }
    return result
  }

  private static func value(_ bytes: ArraySlice<UInt8>, _ field: BinaryLayout.Field, _ layout: BinaryLayout) -> Cell {
    let bits = field.kind == .text ? 0 : layout.bits(bytes)
    switch field.kind {
    case .padding: return .void
    case .char: return .char(Int8(truncatingIfNeeded: bits))
    case .signed:
      let unused = UInt64(64 - field.size * 8)
      return .long(Int64(bitPattern: bits << unused) >> Int64(unused))
    case .unsigned: return .long(Int64(bitPattern: bits))
    case .float: return .double(Double(Float(bitPattern: UInt32(truncatingIfNeeded: bits))))
    case .double: return .double(Double(bitPattern: bits))
    case .text: return .string(ForeignBytes.text(Array(bytes)))
    }
  }
}

extension MessageCode {
  fileprivate static func md5(_ message: [UInt8]) -> [UInt8] {
    var digest = MD5()
    digest.update(message)
    let result = digest.finish()
    return [result.high, result.low].flatMap { (word: UInt64) -> [UInt8] in
      stride(from: 56, through: 0, by: -8).map { (shift: Int) -> UInt8 in UInt8(truncatingIfNeeded: word >> shift) }
    }
  }
}
