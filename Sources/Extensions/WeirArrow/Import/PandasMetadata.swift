import WeirAnalytics
import WeirHost
import WeirTables

/// The facts about a frame that pandas stores only as JSON, under the key `pandas` of a schema or a Parquet file.
///
/// - Source: the developer guide of pandas, "Storing pandas DataFrame objects in Apache Parquet format".
struct PandasMetadata {
  /// A `RangeIndex` with a name. pandas makes one of evenly spaced integers, and stores no column for it.
  struct RangeIndex {
    let name: String
    let start: Int64
    let step: Int64
    let count: Int

    /// - Parameter rows: nil for all.
    func vector(rows: Range<Int>? = nil) throws -> Vector {
      let (first, count) = (rows?.lowerBound ?? 0, rows?.count ?? count)
      let vector = try FixedVector(.long, count: count)
      let values = vector.pointer(Int64.self)
      // Each result lies between the bounds, so the wrapped arithmetic is exact.
      for row in 0..<count { values[row] = start &+ step &* Int64(first + row) }
      return vector
    }
  }

  static let key = "pandas"
  /// The name of the column for an index without one.
  static let indexName: String = "__index_level_0__"
  static let periodExtension = "pandas.period"

  /// An unnamed index with other integers likely holds data, such as dates of eight digits or Unix times.
  static let rowNumbers: Range<Int64> = 0..<19_000_000

  private let document: JSONValue?

  /// Damaged metadata counts as none, since the columns can be read without it.
  init(_ text: String?) { document = text.flatMap { try? JSONParser.document($0) } }

  /// The named range index; nil if there is none, or a column has its name.
  /// - Parameters:
  ///   - rowCount: nil if unknown. pyarrow keeps the metadata of a table that it filters, so it may be stale.
  ///   - unnamed: the name for an index without one, if it does not only number rows.
  func rangeIndex(besides names: [String], rowCount: Int?, unnamed: String? = nil) -> RangeIndex? {
    guard let index = document?.member("index_columns")?.elements?.first, index.member("kind")?.text == "range",
      case let own = index.member("name").flatMap({ $0.text ?? $0.number }), let name = own ?? unnamed,
      !names.contains(name)
    else { return nil }
    let numbers = ["start", "stop", "step"].compactMap { index.member($0)?.number.flatMap { Int64($0) } }
    guard numbers.count == 3, numbers[0] != .min, numbers[2] != 0 else { return nil }
    guard own != nil || !Self.rowNumbers.contains(numbers[0]) else { return nil }
    let step = Int128(numbers[2])
    let count = max(0, (Int128(numbers[1]) - Int128(numbers[0]) + step - step.signum()) / step)
    guard count <= Int128(Table.rowsMax), Int(count) == rowCount ?? Int(count) else { return nil }
    return RangeIndex(name: name, start: numbers[0], step: numbers[2], count: Int(count))
  }

  /// The frequency of each column of periods, such as `M`, by its name.
  var periodFrequencies: [String: String] {
    var found: [String: String] = [:]
    for column in document?.member("columns")?.elements ?? [] {
      guard let type = column.member("numpy_type")?.text, type.hasPrefix("period["),
        let name = column.member("field_name")?.text
      else { continue }
      found[name] = found[name] ?? String(type.dropFirst("period[".count).dropLast())
    }
    return found
  }

  /// The zone of each column of timestamps that has one, and an empty string for each column of durations, by name.
  /// fastparquet states these facts nowhere else. pyarrow has `ARROW:schema` for them.
  var timeColumns: [String: String] {
    guard document?.member("creator")?.member("library")?.text != "pyarrow" else { return [:] }
    var found: [String: String] = [:]
    for column in document?.member("columns")?.elements ?? [] {
      guard let name = column.member("field_name")?.text ?? column.member("name")?.text else { continue }
      let isDuration: Bool = column.member("numpy_type")?.text?.hasPrefix("timedelta64") == true
      found[name] = isDuration ? "" : column.member("metadata")?.member("timezone")?.text
    }
    return found
  }

  /// The frequency in the metadata of the extension `pandas.period`; empty if it names none.
  static func periodFrequency(ofExtension text: String?) -> String {
    PandasMetadata(text).document?.member("freq")?.text ?? ""
  }
}
