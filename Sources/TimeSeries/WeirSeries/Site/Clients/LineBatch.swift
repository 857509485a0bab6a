import WeirAnalytics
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
  var length = 1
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
    case .real: Double(value).map { DataType(kind).stored(.real($0)) } ?? .null
    default: Int128(value).map { Scalar(whole: $0) } ?? .null
    }
  }
}

/// A measurement with one set of tags: a child table.
final class LineSeries {
  /// The start of a line, up to the blank before its fields.
  let key: [UInt8]
  let measurement: String
  /// Sorted by the bytes of their names.
  let tags: [LineTag]
  let tableName: String
  /// The batch that has used the series last, and the indices of the measurement and the series there.
  var use = (batch: 0, measurement: 0, series: Int32(0))
  /// The ordinal of the child in a super table, until a table is dropped. The lock of the site guards it.
  var child: (family: ObjectIdentifier, dropCount: Int, ordinal: Int32)?

  init(key: [UInt8], measurement: String, tags: [LineTag]) {
    (self.key, self.measurement, self.tags) = (key, measurement, tags)
    var digest = MD5()
    // With the escapes, no two sets of tags have the same text.
    func add(_ text: String, after separator: String) {
      digest.update(separator.utf8)
      for byte in text.utf8 {
        if ",=\\".utf8.contains(byte) { digest.update(CollectionOfOne(UInt8(ascii: "\\"))) }
        digest.update(CollectionOfOne(byte))
      }
    }
    add(measurement, after: "")
    for tag in tags {
      add(tag.name, after: ",")
      add(tag.value, after: "=")
    }
    let sum = digest.finish()
    let halves = [sum.high, sum.low].map { String($0, radix: 16) }
    tableName = "t_" + halves.map { String(repeating: "0", count: 16 - $0.utf8.count) + $0 }.joined()
  }

  /// The name of the child table.
  /// - Parameter key: see `LineBatch.tableNameKey`.
  func tableName(key: String?) -> String {
    guard let key, let tag = tags.first(where: { $0.name == key }) else { return tableName }
    return Self.withoutDots(tag.value)
  }

  static func withoutDots(_ name: String) -> String {
    String(decoding: name.utf8.map { $0 == UInt8(ascii: ".") ? UInt8(ascii: "_") : $0 }, as: UTF8.self)
  }
}
