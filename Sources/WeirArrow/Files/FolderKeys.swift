import WeirTables

/// The columns that the folders of a partitioned data set give, as `date` in `ticks/date=2024-01-05/0.parquet`.
///
/// - Source: Hive's layout, which Spark, pyarrow and DuckDB write.
enum FolderKeys {
  private static let nullValues: Set = ["__HIVE_DEFAULT_PARTITION__", "NULL", ""]

  /// For each key a vector with its value in each path; null where a path lacks it.
  static func columns(of paths: [String]) throws -> [(name: String, values: Vector)] {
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
    return try names.map { ($0, try typed(texts[$0] ?? [])) }
  }

  /// Whole numbers, dates, or else strings. Zeros in front make a code, except in a month or hour such as `01`.
  private static func typed(_ texts: [String]) throws -> Vector {
    let (strings, given) = (try StringVector(texts), texts.filter { !$0.isEmpty })
    let numbers = given.compactMap { text in Int64(text).flatMap { String($0) == text || text.count == 2 ? $0 : nil } }
    if numbers.count == given.count, !given.isEmpty, !numbers.contains(.min) {
      return try strings.cast(to: numbers.allSatisfy { $0.magnitude <= Int32.max } ? .int : .long)
    }
    let areDates = given.allSatisfy { text in
      text.utf8.count == 10
        && Array(text.utf8).withUnsafeBufferPointer { TemporalParser.parse($0, as: .date, isExact: true) } != nil
    }
    return try strings.cast(to: areDates && !given.isEmpty ? .date : .symbol)
  }

  /// Resolves `%2F` and its like.
  private static func decoded(_ text: Substring) -> String {
    var (rest, bytes) = (Array(text.utf8)[...], [UInt8]())
    while let byte = rest.popFirst() {
      let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
      let isEscape = byte == UInt8(ascii: "%") && digits.count == 2
      bytes.append(isEscape ? UInt8(digits[0] * 16 + digits[1]) : byte)
      if isEscape { rest.removeFirst(2) }
    }
    return ForeignBytes.text(bytes)
  }
}
