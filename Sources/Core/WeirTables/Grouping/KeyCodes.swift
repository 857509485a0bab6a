import CKernels
import WeirHost

/// One key column read as integers: the code of a row is its value less `base`, in steps of `step`, at least 0 and
/// below `range`. A value below `base` is null, and has the code 0.
///
/// Doubles and floats are their bit patterns, all nulls and NaNs one pattern and both zeros one: equal keys have equal
/// codes.
struct KeyCodes {
  /// Keeps the memory that `raw` points to.
  private let owner: Vector
  private let raw: UnsafeMutableRawPointer
  private let storage: Storage
  private let base: Int64
  private let step: KeyStep
  /// How many codes there can be; nil when that does not fit 62 bits.
  let range: UInt64?
  /// Whether a code is its value less `base`: the step is 1, and no null lies below `base`.
  private let isDifference: Bool

  /// - Precondition: `vector` is neither of strings, wide values, cells nor lists.
  init(_ vector: Vector, _ threads: any Threads) {
    owner = vector
    raw = vector.raw
    storage = vector.storage
    let bounds = KeyCodes.bounds(vector, threads)
    (base, range, step) = (bounds.base, bounds.range, bounds.step)
    isDifference = bounds.step.size == 1 && !bounds.skipsToNull
  }

  /// The ids of an earlier grouping as a key.
  init(ids: FixedVector, count: Int) { self.init(ids, range: UInt64(max(count, 1))) }

  /// Integers of 64 bits, which may have any value.
  init(hashes: FixedVector) { self.init(hashes, range: nil) }

  private init(_ codes: FixedVector, range: UInt64?) {
    owner = codes
    raw = codes.raw
    storage = codes.storage
    base = 0
    step = KeyStep(1)
    isDifference = true
    self.range = range
  }

  private struct Bounds {
    var base: Int64 = 0
    var range: UInt64?
    var step = KeyStep(1)
    /// Whether the range leaves out the integers between null and the lowest other value.
    var skipsToNull = false
  }

  private static func bounds(_ vector: Vector, _ threads: any Threads) -> Bounds {
    switch vector.storage {
    case .int8: Bounds(base: -128, range: 256)
    case .int16: Bounds(base: -32_768, range: 65_536)
    case .symbol: Bounds(range: UInt64((vector as? SymbolVector)?.dictionary.count ?? 1))
    case .int32: spread(vector, threads, weir_extremes_i32)
    case .int64: spread(vector, threads, weir_extremes_i64)
    case .float: Bounds(range: 1 << 32)
    default: Bounds()
    }
  }

  /// The maximum range that needs no further reduction.
  private static let smallRange: UInt64 = 1 << 16

  @inline(__always)
  private static func spread<Element: FixedWidthInteger & SignedInteger & BitwiseCopyable & Sendable>(
    _ vector: Vector, _ threads: any Threads, _ find: ExtremesKernel<Element>
  ) -> Bounds {
    let values = vector.pointer(Element.self)
    let count = vector.count
    return withExtendedLifetime(vector) {
      let (lowest, highest) = extremes(values, count, threads, find)
      guard lowest <= highest else { return Bounds(range: 1) }
      let hasNull = lowest == .min && highest != .min
      let base = Int64(hasNull ? extremes(values, count, threads, findBelowValues).0 : lowest)
      let width = UInt64(bitPattern: Int64(highest) &- base)
      guard width < 1 << 62 else { return Bounds(base: Int64(lowest)) }
      guard !hasNull, width >= smallRange, let step = KeyStep.common(values, count, base: base, threads) else {
        return Bounds(base: base, range: width + 1, skipsToNull: hasNull)
      }
      return Bounds(base: base, range: width / step.size + 1, step: step)
    }
  }

  /// An `ExtremesKernel` that finds the integer below the lowest value that is not null.
  private static func findBelowValues<Element: FixedWidthInteger>(
    _ values: UnsafePointer<Element>?, _ count: Int, _ lowest: UnsafeMutablePointer<Element>?,
    _: UnsafeMutablePointer<Element>?
  ) {
    // Null wraps around to the highest integer.
    lowest?.pointee = UnsafeBufferPointer(start: values, count: count).reduce(.max) { min($0, $1 &- 1) }
  }

  /// Finds the lowest and the highest of so many integers.
  private typealias ExtremesKernel<Element> = (
    UnsafePointer<Element>?, Int, UnsafeMutablePointer<Element>?, UnsafeMutablePointer<Element>?
  ) -> Void

  private static func extremes<Element: FixedWidthInteger & BitwiseCopyable>(
    _ values: UnsafeMutablePointer<Element>, _ count: Int, _ threads: any Threads, _ find: ExtremesKernel<Element>
  ) -> (Element, Element) {
    var parts = [(lowest: Element, highest: Element)](
      repeating: (.max, .min), count: RowPieces.count(rows: count, threads))
    parts.withUnsafeMutableBufferPointer { parts in
      // The pointer, because a buffer that is captured `inout` cannot be written from several threads.
      let target = parts.baseAddress
      RowPieces.forEach(rows: count, threads) { piece, rows in
        var (lowest, highest) = (Element.max, Element.min)
        find(values + rows.lowerBound, rows.count, &lowest, &highest)
        target?[piece] = (lowest, highest)
      }
    }
    return parts.dropFirst().reduce(parts[0]) { (min($0.0, $1.lowest), max($0.1, $1.highest)) }
  }

  /// The values themselves where a code is one of 32 bits less `base`: there is nothing else to calculate then.
  var plain: (values: UnsafePointer<Int32>, base: Int32)? {
    guard storage == .int32 || storage == .symbol, isDifference, let base = Int32(exactly: base) else { return nil }
    return (UnsafePointer(raw.assumingMemoryBound(to: Int32.self)), base)
  }

  /// Writes the code of each of `count` rows from `start`; of a column that is not the first, adds `stride` times the
  /// code to what `target` holds.
  func add(_ start: Int, _ count: Int, stride: UInt64, isFirst: Bool, to target: UnsafeMutablePointer<UInt64>) {
    if isFirst, !isDifference || storage == .float || storage == .double { target.update(repeating: 0, count: count) }
    switch storage {
    case .int8: add((raw + start).assumingMemoryBound(to: Int8.self), count, stride, isFirst, target)
    case .int16: add((raw + start * 2).assumingMemoryBound(to: Int16.self), count, stride, isFirst, target)
    case .int32, .symbol: add((raw + start * 4).assumingMemoryBound(to: Int32.self), count, stride, isFirst, target)
    case .int64: add((raw + start * 8).assumingMemoryBound(to: Int64.self), count, stride, isFirst, target)
    case .float: KeyCodes.addBits((raw + start * 4).assumingMemoryBound(to: Float.self), count, stride, target)
    default: KeyCodes.addBits((raw + start * 8).assumingMemoryBound(to: Double.self), count, stride, target)
    }
  }

  @inline(__always)
  private func add<Element: FixedWidthInteger>(
    _ values: UnsafeMutablePointer<Element>, _ count: Int, _ stride: UInt64, _ isFirst: Bool,
    _ target: UnsafeMutablePointer<UInt64>
  ) {
    let (base, step) = (base, step)
    var row = 0
    if isFirst, isDifference {
      while row < count {
        target[row] = UInt64(bitPattern: Int64(truncatingIfNeeded: values[row]) &- base)
        row &+= 1
      }
    } else if isDifference {
      while row < count {
        target[row] &+= UInt64(bitPattern: Int64(truncatingIfNeeded: values[row]) &- base) &* stride
        row &+= 1
      }
    } else {
      while row < count {
        let value = max(Int64(truncatingIfNeeded: values[row]), base)
        target[row] &+= step.count(in: UInt64(bitPattern: value &- base)) &* stride
        row &+= 1
      }
    }
  }

  @inline(__always)
  private static func addBits(
    _ values: UnsafeMutablePointer<Double>, _ count: Int, _ stride: UInt64, _ target: UnsafeMutablePointer<UInt64>
  ) {
    var row = 0
    while row < count {
      target[row] &+= KeyHash.canonical(values[row]).bitPattern &* stride
      row &+= 1
    }
  }

  @inline(__always)
  private static func addBits(
    _ values: UnsafeMutablePointer<Float>, _ count: Int, _ stride: UInt64, _ target: UnsafeMutablePointer<UInt64>
  ) {
    var row = 0
    while row < count {
      let value = values[row]
      let canonical = value.isNaN ? Float.null : value == 0 ? 0 : value
      target[row] &+= UInt64(canonical.bitPattern) &* stride
      row &+= 1
    }
  }
}

extension KeyHash {
  /// One representative of the values that are equal as keys.
  @inline(__always)
  static func canonical(_ value: Double) -> Double { value.isNaN ? .null : value == 0 ? 0 : value }
}

/// The key columns of a grouping as one integer per row.
struct CombinedKeys {
  private var columns: [(codes: KeyCodes, stride: UInt64)] = []
  /// How many combinations there can be; nil for a single column of unbounded range.
  private(set) var range: UInt64? = 1

  /// No columns.
  init() {}

  /// One column, of any range.
  init(_ codes: KeyCodes) {
    columns = [(codes, 1)]
    range = codes.range
  }

  /// Takes one more column; false, and nothing done, when the combinations would no longer fit 62 bits.
  mutating func add(_ codes: KeyCodes) -> Bool {
    guard let range, let own = codes.range else { return false }
    let (product, overflow) = range.multipliedReportingOverflow(by: own)
    guard !overflow, product < 1 << 62 else { return false }
    columns.append((codes, range))
    self.range = product
    return true
  }

  /// The one column's values where they are their codes.
  var plain: (values: UnsafePointer<Int32>, base: Int32)? { columns.count == 1 ? columns[0].codes.plain : nil }

  /// Writes the combined codes of `count` rows from `start`.
  func fill(_ start: Int, _ count: Int, _ target: UnsafeMutablePointer<UInt64>) {
    for (index, column) in columns.enumerated() {
      column.codes.add(start, count, stride: column.stride, isFirst: index == 0, to: target)
    }
  }
}
