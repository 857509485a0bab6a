import WeirAnalytics
import WeirHost
import WeirTables

/// Parses OpenTSDB's two formats. A metric is a super table with the columns `_ts` and `_value`.
package struct OpenTSDBParser {
  private var builder = PointBuilder()
  /// The time of the next point with the timestamp 0, in nanoseconds.
  private var now: Int64
  /// The number of the current line or point, from 1.
  private var line = 0

  private typealias Value = (kind: DataType.Kind, scalar: Scalar)

  /// Parses lines `[put] metric timestamp value tag=value…`. A value may have a suffix, as in the line protocol.
  /// - Throws: `.value` with the number of the first invalid line.
  package static func batch(telnet text: [UInt8], now: Int64) throws -> LineBatch {
    var parser = OpenTSDBParser(now: now)
    for line in text.split(separator: LineScanner.newline, omittingEmptySubsequences: false) {
      parser.line += 1
      try Interruption.check(atRow: parser.line)
      let words = line.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\r") }
      if !words.isEmpty { try parser.add(words.dropFirst(words[0].elementsEqual("put".utf8) ? 1 : 0).map(Array.init)) }
    }
    return parser.builder.finish()
  }

  /// Parses an object with `metric`, `timestamp`, `value` and `tags`, or a list of them.
  /// - Throws: `.value` with the number of the first invalid point.
  package static func batch(json text: [UInt8], now: Int64) throws -> LineBatch {
    var parser = OpenTSDBParser(now: now)
    let document = try JSONParser.document(ForeignBytes.text(text))
    for point in document.elements ?? [document] {
      parser.line += 1
      try Interruption.check(atRow: parser.line)
      try parser.add(point)
    }
    return parser.builder.finish()
  }

  private func error(_ text: String) -> KernelError { LineBatch.error(inLine: line, text) }

  private mutating func add(_ words: [[UInt8]]) throws {
    guard words.count > 3 else { throw error("a metric, a timestamp, a value and at least one tag are expected") }
    let tags = try words.dropFirst(3).map { word in
      let parts = word.split(separator: UInt8(ascii: "="), maxSplits: 1).map { ForeignBytes.text(Array($0)) }
      guard parts.count == 2 else { throw error("`tag=value` is expected") }
      return LineTag(name: parts[0], value: parts[1])
    }
    let time = try time(ForeignBytes.text(words[1]), unit: nil)
    try add(ForeignBytes.text(words[0]), time, try value(words[2]), tags)
  }

  private func value(_ word: [UInt8]) throws -> Value {
    var result: Value = (.double, .null)
    try LineScanner.scanning(word + [LineScanner.newline], line: line) { scanner in
      let value = try scanner.value()
      guard scanner.take("\n") else { throw error("a blank is expected after the value") }
      let number: Scalar =
        switch DataType(value.kind).form {
        case .real: .real(Double(bitPattern: UInt64(bitPattern: value.bits)))
        case .unsigned: Scalar(whole: Int128(UInt64(bitPattern: value.bits)))
        default: .integer(value.bits)
        }
      result = (value.kind, value.text.map { .text(ForeignBytes.text($0)) } ?? number)
    }
    return result
  }

  private mutating func add(_ point: JSONValue) throws {
    guard let metric = point.member("metric")?.text, let written = point.member("timestamp"),
      let value = point.member("value"), case .object(let members)? = point.member("tags"), !members.isEmpty
    else { throw error("a point has `metric`, `timestamp`, `value` and at least one of `tags`") }
    let digits = Self.withoutFraction((written.member("value") ?? written).number ?? "")
    let tags = try members.map { member in
      let (kind, scalar) = try self.value(member.value)
      let text = scalar.converted(to: .text, SeriesClock(precision: .nanoseconds, zone: .utc)).letters
      return LineTag(name: member.name, value: text ?? "", kind: kind)
    }
    let time = try time(digits, unit: written.member("type")?.text)
    try add(metric, time, try self.value(value), tags)
  }

  /// A plain value, or `{"value": 1, "type": "i32"}`.
  private func value(_ json: JSONValue) throws -> Value {
    let type = json.member("type")?.text?.lowercased()
    switch (json.member("value") ?? json, type) {
    case (.bool(let truth), nil), (.bool(let truth), "bool"): return (.bool, .integer(truth ? 1 : 0))
    case (.string(let text), nil), (.string(let text), "binary"): return (.varchar, .text(text))
    case (.string(let text), "nchar"): return (.nchar, .text(text))
    case (.number(let digits), _):
      let suffix: String = Self.suffixes[type ?? ""] ?? type ?? ""
      let isWhole: Bool = suffix.hasPrefix("i") || suffix.hasPrefix("u")
      return try value(Array(((isWhole ? Self.withoutFraction(digits) : digits) + suffix).utf8))
    default: throw error("a value is a number, a string, true or false, or an object with `value` and `type`")
    }
  }

  /// JSON has one type of number, so a writer may give an integer a fraction. TDengine cuts it off.
  private static func withoutFraction(_ digits: String) -> String {
    guard digits.utf8.contains(where: ".eE".utf8.contains) else { return digits }
    return Double(digits).flatMap { Int64(exactly: $0.rounded(.towardZero)) }.map { String($0) } ?? digits
  }

  private static let suffixes = [
    "tinyint": "i8", "smallint": "i16", "int": "i32", "bigint": "i64", "float": "f32", "double": "f64",
  ]

  /// - Parameter unit: nil for seconds with up to 10 digits, and milliseconds with 13.
  private mutating func time(_ digits: String, unit: String?) throws -> Int64 {
    let name = unit?.lowercased() ?? (digits.utf8.count <= 10 ? "s" : digits.utf8.count == 13 ? "ms" : nil)
    guard let count = Int64(digits), let factor = name.flatMap(LineParser.nanoseconds),
      (0...TimePrecision.nanoseconds.ticksMax / factor).contains(count)
    else { throw error("`\(digits.prefix(40))` is not a timestamp: 10 digits count seconds, and 13 milliseconds") }
    guard count == 0 else { return count * factor }
    now += 1
    return now - 1
  }

  private mutating func add(_ metric: String, _ time: Int64, _ value: Value, _ tags: [LineTag]) throws {
    let tags = tags.sortedInline { $0.name.bytesPrecede($1.name) }
    guard !metric.isEmpty, tags.count <= LineBatch.tagsMax else {
      throw error("a point has a metric and \(LineBatch.tagsMax) tags at most")
    }
    for (index, tag) in tags.enumerated() {
      guard (1...LineBatch.keyBytesMax).contains(tag.name.utf8.count),
        index == 0 || tags[index - 1].name != tag.name
      else { throw error("`\(tag.name.prefix(80))` is not a name for a tag, or occurs twice") }
    }
    let series = LineSeries(key: [], measurement: LineSeries.withoutDots(metric), tags: tags)
    try builder.add(to: series, field: "_value", value.kind, [(time, value.scalar)], line: line)
  }
}
