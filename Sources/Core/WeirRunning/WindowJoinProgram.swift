import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The compiled metrics of a window join: expressions over one row of the left table and a window of rows of the right
/// table.
package final class WindowJoinProgram {
  private struct Metric {
    let expression: Expression
    let bound: BoundExpression
    /// Nil for a metric that is computed window by window.
    var split: Split?
    var form = Form.value
  }

  /// A metric as an expression over left columns and aggregates of the right table, computed for all windows at once.
  private struct Split {
    typealias Aggregate = (kernel: WindowedKernel, arguments: [BoundExpression], span: SourceSpan)

    var aggregates: [Aggregate] = []
    /// Its columns are those of both tables, followed by the aggregates. Nil for a metric that is its only aggregate.
    var node: Node?
  }

  private enum Form {
    /// One value per window, which may be a list.
    case value
    /// The same as a vector of one element, because the expression reads array vectors of the left table.
    case single
    /// One value per row of the window.
    case forEachRow
    /// Only real rows can tell.
    case unknown
  }

  /// An empty vector per expression, of the type of its values; VOID where only real rows can tell.
  package private(set) var samples: [Vector] = []
  /// Whether each expression gives one value per row of the window.
  package var isForEachRow: [Bool] { metrics.map { $0.form == .forEachRow } }
  private let home: ProgramSession
  private let leftCount: Int
  private let columnCount: Int
  private var metrics: [Metric] = []

  /// - Parameters:
  ///   - leftCount: how many of the columns belong to the left table.
  ///   - author: the session whose functions and variables the expressions name.
  /// - Throws: `ScriptError` for names that mean nothing, and what an expression throws for a window with nulls.
  package init(_ codes: [CodeObject], over source: JoinedColumns, leftCount: Int, author: SessionContext) throws {
    home = try ProgramSession(author: author)
    self.leftCount = leftCount
    columnCount = source.names.count
    let names = MetacodeNames(home: home, columns: QueryColumns(names: source.names, qualifiers: source.qualifiers))
    // `*` would mean the one row of the left table.
    let countingWindow = TreeRewriter { part in
      switch part.kind {
      case .select, .exists, .quantified: return part
      default: break
      }
      guard PlainCall.isRowCount(part) else { return nil }
      let column = Expression(.quotedColumn(source.names[leftCount]), span: part.span)
      return Expression(.call(Expression(.name(Name(builtin: "size"))), [Argument(value: column)]), span: part.span)
    }
    for code in codes {
      for item in code.items {
        let binder = QueryBinder(
          session: home.session, scope: Scope(enclosing: nil, isTopLevel: true), columns: names.columns)
        let counted = try TreeRewriter.countingConstants.rewrite(TreeRewriter.countingRows.rewrite(item.expression))
        let resolved = try names.resolved(counted, code.variables)
        let expression = try countingWindow.rewrite(resolved)
        for value in WindowJoinProgram.values(of: expression, count: item.aliases.count) {
          metrics.append(
            Metric(expression: value, bound: try binder.bind(value), split: try split(value, of: source, binder)))
          try addSample(of: source, binder)
        }
      }
    }
  }

  /// The values of a function with several, ``f(price) as `low`high``, one by one.
  private static func values(of expression: Expression, count: Int) -> [Expression] {
    guard count > 1 else { return [expression] }
    return (0..<count).map {
      Expression(.index(expression, [Expression(.embedded(EmbeddedValue(.int($0))))]), span: expression.span)
    }
  }

  private func split(_ expression: Expression, of source: JoinedColumns, _ binder: QueryBinder) throws -> Split? {
    var split = Split()
    var names: [String] = source.names
    var isOfLeftRows: Bool = true
    let rest: Expression = try TreeRewriter(replace: { part in
      if let column = binder.column(part) {
        let sample: Vector = source.columns[column]
        if column >= self.leftCount || sample.storage.isNested || sample.type.isDecimal { isOfLeftRows = false }
        return Expression(.quotedColumn(names[column]), span: part.span)
      }
      guard let aggregate = try self.aggregate(part, binder) else { return nil }
      split.aggregates.append(aggregate)
      names.append("\u{1}\(names.count)")
      return Expression(.quotedColumn(names[names.count - 1]), span: part.span)
    }).rewrite(expression)
    if case .quotedColumn = rest.kind, split.aggregates.count == 1 { return split }
    guard isOfLeftRows, Set(names).count == names.count, rest.takesScalars({ home.session.function(named: $0) }),
      case let outer = QueryBinder(
        session: home.session, scope: Scope(enclosing: nil, isTopLevel: true), columns: QueryColumns(names: names)),
      case let bound = try outer.bind(rest), !bound.columns.isEmpty
    else { return nil }
    split.node = bound.node
    return split
  }

  private func aggregate(_ expression: Expression, _ binder: QueryBinder) throws -> Split.Aggregate? {
    guard let call = PlainCall(expression), let builtin = binder.lowerer.function(named: call.name) as? BuiltinFunction,
      let kernel = builtin.declaration.windowed, call.arguments.allSatisfy(binder.isOfEachRow),
      case let columns = try binder.bind(expression).columns, !columns.isEmpty, columns.allSatisfy({ $0 >= leftCount })
    else { return nil }
    return (kernel, try call.arguments.map { try binder.bind($0) }, expression.span)
  }

  /// Learns from trials what the values of the last expression are.
  private func addSample(of source: JoinedColumns, _ binder: QueryBinder) throws {
    let metric = metrics[metrics.count - 1]
    let learned = try home.session.withoutUserFunctions {
      try TrialRows.result(
        { try sample(metric, try TrialRows.columns(like: source.columns), binder) },
        or: { try sample(metric, try source.columns.map { try $0.nulls(TrialRows.count) }, binder) })
    }.flatMap { $0 }
    metrics[metrics.count - 1].form = learned?.form ?? (isAggregate(metric, binder) ? .value : .unknown)
    samples.append(try learned?.values ?? Vector.empty(.void))
  }

  /// - Parameter rows: a window of the right table; the first row is the left row.
  private func sample(_ metric: Metric, _ rows: [Vector], _ binder: QueryBinder) throws -> (form: Form, values: Vector)
  {
    let left: [Vector] = rows[..<leftCount].map { $0.slice(0, 1) }
    let sample = try values(metric, left: left, right: Array(rows[leftCount...]), starts: [0], ends: [TrialRows.count])
    guard let lists = sample as? ArrayVector, !isAggregate(metric, binder) else { return (.value, sample.slice(0, 0)) }
    return isSingle(metric, lists, left: rows) ? (.single, lists.values.slice(0, 0)) : (.forEachRow, sample.slice(0, 0))
  }

  private func isAggregate(_ metric: Metric, _ binder: QueryBinder) -> Bool {
    PlainCall(metric.expression).flatMap { binder.lowerer.function(named: $0.name) }?.isAggregate == true
  }

  /// Whether the lists that a metric gave have the form `single`.
  private func isSingle(_ metric: Metric, _ lists: ArrayVector, left: [Vector]) -> Bool {
    metric.bound.columns.contains { $0 < leftCount && left[$0].storage == .array }
      && (0..<lists.count).allSatisfy { lists.offsets[$0 + 1] - lists.offsets[$0] == 1 }
  }

  /// - Parameters:
  ///   - left: columns of rows that have a window each. Columns that no expression reads may be of any length.
  ///   - right: likewise.
  ///   - starts: for each left row where its window begins among the right rows.
  ///   - ends: for each left row the index behind its window.
  /// - Returns: for each expression a value per left row: a scalar, or a list as an array vector.
  package func values(left: [Vector], right: [Vector], starts: [Int], ends: [Int]) throws -> [Vector] {
    home.session.measureStack()
    return try samples.enumerated().map { index, sample in
      let values = try values(metrics[index], left: left, right: right, starts: starts, ends: ends)
      if metrics[index].form == .unknown, let lists = values as? ArrayVector {
        if isSingle(metrics[index], lists, left: left) { return lists.values }
        metrics[index].form = .forEachRow
      }
      guard values.type != sample.type, sample.type != .void, sample.storage != .array, sample.storage != .any,
        values.storage != .any
      else {
        return values
      }
      // Other windows may take a branch with a wider type than that of the trial. The output table converts it.
      let isNumber = values.storage != .array && values.type.isNumeric && sample.type.isNumeric
      if isNumber, ElementType.promoted(values.type, sample.type) != sample.type { return values }
      let typed = try sample.emptyLike(capacity: values.count)
      try typed.append(contentsOf: values)
      return typed
    }
  }

  /// The columns that some expression reads.
  package private(set) lazy var columnsRead: [Int] = Set(metrics.flatMap(\.bound.columns)).sorted()

  private func values(
    _ metric: Metric, left: [Vector], right: [Vector], starts: [Int], ends: [Int]
  ) throws -> Vector {
    try home.session.withFrame { frame in
      if let column = try splitValues(metric, left, right, starts, ends, frame) { return column }
      let slices = RowSlices(
        columnCount: columnCount, metric.bound.columns.filter { $0 >= leftCount }.map { ($0, right[$0 - leftCount]) })
      let own = metric.bound.columns.filter { $0 < leftCount }
      let values = AnyVector(capacity: starts.count)
      let inlined = try InlinedCalls.results(
        of: metric.bound.node, columns: Array(metric.bound.columns), starts: starts, ends: ends, frame
      ) {
        $0 >= leftCount ? .lists(right[$0 - leftCount]) : left[$0].storage.isNested ? nil : .elements(left[$0])
      }
      if let inlined {
        try inlined.visit { values.push(metric.form == .single ? $1.onlyElement : $1.copy()) }
        return try WindowValues.column(values)
      }
      for row in starts.indices {
        try home.session.checkCancellation()
        slices.show(starts[row]..<ends[row])
        for index in own { slices.cells[index] = WindowJoinProgram.ownValue(left[index], row) }
        let value = try frame.evaluate(metric.bound.node, over: slices.cells)
        values.push(metric.form == .single ? value.onlyElement : value)
      }
      return try WindowValues.column(values)
    }
  }

  /// A list stays the row of an array vector, so that functions see one row and not its elements.
  private static func ownValue(_ column: Vector, _ row: Int) -> Cell {
    column.storage == .array ? .vector(column.slice(row, 1)) : column.cell(at: row)
  }

  private func splitValues(
    _ metric: Metric, _ left: [Vector], _ right: [Vector], _ starts: [Int], _ ends: [Int], _ frame: Frame
  ) throws -> Vector? {
    guard Shortcut.groupedEvaluation.isOn, let split = metric.split else { return nil }
    let cells = ArgumentList(capacity: columnCount + split.aggregates.count)
    defer { withExtendedLifetime(cells) {} }
    for _ in 0..<columnCount { cells.push(.missing) }
    var rowCount: Int = 0
    for index in metric.bound.columns {
      cells.base[index] = .vector(index < leftCount ? left[index] : right[index - leftCount])
      if index >= leftCount { rowCount = right[index - leftCount].count }
    }
    for (kernel, arguments, span) in split.aggregates {
      var columns: [Vector] = []
      for argument in arguments {
        guard let column = try frame.evaluate(argument.node, over: cells.base).vector, column.count == rowCount else {
          return nil
        }
        columns.append(column)
      }
      do {
        guard
          let values = try kernel(columns, RowRanges(starts: starts, ends: ends, threads: home.session.host.threads))
        else { return nil }
        guard split.node != nil else { return values }
        guard !values.storage.isNested, !values.type.isDecimal else { return nil }
        cells.push(.vector(values))
      } catch { throw ScriptError(error, at: span) }
    }
    guard let values = try split.node.flatMap({ try frame.evaluate($0, over: cells.base).vector }) else { return nil }
    guard values.count == starts.count else { return nil }
    // As for the scalars of single windows.
    return try values.storage == .symbol ? values.cast(to: .string) : values
  }
}

extension Cell {
  /// The element of a vector that has one only; else the value itself.
  fileprivate var onlyElement: Cell {
    guard let vector, vector.count == 1 else { return copy() }
    return vector.cell(at: 0)
  }
}
