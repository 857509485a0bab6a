import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// `interval(X, duration, fill, [step], [explicitOffset], [closed], [label], [origin])` as a key of `group by`: windows
/// without a gap from the first row to the last, empty ones filled.
struct IntervalKey {
  /// The label of each row's window; of each window that a row belongs to, when windows overlap.
  let windows: Vector
  /// The rows that `windows` speaks of, when a row can belong to several or to none.
  let rows: [Int]?
  /// The labels of all windows.
  private let labels: Vector
  private let filling: Filling

  private enum Filling {
    case none, null, previous, next, linear
    case value(Vector)
  }

  /// Nil when the expression is no `interval`.
  init?(_ expression: Expression, _ query: QueryExecution) throws {
    guard case .call(let callee, let arguments) = expression.kind, case .name(let name) = callee.kind,
      name.text == QueryFunction.interval.rawValue, name.modulePath.isEmpty,
      query.binder.columns.index(of: name.text) == nil
    else { return nil }
    let written = try query.plan.interval ?? IntervalCall(arguments, expression.span)
    query.plan.interval = written
    let call = IntervalArguments(written, query)
    let moments = try call.moments()
    let spans = try IntervalWindows(call, moments, query)
    let placed = try spans.place(moments)
    rows = placed.rows
    windows = try spans.labels(placed.windows)
    try BufferPool.checkRoom(rowNumbers: spans.all.count)
    labels = try spans.labels(Array(spans.all))
    filling = try IntervalKey.filling(call)
  }

  private static func filling(_ call: IntervalArguments) throws -> Filling {
    let value = try call.value("fill")
    guard let value else {
      throw ScriptError(.arguments, "`interval` needs a third argument for empty windows: 'none', 'null', 'prev', 'post', 'linear' or a number", at: call.span)
    }
    switch value.stringValue {
    case "prev": return .previous
    case "post": return .next
    case "linear": return .linear
    case "null": return .null
    case "none": return .none
    case nil:
      guard value.isScalar, value.elementType.isNumeric else { break }
      return .value(try Vector.repeating(value, count: 1))
    default: break
    }
    throw ScriptError(
      .value, "`interval` fills with \"prev\", \"post\", \"linear\", \"null\", \"none\" or a number", at: call.span)
  }

  /// Adds the windows that have no rows, and sorts by the keys.
  /// - Parameters:
  ///   - keys: the names of all keys.
  ///   - window: the name of this one.
  ///   - renamed: for the columns that are keys under other names, the names of these keys.
  func fill(_ result: inout QueryResult, keys: [String], window: String, renamed: [Int: String]) throws {
    let names: [String] = result.names.indices.map { renamed[$0] ?? result.names[$0] }
    guard let windowColumn = names.firstIndex(of: window) else { return }
    let others: [Int] = names.indices.filter { keys.contains(names[$0]) && $0 != windowColumn && renamed[$0] != window }
    if case .none = filling {
      return try result.gather(
        try SortKernel.order(keys: (others + [windowColumn]).map { SortKey(result.columns[$0]) }))
    }
    let frame = try frame(result, windowColumn, others)
    for index in result.columns.indices {
      let column = result.columns[index]
      if index == windowColumn || renamed[index] == window {
        result.columns[index] = frame.labels
      } else if others.contains(index) {
        result.columns[index] = try column.gather(frame.leaders)
      } else {
        result.columns[index] = try filled(column, frame)
      }
    }
  }

  /// All windows of all combinations of the other keys.
  private struct WindowFrame {
    /// For each place the row of the result, -1 for an empty window.
    var rows: [Int] = []
    /// For each place a row of the result with the same other keys.
    var leaders: [Int] = []
    var labels: Vector
    var windowCount: Int
  }

  private func frame(_ result: QueryResult, _ windowColumn: Int, _ others: [Int]) throws -> WindowFrame {
    // A dictionary takes about 64 bytes for each entry.
    try BufferPool.checkRoom(rows: labels.count, columns: 1, bytesEach: 64)
    let windowOf = Dictionary(
      (0..<labels.count).map { (labels.cell(at: $0).text, $0) }, uniquingKeysWith: { first, _ in first })
    let rowCount = result.rowCount
    let grouping =
      others.isEmpty
      ? try RowGrouping.single(rowCount: rowCount)
      : try RowGrouping.make(keys: others.map { result.columns[$0] }, threads: SerialThreads())
    let order = try SortKernel.order(
      keys: others.isEmpty
        ? [SortKey(try result.columns[windowColumn].gather(grouping.firstRows))]
        : try others.map { SortKey(try result.columns[$0].gather(grouping.firstRows)) })
    var places = [Int](repeating: 0, count: grouping.groupCount)
    for (place, group) in order.enumerated() { places[group] = place }
    // Each place has its row, its leader and the index of its label.
    try BufferPool.checkRoom(rows: grouping.groupCount, columns: labels.count, bytesEach: 24)
    var frame = WindowFrame(labels: labels, windowCount: labels.count)
    frame.rows = [Int](repeating: -1, count: grouping.groupCount * labels.count)
    frame.leaders = order.flatMap { [Int](repeating: grouping.firstRows[$0], count: labels.count) }
    let ids = grouping.ids.pointer(Int32.self)
    for row in 0..<rowCount {
      guard let window = windowOf[result.columns[windowColumn].cell(at: row).text] else { continue }
      frame.rows[places[Int(ids[row])] * labels.count + window] = row
    }
    frame.labels = try labels.gather((0..<frame.rows.count).map { $0 % labels.count })
    return frame
  }

  private func filled(_ column: Vector, _ windows: WindowFrame) throws -> Vector {
    let (values, length) = (try column.gather(windows.rows), windows.windowCount)
    let series = stride(from: 0, to: values.count, by: max(1, length)).map { $0..<$0 + length }
    // A window whose result is null is filled as one without rows.
    let filler = try GapFiller(count: values.count, series: series) { windows.rows[$0] < 0 || values.isNull(at: $0) }
    switch filling {
    case .none, .null: return values
    case .linear where column.type.isNumeric:
      let (numbers, result) = (try values.doubles(), try values.cast(to: .double).sharingHeader())
      try filler.forEachEnclosed { row, before, after in
        let (first, last) = (numbers.pointer(Double.self)[before], numbers.pointer(Double.self)[after])
        try result.set(row, .double(first + (last - first) * Double(row - before) / Double(after - before)))
      }
      return result
    case .previous, .linear: return try values.gather(filler.rows(from: .previous))
    case .next: return try values.gather(filler.rows(from: .next))
    case .value(let value):
      let gaps = filler.gaps.flatMap(\.rows)
      return try values.replacing(gaps, with: try value.gather([Int](repeating: 0, count: gaps.count)))
    }
  }
}
