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
  /// Whether `_qstart` and `_qend` are null without a bound. In `where` and in format 4 they are the extreme times.
  var hasNullBounds = false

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
    var column = VectorExpression.column(index, source.columns[index].type)
    column.isUntyped = source.columns[index].isUntyped
    return column
  }

  func column(_ name: Identifier, of table: String?) throws -> VectorExpression? {
    if !name.isQuoted, hasWindow, WindowWord(name.text) != nil {
      throw KernelError(.name, "`\(name.text)` describes a window, so it cannot be used for single rows")
    }
    let wanted = name.seriesText
    var found = source.places(of: wanted, in: table)
    if found.isEmpty, StreamTerms.isGroupNumber(wanted) {
      found = source.places(of: StreamTerms.groupNumberName, in: table)
    }
    // TDengine keeps all blanks in the name of a computed column, and format 2 none.
    if found.isEmpty, name.isQuoted, case let bare = wanted.filter({ $0 != " " }),
      source.store == nil || bare.contains(where: "(+-*/%".contains),
      let similar = source.columns.first(where: { $0.name.filter { $0 != " " } == bare })
    {
      found = source.places(of: similar.name, in: table)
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
        throw KernelError(
          .name, "several tables have a column `\(wanted)`: write its table before it", rule: .unambiguousColumn)
      }
      return use(index)
    }
    if let table {
      guard wanted == "_rowts" || wanted == "_c0" else { return nil }
      return source.columns.firstIndex { $0.table == table.lowercased() && $0.type.form == .time }.map(use)
    }
    func known(_ tick: Int64) -> Int64? { hasNullBounds && (tick == .min || tick == .max) ? nil : tick }
    let (start, end) = (bounds.flatMap { known($0.lowerBound) }, bounds.flatMap { known($0.upperBound) })
    func bound(_ ticks: Int64?, _ type: DataType = .timestamp) -> VectorExpression? {
      bounds.map { _ in .constant(ticks.map(Scalar.integer) ?? .null, type) }
    }
    switch wanted {
    case "_rowts", "_c0": return source.timeColumn.map(use)
    case "_qstart", "_qstartts": return bound(start)
    case "_qend", "_qendts": return bound(end)
    case "_qduration": return bound(start.flatMap { start in end.map { $0 &- start &+ 1 } }, .bigint)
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
