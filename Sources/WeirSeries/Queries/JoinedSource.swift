import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Two tables side by side: the pairs of rows whose timestamps are equal, and whatever else the conditions compare. An
/// outer join also has rows without a partner, beside which there is null.
struct JoinedSource {
  let source: SeriesSource

  /// - Parameters:
  ///   - conditions: comparisons of columns of both sides, joined by `and`.
  ///   - isWhere: whether the query applies the conditions, too.
  init(
    _ kind: JoinKind, _ left: SeriesSource, _ right: SeriesSource, conditions: [Expression], isWhere: Bool,
    _ context: QueryContext
  ) throws {
    let sides = try JoinSides(left, right, context)
    let parts = conditions.flatMap(\.conjuncts)
    let equalities = try parts.compactMap { try sides.comparison($0) }.filter { $0.operation == .equal }
    guard left.isOfSession || right.isOfSession || equalities.contains(where: \.isOfTimes) else {
      throw KernelError.value("time-series tables are joined by their timestamps: `on a.ts = b.ts`")
    }
    var pairs = try RowPairs(sides, equalities)
    if !isWhere, equalities.count < parts.count {
      let rows = try sides.joined(pairs.left, pairs.right)
      let binder = context.binder(RowScope(rows, hasWindow: false))
      for condition in conditions {
        let mask = try binder.condition(try binder.bind(condition)).values(try rows.batch(now: context.now))
        let holds = mask.pointer(Int64.self)
        pairs.isKept = pairs.isKept.indices.map { pairs.isKept[$0] && holds[$0] == 1 }
      }
    }
    pairs.complete(kind, leftCount: sides.lefts.count, rightCount: sides.rights.count)
    source = try sides.joined(pairs.left, pairs.right)
  }
}

extension JoinedSource {
  /// `join … using a, b`: columns with one name are equal, and stand once among the columns of `*`.
  init(
    _ kind: JoinKind, _ left: SeriesSource, _ right: SeriesSource, using names: [Identifier], _ context: QueryContext
  ) throws {
    for name in names {
      for source in [left, right] where !source.columns.contains(where: { $0.name == name.seriesText }) {
        throw ScriptError(.name, "a table of the join has no column `\(name.text)`", at: name.span)
      }
    }
    let (first, second) = ("left table", "right table")
    func side(_ source: SeriesSource, _ name: String) -> SeriesSource {
      var source = source
      for index in source.columns.indices { source.columns[index].table = name }
      return source
    }
    let equalities = names.map { name in
      let columns = [first, second].map { table in
        Expression(.member(Expression(.name(Name(table))), .string(name.seriesText)), span: name.span)
      }
      return Expression(.binary(.equal, columns[0], columns[1]), span: name.span)
    }
    var joined = try JoinedSource(
      kind, side(left, first), side(right, second), conditions: equalities, isWhere: false, context
    ).source
    let own = left.columns + right.columns
    for index in own.indices {
      joined.columns[index].table = own[index].table
      if index >= left.columns.count, names.contains(where: { $0.seriesText == own[index].name }) {
        joined.columns[index].isListed = false
      }
    }
    source = joined
  }
}

/// The rows of the two tables of a join.
struct JoinSides {
  let left: SeriesSource
  let right: SeriesSource
  let lefts: SeriesSource.Rows
  let rights: SeriesSource.Rows
  private let context: QueryContext
  var threads: any Threads { context.site.site.host.threads }

  init(_ left: SeriesSource, _ right: SeriesSource, _ context: QueryContext) throws {
    (self.left, self.right, self.context) = (left, right, context)
    lefts = try left.read(Set(left.columns.indices), .min ... .max)
    rights = try right.read(Set(right.columns.indices), .min ... .max)
  }

  /// A value of each left row and one of each right row that a condition compares, in one form.
  struct Comparison {
    let operation: BinaryOperator
    let left: Vector
    let right: Vector
    let isOfTimes: Bool
  }

  /// Nil for a condition that does not compare one side with the other.
  func comparison(_ condition: Expression) throws -> Comparison? {
    guard case .binary(let operation, let first, let second) = condition.kind, operation.isComparison else {
      return nil
    }
    if let one = value(first, of: left), let other = value(second, of: right) {
      return try comparison(operation, one, other)
    }
    guard let one = value(second, of: left), let other = value(first, of: right) else { return nil }
    return try comparison(operation.mirrored, one, other)
  }

  private func comparison(
    _ operation: BinaryOperator, _ first: VectorExpression, _ second: VectorExpression
  ) throws -> Comparison {
    let isOfTimes = first.type.form == .time && second.type.form == .time
    let type = SeriesFunctions.commonType([first, second])
    func values(_ expression: VectorExpression, _ rows: SeriesSource.Rows) throws -> Vector {
      try expression.converted(to: type, context.clock).values(
        RowBatch(rows.columns, count: rows.count, now: context.now))
    }
    return Comparison(
      operation: operation, left: try values(first, lefts), right: try values(second, rights), isOfTimes: isOfTimes)
  }

  /// An expression over one side; nil where it names something else, or nothing.
  private func value(_ expression: Expression, of source: SeriesSource) -> VectorExpression? {
    guard let bound = try? context.binder(RowScope(source, hasWindow: false)).bind(expression), !bound.isConstant else {
      return nil
    }
    return bound
  }

  /// Rows of both sides beside each other.
  /// - Parameters:
  ///   - left: row numbers; -1 for null.
  ///   - right: the same number of them.
  func joined(_ left: [Int], _ right: [Int]) throws -> SeriesSource {
    let values = try lefts.columns.map { try $0.gather(left) } + rights.columns.map { try $0.gather(right) }
    var joined = SeriesSource(self.left.columns + self.right.columns, values, count: left.count, self.left.precision)
    joined.isOfSession = self.left.isOfSession && self.right.isOfSession
    return joined
  }
}

/// The row numbers of two tables that stand beside each other; -1 for none.
private struct RowPairs {
  private(set) var left: [Int] = []
  private(set) var right: [Int] = []
  var isKept: [Bool] = []

  init(_ sides: JoinSides, _ equalities: [JoinSides.Comparison]) throws {
    let (lefts, rights) = (equalities.map(\.left), equalities.map(\.right))
    var keys = try JoinKeys(
      left: lefts, right: rights, leftCount: sides.lefts.count, rightCount: sides.rights.count, threads: sides.threads)
    keys.separateNulls(left: lefts, right: rights)
    let pairs = try EquiJoin.pairs(keys, keep: .matched)
    (left, right) = (pairs.left ?? Array(pairs.right.indices), pairs.right)
    isKept = [Bool](repeating: true, count: left.count)
  }

  /// Drops pairs for which a condition does not hold, and adds rows without a partner as the join wants.
  mutating func complete(_ kind: JoinKind, leftCount: Int, rightCount: Int) {
    let pairs = left.indices.filter { isKept[$0] }.map { (left: left[$0], right: right[$0]) }
    var firsts = (left: [Int](repeating: -1, count: leftCount), right: [Int](repeating: -1, count: rightCount))
    for pair in pairs {
      if firsts.left[pair.left] < 0 { firsts.left[pair.left] = pair.right }
      if firsts.right[pair.right] < 0 { firsts.right[pair.right] = pair.left }
    }
    (left, right) = ([], [])
    func add(_ one: Int, _ other: Int) {
      left.append(one)
      right.append(other)
    }
    switch kind {
    case .leftSemi: for row in 0..<leftCount where firsts.left[row] >= 0 { add(row, firsts.left[row]) }
    case .rightSemi: for row in 0..<rightCount where firsts.right[row] >= 0 { add(firsts.right[row], row) }
    case .leftAnti: for row in 0..<leftCount where firsts.left[row] < 0 { add(row, -1) }
    case .rightAnti: for row in 0..<rightCount where firsts.right[row] < 0 { add(-1, row) }
    default:
      var next = 0
      for row in 0..<leftCount {
        while next < pairs.count, pairs[next].left == row {
          add(row, pairs[next].right)
          next += 1
        }
        if firsts.left[row] < 0, kind == .left || kind == .full { add(row, -1) }
      }
      guard kind == .right || kind == .full else { return }
      for row in 0..<rightCount where firsts.right[row] < 0 { add(-1, row) }
    }
  }
}

extension Expression {
  /// The conditions that `and` joins.
  var conjuncts: [Expression] {
    if case .binary(.and, let left, let right) = kind { return left.conjuncts + right.conjuncts }
    return [self]
  }
}

extension BinaryOperator {
  fileprivate var isComparison: Bool { [.less, .lessOrEqual, .greater, .greaterOrEqual, .equal].contains(self) }
}

extension SeriesSource {
  /// All rows of a source that has them with it.
  fileprivate func batch(now: Int64) throws -> RowBatch {
    let rows = try read([], .min ... .max)
    return RowBatch(rows.columns, count: rows.count, now: now)
  }
}
