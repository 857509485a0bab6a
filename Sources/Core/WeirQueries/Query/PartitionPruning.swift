import WeirRuntime
import WeirSyntax
import WeirTables

/// Which partitions the conditions of a query leave.
package enum PartitionPruning {
  package typealias Test = (target: ColumnTests.Target, test: ColumnTests.Test)

  /// - Parameter query: over the columns of the view, without rows.
  /// - Returns: the partitions, ascending; all when the conditions say nothing.
  static func partitions(_ view: any PartitionView, _ query: QueryExecution) throws -> [Int] {
    try partitions(view, try conjuncts(view, query).compactMap(\.test), query)
  }

  /// The partitions that pass the tests, and the query's other conditions on their keys.
  static func partitions(_ view: any PartitionView, _ tests: [Test], _ query: QueryExecution) throws -> [Int] {
    let left: [Int] = try partitions(view, tests, query.session)
    guard let pruning = KeyPruning(view, query), pruning.isRowwise else { return left }
    return try pruning.narrow(left)
  }

  /// The conditions of a query that hold for every row of the result, with the tests of single columns among them.
  static func conjuncts(_ view: any PartitionView, _ query: QueryExecution) throws -> [ColumnTests.Conjunct] {
    let choices = try query.plan.partitionChoices.map { choice in
      guard let conjunct = ColumnTests([choice], query.binder, query.frame)?.conjuncts.first, let test = conjunct.test,
        isLevel(test.target.column, view)
      else {
        throw PartitionCondition.misplaced(at: choice.span)
      }
      return conjunct
    }
    if let found = query.plan.columnConditions(query.binder).flatMap({ ColumnTests($0, query.frame) }) {
      return choices + found.conjuncts
    }
    // The parts of an `or` leave no partition out, but their comparisons must make sense.
    for part in query.statement.conditions.flatMap(\.logicalParts) {
      for conjunct in ColumnTests([part], query.binder, query.frame)?.conjuncts ?? [] {
        try conjunct.test.map { try requireMoment($0, view) }
      }
    }
    return choices + conjunctsBesideOthers(query)
  }

  /// The plain conditions beside those of other forms, such as `a or b`; none when one of those looks at other rows.
  private static func conjunctsBesideOthers(_ query: QueryExecution) -> [ColumnTests.Conjunct] {
    var conjuncts: [ColumnTests.Conjunct] = []
    for part in query.plan.conditions.flatMap(\.expression.conjuncts) {
      if let found = ColumnTests([part], query.binder, query.frame) {
        conjuncts += found.conjuncts
        continue
      }
      // A condition that cannot be bound is reported when the query computes it.
      guard let check = try? RowCheck(part, query.binder), !check.properties.hasSubquery, check.passes(query.frame)
      else { return [] }
    }
    return conjuncts
  }

  static func isLevel(_ column: Int, _ view: any PartitionView) -> Bool {
    view.levels.contains { view.shape.columnIndex($0.column) == column }
  }

  /// - Throws: `.type` where a partitioning column of moments is compared with numbers, which would find no row.
  private static func requireMoment(_ test: Test, _ view: any PartitionView) throws {
    guard test.target.function == nil, !test.target.acceptsNumbers,
      view.shape.columns[test.target.column].type.isTemporal
    else { return }
    let name = view.shape.names[test.target.column]
    let values: [Vector?] =
      switch test.test {
      case .equal(let values), .isIn(let values): [values]
      case .range(let low, let high, _): [low, high]
      case .partition, .sample: []
      }
    guard values.contains(where: { $0?.type.isNumeric ?? false }), isLevel(test.target.column, view) else { return }
    throw KernelError.type(
      "The temporal partitioning column <\(name)> must be compared with a temporal object in the WHERE clause. RefId:S02040"
    )
  }

  /// - Parameter tests: of columns by their place in the view; all of them hold for every row of the result.
  static func partitions(
    _ view: any PartitionView, _ tests: [Test], _ session: SessionContext
  ) throws -> [Int] {
    guard !tests.isEmpty else { return view.all }
    for test in tests { try requireMoment(test, view) }
    var left = try RangePruning(view: view, session: session).partitions(tests)
    for (index, level) in view.levels.enumerated() {
      guard let column = view.shape.columnIndex(level.column) else { continue }
      let type = view.shape.columns[column].type
      var places: Set<Int>?
      for test in tests where test.target.column == column {
        guard let chosen = try LevelPruning(level.scheme, type, session).places(test) else { continue }
        places = places?.intersection(chosen) ?? Set(chosen)
      }
      guard let places else { continue }
      // The range saves hashing the places of most partitions.
      let range = (places.min() ?? 0)...(places.max() ?? 0)
      left = left.filter { partition in
        let place = view.place(of: partition, at: index)
        return range.contains(place) && places.contains(place)
      }
    }
    return left
  }
}

/// The places in the scheme of one level that a test of its column leaves.
private struct LevelPruning {
  private let scheme: PartitionScheme
  /// Of the column.
  private let type: ElementType
  private let session: SessionContext

  /// Values of a list from which looking at each costs more than reading all partitions.
  private static let listMax = 10_000

  init(_ scheme: PartitionScheme, _ type: ElementType, _ session: SessionContext) {
    self.scheme = scheme
    self.type = type
    self.session = session
  }

  /// Nil for a test that says nothing about places.
  func places(_ test: (target: ColumnTests.Target, test: ColumnTests.Test)) throws -> [Int]? {
    guard test.target.function == nil, isComparable(test.test) else { return placesByMoments(test) }
    switch test.test {
    case .equal(let values), .isIn(let values): return try scheme.partitions(of: values).filter { $0 >= 0 }
    case .partition(let keys): return try scheme.partitions(named: keys)
    case .sample(let size): return try scheme.sample(size, &session.random)
    case .range(let low, let high, let isOpen):
      // The scheme sees a moment as the day that it lies in, of which the others may be in reach.
      guard !isOpen || isExact else {
        return try placesByMoments(test) ?? scheme.partitions(from: low, to: high, isOpen: false)
      }
      return try scheme.partitions(from: low, to: high, isOpen: isOpen)
    }
  }

  /// Whether different values of the column are different to the scheme.
  private var isExact: Bool {
    scheme.type == type || scheme.type.isLiteral && type.isLiteral
      || scheme.type.category == .integral && type.category == .integral
  }

  /// Whether the scheme sees the values as the column's comparison does.
  private func isComparable(_ test: ColumnTests.Test) -> Bool {
    switch test {
    case .equal(let values), .isIn(let values): isComparable(values)
    case .range(let low, let high, _): [low, high].allSatisfy { $0.map(isComparable) ?? true }
    case .partition, .sample: true
    }
  }

  private func isComparable(_ values: Vector) -> Bool {
    if values.type.isLiteral || type.isLiteral { return values.type.isLiteral && type.isLiteral }
    return values.type == type || values.type.category == .integral && type.category == .integral && holdsAll(values)
  }

  /// Whether the type of the scheme has all of these whole numbers.
  private func holdsAll(_ values: Vector) -> Bool {
    if values.storage.width <= scheme.type.storage.width { return true }
    let bits = Int64(scheme.type.storage.width * 8 - 1)
    return (0..<values.count).allSatisfy { [0, -1].contains(values.cell(at: $0).rawInteger >> bits) }
  }

  // MARK: Moments

  /// Compares by the first and last time of each partition, or by a monotone function of them.
  private func placesByMoments(_ test: (target: ColumnTests.Target, test: ColumnTests.Test)) -> [Int]? {
    do {
      if let function = test.target.function, function.declaration.ascendsOver != type.temporalLine { return nil }
      guard let bounds = try scheme.bounds(as: type) else { return nil }
      let low = try value(of: test.target.function, bounds.low)
      let high = try value(of: test.target.function, bounds.high)
      switch test.test {
      case .equal(let values), .isIn(let values):
        guard values.count <= LevelPruning.listMax else { return nil }
        var places: Set<Int> = []
        for index in 0..<values.count {
          places.formUnion(
            try reached(low, high, from: values.slice(index, 1), to: values.slice(index, 1), isOpen: false))
        }
        return places.sorted()
      case .range(let first, let last, let isOpen): return try reached(low, high, from: first, to: last, isOpen: isOpen)
      case .partition, .sample: return nil
      }
    } catch {
      // What cannot be compared the query itself will say.
      return nil
    }
  }

  private func value(of function: BuiltinFunction?, _ moments: Vector) throws -> Cell {
    guard let function else { return .vector(moments) }
    return try FunctionCall.apply(function, session, .vector(moments))
  }

  /// The places whose values reach into a range, either side of which may be open.
  ///
  /// The optimiser of Swift 6.3 crashes when it inlines the reading of a borrowed cell into the caller's loop.
  @inline(never)
  private func reached(
    _ low: borrowing Cell, _ high: borrowing Cell, from first: Vector?, to last: Vector?, isOpen: Bool
  ) throws -> [Int] {
    var isLeft = [Bool](repeating: true, count: scheme.count)
    // The query needs its rows to refuse a date beside a number.
    if low.elementType.isTemporal, (first ?? last)?.type.isNumeric == true { return Array(isLeft.indices) }
    if let first {
      try keep(&isLeft, OperatorKernel.apply(isOpen ? .greater : .greaterOrEqual, high, first.cell(at: 0)))
    }
    if let last { try keep(&isLeft, OperatorKernel.apply(isOpen ? .less : .lessOrEqual, low, last.cell(at: 0))) }
    return isLeft.indices.filter { isLeft[$0] }
  }

  private func keep(_ isLeft: inout [Bool], _ answers: borrowing Cell) throws {
    let mask = try SelectionVector.mask(answers, count: isLeft.count)
    for place in isLeft.indices where !mask[place] { isLeft[place] = false }
  }
}
