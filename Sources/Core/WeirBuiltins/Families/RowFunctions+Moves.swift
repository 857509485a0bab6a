import WeirAnalytics
import WeirRuntime
import WeirTables

// Functions of each row to a row, and values picked out of rows.
extension StandardCatalog {
  static let rowMoves: [Builtin] = [
    rowRunning("rowCumsum", .add),
    rowRunning("rowCumprod", .multiply),
    rowRunning("rowCummax", .maximum),
    rowRunning("rowCummin", .minimum),
    Builtin("rowMove(X, steps)") { call in try movedRows(call, try call.int(1)) },
    Builtin("rowPrev(X)") { call in try movedRows(call, 1) },
    Builtin("rowNext(X)") { call in try movedRows(call, -1) },
    Builtin(
      "rowRank(X, [ascending=true], [groupNum], [ignoreNA=true], [tiesMethod='min'], [percent=false], [precision])"
    ) { call in
      let options = try rankOptions(call)
      return try RowArguments.map(call, allRows: { try $0.countedRanks(options, isDense: false) }) {
        try RankKernel.rank($0, options)
      }
    },
    Builtin("rowDenseRank(X, [ascending=true], [ignoreNA=true], [percent=false])") { call in
      var options = RankOptions()
      options.ascending = try call.bool(1, default: true)
      options.ignoreNull = try call.bool(2, default: true)
      options.asPercent = try call.bool(3, default: false)
      return try RowArguments.map(call, allRows: { try $0.countedRanks(options, isDense: true) }) {
        try RankKernel.denseRank(
          $0, ascending: options.ascending, ignoreNull: options.ignoreNull, asPercent: options.asPercent)
      }
    },
  ]

  static let rowSelections: [Builtin] = [
    Builtin("rowAt(X, [Y])") { call in try pick(call) },
    Builtin("rowAlign(left, right, how)") { call in try align(call) },
  ]

  /// The options of `rank` and `rowRank`, in the order of their parameters.
  static func rankOptions(_ call: borrowing Call) throws -> RankOptions {
    var options = RankOptions()
    options.ascending = try call.bool(1, default: true)
    if call.has(2), !call[2].isVoid { options.groupCount = try call.int(2) }
    options.ignoreNull = try call.bool(3, default: true)
    options.ties = try call.choice(4, default: .min)
    options.asPercent = try call.bool(5, default: false)
    if call.has(6), !call[6].isVoid { options.precision = try call.int(6) }
    return options
  }

  @inline(never)
  private static func rowRunning(_ name: String, _ operation: BinaryOperation) -> Builtin {
    Builtin("\(name)(X)") { call in
      func allRows(_ rows: RowValues) throws -> (values: Vector, ends: [Int])? {
        guard rows.rowCount > 0 else { return nil }
        let lists: ArrayVector = try rows.lists()
        return (try RunningRows.values(of: lists, operation), Array(lists.offsets.dropFirst()))
      }
      // The kernel for one row is left only where there is no row.
      return try RowArguments.map(call, allRows: allRows) { $0 }
    }
  }

  private static func movedRows(_ call: borrowing Call, _ steps: Int) throws -> Cell {
    try assembled(try RowArguments.rows(call, 0).lists().movingColumns(by: steps), like: call[0])
  }

  private static func assembled(_ lists: ArrayVector, like template: borrowing Cell) throws -> Cell {
    try RowArguments.assembled(lists.values, ends: Array(lists.offsets.dropFirst()), like: template)
  }

  private static func pick(_ call: borrowing Call) throws -> Cell {
    let rows = try RowArguments.rows(call, 0)
    guard call.has(1) else { return try inFormOf(call[0], try RowPicks.trueIndices(rows)) }
    let isFlat = call[1].vector.map { $0.storage != .array && $0.storage != .any } ?? call[1].isScalar
    if isFlat { return .vector(try RowPicks.pick(rows, try call.vectorOrScalar(1))) }
    let selector = try RowArguments.rows(call, 1)
    let isMask = selector.values.type == .bool
    return try inFormOf(
      call[0], isMask ? try RowPicks.filter(rows, selector) : try RowPicks.pick(rows, lists: selector))
  }

  /// A columnar tuple where the rows came from one, else an array vector.
  private static func inFormOf(_ template: borrowing Cell, _ lists: ArrayVector) throws -> Cell {
    guard let tuple = template.tuple, tuple.isColumnar else { return .vector(lists) }
    return try RowArguments.assembled((0..<lists.count).map { lists.row($0) }, like: template)
  }

  private static func align(_ call: borrowing Call) throws -> Cell {
    let (left, right) = (try RowArguments.rows(call, 0), try RowArguments.rows(call, 1))
    guard left.rowCount == right.rowCount else {
      throw KernelError.shape("rowAlign: \(left.rowCount) rows do not meet \(right.rowCount)")
    }
    guard let how = QuoteAlignment(rawValue: try call.string(2).lowercased()) else {
      throw call.invalid(2, "must be bid, allBid, ask or allAsk")
    }
    let places = try how.align(try left.lists(), try right.lists())
    let result = AnyVector(capacity: 2)
    result.push(try assembled(places.left, like: call[0]))
    result.push(try assembled(places.right, like: call[0]))
    return .vector(result)
  }
}
