import CKernels
import WeirHost
import WeirTables

extension ParquetWriter {
  /// The values of a column chunk that are not null, in their physical type. A BOOLEAN has four bytes here.
  final class Values {
    let physical: Physical
    private(set) var count: Int = 0
    /// The values, or a `weir_span` for each value of the type `bytes`.
    private var base: UnsafeMutableRawPointer
    /// The owners of the memory that `base` and the spans point to.
    private var owners: [AnyObject]

    /// Statistics have a bound of this length for a longer string.
    private static let boundBytesMax: Int = 256

    private var stride: Int {
      physical == .bytes || physical == .fixedBytes ? 16 : physical == .int64 || physical == .double ? 8 : 4
    }

    private init(_ physical: Physical, capacity: Int, owners: [AnyObject]) throws {
      self.physical = physical
      let memory = try Buffer(byteCapacity: 16 * capacity + 16)
      base = memory.base
      self.owners = owners + [memory]
    }

    /// - Parameter isPresent: gets 0 for each null element, and 1 for each other one.
    init(_ elements: Vector, as field: Field, isPresent: UnsafeMutablePointer<UInt8>) throws {
      let vector: Vector = try elements.cast(to: field.type, scale: field.scale)
      physical = field.physical
      base = vector.raw
      owners = [vector]
      count = Self.markPresent(vector, isPresent)
      if count == vector.count, field.factor == 1, vector.storage.width == stride, stride <= 8 { return }
      // The loops store a value for a null too, and the next value overwrites it.
      let memory = try Buffer(byteCapacity: stride * count + 16)
      base = memory.base
      owners.append(memory)
      if let strings = vector as? StringVector {
        try takeStrings(strings, isPresent)
      } else {
        takeNumbers(vector, factor: field.factor, isPresent)
      }
    }

    /// - Returns: the number of elements that are not null.
    private static func markPresent(_ vector: Vector, _ flags: UnsafeMutablePointer<UInt8>) -> Int {
      let count: Int = vector.count
      let raw = UnsafeRawPointer(vector.raw)
      @inline(__always) func mark<Element: BitwiseCopyable>(_ isNull: (Element) -> Bool) {
        let elements: UnsafePointer<Element> = raw.assumingMemoryBound(to: Element.self)
        for index in 0..<count { flags[index] = isNull(elements[index]) ? 0 : 1 }
      }
      switch vector.storage {
      case .int32: mark { (number: Int32) in number == .min }
      case .int64: mark { (number: Int64) in number == .min }
      case .float: mark { (number: Float) in number.isNull }
      case .double: mark { (number: Double) in number.isNull }
      default: for index in 0..<count { flags[index] = vector.isNull(at: index) ? 0 : 1 }
      }
      var present: Int = 0
      for index in 0..<count { present &+= Int(flags[index]) }
      return present
    }

    private func takeNumbers(_ vector: Vector, factor: Int64, _ isPresent: UnsafePointer<UInt8>) {
      let raw = UnsafeRawPointer(vector.raw)
      let width: Int = vector.storage.width
      let stride: Int = stride
      var next: UnsafeMutableRawPointer = base
      for index in 0..<vector.count {
        if width == 16 {
          let wide: Wide = raw.assumingMemoryBound(to: Wide.self)[index]
          next.storeBytes(of: Wide(low: wide.high.bigEndian, high: wide.low.bigEndian), as: Wide.self)
        } else if width == 8 {
          next.storeBytes(of: raw.assumingMemoryBound(to: Int64.self)[index] &* factor, as: Int64.self)
        } else {
          next.storeBytes(of: Int64(raw.assumingMemoryBound(to: Int32.self)[index]) &* factor, as: Int64.self)
        }
        next += stride &* Int(isPresent[index])
      }
    }

    private func takeStrings(_ strings: StringVector, _ isPresent: UnsafePointer<UInt8>) throws {
      var next: UnsafeMutablePointer<weir_span> = base.assumingMemoryBound(to: weir_span.self)
      // A BLOB has its bytes in an escaped form, which is never shorter.
      var unescaped: UnsafeMutablePointer<UInt8>?
      if strings.type == .blob {
        var size: Int = 1
        for index in 0..<strings.count { size += strings.bytes(at: index).count }
        let memory = try Buffer(byteCapacity: size)
        owners.append(memory)
        unescaped = memory.base.assumingMemoryBound(to: UInt8.self)
      }
      for index in 0..<strings.count where isPresent[index] != 0 {
        let bytes: TextBytes = strings.bytes(at: index)
        next.pointee = weir_span(bytes: bytes.baseAddress ?? isPresent, length: bytes.count)
        if let target = unescaped {
          let room = UnsafeMutableBufferPointer(start: target, count: bytes.count)
          let length: Int = ForeignBytes.withBytes(of: bytes) { room.initialize(fromContentsOf: $0) }
          next.pointee = weir_span(bytes: target, length: length)
          unescaped = target + length
        }
        next += 1
      }
    }

    private var spans: UnsafeMutablePointer<weir_span> { base.assumingMemoryBound(to: weir_span.self) }

    // MARK: The plain encoding

    /// The size of some values in the plain encoding; an upper bound for BOOLEAN.
    func plainBytes(_ range: Range<Int>) -> Int {
      guard physical == .bytes else { return range.count &* stride }
      var size: Int = 4 &* range.count
      for index in range { size &+= spans[index].length }
      return size
    }

    /// - Returns: the end of the written bytes.
    func writePlain(_ range: Range<Int>, to target: UnsafeMutableRawPointer) -> UnsafeMutableRawPointer {
      if physical == .boolean {
        let numbers: UnsafeMutablePointer<Int32> = base.assumingMemoryBound(to: Int32.self) + range.lowerBound
        let bits = target.initializeMemory(as: UInt8.self, repeating: 0, count: (range.count + 7) / 8)
        for index in 0..<range.count { bits[index >> 3] |= (numbers[index] != 0 ? 1 : 0) &<< UInt8(index & 7) }
        return target + (range.count + 7) / 8
      }
      guard physical == .bytes else {
        target.copyMemory(from: base + range.lowerBound * stride, byteCount: range.count * stride)
        return target + range.count * stride
      }
      var next: UnsafeMutableRawPointer = target
      for span in UnsafeBufferPointer(start: spans + range.lowerBound, count: range.count) {
        next.storeBytes(of: UInt32(truncatingIfNeeded: span.length), as: UInt32.self)
        (next + 4).copyMemory(from: span.bytes, byteCount: span.length)
        next += 4 &+ span.length
      }
      return next
    }

    // MARK: The dictionary

    /// The distinct values in the order of their first use; nil if the plain encoding is better.
    /// - Parameters:
    ///   - countMax: the greatest number of distinct values.
    ///   - codes: gets the index of each value in the result.
    func dictionary(countMax: Int, codes: UnsafeMutablePointer<Int32>) throws -> Values? {
      let size: Int = plainBytes(0..<count)
      // The hash table takes strings of fewer than 2^28 bytes.
      guard physical != .boolean, count > 1, size < 1 << 28 else { return nil }
      let batchMax = Int(WEIR_SPAN_BATCH)
      let capacity: Int = min(count, countMax) + batchMax
      let bits: Int = Int.bitWidth - (2 * capacity).leadingZeroBitCount
      let memory = try Buffer(byteCapacity: 4 << bits + 16 * capacity + 20 * batchMax)
      defer { withExtendedLifetime(memory) {} }
      let keys = (memory.base + 4 << bits).bindMemory(to: weir_packed_key.self, capacity: capacity)
      let batch = UnsafeMutableRawPointer(keys + capacity).bindMemory(to: weir_span.self, capacity: batchMax)
      let added = UnsafeMutableRawPointer(batch + batchMax).bindMemory(to: Int32.self, capacity: batchMax)
      let slots = memory.base.initializeMemory(as: UInt32.self, repeating: 0, count: 1 << bits)
      var table = weir_span_table(slots: slots, keys: keys, groups: 0, bits: Int32(bits))
      let distinct = try Values(physical, capacity: capacity, owners: owners)
      let stride: Int = stride
      for start in Swift.stride(from: 0, to: count, by: batchMax) {
        let length: Int = min(batchMax, count - start)
        let first: UnsafeMutablePointer<UInt8> = (base + start * stride).assumingMemoryBound(to: UInt8.self)
        if physical != .bytes {
          for index in 0..<length { batch[index] = weir_span(bytes: first + index &* stride, length: stride) }
        }
        let newCount: Int = weir_number_spans(
          &table, physical == .bytes ? spans + start : batch, length, codes + start, added)
        guard table.groups <= countMax else { return nil }
        for index in 0..<newCount {
          (distinct.base + distinct.count * stride).copyMemory(
            from: first + Int(added[index]) * stride, byteCount: stride)
          distinct.count += 1
        }
      }
      return distinct.plainBytes(0..<distinct.count) + count * distinct.codeBits / 8 < size ? distinct : nil
    }

    /// The width of an index into these values.
    var codeBits: Int { max(1, Int.bitWidth - (count - 1).leadingZeroBitCount) }

    // MARK: Statistics

    /// Adds the smallest and the greatest value to a `Statistics`.
    /// - Parameter isDecimal: whether `fixedBytes` have a sign.
    func addExtremes(to statistics: inout ThriftWriter, isDecimal: Bool) {
      guard count > 0 else { return }
      var (least, greatest): ([UInt8], [UInt8]) = stride == 16 ? extremeBytes(isSigned: isDecimal) : extremeNumbers()
      let counts: (least: Int, greatest: Int) = (least.count, greatest.count)
      if least.count > Self.boundBytesMax {
        // The bounds stay valid UTF-8, so a prefix ends before the first byte of a character.
        least.removeLast(least.count - (least[...Self.boundBytesMax].lastIndex { $0 & 0xC0 != 0x80 } ?? 0))
      }
      for last in (0..<(greatest.count > Self.boundBytesMax ? Self.boundBytesMax : 0)).reversed() {
        guard greatest[last] < 0xBF, greatest[last] != 0x7F, greatest[last + 1] & 0xC0 != 0x80 else { continue }
        greatest.removeLast(greatest.count - last - 1)
        greatest[last] += 1
        break
      }
      statistics.add(5, binary: greatest)
      statistics.add(6, binary: least)
      statistics.add(7, bool: greatest.count == counts.greatest)
      statistics.add(8, bool: least.count == counts.least)
    }

    private func extremeNumbers() -> ([UInt8], [UInt8]) {
      let width: Int = stride
      let isFloating: Bool = physical == .float || physical == .double
      // Inverting the magnitude of a negative floating-point number gives an integer that has the same order.
      let magnitude: Int64 = !isFloating ? 0 : width == 8 ? .max : Int64(Int32.max)
      let raw = UnsafeRawPointer(base)
      var (low, high): (Int64, Int64) = (.max, .min)
      for index in 0..<count {
        let bits: Int64 =
          width == 8
          ? raw.assumingMemoryBound(to: Int64.self)[index] : Int64(raw.assumingMemoryBound(to: Int32.self)[index])
        let key: Int64 = bits ^ (bits >> 63 & magnitude)
        low = min(low, key)
        high = max(high, key)
      }
      // The format asks for -0 as a lower bound of zero, and for +0 as an upper one.
      if isFloating, low == 0 { low = -1 }
      if isFloating, high == -1 { high = 0 }
      func plain(_ key: Int64) -> [UInt8] {
        physical == .boolean
          ? [key != 0 ? 1 : 0] : [UInt8](littleEndian: Int(key ^ (key >> 63 & magnitude)), width: width)
      }
      return (plain(low), plain(high))
    }

    private func extremeBytes(isSigned: Bool) -> ([UInt8], [UInt8]) {
      let bytes: UnsafeMutablePointer<UInt8> = base.assumingMemoryBound(to: UInt8.self)
      func span(_ index: Int) -> weir_span {
        physical == .bytes ? spans[index] : weir_span(bytes: bytes + 16 &* index, length: 16)
      }
      func precedes(_ left: weir_span, _ right: weir_span) -> Bool {
        if isSigned, left.bytes[0] ^ right.bytes[0] >= 0x80 { return left.bytes[0] >= 0x80 }
        let order: Int32 = memcmp(left.bytes, right.bytes, min(left.length, right.length))
        return order < 0 || order == 0 && left.length < right.length
      }
      var (low, high): (weir_span, weir_span) = (span(0), span(0))
      for index in 1..<count {
        let value: weir_span = span(index)
        if precedes(high, value) { high = value } else if precedes(value, low) { low = value }
      }
      return (
        Array(UnsafeBufferPointer(start: low.bytes, count: low.length)),
        Array(UnsafeBufferPointer(start: high.bytes, count: high.length))
      )
    }
  }
}
