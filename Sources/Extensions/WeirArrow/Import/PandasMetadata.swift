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
  static let periodExtension = "pandas.period"

  private let document: JSONValue?

  /// Damaged metadata counts as none, since the columns can be read without it.
  init(_ text: String?) { document = text.flatMap { try? JSONParser.document($0) } }

  /// The named range index; nil if there is none, or a column has its name.
  /// - Parameter rowCount: nil if unknown. pyarrow keeps the metadata of a table that it filters, so it may be stale.
  func rangeIndex(besides names: [String], rowCount: Int?) -> RangeIndex? {
    guard let index = document?.member("index_columns")?.elements?.first, index.member("kind")?.text == "range",
      let name = index.member("name").flatMap({ $0.text ?? $0.number }), !names.contains(name)
    else { return nil }
    let numbers = ["start", "stop", "step"].compactMap { index.member($0)?.number.flatMap { Int64($0) } }
    guard numbers.count == 3, numbers[0] != .min, numbers[2] != 0 else { return nil }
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

  /// The frequency in the metadata of the extension `pandas.period`; empty if it names none.
  static func periodFrequency(ofExtension text: String?) -> String {
    PandasMetadata(text).document?.member("freq")?.text ?? ""
  }
}
