import WeirRuntime
import WeirSyntax
import WeirTables

/// The conditions of a join by their part in it: keys, filters of one side, and conditions on pairs of rows.
package struct JoinTerms {
  /// Columns that must be equal, by their index in their side.
  private(set) var keys: [(left: Int, right: Int)] = []
  /// Equalities in which each side needs one table, as in `a.id + 1 = b.id`.
  private(set) var computedKeys: [(left: JoinFilter, right: JoinFilter, whole: JoinFilter)] = []
  private(set) var left: [JoinFilter] = []
  private(set) var right: [JoinFilter] = []
  private(set) var pairs: [JoinFilter] = []

  private enum Side {
    case left, right, both
  }

  /// - Parameters:
  ///   - leftRows: the columns of the left side, with or without rows.
  ///   - rightRows: those of the right side.
  package init(_ source: JoinSource, _ leftRows: SourceRows, _ rightRows: SourceRows, _ frame: Frame) throws {
    var join = TableJoin(method: source.method, left: leftRows, right: rightRows, session: frame.session)
    switch source.condition {
    case .none: return
    case .on(let conditions):
      for condition in conditions { add(condition, leftRows, rightRows) }
      addInstants(leftRows, rightRows)
      return
    case .using(let names): try join.match(names ?? JoinTerms.sharedNames(leftRows, rightRows), nil)
    case .columns(let names, let rightNames, let leftFilter, let rightFilter):
      if let names {
        try join.match(
          try names.columnNames(frame) ?? [], try rightNames.flatMap { try $0.columnNames(frame) })
      }
      left = leftFilter.map { [$0] } ?? []
      right = rightFilter.map { [$0] } ?? []
    }
    keys = join.keys
    if source.window == nil, source.method != .asof, source.method != .prefix { addInstants(leftRows, rightRows) }
  }

  /// Two timestamps of time-series tables are equal only if their instants are.
  private mutating func addInstants(_ left: SourceRows, _ right: SourceRows) {
    for key in keys {
      if let first = left.instants[key.left], let second = right.instants[key.right] { keys.append((first, second)) }
    }
  }

  var isEmpty: Bool { keys.isEmpty && hasOnlyKeys }
  var hasOnlyKeys: Bool { computedKeys.isEmpty && left.isEmpty && right.isEmpty && pairs.isEmpty }

  private static func sharedNames(_ left: SourceRows, _ right: SourceRows) throws -> [String] {
    let names = left.visible.map { left.names[$0] }.filter { right.index(of: $0) != nil }
    guard !names.isEmpty else { throw KernelError(.name, "the tables of the natural join have no column in common") }
    return names
  }

  private mutating func add(_ condition: JoinFilter, _ leftRows: SourceRows, _ rightRows: SourceRows) {
    if let key = JoinTerms.key(condition.expression, leftRows, rightRows) { return keys.append(key) }
    let side = { JoinTerms.side($0, leftRows, rightRows) }
    switch (side(condition), condition.sides) {
    case (.left, _): left.append(condition)
    case (.right, _): right.append(condition)
    case (.both, let sides?) where side(sides.first) == .left && side(sides.second) == .right:
      computedKeys.append((sides.first, sides.second, condition))
    case (.both, let sides?) where side(sides.first) == .right && side(sides.second) == .left:
      computedKeys.append((sides.second, sides.first, condition))
    case (.both, _): pairs.append(condition)
    }
  }

  private static func key(_ condition: Expression, _ left: SourceRows, _ right: SourceRows) -> (Int, Int)? {
    guard case .binary(.equal, let first, let second) = condition.kind else { return nil }
    if let left = column(first, left), let right = column(second, right) { return (left, right) }
    if let left = column(second, left), let right = column(first, right) { return (left, right) }
    return nil
  }

  /// The index of a plain column in `source`.
  private static func column(_ expression: Expression, _ source: SourceRows) -> Int? {
    switch expression.kind {
    case .name(let name): return source.index(of: name.text)
    case .quotedColumn(let name): return source.index(of: name)
    case .member(let table, let member):
      guard case .name(let qualifier) = table.kind, let name = member.columnName else { return nil }
      return source.qualifiers.index(of: name, in: qualifier.text)
    default: return nil
    }
  }

  /// The side whose columns a condition names, with or without their tables. A name of both sides is the left one's.
  private static func side(_ condition: JoinFilter, _ left: SourceRows, _ right: SourceRows) -> Side {
    var (isLeft, isRight) = (false, false)
    var names = condition.words.operandNames
    for (table, _) in condition.words.members {
      let isOfLeft = left.qualifiers.columns(of: table) != nil
      let isOfRight = right.qualifiers.columns(of: table) != nil
      isLeft = isLeft || isOfLeft
      isRight = isRight || isOfRight
      if !isOfLeft, !isOfRight { names.insert(table) }
    }
    isLeft = isLeft || names.contains { left.index(of: $0) != nil }
    isRight = isRight || names.contains { left.index(of: $0) == nil && right.index(of: $0) != nil }
    return isLeft && isRight ? .both : isRight ? .right : .left
  }
}
