import WeirRuntime
import WeirSyntax
import WeirTables

/// The result of a query, in the representation of `SearchValueType`.
struct SearchRows {
  let names: [String]
  let types: [SearchValueType]
  let columns: [Vector]

  var count: Int { columns[0].count }

  /// The rows as a table of the engine, with the columns `c0`, `c1` and so on, and then `extra`.
  func engineSource(adding extra: [Vector] = []) throws -> TableSource {
    let table = try Table(names: (0..<columns.count + extra.count).map { "c\($0)" }, columns: columns + extra)
    return TableSource(.table(SearchTree.value(.table(table))), span: .none)
  }
}

/// A table after FROM while its query is bound: the columns that the query reads, and the conditions on it alone.
final class SearchSource {
  enum Contents {
    case table(SearchTable, isSummary: Bool)
    case rows(SearchRows)
  }

  let contents: Contents
  let alias: String?
  /// The position after FROM, from 0.
  let number: Int
  let isLeftJoined: Bool
  let hints: SearchHints
  /// The number of queries around this one that it may refer to.
  private let depth: Int
  /// The list of UNNEST, in the rows of the sources before this one. Then `contents` has no rows.
  var unnested: SearchBound?
  var vectorQueries: [SearchVectorQuery] = []
  /// The conditions that the scan takes over.
  var matches: [SearchMatch] = []
  /// The conditions that the engine tests before any join.
  var filters: [Expression] = []
  /// The conditions of the join with the tables before this one.
  var joinConditions: [SearchBound] = []
  /// The terms of all search functions on this table; nil without such a function.
  var scoredTerms: [(index: Int, term: [UInt8])]?
  private(set) var scanColumns: [(name: String, source: SearchScanColumn)] = []

  private static let summarySuffix = "_summary_"

  init(_ contents: Contents, _ written: SearchSelect.Source, number: Int, depth: Int) {
    (self.contents, self.number, self.depth) = (contents, number, depth)
    (alias, isLeftJoined, hints) = (written.alias, written.isLeftJoined, written.hints)
    if table != nil { scanColumns = [(anchor, .present)] }
  }

  /// The table that a summary table belongs to; nil for other names.
  static func owner(ofSummary name: String) -> String? {
    name.hasSuffix(summarySuffix) ? String(name.dropLast(summarySuffix.count)) : nil
  }

  var table: SearchTable? {
    if case .table(let table, _) = contents { table } else { nil }
  }

  var isSummary: Bool {
    if case .table(_, let isSummary) = contents { isSummary } else { false }
  }

  /// The alias; for a subquery without one a name that no alias has.
  var qualifier: String { alias ?? "\0\(number)" }
  var mask: UInt64 { 1 << UInt64(number) }
  /// A column that the engine's table for this source always has.
  var anchor: String { engineName(table == nil ? "c0" : "row") }

  /// The names in the engine are unique within a query.
  func engineName(_ suffix: String) -> String { "\(depth == 0 ? "" : "s\(depth)")t\(number)\(suffix)" }

  /// The columns that the engine gets.
  var engineColumns: [(name: String, type: SearchValueType)] {
    switch contents {
    case .table(let table, _): scanColumns.map { ($0.name, $0.source.type(in: table.schema)) }
    case .rows(let rows): rows.types.enumerated().map { (engineName("c\($0.offset)"), $0.element) }
    }
  }

  /// The columns of `*`.
  var visibleNames: [String] {
    switch contents {
    case .table(let table, false): table.schema.columns.filter(\.hasIndex).map(\.name)
    case .table(let table, true): (table.schema.summaryColumns ?? []).map { table.schema.columns[$0].name }
    case .rows(let rows): rows.names
    }
  }

  func column(named name: String) -> Int? {
    switch contents {
    case .table(let table, let isSummary):
      table.schema.column(named: name).flatMap { column in
        !isSummary || column == table.schema.keyColumn || table.schema.summaryColumns?.contains(column) == true
          ? column : nil
      }
    case .rows(let rows): rows.names.firstIndex(of: name)
    }
  }

  /// Makes the scan read a column.
  /// - Returns: its name in the engine.
  func read(_ source: SearchScanColumn, as suffix: String) -> String {
    let name = engineName(suffix)
    if !scanColumns.contains(where: { $0.name == name }) { scanColumns.append((name, source)) }
    return name
  }

  // MARK: Keys

  /// The keys that each branch of a condition fixes; nil when a branch fixes none.
  /// - Parameter isKey: whether an expression is the key column.
  /// - Returns: `isExact` is false when the condition asks for more than the key.
  static func keys(
    fixedBy condition: SearchExpression, _ isKey: (SearchExpression) -> Bool
  ) -> (texts: [String], isExact: Bool)? {
    func listed(_ key: SearchExpression, _ values: [SearchExpression]) -> ([String], Bool)? {
      let texts = values.compactMap { $0.literal?.text }
      return texts.count == values.count && isKey(key) ? (texts, true) : nil
    }
    switch condition.kind {
    case .binary(.equal, let left, let right): return listed(left, [right]) ?? listed(right, [left])
    case .among(let key, let values): return listed(key, values)
    case .call(let name, let arguments) where (name == "contain" || name == "ha_in"):
      guard let values = SearchLiteral.alternatives(in: arguments), isKey(arguments[0]) else { return nil }
      return (values, true)
    case .and(let parts):
      for part in parts {
        if let found = keys(fixedBy: part, isKey) { return (found.texts, false) }
      }
      return nil
    case .or(let parts):
      var (texts, isExact) = ([String](), true)
      for part in parts {
        guard let found = keys(fixedBy: part, isKey) else { return nil }
        texts += found.texts
        isExact = isExact && found.isExact
      }
      return (texts, isExact)
    default: return nil
    }
  }
}

extension SearchLiteral {
  /// The values in the arguments `column, 'a|b'` or `column, 'a,b', ','`; nil for other arguments.
  static func alternatives(in arguments: [SearchExpression]) -> [String]? {
    let texts = arguments.dropFirst().compactMap { $0.literal?.text }
    guard texts.count == arguments.count - 1, (1...2).contains(texts.count) else { return nil }
    let separators = (texts.count == 2 ? texts[1] : "|").unicodeScalars
    return texts[0].unicodeScalars.split(
      omittingEmptySubsequences: !texts[0].isEmpty, whereSeparator: separators.contains
    )
    .map { String($0) }
  }
}
