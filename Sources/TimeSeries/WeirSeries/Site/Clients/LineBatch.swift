import WeirAnalytics
import WeirHost
import WeirTables

/// The points of one request in InfluxDB's line protocol, or of OpenTSDB or Prometheus, as columns.
package struct LineBatch {
  var measurements: [LineMeasurement] = []
  /// The first column of new super tables.
  var timeColumn = "_ts"
  /// The tag whose value names the child table; nil for names from a digest.
  package var tableNameKey: String?
  /// The `ttl` of new child tables.
  package var ttlDays: Int64 = 0

  package var pointCount: Int { measurements.reduce(0) { $0 + $1.times.count } }

  /// The tag of a line without tags.
  static let nullTag = "_tag_null"
  /// The limits of TDengine.
  static let (tagsMax, fieldsMax, keyBytesMax) = (128, 4095, 64)

  static func error(inLine line: Int, _ text: String) -> KernelError { .value("line \(line): \(text)") }
}

/// The points of one super table.
final class LineMeasurement {
  let name: String
  /// The number of the first line, from 1.
  let line: Int
  /// The series in the order of their first points, with the numbers of those lines.
  var series: [(series: LineSeries, line: Int)] = []
  /// For each point the index in `series`.
  var owners: [Int32] = []
  /// Nanoseconds since 1970.
  var times: [Int64] = []
  var fields: [LineField] = []
  var fieldIndices: [[UInt8]: Int] = [:]

  init(_ name: String, line: Int) { (self.name, self.line) = (name, line) }
}

/// The values of one field, in the form in which values are computed with.
final class LineField {
  let name: String
  /// The key as it is written, with its escapes.
  let key: [UInt8]
  let kind: DataType.Kind
  /// The number of the first line with this field.
  let line: Int
  let values: Vector
  private let numbers: FixedVector?
  private let nullBits: Int64
  private let isUnsigned: Bool
  /// The length of the longest string, in the unit of the type.
  private var length = 1
  /// The length of the longest string in bytes.
  private(set) var byteCount = 1
  /// Whether some point lacks the field.
  private(set) var isSparse = false

  init(_ name: String, key: [UInt8], _ kind: DataType.Kind, line: Int) throws {
    (self.name, self.key, self.kind, self.line) = (name, key, kind, line)
    let form = DataType(kind).form
    values = try form.stored.empty(capacity: 64)
    numbers = values as? FixedVector
    isUnsigned = form == .unsigned
    nullBits = form == .real ? Int64(bitPattern: Double.null.bitPattern) : .null
  }

  var type: DataType { DataType(kind, length: numbers == nil ? length : 0) }

  /// Appends nulls for the points that lack the field.
  func pad(to count: Int) throws {
    let missing = count - values.count
    guard missing > 0 else { return }
    isSparse = true
    guard let numbers, !isUnsigned else {
      return try values.append(contentsOf: try Vector.nulls(values.type, count: missing))
    }
    try numbers.extend(missing).initializeMemory(as: Int64.self, repeating: nullBits, count: missing)
  }

  /// - Throws: `.value` for a string that is too long, or is no value of the type.
  func append(text: TextBytes, line: Int) throws {
    let strings = unsafeDowncast(values, to: StringVector.self)
    guard kind != .varbinary, kind != .geometry else { return try appendNormalized(text.string, line: line) }
    let count: Int = kind == .nchar ? text.count { $0 & 0xC0 != 0x80 } : text.count
    guard count <= DataType.lengthMax else {
      throw LineBatch.error(inLine: line, "the value of `\(name)` is longer than \(DataType.lengthMax)")
    }
    length = max(length, count)
    byteCount = max(byteCount, text.count)
    if text.isEmpty { try strings.appendEmptyText() } else { try strings.appendBytes(text) }
  }

  private func appendNormalized(_ text: String, line: Int) throws {
    do {
      let value: Scalar = try DataType(kind, length: DataType.lengthMax).normalized(.text(text))
      let stored: String = value.letters ?? ""
      length = max(length, kind == .geometry ? try ShapeBinary.bytes(of: stored).count : stored.utf8.count / 2 - 1)
      byteCount = length
      try values.append(scalar: value)
    } catch let error as KernelError where error.kind == .value { throw LineBatch.error(inLine: line, error.text) }
  }

  /// - Parameter bits: see `LineScanner.Value.bits`.
  func append(bits: Int64) throws {
    guard let element = try numbers?.extend(1) else { return }
    guard isUnsigned else { return element.storeBytes(of: bits, as: Int64.self) }
    element.storeBytes(of: Int128(UInt64(bitPattern: bits)), as: Int128.self)
  }
}

/// A tag of a series.
struct LineTag {
  let name: String
  /// A number or truth value is in digits.
  let value: String
  var kind = DataType.Kind.nchar

  var scalar: Scalar {
    switch DataType(kind).form {
    case .text: .text(value)
    case .real: Double(value).flatMap { $0.isFinite ? DataType(kind).stored(.real($0)) : nil } ?? .null
    default: Int128(value).map { Scalar(whole: $0) } ?? .null
    }
  }

  /// The bytes of a string, or those of a number in memory.
  var bytes: [UInt8] {
    let type: DataType = DataType(kind)
    guard type.form != .text else { return Array(value.utf8) }
    let number: Double = Double(value) ?? 0
    let bits: UInt64 =
      kind == .float
      ? UInt64(Float(number).bitPattern)
      : kind == .double ? number.bitPattern : UInt64(truncatingIfNeeded: Int128(value) ?? (value == "true" ? 1 : 0))
    return (0..<type.size).map { UInt8(truncatingIfNeeded: bits >> (8 * $0)) }
  }
}

/// A measurement with one set of tags: a child table.
final class LineSeries {
  /// The start of a line, up to the blank before its fields.
  let key: [UInt8]
  let measurement: String
  /// Sorted by the bytes of their names.
  let tags: [LineTag]
  /// The name that TDengine gives to its child table. Series with `,` or `=` in their tags may share it.
  let tableName: String
  /// A name that no other set of tags has. Releases before 0.9.0 gave it to all child tables.
  let escapedName: String
  /// The batch that has used the series last, and the indices of the measurement and the series there.
  var use = (batch: 0, measurement: 0, series: Int32(0))
  /// The ordinal of the child in a super table, until a table is dropped. The lock of the site guards it.
  var child: (family: ObjectIdentifier, dropCount: Int, ordinal: Int32)?

  init(key: [UInt8], measurement: String, tags: [LineTag]) {
    (self.key, self.measurement, self.tags) = (key, measurement, tags)
    var escaped: [UInt8] = []
    func add(_ text: String) {
      for byte in text.utf8 {
        if Self.isSeparator(byte) { escaped.append(LineScanner.backslash) }
        escaped.append(byte)
      }
    }
    add(measurement)
    var plain: [UInt8] = Array(measurement.utf8)
    for (tag, ordered) in zip(tags, Self.withoutRegardToCase(tags)) {
      escaped += ",".utf8
      add(tag.name)
      escaped += "=".utf8
      add(tag.value)
      plain += ",\(ordered.name)=".utf8
      plain += ordered.bytes
    }
    escapedName = Self.name(of: escaped)
    // TDengine has no such name for the labels of Prometheus.
    tableName = plain == escaped || tags.first?.kind == .json ? escapedName : Self.name(of: plain)
  }

  static func isSeparator(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: ",") || byte == UInt8(ascii: "=") || byte == LineScanner.backslash
  }

  private static func withoutRegardToCase(_ tags: [LineTag]) -> [LineTag] {
    func isCapital(_ byte: UInt8) -> Bool { byte &- UInt8(ascii: "A") < 26 }
    guard tags.contains(where: { $0.name.utf8.contains(where: isCapital) }) else { return tags }
    let names: [[UInt8]] = tags.map { $0.name.utf8.map { isCapital($0) ? $0 | 0x20 : $0 } }
    return tags.indices.sorted { names[$0].lexicographicallyPrecedes(names[$1]) }.map { tags[$0] }
  }

  private static func name(of text: [UInt8]) -> String {
    var digest = MD5()
    digest.update(text)
    let sum = digest.finish()
    return "t_" + NoticeFormat.hexDigits(sum.high, sum.low)
  }

  /// The name that a tag gives to the child table; nil without that tag.
  func name(givenBy key: String?) -> String? { tags.first { $0.name == key }.map { Self.withoutDots($0.value) } }

  /// A further name, for a series whose other names are those of other series.
  var spareName: String { Self.name(of: Array(escapedName.utf8)) }

  static func withoutDots(_ name: String) -> String {
    String(decoding: name.utf8.map { $0 == UInt8(ascii: ".") ? UInt8(ascii: "_") : $0 }, as: UTF8.self)
  }
}
