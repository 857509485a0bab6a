import WeirSyntax
import WeirTables

/// The names that an expression over the rows of a source can use.
final class RowScope: ExpressionScope {
  let source: SeriesSource
  /// The columns that were named, and those by which rows are ordered.
  private(set) var used: Set<Int>
  private(set) var named: Set<Int> = []
  /// The bounds that the conditions put on the time; nil outside of a query.
  private let bounds: ClosedRange<Int64>?
  /// `_wstart` and its kin have no meaning here, though a column may be called so.
  let hasWindow: Bool

  init(_ source: SeriesSource, hasWindow: Bool, bounds: ClosedRange<Int64>? = nil) {
    self.source = source
    self.hasWindow = hasWindow
    self.bounds = bounds
    used = Set(source.orderingColumns)
  }

  var columnNames: [String] { source.columns.map(\.name) }

  /// Adds columns that a condition in another scope reads.
  func require(_ columns: Set<Int>) { used.formUnion(columns) }

  func use(_ index: Int) -> VectorExpression {
    used.insert(index)
    named.insert(index)
    return .column(index, source.columns[index].type)
  }

  func column(_ name: Identifier, of table: String?) throws -> VectorExpression? {
    if !name.isQuoted, hasWindow, WindowWord(name.text) != nil {
      throw KernelError(.name, "`\(name.text)` is a value of windows and has no meaning for rows")
    }
    let wanted = name.seriesText
    var found = source.places(of: wanted, in: table)
    if found.isEmpty, StreamTarget.isGroupNumber(wanted) {
      found = source.places(of: StreamTarget.groupNumberName, in: table)
    }
    // Stored views and streams may name a computed column without its blanks.
    if found.isEmpty, name.isQuoted, source.store == nil,
      let spaced = source.columns.first(where: { $0.name.filter { $0 != " " } == wanted })
    {
      found = source.places(of: spaced.name, in: table)
    }
    // Columns of ordinary tables may have capital letters.
    if found.isEmpty, !name.isQuoted { found = source.places(of: wanted, in: table, ignoresCase: true) }
    if found.isEmpty, let table, source.isOfSession {
      // A join function calls a column that both tables have `b_v`.
      found = source.places(of: "\(table)_\(wanted)".lowercased(), in: nil, ignoresCase: true)
      if found.isEmpty { found = source.places(of: wanted.lowercased(), in: nil, ignoresCase: true) }
    }
    if let index = found.first {
      guard table != nil || found.allSatisfy({ source.columns[$0].table == source.columns[index].table }) else {
        throw KernelError(.name, "several tables have a column `\(wanted)`: write its table before it")
      }
      return use(index)
    }
    guard table == nil else { return nil }
    switch wanted {
    case "_rowts", "_c0": return source.timeColumn.map(use)
    case "_qstart", "_qstartts": return bounds.map { .constant(.integer($0.lowerBound), .timestamp) }
    case "_qend", "_qendts": return bounds.map { .constant(.integer($0.upperBound), .timestamp) }
    default: return nil
    }
  }
}

extension SeriesSource {
  /// The columns of a name.
  /// - Parameter ignoresCase: lets a name in small letters stand for any.
  fileprivate func places(of name: String, in table: String?, ignoresCase: Bool = false) -> [Int] {
    columns.indices.filter { index in
      let (own, home) = (columns[index].name, columns[index].table)
      guard ignoresCase else { return own == name && (table == nil || home == table?.lowercased() || home == table) }
      return own.lowercased() == name && (table == nil || home?.lowercased() == table?.lowercased())
    }
  }
}

/// The names that a window has values for.
enum WindowWord {
  case start, end, duration

  init?(_ name: String) {
    switch name.lowercased() {
    case "_wstart", "_wstartts": self = .start
    case "_wend", "_wendts": self = .end
    case "_wduration": self = .duration
    default: return nil
    }
  }
}
