import WeirAnalytics
import WeirTables

struct SearchColumn: Sendable {
  let name: String
  let type: SearchType
  var isList = false
  /// Separates the values of a list, as 0x1D always does.
  var separator: [UInt8] = []
  /// Nil unless the type is TEXT.
  var analyzer: SearchAnalyzer?
  /// The text of a value that is not given.
  var defaultValue: [UInt8] = []
  var isZeroByDefault: Bool { valueType.isNumber && defaultValue == [UInt8(ascii: "0")] }
  var isUpdatable = false
  var hasAttribute = false
  var hasIndex = false
  /// The column whose value this one has when it gets none: `x` for `DUP_x`, as with Havenask's `DupFieldProcessor`.
  var original: Int?

  static let copyPrefix = "DUP_"

  var valueType: SearchValueType { SearchValueType(type, isList: isList) }

  /// The term of a whole value; nil when the column cannot have this value.
  func term(_ text: TextBytes) -> [UInt8]? {
    guard type.isNumber else { return Array(text) }
    guard let bits = type.bits(of: text) else { return nil }
    let digits = type.isInteger ? String(bits) : NumberText.shortest(Double(bitPattern: UInt64(bitPattern: bits)))
    return Array(digits.utf8)
  }
}

struct SearchIndex: Sendable {
  enum Kind: String, Sendable {
    case key = "PRIMARY_KEY64"
    case attribute = "ATTRIBUTE"
    case summary = "SUMMARY"
    case string = "STRING"
    case number = "NUMBER"
    case range = "RANGE"
    case text = "TEXT"
    case pack = "PACK"
    case vector = "ANN"
  }

  let name: String
  let kind: Kind
  /// For a vector index its category column, if it has one.
  let columns: [Int]
  var vector: SearchVectorIndex?

  var hasWords: Bool { kind == .text || kind == .pack }
  var hasPostings: Bool { hasWords || kind == .string || kind == .number || kind == .vector && !columns.isEmpty }
}

/// The columns and indexes of a table.
final class SearchSchema: Sendable {
  let columns: [SearchColumn]
  /// The indexes that can be searched: all but ATTRIBUTE and SUMMARY.
  let indexes: [SearchIndex]
  let keyColumn: Int
  /// Nil without a SUMMARY index.
  let summaryColumns: [Int]?
  /// The names of the columns as bytes.
  let fieldNames: [[UInt8]]
  let vectorIndexes: [SearchVectorIndex]
  /// The settings of the schema and its analyzers that are not followed.
  let warnings: [String]

  init(columns: [SearchColumn], indexes: [SearchIndex], keyColumn: Int, warnings: [String]) {
    self.warnings = warnings
    vectorIndexes = indexes.compactMap(\.vector)
    (self.columns, self.keyColumn) = (columns, keyColumn)
    self.indexes = indexes.filter { $0.kind != .attribute && $0.kind != .summary }
    summaryColumns = indexes.first { $0.kind == .summary }?.columns
    fieldNames = columns.map { Array($0.name.utf8) }
  }

  var key: SearchColumn { columns[keyColumn] }

  func column(named name: String) -> Int? { columns.firstIndex { $0.name == name } }

  /// Indexes of different types may share a name.
  func index(named name: String, preferringRange: Bool = false) -> Int? {
    indexes.firstIndex { $0.name == name && ($0.kind == .range) == preferringRange }
      ?? indexes.firstIndex { $0.name == name }
  }
}
