import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// A part of an expression that only the script language has, as a function of values that this dialect computes.
final class ScriptCall {
  /// Those that depend on rows are vectors for the function, others are single values.
  let operands: [VectorExpression]
  let shape: ScriptCaller.Shape
  private let text: String
  /// What calls of the same kind are known by.
  private let key: String
  private let function: Function
  private let caller: ScriptCaller
  private let clock: SeriesClock

  /// - Parameter name: see `CallNames`; nil where the text is all of the call.
  /// - Parameter isAggregate: whether the function is known to give one value; else a trial without rows tells.
  init(
    _ text: String, named name: String? = nil, _ function: Function, _ operands: [VectorExpression], isAggregate: Bool,
    _ caller: ScriptCaller, _ clock: SeriesClock
  ) throws {
    (self.text, self.function, self.operands, self.caller, self.clock) = (text, function, operands, caller, clock)
    let key = ([name ?? text] + operands.map(\.type.name)).joined(separator: " ")
    self.key = key
    let properties = try caller.statementSession?.properties(of: function)
    if properties?.isRowwise != true || properties?.stability != .immutable { caller.needsWholeColumns = true }
    shape = try caller.shape(of: key) {
      try CallOrigins.current.withValue(CallOrigins(clock)) {
        try ScriptCall.trial(key, function, operands, isAggregate: isAggregate, caller, clock)
      }
    }
  }

  /// What the function gives for no rows. A function that refuses them is taken to give numbers until it runs.
  private static func trial(
    _ key: String, _ function: Function, _ operands: [VectorExpression], isAggregate: Bool, _ caller: ScriptCaller,
    _ clock: SeriesClock
  ) throws -> ScriptCaller.Shape {
    let arguments = ArgumentList(capacity: operands.count)
    for operand in operands {
      let isConstant = operand.isConstant
      let values = try operand.values(RowBatch([], count: isConstant ? 1 : 0, now: 0), isConstant)
      arguments.push(try argument(clock.shown(values, operand.type), isConstant: isConstant))
    }
    let unknown = ScriptCaller.Shape(type: .double, isSingle: isAggregate)
    guard let value = try caller.trial("type of \(key)", { try answer(function, arguments, caller) })
    else { return unknown }
    guard let result = value.vector ?? (try? Vector.repeating(value, count: 1)),
      let type = DataType(result.type, scale: result.scale, clock.precision)
    else { return unknown }
    return ScriptCaller.Shape(type: type, isSingle: value.isScalar)
  }

  /// Nil when the function fails, unless that has nothing to do with its arguments.
  private static func answer(_ function: Function, _ arguments: ArgumentList, _ caller: ScriptCaller) throws -> Cell? {
    do { return try caller.call(function, arguments) } catch {
      if [.depth, .interrupted, .memory].contains(ScriptError(error, at: .none).kind) { throw error }
      return nil
    }
  }

  private static func argument(_ values: Vector, isConstant: Bool) -> Cell {
    guard isConstant else { return .vector(values) }
    // Whole numbers are INT in scripts, where they fit.
    if values.type == .long, let number = Int32(exactly: values.pointer(Int64.self)[0]), !number.isNull {
      return .int(number)
    }
    return values.cell(at: 0)
  }

  /// The call for the rows of a batch.
  var expression: VectorExpression {
    VectorExpression(shape.type, isConstant: operands.allSatisfy(\.isConstant)) { [self] batch in
      let columns = try operands.map { operand in
        try operand.isConstant
          ? operand.values(RowBatch([], count: 1, now: batch.now)) : operand.values(batch)
      }
      guard caller.isLasting, !shape.isSingle else { return try column(columns, count: batch.count) }
      // Rows of streams come in batches of any size: none may know of the others.
      return try joined(
        (0..<batch.count).map { row in
          try column(zip(operands, columns).map { $0.isConstant ? $1 : try $1.gather([row]) }, count: 1)
        })
    }
  }

  /// One value for each group of rows.
  /// - Parameter groups: for each group the values of the operands that depend on rows.
  func values(ofGroups groups: [[Vector]], now: Int64) throws -> Vector {
    let constants = try operands.map { $0.isConstant ? try $0.values(RowBatch([], count: 1, now: now)) : nil }
    return try joined(
      groups.map { group in
        var rest = group[...]
        return try column(constants.map { try $0 ?? Vector.next(&rest) }, count: 1)
      })
  }

  private var hasColumns: Bool { operands.contains { !$0.isConstant } }

  private func joined(_ parts: [Vector]) throws -> Vector {
    let result = try shape.type.form.stored.empty(capacity: parts.count)
    for part in parts { try result.append(contentsOf: part) }
    return result
  }

  /// Calls the function, and gives as many values as there are rows.
  private func column(_ columns: [Vector], count: Int) throws -> Vector {
    let arguments = ArgumentList(capacity: columns.count)
    let origins = CallOrigins(clock)
    for (operand, values) in zip(operands, columns) {
      let shown = try clock.shown(values, operand.type)
      if operand.type.form == .time { origins.note(shown, ticks: values) }
      arguments.push(ScriptCall.argument(shown, isConstant: operand.isConstant))
    }
    let value = try CallOrigins.current.withValue(origins) {
      try hasColumns ? caller.call(function, arguments) : caller.constant(key) { try caller.call(function, arguments) }
    }
    return try received(value, count: count, origins)
  }

  private func received(_ value: borrowing Cell, count: Int, _ origins: CallOrigins) throws -> Vector {
    if value.isScalar, value.isNull { return try shape.type.form.stored.nulls(count: count) }
    guard let values = value.isScalar ? try Vector.repeating(value, count: count) : value.vector,
      let type = DataType(values.type, scale: values.scale, clock.precision)
    else {
      throw KernelError.type(
        "`\(text)` gives \(ValueDescription.short(value)), and a column of this query has single values")
    }
    let isSingle = value.isScalar
    if isSingle != shape.isSingle, isSingle ? count > 1 && hasColumns : values.count != 1 {
      try caller.learn(ScriptCaller.Shape(type: type, isSingle: isSingle), of: key, text)
    }
    guard values.count == count else {
      throw KernelError.shape("`\(text)` gives \(values.count) value(s) for \(count) row(s)")
    }
    if type != shape.type {
      try caller.learn(ScriptCaller.Shape(type: type, isSingle: shape.isSingle), of: key, text)
      // A stream keeps its integer type also when a large BIGINT UNSIGNED comes back as a decimal.
      let own = values.storage == .wide && values.isIntegerColumn ? DataType.bigintUnsigned : type
      return try VectorExpression(own) { _ in try self.clock.received(values, type) }
        .converted(to: shape.type, clock).values(RowBatch([], count: count, now: 0))
    }
    return try origins.result(values) ?? clock.received(values, type)
  }
}

extension VectorExpression {
  /// Values for a trial: one of a constant, else none.
  fileprivate func values(_ batch: RowBatch, _ isConstant: Bool) throws -> Vector {
    isConstant ? try values(batch) : try type.form.stored.empty()
  }
}

extension Vector {
  /// The first of some vectors, which is taken away.
  fileprivate static func next(_ vectors: inout ArraySlice<Vector>) throws -> Vector {
    guard let first = vectors.popFirst() else { throw KernelError.shape("an operand of a function is missing") }
    return first
  }
}
