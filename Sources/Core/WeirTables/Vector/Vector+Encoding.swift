import WeirHost

/// A column in dictionary encoding. A function of the column has to run only on its values.
///
///     if let encoded = try names.encoded(searches: true, threads) {
///       let result = try kernel(encoded.values).gather(codes: encoded.codes)
///     }
package struct DictionaryEncoding {
  /// The values, in the type of the column. Some may occur in no row.
  package let values: Vector
  /// INT: for each row the index of its value.
  package let codes: FixedVector
}

extension Vector {
  /// The column in dictionary encoding; nil unless it has clearly fewer values than rows.
  /// - Parameter searches: whether a column without a dictionary is searched for repetitions. That costs about as much
  ///   as a cheap function.
  package final func encoded(searches: Bool, _ threads: any Threads) throws -> DictionaryEncoding? {
    if let symbols = self as? SymbolVector {
      let valueCount = symbols.dictionary.count
      guard valueCount * 2 <= count else { return nil }
      let all = try FixedVector.ofIntegers(.int, count: valueCount) { Int64($0) }
      return DictionaryEncoding(values: SymbolVector(codes: all, dictionary: symbols.dictionary), codes: symbols.codes)
    }
    if let dictionary = textDictionary {
      guard type == .string, dictionary.count * 4 <= count * 3, let strings = self as? StringVector,
        let codes = try dictionary.codes(of: strings, threads)
      else { return nil }
      return DictionaryEncoding(values: try dictionary.texts(among: codes), codes: codes)
    }
    guard searches else { return nil }
    if storage == .int32, !type.isDecimal { return try encodedByRange(threads) }
    guard type == .string, storage == .string, try repeatsStrings() else { return nil }
    let encoded = try TextCodes(self, threads)
    return DictionaryEncoding(values: encoded.texts, codes: encoded.codes)
  }

  /// Whether nearly all rows of a sample have a string that another of its rows has too. The share of the others
  /// estimates the share of all rows whose string the sample lacks (Good 1953).
  private func repeatsStrings() throws -> Bool {
    let size = min(count / 32, 1 << 13)
    guard size >= 32 else { return false }
    return try RowGrouping.make(keys: [sample(size)], threads: SerialThreads()).counts().count { $0 == 1 } * 8 <= size
  }

  /// One row of each of `size` equal stretches, at scattered places, so that no period of the rows shows.
  /// - Precondition: `size` is from 1 to `count`.
  final func sample(_ size: Int) throws -> Vector {
    let stretch = count / size
    return try gather((0..<size).map { $0 * stretch + (($0 &* 0x9E37_79B1) >> 8) % stretch })
  }

  /// The values are null, and all from the least to the greatest.
  private func encodedByRange(_ threads: any Threads) throws -> DictionaryEncoding? {
    let source = pointer(Int32.self)
    // Null wraps around to the greatest integer.
    var belowLeast = Int32.max
    var greatest = Int32.min
    for start in stride(from: 0, to: count, by: 4096) {
      for row in start..<min(start + 4096, count) {
        belowLeast = min(belowLeast, source[row] &- 1)
        greatest = max(greatest, source[row])
      }
      guard (Int(greatest) - Int(belowLeast)) * 16 <= count else { return nil }
    }
    guard belowLeast < greatest else { return nil }
    let base = belowLeast
    let values = try FixedVector.ofIntegers(type, count: Int(greatest) - Int(base) + 1) {
      $0 == 0 ? nil : Int64(base) + Int64($0)
    }
    let codes = try FixedVector(.int, count: count)
    let target = codes.pointer(Int32.self)
    try RowPieces.forEachChunk(rows: count, threads) { _, rows in
      Vector.subtract(base, source + rows.lowerBound, rows.count, into: target + rows.lowerBound)
    }
    return withExtendedLifetime(self) { DictionaryEncoding(values: values, codes: codes) }
  }

  private static func subtract(
    _ base: Int32, _ source: UnsafePointer<Int32>, _ count: Int, into target: UnsafeMutablePointer<Int32>
  ) {
    for row in 0..<count { target[row] = max(source[row], base) &- base }
  }

  /// The vector with its strings in a `TextDictionary`. Rows that are gathered from it are then grouped and sorted by
  /// their codes.
  package final func inTextDictionary(_ threads: any Threads) throws -> Vector {
    guard type == .string, let strings = self as? StringVector,
      !UnsafeBufferPointer(start: pointer(UInt64.self), count: count).contains(StringReference.emptyText.bits)
    else { return self }
    let encoded = try TextCodes(strings, threads)
    let texts = encoded.texts
    let present = (0..<texts.count).filter { !texts.bytes(at: $0).isEmpty }
    let byteCount = present.reduce(0) { $0 + TextDictionary.headerBytes + texts.bytes(at: $1).count }
    var codes = [Int32](repeating: 0, count: texts.count)
    let dictionary = try TextDictionary(count: present.count + 1, byteCount: byteCount) { records in
      guard var target = records.baseAddress else { return }
      for (index, row) in present.enumerated() {
        let text = texts.bytes(at: row)
        codes[row] = Int32(index + 1)
        target.storeBytes(of: UInt32(text.count), as: UInt32.self)
        target += TextDictionary.headerBytes
        text.copy(to: target.assumingMemoryBound(to: UInt8.self))
        target += text.count
      }
    }
    let own = try FixedVector(.int, count: count)
    try encoded.decode(codes, into: own.pointer(Int32.self), threads)
    return try dictionary?.strings(.string, codes: own) ?? self
  }
}
