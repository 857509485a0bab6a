import CKernels
import CWeir
import WeirHost
import WeirTables

/// Builds the vector of a column from the physical values that `PageValues` decodes.
///
/// It hands them to `ArrowColumnReader` in batches that stay in the cache, so Parquet and Arrow have the same types,
/// limits and errors. Strings are converted once for each entry of a dictionary, and the rows keep their codes.
final class ParquetVectorBuilder {
  /// The change from a physical value to the layout of its Arrow format.
  private enum Step {
    case keep
    /// Integers of four bytes become integers of so many bytes.
    case resize(Int)
    /// Integers of eight bytes become integers of sixteen.
    case widen(isUnsigned: Bool)
    case int96
    /// Big-endian bytes become integers of sixteen bytes.
    case decimal
    /// Spans of so many bytes become these bytes.
    case inline(Int)
    /// Spans become offsets and consecutive bytes.
    case join(isText: Bool)
  }

  /// The number of elements so far.
  private(set) var count: Int = 0
  /// Whether a string that is not null in the file has become null, because it is empty. `finish` sets it.
  private(set) var hasEmptyStrings: Bool = false

  private let step: Step
  /// Gets all values, but for strings only those that `codes` refers to, after one null.
  private let reader: ArrowColumnReader
  /// For each element of a column of strings its index in `reader`; nil for other types.
  private let codes: FixedVector?
  /// The type to which `finish` converts: SYMBOL, or a type that an INT64 reaches by way of a decimal.
  private let finalType: ElementType?
  /// The index in `reader` of the first entry of the present dictionary.
  private var dictionaryStart: Int = 0
  private var hasPlainStrings: Bool = false

  private let gathered = PageMemory()
  private let changed = PageMemory()
  private let joined = PageMemory()
  private let validity = PageMemory()

  private static let batchCount: Int = 4096

  /// - Parameter capacity: the expected number of elements.
  /// - Throws: `.type` when Weir has no type for the column.
  init(_ column: ParquetColumn, _ leaf: ParquetNode, capacity: Int, on disk: any Disk) throws {
    var field: ArrowField = column.element
    var finalType: ElementType?
    switch (leaf.physical, field.format) {
    case (.boolean, _):
      (field.format, field.extensionName) = ("c", "arrow.bool8")
      step = .resize(1)
    case (.int32, "c"), (.int32, "C"): step = .resize(1)
    case (.int32, "s"), (.int32, "S"): step = .resize(2)
    case (.int32, "l"): step = .resize(8)
    case (.int64, "u"), (.int64, "g"), (.int64, "d:38,0"):
      finalType = field.format == "u" ? .string : field.format == "g" ? .double : nil
      field.format = "d:38,0"
      step = .widen(isUnsigned: leaf.isUnsigned)
    case (.int96, _): step = .int96
    case (.fixedBytes, "e"): step = .inline(2)
    case (.fixedBytes, _) where leaf.annotation == .uuid:
      field.format = "w:16"
      step = .inline(16)
    case (_, "u"), (_, "z"):
      step = .join(isText: field.format == "u")
      finalType = field.format == "u" && column.type?.type == .symbol ? .symbol : nil
      field.format = field.format.uppercased()
    case (.bytes, _), (.fixedBytes, _): step = .decimal
    default: step = .keep
    }
    self.finalType = finalType
    reader = try ArrowColumnReader(field, on: disk)
    if case .join = step {
      codes = try FixedVector(.int, count: 0, capacity: capacity)
      try reader.vector.append(.void)
    } else {
      codes = nil
      try reader.vector.reserve(capacity)
    }
  }

  // MARK: Appending

  func beginDictionary(_ values: UnsafeRawPointer, count: Int) throws {
    guard codes != nil else { return }
    dictionaryStart = reader.vector.count
    try convert(values, width: MemoryLayout<weir_span>.stride, at: nil, count: count)
  }

  /// - Parameter indices: valid indices into the dictionary, or -1 for null.
  func append(codes indices: UnsafePointer<Int32>, count: Int, of dictionary: UnsafeRawPointer, width: Int) throws {
    guard let codes else { return try append(dictionary, width: width, at: indices, count: count) }
    let target = try codes.extend(count).assumingMemoryBound(to: Int32.self)
    let start = Int32(dictionaryStart)
    for row in 0..<count { target[row] = indices[row] < 0 ? 0 : indices[row] &+ start }
    self.count += count
  }

  /// - Parameter indices: valid indices into `values`, or -1 for null; nil for the first `count` values.
  func append(_ values: UnsafeRawPointer, width: Int, at indices: UnsafePointer<Int32>?, count: Int) throws {
    let start = Int32(clamping: reader.vector.count)
    try convert(values, width: width, at: indices, count: count)
    self.count += count
    guard let codes else { return }
    let target = try codes.extend(count).assumingMemoryBound(to: Int32.self)
    var present: Int32 = 0
    for row in 0..<count {
      target[row] = indices?[row] ?? 0 < 0 ? 0 : start &+ Int32(truncatingIfNeeded: row)
      present |= target[row]
    }
    if present != 0 { hasPlainStrings = true }
  }

  func finish() throws -> Vector {
    var values: Vector = reader.vector
    guard let codes else { return try finalType.map { try values.cast(to: $0) } ?? values }
    hasEmptyStrings = usesEmptyEntry(values, codes)
    let repeats: Bool = !hasPlainStrings && values.count * 2 <= count
    if finalType == .symbol, repeats {
      values = try values.cast(to: .symbol)
    } else if repeats, Shortcut.blocks.isOn {
      values = try values.inTextDictionary(SerialThreads())
    }
    return try values.gather(codes: codes)
  }

  private func usesEmptyEntry(_ entries: Vector, _ codes: FixedVector) -> Bool {
    guard entries.slice(1, entries.count - 1).hasNull else { return false }
    let (references, used) = (entries.pointer(UInt64.self), codes.pointer(Int32.self))
    for row in 0..<codes.count where used[row] != 0 && references[Int(used[row])] == 0 { return true }
    return false
  }

  // MARK: Batches

  private func convert(_ values: UnsafeRawPointer, width: Int, at indices: UnsafePointer<Int32>?, count: Int) throws {
    guard count <= Table.rowsMax - reader.vector.count || codes == nil else {
      throw KernelError.range("a column has at most \(Table.rowsMax) strings")
    }
    for start in stride(from: 0, to: count, by: Self.batchCount) {
      try Interruption.check()
      let size: Int = min(Self.batchCount, count - start)
      guard let indices else {
        try hand(values + start * width, validity: nil, count: size)
        continue
      }
      let batch: UnsafeMutableRawPointer = try gathered.reserve(size, width: width)
      weir_gather_elements(values, width, indices + start, size, batch)
      try hand(batch, validity: try bitmap(indices + start, count: size), count: size)
    }
  }

  /// Arrow's bitmap of the indices that are not negative; nil if none is.
  private func bitmap(_ indices: UnsafePointer<Int32>, count: Int) throws -> UnsafeRawPointer? {
    var all: Int32 = 0
    for row in 0..<count { all |= indices[row] }
    guard all < 0 else { return nil }
    let bits = try validity.reserve(count / 8 + 1).assumingMemoryBound(to: UInt8.self)
    // The last byte reads indices from the padding, for bits that are not used.
    for byte in 0..<(count + 7) / 8 {
      var own: UInt8 = 0
      for bit in 0..<8 { own |= (indices[byte &* 8 &+ bit] < 0 ? 0 : 1) &<< UInt8(truncatingIfNeeded: bit) }
      bits[byte] = own
    }
    return UnsafeRawPointer(bits)
  }

  /// - Parameter values: has zeros for nulls.
  private func hand(_ values: UnsafeRawPointer, validity: UnsafeRawPointer?, count: Int) throws {
    let (first, second) = try buffers(of: values, count: count)
    var buffers: (UnsafeRawPointer?, UnsafeRawPointer?, UnsafeRawPointer?) = (validity, first, second)
    try withUnsafeMutableBytes(of: &buffers) { buffers in
      var array = ArrowArray()
      array.length = Int64(count)
      array.null_count = validity == nil ? 0 : -1
      array.n_buffers = 3
      array.buffers = buffers.baseAddress?.assumingMemoryBound(to: UnsafeRawPointer?.self)
      try reader.append(try ArrowRows(array))
    }
  }

  /// The data buffers of an Arrow array with these values.
  private func buffers(of values: UnsafeRawPointer, count: Int) throws -> (UnsafeRawPointer, UnsafeRawPointer?) {
    if case .keep = step { return (values, nil) }
    let target: UnsafeMutableRawPointer = try changed.reserve(count, width: 16)
    let longs = target.assumingMemoryBound(to: Int64.self)
    var spans: UnsafePointer<weir_span> { values.assumingMemoryBound(to: weir_span.self) }
    func int32(_ offset: Int) -> Int32 { values.loadUnaligned(fromByteOffset: offset, as: Int32.self) }
    func int64(_ offset: Int) -> Int64 { values.loadUnaligned(fromByteOffset: offset, as: Int64.self) }
    switch step {
    case .keep: break
    case .resize(1):
      let narrow = target.assumingMemoryBound(to: Int8.self)
      for row in 0..<count { narrow[row] = Int8(truncatingIfNeeded: int32(row &* 4)) }
    case .resize(2):
      let narrow = target.assumingMemoryBound(to: Int16.self)
      for row in 0..<count { narrow[row] = Int16(truncatingIfNeeded: int32(row &* 4)) }
    case .resize: for row in 0..<count { longs[row] = Int64(int32(row &* 4)) }
    case .widen(let isUnsigned):
      for row in 0..<count {
        longs[row &* 2] = int64(row &* 8)
        longs[row &* 2 &+ 1] = isUnsigned ? 0 : int64(row &* 8) >> 63
      }
    case .int96:
      // The nanoseconds of the day, and then the Julian day.
      for row in 0..<count {
        let days: Int64 = Int64(int32(row &* 12 &+ 8)) &- 2_440_588
        longs[row] = days &* 86_400_000_000 &+ int64(row &* 12) / 1000
      }
    case .decimal:
      let wide = target.assumingMemoryBound(to: Int128.self)
      for row in 0..<count { wide[row] = try Self.decimal(spans[row]) }
    case .inline(let size):
      for row in 0..<count where spans[row].length == size {
        (target + row &* size).copyMemory(from: spans[row].bytes, byteCount: size)
      }
    case .join(let isText):
      return (UnsafeRawPointer(target), try join(spans, count: count, offsets: longs, isText: isText))
    }
    return (UnsafeRawPointer(target), nil)
  }

  private static func decimal(_ span: weir_span) throws -> Int128 {
    guard span.length > 0, let bytes = span.bytes else { return 0 }
    let extra: Int = max(span.length &- 16, 0)
    // The padding of a page lets this read beyond a shorter number.
    let first: Int128 = UnsafeRawPointer(bytes + extra).loadUnaligned(as: Int128.self).bigEndian
    let number: Int128 = first &>> Int128(truncatingIfNeeded: (16 &+ extra &- span.length) &* 8)
    for index in 0..<extra where bytes[index] != (number < 0 ? 255 : 0) {
      throw PageDamage("a decimal has more digits than its type")
    }
    return number
  }

  private func join(
    _ spans: UnsafePointer<weir_span>, count: Int, offsets: UnsafeMutablePointer<Int64>, isText: Bool
  ) throws -> UnsafeRawPointer {
    var total: Int = 0
    for row in 0..<count { total &+= spans[row].length }
    let target: UnsafeMutableRawPointer = try joined.reserve(total)
    var end: Int = 0
    offsets[0] = 0
    for row in 0..<count {
      let span: weir_span = spans[row]
      // The padding of both buffers allows a copy of constant size, which needs no call.
      if span.length > 32 {
        (target + end).copyMemory(from: span.bytes, byteCount: span.length)
      } else if let bytes = span.bytes {
        (target + end).copyMemory(from: bytes, byteCount: 32)
      }
      end &+= span.length
      offsets[row &+ 1] = Int64(end)
    }
    guard isText, !TextBytes(start: target.assumingMemoryBound(to: UInt8.self), count: total).isASCII else {
      return UnsafeRawPointer(target)
    }
    for row in 0..<count where !Self.isUTF8(TextBytes(start: spans[row].bytes, count: spans[row].length)) {
      throw PageDamage("a string is not UTF-8")
    }
    return UnsafeRawPointer(target)
  }

  private static func isUTF8(_ text: TextBytes) -> Bool {
    var position: Int = text.isASCII ? text.count : 0
    while position < text.count {
      let length: Int = text[position] < 128 ? 1 : ForeignBytes.characterLength(text, position)
      // The characters that stand for foreign bytes are valid too.
      guard length > 0 else { return String(validating: text, as: UTF8.self) != nil }
      position += length
    }
    return true
  }
}
