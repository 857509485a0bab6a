import CKernels
import WeirLog
import WeirTables

/// The number of nulls, the extremes and the sum of each column in each stretch of a segment.
///
/// A *stretch* is a range of rows within one block. The stretches of a file follow each other without gaps.
///
///     let stretch = summaries.stretch(of: row)
///     let greatest = try summaries.read(.greatest, column: 2, at: [stretch])
///
/// Layout: the number of stretches and the rows of each. Each column then has the number of its fields, their length,
/// and the fields one after the other. A field is a `ColumnBlock`, after its length, for each page of 256 stretches.
package final class SegmentSummaries: Sendable {
  /// A column has the first few fields: strings one, timestamps three, and numbers all.
  package enum Field: Int, Sendable {
    case nullCount
    /// Values of the column, widened as `SegmentFile.read` does it; null for a stretch without values.
    case least, greatest
    /// The sum of the values, or of the units of decimals. It is `high + low` for floating-point numbers,
    /// `high * 2^64 + low` with an unsigned `low` for DECIMAL128, and otherwise `high * 2^32 + low`.
    case high, low

    fileprivate var isExtreme: Bool { self == .least || self == .greatest }
  }

  private struct Column {
    let type: ElementType
    let scale: Int
    let fieldCount: Int
    let bytes: Range<Int>
  }

  fileprivate static let pageStretches = 256

  /// The first row of each stretch, and then the number of rows.
  package let starts: [Int]
  private let columns: [Column]
  private let bytes: [UInt8]
  private let place: FilePlace

  /// About its memory.
  package var byteCount: Int { bytes.count + 8 * starts.count + MemoryLayout<Column>.stride * columns.count }

  // MARK: Writing

  /// The `starts` of a file whose stretches end with each block, and at some further rows.
  /// - Parameter borders: ascending.
  static func starts(rowCount: Int, borders: [Int]) -> [Int] {
    var starts: [Int] = [0]
    var next = 0
    while let row = starts.last, row < rowCount {
      while next < borders.count, borders[next] <= row { next += 1 }
      let blockEnd: Int = (row / SegmentFile.blockRows + 1) * SegmentFile.blockRows
      starts.append(min(blockEnd, next < borders.count ? borders[next] : rowCount, rowCount))
    }
    return starts
  }

  /// - Parameter columns: the result of `SummaryBuilder.encoded` for each column.
  static func encode(starts: [Int], columns: [[UInt8]], into footer: inout ByteEncoder) {
    footer.add(UInt32(starts.count - 1))
    for index in 1..<starts.count { footer.add(UInt16(starts[index] - starts[index - 1])) }
    for column in columns { footer.add(column) }
  }

  // MARK: Reading

  /// - Throws: `.io` for bytes that `encode` did not write.
  init(_ footer: inout ByteDecoder, rowCount: Int, types: [(type: ElementType, scale: Int)]) throws {
    let (first, count) = (footer.next, Int(try footer.number(UInt32.self)))
    let lengths = try footer.run(2 * count)
    var starts = [Int](repeating: 0, count: count + 1)
    for index in 0..<count {
      starts[index + 1] = starts[index] + Int(lengths.loadUnaligned(fromByteOffset: 2 * index, as: UInt16.self))
    }
    guard starts[count] == rowCount else { throw first.damaged("its summaries have another number of rows") }
    var (whole, columns): (ByteDecoder, [Column]) = (footer, [])
    let place = footer.next
    for (type, scale) in types {
      let fieldCount = Int(try footer.run(1)[0])
      let length = try footer.run(Int(try footer.number(UInt32.self))).count
      let end: Int = footer.next.offset - place.offset
      columns.append(Column(type: type, scale: scale, fieldCount: fieldCount, bytes: end - length..<end))
    }
    bytes = Array(try whole.run(footer.next.offset - place.offset))
    self.starts = starts
    self.columns = columns
    self.place = place
  }

  /// The number of the stretch that has a row.
  package func stretch(of row: Int) -> Int {
    var (low, high) = (0, starts.count - 1)
    while high - low > 1 {
      let middle: Int = (low + high) / 2
      if starts[middle] <= row { low = middle } else { high = middle }
    }
    return low
  }

  package func type(ofColumn index: Int) -> ElementType { columns[index].type }

  package func has(_ field: Field, column: Int) -> Bool { field.rawValue < columns[column].fieldCount }

  /// A field of some stretches.
  /// - Parameter stretches: ascending; one may repeat.
  /// - Precondition: the column has the field.
  package func read(_ field: Field, column index: Int, at stretches: [Int]) throws -> Vector {
    precondition(has(field, column: index), "the column has no such field")
    let column = columns[index]
    let storage: Storage = field.storage(for: column.type)
    let decoded: Storage = ColumnBlock.decodedStorage(of: storage)
    let isOwnType: Bool = field.isExtreme && decoded == storage
    let type: ElementType = isOwnType ? column.type : decoded == .double ? .double : .long
    let result = try FixedVector(type, count: stretches.count, scale: isOwnType ? column.scale : 0)
    let (target, width) = (result.raw.assumingMemoryBound(to: Int64.self), decoded.width / 8)
    let (size, stretchCount) = (Self.pageStretches, starts.count - 1)
    let page = UnsafeMutablePointer<Int64>.allocate(capacity: size * width)
    defer { page.deallocate() }
    try bytes.withUnsafeBytes { bytes in
      var pages = ByteDecoder(
        UnsafeRawBufferPointer(rebasing: bytes[column.bytes]), at: place + column.bytes.lowerBound)
      // The first stretch of the next page. Those of the earlier fields count as negative.
      var first: Int = -field.rawValue * ((stretchCount + size - 1) / size) * size
      var row = 0
      while row < stretches.count {
        let length = Int(try pages.run(4).loadUnaligned(as: UInt32.self))
        let place = pages.next
        var block = ByteDecoder(try pages.run(length), at: place)
        if stretches[row] < first + size {
          try ColumnBlock.decode(&block, storage, count: min(size, stretchCount - first), into: page)
        }
        while row < stretches.count, stretches[row] < first + size {
          let source: Int = (stretches[row] - first) * width
          target[row * width] = page[source]
          if width == 2 { target[row * 2 + 1] = page[source + 1] }
          row += 1
        }
        first += size
      }
    }
    return result
  }
}

extension SegmentSummaries.Field {
  /// The storage in which the field of a column is encoded.
  fileprivate func storage(for type: ElementType) -> Storage {
    isExtreme ? type.storage : self != .nullCount && type.isFloating ? .double : .int64
  }
}

/// Computes the summaries of one column from its blocks, while these are in the processor's cache.
struct SummaryBuilder {
  private typealias Field = SegmentSummaries.Field

  private let type: ElementType
  private let starts: [Int]
  private var fieldCount: Int
  /// The elements of each field: integers, the bits of doubles, or both halves of each DECIMAL128.
  private var fields = [[Int64]](repeating: [], count: 5)

  /// The sum of a block of smaller units stays within the 38 digits of a decimal.
  private static let unitsEnd: UInt128 = 1 << 116

  /// - Parameter starts: see `SegmentSummaries.starts`.
  init(_ type: ElementType, starts: [Int]) {
    self.type = type
    self.starts = starts
    let isNumber: Bool = type == .decimal128 || ColumnBlock.decodedStorage(of: type.storage).width == 8
    fieldCount = type.storage == .string ? 1 : !isNumber ? 0 : type.isTemporal ? 3 : 5
  }

  private mutating func append(_ field: Field, _ word: Int64) { fields[field.rawValue].append(word) }

  private mutating func append(_ field: Field, real: Double) { append(field, Int64(bitPattern: real.bitPattern)) }

  private mutating func append(_ sums: RangeReduction.Sums) {
    for row in 0..<sums.high.count {
      append(.high, sums.high.raw.load(fromByteOffset: 8 * row, as: Int64.self))
      append(.low, sums.low.raw.load(fromByteOffset: 8 * row, as: Int64.self))
    }
    withExtendedLifetime(sums) {}
  }

  /// Adds all stretches of a column of strings.
  /// - Parameter rows: the rows of the column that the file has.
  mutating func add(_ strings: StringVector, rows: [Int]) {
    for index in 1..<starts.count {
      var count: Int64 = 0
      for row in starts[index - 1]..<starts[index] where strings.isNull(at: rows[row]) { count += 1 }
      append(.nullCount, count)
    }
  }

  /// Adds the stretches of the next block of a column with a fixed width.
  /// - Returns: the bounds of a block of integers, timestamps or floating-point numbers.
  mutating func add(block values: Vector) throws -> SegmentFile.Bounds? {
    guard fieldCount > 1 else { return nil }
    var (ranges, next): ([Range<Int>], Int) = ([], fields[Field.nullCount.rawValue].count)
    let first: Int = starts[next]
    while starts[next] - first < values.count {
      ranges.append(starts[next] - first..<starts[next + 1] - first)
      next += 1
    }
    if type.isFloating { return try addReals(try values.doubles(), ranges) }
    if type != .decimal128 { return try addIntegers(try values.longs(), ranges) }
    for range in ranges { addUnits(values, range) }
    return nil
  }

  private mutating func addReals(_ values: Vector, _ ranges: [Range<Int>]) throws -> SegmentFile.Bounds {
    var (least, greatest, hasNull): (Double, Double, Bool) = (.infinity, -.infinity, false)
    for range in ranges {
      let numbers = UnsafeBufferPointer<Double>(
        start: values.pointer(Double.self) + range.lowerBound, count: range.count)
      let found = weir_range_of_doubles(numbers.baseAddress, range.count)
      /// Of the two zeros, a scan returns the one that comes first.
      func shown(_ extreme: Double) -> Double {
        found.missing == range.count ? .null : extreme == 0 ? numbers.first { $0 == 0 } ?? extreme : extreme
      }
      append(.nullCount, Int64(found.missing))
      append(.least, real: shown(found.least))
      append(.greatest, real: shown(found.greatest))
      least = min(least, found.least)
      greatest = max(greatest, found.greatest)
      hasNull = hasNull || found.missing > 0
    }
    append(try RangeReduction.exactSums(values, ranges))
    return SegmentFile.Bounds(least: least, greatest: greatest, hasNull: hasNull)
  }

  private mutating func addIntegers(_ values: Vector, _ ranges: [Range<Int>]) throws -> SegmentFile.Bounds {
    defer { withExtendedLifetime(values) {} }
    var (least, greatest, hasNull): (Double, Double, Bool) = (.infinity, -.infinity, false)
    for range in ranges {
      let found = weir_range_of_integers(values.pointer(Int64.self) + range.lowerBound, range.count)
      let isEmpty: Bool = found.missing == range.count
      append(.nullCount, Int64(found.missing))
      append(.least, isEmpty ? .null : found.least)
      append(.greatest, isEmpty ? .null : found.greatest)
      hasNull = hasNull || found.missing > 0
      guard !isEmpty else { continue }
      least = min(least, Double(found.least))
      greatest = max(greatest, Double(found.greatest))
    }
    if !type.isTemporal { append(try RangeReduction.integerSums(values, ranges)) }
    return SegmentFile.Bounds(least: least, greatest: greatest, hasNull: hasNull)
  }

  private mutating func addUnits(_ values: Vector, _ range: Range<Int>) {
    defer { withExtendedLifetime(values) {} }
    let units = values.pointer(Int128.self)
    var (least, greatest, sum, nullCount): (Int128, Int128, Int128, Int) = (.max, .null, 0, range.count)
    for row in range where !units[row].isNull {
      least = min(least, units[row])
      greatest = max(greatest, units[row])
      sum &+= units[row]
      nullCount -= 1
    }
    if nullCount == range.count {
      least = .null
    } else if max(least.magnitude, greatest.magnitude) >= Self.unitsEnd {
      fieldCount = 3
    }
    append(.nullCount, Int64(nullCount))
    for (field, extreme) in [(Field.least, least), (Field.greatest, greatest)] {
      append(field, Int64(truncatingIfNeeded: extreme))
      append(field, Int64(truncatingIfNeeded: extreme >> 64))
    }
    append(.high, Int64(truncatingIfNeeded: sum >> 64))
    append(.low, Int64(truncatingIfNeeded: sum))
  }

  /// The entry of the column in the footer.
  /// - Precondition: all stretches have been added.
  func encoded() throws -> [UInt8] {
    let count: Int = starts.count - 1
    var pages = ByteEncoder()
    for number in 0..<fieldCount {
      guard let field = Field(rawValue: number) else { break }
      let values = try vector(of: field)
      for first in stride(from: 0, to: count, by: SegmentSummaries.pageStretches) {
        var block = ByteEncoder()
        try ColumnBlock.encode(values.slice(first, min(SegmentSummaries.pageStretches, count - first)), into: &block)
        pages.add(UInt32(block.bytes.count))
        pages.add(block.bytes)
      }
    }
    var entry = ByteEncoder()
    entry.add(UInt8(fieldCount))
    entry.add(UInt32(pages.bytes.count))
    return entry.bytes + pages.bytes
  }

  private func vector(of field: Field) throws -> Vector {
    let (words, count, storage) = (fields[field.rawValue], starts.count - 1, field.storage(for: type))
    precondition(words.count == (storage == .wide ? 2 * count : count), "a field has a value for each stretch")
    guard storage == .float else {
      let values = try FixedVector(storage == .wide ? type : storage == .double ? .double : .long, count: count)
      values.raw.copyMemory(from: words, byteCount: 8 * words.count)
      return values
    }
    // As FLOAT, the extremes have as few digits as the column.
    let values = try FixedVector(.float, count: count)
    let target = values.pointer(Float.self)
    for row in 0..<count {
      let value = Double(bitPattern: UInt64(bitPattern: words[row]))
      target[row] = value.isNull ? .null : Float(value)
    }
    return values
  }
}
