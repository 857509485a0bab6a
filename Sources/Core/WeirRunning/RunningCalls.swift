import WeirRuntime
import WeirTables

// Functions along rows that call other functions for their values.
extension RunningFunction {
  /// `moving(func, funcArgs, window, [minPeriods])`.
  package static func moving(_ call: borrowing Call) throws -> RunningFunction {
    let (function, session) = (try call.function(0), call.session)
    let window = try call.int(2)
    guard window > 0 else { throw call.invalid(2, "must be greater than 0") }
    let least = call.has(3) && !call[3].isVoid ? try call.int(3) : nil
    let columns = try CalledColumns(call, 1)
    return columns.separated(
      .replaying(
        lastRows: window - 1,
        fromRow: { rows, first in
          try columns.values(rows) {
            try HigherOrder.moving(function, $0, .int(window), minPeriods: least, from: first, session)
          }
        }))
  }

  /// `window(func, funcArgs, range)`, where the range ends with the row itself or before.
  package static func window(_ call: borrowing Call) throws -> RunningFunction {
    let (function, session, range) = (try call.function(0), call.session, EmbeddedValue(call[2].copy()))
    guard let bounds = range.cell.pair?.elements, bounds.type.category == .integral, !bounds.hasNull else {
      throw call.expected(2, "a pair of integers")
    }
    guard try bounds.cell(at: 1).asInt64() <= 0 else {
      throw KernelError.unsupported("window: rows that are still to come are not known here")
    }
    let columns = try CalledColumns(call, 1)
    return columns.separated(
      .replaying(lastRows: max(0, -Int(try bounds.cell(at: 0).asInt64()))) {
        try columns.values($0) { try HigherOrder.window(function, $0, range.cell, session) }
      })
  }

  /// `tmoving(func, T, funcArgs, window)`.
  package static func tmoving(_ call: borrowing Call) throws -> RunningFunction {
    let (function, session, window) = (try call.function(0), call.session, EmbeddedValue(call[3].copy()))
    guard !call.has(4) else { throw KernelError.unsupported("tmoving: `excludedPeriod` has no form for single rows") }
    try call.checkSpan(3, of: call[1])
    let columns = try CalledColumns(call, 2)
    return columns.separated(
      .replaying(
        kept: { rows in
          let starts = try TimeSpan.windowStarts(rows[0], span: window.cell)
          return starts.last.map { Array($0..<starts.count) } ?? []
        }
      ) { rows in
        try columns.values(Array(rows.dropFirst())) {
          try HigherOrder.tmoving(function, rows[0], $0, window.cell, excluding: .void, session)
        }
      })
  }

  /// `segmentby(func, funcArgs, segment)`.
  package static func segmentby(_ call: borrowing Call) throws -> RunningFunction {
    let columns = try call.columnTuple(1) ?? [call.vector(1)]
    let function = try call.function(0).running(over: columns, in: call.session)
    return .segmented(function)
  }

  /// `accumulate(func, X, [init])`.
  package static func accumulate(_ call: borrowing Call) throws -> RunningFunction {
    let (function, session) = (try call.function(0), call.session)
    let columns = try call.columnTuple(1) ?? [call.vector(1)]
    guard function.parameters.required <= columns.count + 1, columns.count < function.parameters.most ?? .max else {
      throw call.invalid(0, "must take \(columns.count + 1) arguments")
    }
    let initial = call.has(2) && !call[2].isVoid ? EmbeddedValue(call[2].copy()) : nil
    guard initial != nil || columns.count == 1 else { throw call.invalid(2, "is missing") }
    let nulls = columns.map { EmbeddedValue(.null($0.type, scale: $0.scale)) }
    let first = initial ?? nulls[0]
    let model =
      try session.withoutUserFunctions { try function.resultModel([first] + nulls, in: session) }
      ?? (first.cell.isScalar && !first.cell.elementType.isNumeric
        ? Vector.repeating(first.cell, count: 0).modelForLaterRows() : Vector.empty(.double))
    return .recurring(like: model, kept: { _ in 1 }) { results, columns in
      let row = results.count
      guard row > 0 || initial != nil else { return columns[0].cell(at: 0) }
      let slab = ArgumentSlab(count: columns.count + 1)
      if row > 0 { slab[0] = results.cell(at: row - 1) } else if let initial { slab[0] = initial.cell.copy() }
      for (index, column) in columns.enumerated() { slab[index + 1] = column.cell(at: row) }
      return try session.call(function, slab.cells, count: slab.count)
    }
  }

  /// A function that a script gives for the results so far and the columns of a row.
  /// - Parameters:
  ///   - times: how many columns stand before those that the function gets.
  ///   - initial: the column behind the others, whose values begin the results.
  ///   - kept: how many rows later ones depend on.
  ///   - earlier: what the function gets first for the row behind `results`; nil where the row has its initial value.
  package static func iterating(
    _ function: Function, times: Int = 0, initial: Vector, in session: SessionContext,
    check: @escaping (_ columns: [Vector], _ rows: BatchGroups, _ kept: (_ group: Int) -> [Vector]?) throws -> Void = {
      _, _, _ in
    },
    kept: @escaping (_ columns: [Vector]) throws -> Int,
    earlier: @escaping (_ results: Vector, _ columns: [Vector]) throws -> Cell?
  ) throws -> RunningFunction {
    // What a script computes from integers may be a fraction.
    let isNumber = initial.type.isNumeric || initial.type == .void
    return .recurring(like: isNumber ? try Vector.empty(.double) : initial, check: check, kept: kept) {
      results, columns in
      let row = results.count
      guard let first = try earlier(results, columns) else { return columns[columns.count - 1].cell(at: row) }
      let slab = ArgumentSlab(count: columns.count - times)
      slab[0] = first
      for (index, column) in columns.dropLast().dropFirst(times).enumerated() { slab[index + 1] = column.cell(at: row) }
      let value = try session.call(function, slab.cells, count: slab.count)
      guard value.isScalar else { throw KernelError.type("\(function.name) must give a scalar, got a \(value.form)") }
      return value
    }
  }
}

extension Function {
  /// An empty vector of the type that the values of calls have. That of a built-in follows from the types of its
  /// arguments, and a trial call tells it. What a script computes from integers may be a fraction: numbers of its
  /// functions are DOUBLE.
  fileprivate func resultModel(_ arguments: [EmbeddedValue], in session: SessionContext) throws -> Vector {
    try resultModels(arguments, in: session)[0]
  }

  /// The same for a function that may have several results: a vector for each.
  fileprivate func resultModels(_ arguments: [EmbeddedValue], in session: SessionContext) throws -> [Vector] {
    let slab = ArgumentSlab(count: arguments.count)
    for (index, argument) in arguments.enumerated() { slab[index] = argument.cell.copy() }
    guard let value = try? session.call(self, slab.cells, count: slab.count) else { return [try Vector.empty(.double)] }
    guard let results = value.vector, results.count > 1 else { return [try model(of: value)] }
    return try (0..<results.count).map { try model(of: results.cell(at: $0)) }
  }

  private func model(of value: borrowing Cell) throws -> Vector {
    guard value.isScalar, !value.isVoid else { return try Vector.empty(.double) }
    let isBuiltin = ((self as? PartialFunction)?.target ?? self) is BuiltinFunction
    return try value.elementType.isNumeric && !isBuiltin
      ? Vector.empty(.double) : Vector.empty(value.elementType, scale: value.scale)
  }
}

/// The columns with which a function along rows calls another function.
private struct CalledColumns {
  private let isTuple: Bool
  /// An empty vector for each result of the function, of the type that it has also where a batch has whole numbers.
  private let models: [Vector]
  private let name: String

  init(_ call: borrowing Call, _ index: Int) throws {
    let function = try call.function(0)
    let samples = try call.columnTuple(index) ?? [call.vector(index)]
    isTuple = call.columnTuple(index) != nil
    models = try function.resultModels(
      try samples.map { EmbeddedValue(.vector(try $0.emptyLike(capacity: 0))) }, in: call.session)
    name = "\(call.name): \(function.name)"
  }

  /// - Parameter body: gets the columns as one argument, and gives a value for each row.
  func values(_ columns: [Vector], _ body: (borrowing Cell) throws -> Cell) throws -> Vector {
    let model = models.count == 1 ? models[0] : AnyVector(capacity: 0)
    guard columns[0].count > 0 else { return try model.emptyLike(capacity: 0) }
    let values = try body(isTuple ? .vector(AnyVector(vectors: columns)) : .vector(columns[0]))
    guard let values = values.vector else { throw KernelError.type("\(name) gives no scalars") }
    return try model.emptyLike(capacity: 0).followed(by: values)
  }

  /// Gives each result of the called function a column of its own.
  /// - Parameter function: made with `values`: has a list of results for each row.
  func separated(_ function: RunningFunction) -> RunningFunction {
    guard models.count > 1 else { return function }
    return .composed(of: [function], partCount: models.count) { [models] columns, rows in
      let lists = try function.step(columns, rows)
      let results = try models.enumerated().map { index, model in
        let column = try model.emptyLike(capacity: lists.count)
        for row in 0..<lists.count {
          let list = lists.cell(at: row).vector
          try column.append(list.map { index < $0.count ? $0.cell(at: index) : .void } ?? .void)
        }
        return column
      }
      return AnyVector(vectors: results)
    }
  }
}
