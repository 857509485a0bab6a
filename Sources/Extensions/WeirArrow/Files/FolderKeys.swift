import WeirAnalytics
import WeirHost
import WeirTables

/// The columns that the folders of a partitioned data set give, as `date` in `ticks/date=2024-01-05/0.parquet`.
///
/// - Source: Hive's layout, which Spark, pyarrow and DuckDB write.
enum FolderKeys {
  private static let nullValues: Set = ["__HIVE_DEFAULT_PARTITION__", "NULL", ""]

  /// For each key a vector with its value in each path; null where a path lacks it.
  static func columns(of paths: [String]) throws -> [(name: String, values: Vector, texts: [String])] {
    var names: [String] = []
    var texts: [String: [String]] = [:]
    for (index, path) in paths.enumerated() {
      for folder in path.split(separator: "/").dropLast() {
        guard let sign = folder.firstIndex(of: "="), sign > folder.startIndex else { continue }
        let (name, value) = (decoded(folder[..<sign]), folder[sign...].dropFirst())
        if texts[name] == nil { names.append(name) }
        texts[name, default: Array(repeating: "", count: paths.count)][index] =
          nullValues.contains(String(value)) ? "" : decoded(value)
      }
    }
    return try names.map { ($0, try typed(texts[$0] ?? []), texts[$0] ?? []) }
  }

  /// The values of a key that some files store as a column, in the type of that column or else in a wider one.
  /// - Parameter stored: that column, without rows; nil if no file with rows has it.
  /// - Returns: nil if no type holds both.
  static func values(_ texts: [String], beside stored: Vector?) throws -> Vector? {
    let own: Vector = try typed(texts)
    guard let stored else { return own }
    guard stored.storage != .array else { return nil }
    // The conversion of strings tolerates more than the keys may differ, so each result is compared with its text.
    if !(own.type.hasDate && stored.type.hasDate),
      let converted = try? StringVector(texts).cast(to: stored.type, scale: stored.scale),
      texts.indices.allSatisfy({ texts[$0].isEmpty || spells(texts[$0], converted, at: $0) })
    {
      return converted
    }
    guard let common = try FileUnion.commonType(stored, own) else { return nil }
    return try? own.converted(to: common.columnType, "")
  }

  /// A timestamp with an offset or `Z` as the local time of a zone, by default the session's. Nil for any other text.
  static func localTime(_ text: String, in zone: TimeZone? = nil) -> String? {
    Array(text.utf8).withUnsafeBufferPointer { bytes in
      guard text.hasSuffix("Z") || TemporalParser.offsetSeconds(in: bytes) != nil else { return nil }
      for type in [ElementType.timestamp, .nanotimestamp] {
        guard let time = TemporalParser.parse(bytes, as: type, isExact: true, zone: zone), time != .null else {
          continue
        }
        return Cell.integer(time, type).text
      }
      return nil
    }
  }

  private static func spells(_ text: String, _ values: Vector, at row: Int) -> Bool {
    guard !values.isNull(at: row) else { return false }
    switch values.type {
    case .bool: return text.lowercased() == (values.cell(at: row).rawInteger == 0 ? "false" : "true")
    case .float, .double: return Double(text) != nil
    case let type where type.category == .integral: return Int64(text) == values.cell(at: row).rawInteger
    case let type where type.isDecimal: return Double(text) == Double(values.text(at: row))
    case let type where type.hasDate:
      return Array(text.utf8).withUnsafeBufferPointer { TemporalParser.offsetSeconds(in: $0) } == nil
    default: return true
    }
  }

  /// The values in the first type that all of them have, or else as strings. They also stay strings if two of them
  /// would get one value, as `1.1` and `1.10` would.
  private static func typed(_ texts: [String]) throws -> Vector {
    let given = Set(texts).subtracting([""])
    for type in [ElementType.bool, .int, .long, .double, .date, .timestamp, .nanotimestamp] where !given.isEmpty {
      guard Set(given.compactMap { bits(of: $0, as: type) }).count == given.count else { continue }
      let values = try Vector.empty(type)
      for text in texts {
        guard let bits = bits(of: text, as: type) else {
          try values.append(.void)
          continue
        }
        let number = Double(bitPattern: UInt64(bitPattern: bits))
        try values.append(type == .double ? .double(number) : .integer(bits, type))
      }
      return values
    }
    return try StringVector(texts).cast(to: .symbol)
  }

  /// The bits of a value; nil for a string that is no value of the type.
  private static func bits(of text: String, as type: ElementType) -> Int64? {
    switch type {
    case .bool: return ["false", "true"].firstIndex(of: text.lowercased()).map { Int64($0) }
    case .int, .long:
      // Zeros in front make a code, except in a month or hour such as `01`.
      guard let number = Int64(text), String(number) == text || text.count == 2 else { return nil }
      return number.magnitude <= (type == .int ? Int64(Int32.max) : .max) ? number : nil
    case .double: return fraction(text).map { Int64(bitPattern: $0 == 0 ? 0 : $0.bitPattern) }
    default:
      guard type == .date ? text.utf8.count == 10 : text.utf8.count >= 19 else { return nil }
      return Array(text.utf8).withUnsafeBufferPointer { bytes in
        TemporalParser.offsetSeconds(in: bytes) == nil ? TemporalParser.parse(bytes, as: type, isExact: true) : nil
      }
    }
  }

  /// A number as programs print it: `25`, `9.5`, `1e-07`, `1.0E10`. Nil for codes such as `007.5`, `12e3` and `0x1F`,
  /// for zeros at the end as in `3.10`, which no program prints but in `25.0`, and for more digits than a DOUBLE has.
  private static func fraction(_ text: String) -> Double? {
    guard let number = Double(text), number.isFinite else { return nil }
    let unsigned = text.dropFirst(text.hasPrefix("-") ? 1 : 0)
    let whole = unsigned.prefix(while: \.isNumber)
    let rest = unsigned.dropFirst(whole.count).lowercased()
    guard whole == "0" || whole.first ?? "0" != "0" else { return nil }
    guard !rest.isEmpty else { return whole.count <= 15 ? number : nil }
    let decimals = rest.hasPrefix(".") ? rest.dropFirst().prefix(while: \.isNumber) : ""
    guard decimals.count < 2 || decimals.last != "0" else { return nil }
    let digits = unsigned.prefix { $0.isNumber || $0 == "." }.filter(\.isNumber).drop { $0 == "0" }
    return [".", "e-", "e+"].contains(where: rest.hasPrefix) && rest != "." && digits.count <= 17 ? number : nil
  }

  private static func decoded(_ text: Substring) -> String { ForeignBytes.text(PercentEncoding.decoded(text)) }
}
