import WeirRuntime
import WeirSyntax
import WeirTables

/// The input of a join: two tables and their key columns.
package struct TableJoin {
  let method: JoinMethod
  let left: SourceRows
  let right: SourceRows
  /// Columns whose values must be equal, or for the last one of an as-of or window join in reach.
  package var keys: [(left: Int, right: Int)] = []
  /// Further values that must be equal, one for each row.
  var computedKeys: [(left: Vector, right: Vector)] = []
  /// What must hold for a pair of rows beside equal keys.
  var pairConditions: [JoinFilter] = []
  /// Rows whose element is false meet none.
  var leftMask: [Bool]?
  var rightMask: [Bool]?
  let session: SessionContext

  package init(
    method: JoinMethod, left: SourceRows, right: SourceRows, keys: [(left: Int, right: Int)] = [],
    session: SessionContext
  ) {
    self.keys = keys
    self.method = method
    self.left = left
    self.right = right
    self.session = session
  }

  /// The columns called `names` on the left and `rightNames` on the right.
  /// - Throws: `.name` for a column that is not there, `.arguments` for lists of different length or none.
  package mutating func match(_ names: [String], _ rightNames: [String]?) throws {
    let others = rightNames ?? names
    guard names.count == others.count, !names.isEmpty else {
      throw KernelError.arguments(
        "\(method.rawValue): \(names.count) columns of the left table and \(others.count) of the right one cannot be matched"
      )
    }
    keys = try zip(names, others).map {
      (try TableJoin.index(of: $0, in: left, "left"), try TableJoin.index(of: $1, in: right, "right"))
    }
    if method == .prefix, keys.count > 1 {
      throw KernelError.arguments("\(method.rawValue): one column is matched, not \(keys.count)")
    }
  }

  private static func index(of name: String, in source: SourceRows, _ side: String) throws -> Int {
    if let index = source.index(of: name) ?? ColumnFinder.matrixColumn(name, among: source.names) { return index }
    throw KernelError(
      .name, "the \(side) table has no column `\(name)`", hint: Suggestion.hint(forColumn: name, among: source.names))
  }

  /// How rows are found that belong together.
  var way: String {
    let names = keys.map { left.names[$0.left] }
    switch method {
    case .cross: return "each row with each"
    case .prefix: return "by the beginning of \(names[0])"
    case .asof, .window, .prevailingWindow:
      let found =
        method == .asof
        ? "the last one up to \(names[names.count - 1])" : "those in a window of \(names[names.count - 1])"
      return names.count > 1 ? "rows with equal \(names.dropLast().joined(separator: ", ")), of these \(found)" : found
    default:
      if !computedKeys.isEmpty { return "rows with equal \((names + ["computed values"]).joined(separator: ", "))" }
      return names.isEmpty ? "by conditions" : "rows with equal \(names.joined(separator: ", "))"
    }
  }

  /// The rows of a join that is a step of a query.
  /// - Parameter frame: where `pairConditions` are computed.
  func explainedRows(_ frame: Frame? = nil) throws -> SourceRows {
    session.profile?.note(way)
    guard let frame, !pairConditions.isEmpty else { return try rows() }
    return try rows(frame)
  }

  /// - Precondition: `method` has no window.
  func rows() throws -> SourceRows {
    switch method {
    case .cross: return rows(of: try EquiJoin.allPairs(left.rowCount, right.rowCount))
    case .prefix:
      let pairs = try PrefixJoin.pairs(left: try left.column(keys[0].left), right: try right.column(keys[0].right))
      return rows(of: pairs)
    case .asof:
      let last = keys[keys.count - 1]
      let found = try AsofJoin.rows(
        try joinKeys(keys.dropLast()), left: try left.column(last.left), right: try right.column(last.right))
      return rows(of: JoinedRows(left: nil, right: found))
    default: return rows(of: try equalPairs())
    }
  }

  /// Both sides beside each other. `*` shows each equal key once.
  func rows(of pairs: JoinedRows) -> SourceRows {
    switch method {
    case .cross, .prefix, .full: .joined(left, right, pairs)
    case .asof: .joined(left, right, pairs, hiddenRight: Set(keys.dropLast().map(\.right)))
    case .right: .joined(left, right, pairs, hiddenLeft: Set(keys.map(\.left)))
    default: .joined(left, right, pairs, hiddenRight: Set(keys.map(\.right)))
    }
  }

  private func equalPairs() throws -> JoinedRows {
    if let pairs = try probedPairs() { return pairs }
    let kept: EquiJoin.Kept =
      switch method {
      case .left, .leftFirst: .left
      case .right: .right
      case .full: .both
      default: .matched
      }
    let pairs = try EquiJoin.pairs(
      try joinKeys(keys[...]), keep: kept, leftMask: leftMask, rightMask: rightMask, firstOnly: method == .leftFirst)
    return method == .sortedEqual ? try sorted(pairs) : pairs
  }

  /// The rows of a join by more than equal keys: the pairs that match, and then the rows that found none.
  private func rows(_ frame: Frame) throws -> SourceRows {
    var pairs = try EquiJoin.pairs(try joinKeys(keys[...]), keep: .matched, leftMask: leftMask, rightMask: rightMask)
    for condition in pairConditions {
      pairs = pairs.filtered(try condition.mask(of: .joined(left, right, pairs), frame))
    }
    switch method {
    case .left, .leftFirst: pairs = pairs.completed(leftCount: left.rowCount, firstOnly: method == .leftFirst)
    case .right: pairs = pairs.swapped.completed(leftCount: right.rowCount).swapped
    case .full: pairs = pairs.completed(leftCount: left.rowCount).withUnmatched(rightCount: right.rowCount)
    default: break
    }
    return rows(of: pairs)
  }

  /// The keys by which rows are equal. A null in any column that is matched keeps a row from matching, unless the
  /// configuration says otherwise.
  /// - Parameter equal: all of `keys`, or those before the moments of an as-of or window join.
  func joinKeys(_ equal: ArraySlice<(left: Int, right: Int)>) throws -> JoinKeys {
    let threads = session.host.threads
    let lefts = try equal.map { try left.column($0.left, threads) } + computedKeys.map(\.left)
    let rights = try equal.map { try right.column($0.right, threads) } + computedKeys.map(\.right)
    var joinKeys = try JoinKeys(
      left: lefts, right: rights, leftCount: left.rowCount, rightCount: right.rowCount, threads: threads)
    if !session.site.settings.configuration.nullsJoin {
      let others = keys.dropFirst(equal.count)
      joinKeys.separateNulls(
        left: try lefts + others.map { try left.column($0.left, threads) },
        right: try rights + others.map { try right.column($0.right, threads) })
    }
    return joinKeys
  }

  private func sorted(_ pairs: JoinedRows) throws -> JoinedRows {
    let rows = pairs.left ?? Array(0..<pairs.right.count)
    let order = try SortKernel.order(keys: try keys.map { SortKey(try left.column($0.left).gather(rows)) })
    return JoinedRows(left: order.map { rows[$0] }, right: order.map { pairs.right[$0] })
  }
}

extension TableJoin {
  /// The body of the join functions. `call` has tables, and filters as one BOOL per row.
  package static func call(_ method: JoinMethod, _ call: borrowing Call) throws -> Cell {
    let (first, second) = (try call.table(0), try call.table(1))
    let left = SourceRows(first.snapshot, of: first, name: call.argumentName(0))
    let right = SourceRows(second.snapshot, of: second, name: call.argumentName(1))
    var join = TableJoin(method: method, left: left, right: right, session: call.session)
    if method != .cross {
      try join.match(try call.strings(2), call.has(3) && !call[3].isVoid ? try call.strings(3) : nil)
    }
    if call.has(4), !call[4].isVoid { join.leftMask = try SelectionVector.mask(call[4], count: left.rowCount) }
    if call.has(5), !call[5].isVoid { join.rightMask = try SelectionVector.mask(call[5], count: right.rowCount) }
    try join.checkKeys(at: call.span)
    return .table(try join.rows().table())
  }
}

extension TableJoin {
  /// Reports keys by which wrong rows match.
  func checkKeys(at span: SourceSpan) throws {
    let searchesTime: Bool = method == .asof || method.hasWindow
    if searchesTime { try checkTimeIsLast(at: span) }
    for key in keys.dropLast(searchesTime ? 1 : 0) {
      if right.columns[key.right].type == .date { try checkMidnight(key.left, of: left, at: span) }
      if left.columns[key.left].type == .date { try checkMidnight(key.right, of: right, at: span) }
    }
  }

  /// Refuses `aj(t, q, `time`sym)`. A number after the time may be a sequence number, and gets a note at most.
  private func checkTimeIsLast(at span: SourceSpan) throws {
    let types: [ElementType] = keys.map { left.columns[$0.left].type }
    guard let last = types.last, !last.isTemporal, let time = types.lastIndex(where: \.isTemporal),
      last.isLiteral || time == 0 && types[time] != .date && types[time] != .month
    else { return }
    let mistake: Mistake = Mistake(
      .asofKey, at: span,
      "`\(method.rawValue)` takes its last key `\(left.names[keys[keys.count - 1].left])` for the time, "
        + "so only equal values of `\(left.names[keys[time].left])` match",
      spelling: "put the time last among the keys")
    try last.isLiteral ? session.refuse(mistake) : session.warn(mistake)
  }

  private func checkMidnight(_ column: Int, of rows: SourceRows, at span: SourceSpan) throws {
    guard DateComparison.timestamps.contains(rows.columns[column].type), rows.rowCount > 0,
      session.isWanted(.midnightMatch, at: span), DateComparison.hasTimeOfDay(.vector(try rows.column(column)))
    else { return }
    try DateComparison.warnOfMidnight(rows.names[column], at: span, in: session)
  }
}
