import CWeir
import WeirHost
import WeirTables

/// A copy of an `ArrowSchema`.
struct ArrowField {
  /// When timestamps in seconds or microseconds are read as TIMESTAMP, which holds more years than DATETIME and
  /// NANOTIMESTAMP.
  enum Milliseconds {
    /// From the first value on that needs it, as `exact`.
    case ifNeeded
    /// Always. A value that NANOTIMESTAMP holds must not lose digits.
    case exact
    /// Always, also for nanoseconds; finer digits are cut off.
    case cut
  }

  var name: String
  var format: String
  var extensionName: String?
  /// The frequency of pandas' periods, whose values count them from 1970; nil for other types.
  var periodFrequency: String?
  /// The text of `PandasMetadata`, which only the root of a schema has.
  var pandasText: String?
  var children: [ArrowField] = []
  /// The type of the dictionary's values, if the array holds indices. At most one element.
  var dictionary: [ArrowField] = []

  /// The zone whose local times the instants become; nil for their own `zone`.
  var targetZone: TimeZone?
  var milliseconds = Milliseconds.ifNeeded
  /// Whether numbers are read as `widerType`.
  var isWidened: Bool = false

  /// Deeper types are refused without being read.
  private static let levelsMax = 32

  /// The zone of a timestamp; nil for one without, and for other types.
  var zone: String? { format.hasPrefix("ts") && format.count > 4 ? String(format.dropFirst(4)) : nil }

  /// The type that holds all values of this format, if the usual one does not: its least value stands for null, and
  /// NANOTIMESTAMP has only five centuries.
  var widerType: ElementType? {
    switch format {
    case "c": .short
    case "s": .int
    case "i": .long
    case "l", "L": periodFrequency == nil ? .decimal128 : nil
    case "f": .double
    default: format.hasPrefix("ts") ? .timestamp : nil
    }
  }

  /// The field of the values, also within lists and dictionaries.
  var values: ArrowField {
    get { isList ? children[0].values : dictionary.first ?? self }
    set {
      if isList {
        children[0].values = newValue
      } else if dictionary.isEmpty {
        self = newValue
      } else {
        dictionary[0] = newValue
      }
    }
  }

  var isList: Bool { children.count == 1 && format != "+s" }

  /// Reads the values as `widerType`.
  /// - Parameter digits: for timestamps that are finer than milliseconds.
  mutating func widen(digits: Milliseconds) {
    isWidened = true
    if milliseconds == .ifNeeded, widerType == .timestamp { milliseconds = digits }
  }

  init(name: String, format: String) { (self.name, self.format) = (name, format) }

  /// - Throws: `.value` for a schema that is released or incomplete.
  init(_ schema: ArrowSchema, level: Int = 1) throws {
    guard let format = schema.format, schema.n_children >= 0, schema.n_children == 0 || schema.children != nil else {
      throw KernelError.invalidArrow("a schema is incomplete")
    }
    self.format = String(cString: format)
    name = schema.name.map { String(cString: $0) } ?? ""
    let metadata = schema.metadata.map { ArrowField.pairs(in: UnsafeRawPointer($0)) } ?? [:]
    extensionName = metadata[ArrowColumn.extensionKey]
    pandasText = metadata[PandasMetadata.key]
    if extensionName == PandasMetadata.periodExtension {
      periodFrequency = PandasMetadata.periodFrequency(ofExtension: metadata["ARROW:extension:metadata"])
    }
    guard level < ArrowField.levelsMax else { return }
    children = try (0..<Int(schema.n_children)).map { index in
      try ArrowField(schema.children[index]?.pointee ?? ArrowSchema(), level: level + 1)
    }
    if let values = schema.dictionary { dictionary = [try ArrowField(values.pointee, level: level + 1)] }
  }

  private static func pairs(in metadata: UnsafeRawPointer) -> [String: String] {
    var position = metadata
    func number() -> Int {
      defer { position += 4 }
      return max(0, Int(position.loadUnaligned(as: Int32.self)))
    }
    func text() -> String {
      let count = number()
      defer { position += count }
      return String(decoding: UnsafeRawBufferPointer(start: position, count: count), as: UTF8.self)
    }
    return Dictionary((0..<number()).map { _ in (text(), text()) }) { first, _ in first }
  }
}

/// Some rows of an `ArrowArray`, whose buffers its producer keeps.
struct ArrowRows {
  let array: ArrowArray
  /// The index of the first row in the buffers.
  let start: Int
  let count: Int
  /// Nil when no row is null.
  let validity: UnsafePointer<UInt8>?

  /// - Parameter rows: nil for all.
  /// - Throws: `.value` when the array does not have these rows.
  init(_ array: ArrowArray?, _ rows: Range<Int>? = nil) throws {
    let limit = Int64(1) << 48
    guard let array, (0..<limit).contains(array.length), (0..<limit).contains(array.offset),
      rows.map({ $0.lowerBound >= 0 && $0.upperBound <= array.length }) ?? true
    else { throw KernelError.invalidArrow("an array is missing or too short") }
    self.array = array
    start = Int(array.offset) + (rows?.lowerBound ?? 0)
    count = rows?.count ?? Int(array.length)
    let hasBitmap = array.null_count != 0 && array.n_buffers > 0 && array.buffers != nil
    validity = hasBitmap ? array.buffers[0]?.assumingMemoryBound(to: UInt8.self) : nil
  }

  @inline(__always)
  static func bit(_ index: Int, of bits: UnsafePointer<UInt8>) -> Bool {
    bits[index >> 3] &>> UInt8(index & 7) & 1 != 0
  }

  @inline(__always)
  func isValid(_ row: Int) -> Bool { validity.map { ArrowRows.bit(start &+ row, of: $0) } ?? true }

  /// - Throws: `.value` when the array lacks the buffer.
  func buffer(_ index: Int) throws -> UnsafeRawPointer {
    guard let buffer = optionalBuffer(index) else { throw KernelError.invalidArrow("a buffer is missing") }
    return buffer
  }

  /// A buffer without bytes may be nil.
  func optionalBuffer(_ index: Int) -> UnsafeRawPointer? {
    index >= 0 && index < array.n_buffers ? array.buffers?[index] : nil
  }

  func child(_ index: Int) -> ArrowArray? { index < array.n_children ? array.children?[index]?.pointee : nil }

  /// The range of a row's bytes or elements.
  /// - Parameter width: the bytes of an offset, 4 or 8.
  @inline(__always)
  func range(_ row: Int, offsets: UnsafeRawPointer, width: Int) throws -> Range<Int> {
    let address = offsets + (start &+ row) &* width
    let (first, end) =
      width == 4
      ? (Int(address.loadUnaligned(as: Int32.self)), Int((address + 4).loadUnaligned(as: Int32.self)))
      : (address.loadUnaligned(as: Int.self), (address + 8).loadUnaligned(as: Int.self))
    guard first >= 0, first <= end else { throw KernelError.invalidArrow("offsets do not ascend") }
    return first..<end
  }
}

extension KernelError {
  static func invalidArrow(_ reason: String) -> KernelError { .value("the Arrow data is invalid: \(reason)") }
}
