import WeirRuntime
import WeirSyntax
import WeirTables

/// Conditions over rows and windows, split into their aggregates and the remaining expression. That expression reads
/// the columns of the rows, and one additional column per aggregate.
package struct ConditionParts {
  package enum Reach: Sendable {
    case row
    /// Aggregates and constants only.
    case window
    /// A row together with aggregates.
    case rowAndWindow
  }

  package private(set) var aggregates: [CodeObject] = []
  /// The names of the columns that stand for the aggregates. A script cannot write them.
  package private(set) var names: [String] = []
  package private(set) var conditions: [(code: CodeObject, reach: Reach, text: String)] = []

  /// - Parameters:
  ///   - shape: names and types of the columns.
  ///   - author: the session whose functions and variables the conditions name.
  /// - Throws: `ScriptError` for names that mean nothing, and for aggregates inside of others.
  package init(_ codes: [CodeObject], over shape: TableSnapshot, author: SessionContext) throws {
    let split = try MetricAggregates(codes, over: shape, author: author)
    for (written, item) in split.items {
      let rest = try split.analysis.replacingParts(in: item.rest) { part in
        names.append("\u{1}aggregate\(aggregates.count)")
        aggregates.append(CodeObject(.expression(part.value.expression)))
        return Expression(.quotedColumn(names[names.count - 1]))
      }
      let reach: Reach = try split.readsRows(item) ? .rowAndWindow : .window
      conditions.append(
        (
          CodeObject(.expression(rest)), item.parts.isEmpty ? .row : reach,
          TreePrinter.metacode.text(written.expression)
        ))
    }
  }
}
