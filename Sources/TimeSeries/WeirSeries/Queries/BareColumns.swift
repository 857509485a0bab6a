import WeirRuntime
import WeirSyntax
import WeirTables

/// Finds the parts of an item that read single rows although the query has groups or windows, as `v` in `v - avg(v)`.
///
/// Such a part is computed from one row of each group, so it must be the same for all of them. The parts are as large
/// as possible: `timetruncate(ts, 1m)` is constant in a minute, although `ts` is not.
///
///     let start = bare.mark
///     bare.note(try bind(expression), of: expression, since: start, isRowWise: true)
final class BareColumns {
  struct Part {
    let written: Expression
    /// Bound to the columns of `WindowScope.values`.
    let bound: VectorExpression
    /// False within a call that cannot be computed for each row, and within a choice, which may not use the part.
    var isCheckable = true
  }

  /// The position before an expression is bound.
  struct Mark {
    fileprivate let parts: Int
    fileprivate let values: Int
  }

  private(set) var parts: [Part] = []
  /// The values of windows that the item has asked for.
  var values: [WindowValue] = []

  var mark: Mark { Mark(parts: parts.count, values: values.count) }

  func add(_ column: VectorExpression, of written: Expression) { parts.append(Part(written: written, bound: column)) }

  /// Replaces the parts within an expression by the expression, if a single row gives its value.
  func note(_ bound: VectorExpression, of written: Expression, since start: Mark, isRowWise: @autoclosure () -> Bool) {
    guard parts.count > start.parts else { return }
    let followsFromRow = values[start.values...].allSatisfy(\.followsFromRow)
    guard followsFromRow || written.isChoice else { return }
    guard followsFromRow, isRowWise() else {
      for index in start.parts..<parts.count { parts[index].isCheckable = false }
      return
    }
    forget(since: start)
    add(bound, of: written)
  }

  func forget(since start: Mark) { parts.removeSubrange(start.parts...) }
}

extension Expression {
  var isChoice: Bool { if case .caseWhen = kind { true } else { ["if", "iif"].contains(call?.name) } }
}

extension WindowValue {
  fileprivate var followsFromRow: Bool {
    switch self {
    case .column(_, nil), .tag, .partition: true
    default: false
    }
  }
}

extension QueryBinding {
  /// Adds the inputs by which the query checks that its bare parts are constant.
  ///
  /// A part that varies is an error, except that it gets a notice where it comes from the first row of a window or
  /// from a selected row. Streams, stored code and several selection functions give the notice without a check.
  /// - Parameter found: one for each item, and then one for `having`.
  func constants(among found: [BareColumns], _ scope: WindowScope) -> [WindowedQuery.Constant] {
    let selectors = scope.aggregates.indices.filter {
      scope.aggregates.count == 1 ? scope.aggregates[$0].function.selects : scope.aggregates[$0].function.picksRow
    }
    let isChecked =
      !context.owner.legacy.takesBareColumnsUnchecked && context.caller?.isLasting != true && context.moment == nil
    var constants: [WindowedQuery.Constant] = []
    for item in found {
      let isMixed = item.values.contains { value in
        switch value {
        case .aggregate(let index): [index] != selectors
        case .script: true
        default: false
        }
      }
      if selectors.count == 1, !isMixed, !item.values.contains(.aggregate(selectors[0])) { continue }
      for part in item.parts {
        let text = TreePrinter.metacode.text(part.written)
        let warn: () -> Void = { [notify = binder.notify] in
          notify?(
            "`\(text)` is neither a key nor in an aggregate, so it shows only one row of each group or window; "
              + "write `first(\(text))` or `last(\(text))`, or make it a key")
        }
        guard isChecked, part.isCheckable, isMixed || selectors.isEmpty else {
          warn()
          continue
        }
        let error = ScriptError(
          .value, "Not a single-group group function: `\(text)` has different values within one group or window",
          at: part.written.span,
          hint: isMixed
            ? "to get a result for each row, write `over ()` after the aggregate, as in `v - avg(v) over ()`"
            : "add it to `partition by` or `group by`, or choose one value with `first(\(text))`",
          cause: .violated(.singleGroup))
        let input = scope.inputs.add(overRows(part.bound, reading: item.values, scope))
        let labelsRow =
          isMixed
          ? selectors.count == 1 : statement.window != nil || scope.aggregates.contains(where: \.function.selects)
        // `having` may drop the groups in which the part varies.
        let isAllowed = labelsRow || (statement.having != nil && !isMixed)
        constants.append(WindowedQuery.Constant(input: input) { if isAllowed { warn() } else { throw error } })
      }
    }
    return constants
  }

  /// An expression over the values of windows as one over the rows of the source.
  private func overRows(
    _ bound: VectorExpression, reading used: [WindowValue], _ scope: WindowScope
  ) -> VectorExpression {
    let columns = scope.values.map { value, type -> VectorExpression in
      switch used.contains(value) ? value : .start {
      case .column(let input, _), .tag(let input): return scope.inputs.expressions[input]
      case .partition(let key):
        for column in keyColumns { _ = rows.use(column) }
        return keys[key].expression
      default: return .constant(.null, type)
      }
    }
    if let column = bound.column { return columns[column] }
    return VectorExpression(bound.type) { batch in
      try bound.values(RowBatch(try columns.map { try $0.values(batch) }, count: batch.count, now: batch.now))
    }
  }
}
