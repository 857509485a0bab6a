import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Compiles expressions to a `RowProgram`. Each call of a function that depends on earlier rows gets its own slot; the
/// rest of the expression is lowered with slots in place of these calls. Equal calls share a slot.
package final class RowProgramBuilder {
  /// The kind of engine that runs the program.
  package enum Purpose: String {
    case reactiveState = "reactive state engine"
    /// Each row is a pair of joined rows. Functions of earlier rows are refused.
    case join = "join engine"
    /// Each row is a pair of joined rows, in an engine that keeps states for each key.
    case joinWithStates = "left semi join engine"
  }

  /// Where the program is to run.
  let home: ProgramSession
  let purpose: Purpose
  var session: SessionContext { home.session }
  private let columnCount: Int
  /// The names of the slots. Those behind the columns cannot be written in a script.
  private var slotNames: QueryColumns
  private var names: [String] { slotNames.names }
  /// The values of the slots for an empty batch: they tell the types.
  private var samples: [EmbeddedValue]
  /// The first of `samples`, as the columns of a frame. `evaluate` adds the others.
  private let sampleCells: AnyVector = AnyVector(capacity: 0)
  private var isStateful: [Bool]
  /// Slots whose types only real rows can tell. Their samples have assumed types.
  private var unknownSlots: Set<Int> = []
  private var steps: [RowProgram.Step] = []
  private var known: [StateKey: Range<Int>] = [:]
  private var results: [Int] = []
  private var read: Set<Int> = []
  /// For each slot, the columns and the running functions from which it is computed.
  private var sources: [Set<String>]
  private var resultSamples: [Vector] = []
  private var layout = StateLayout()
  /// The locations of the calls that must get one row at a time.
  var singleRowCalls: Set<SourceSpan> = []
  /// Whether a step may give a row another value in another batch.
  private var looksAtBatches = false

  /// A new step, with a sample of each of its values.
  private typealias Draft = (RowProgram.Operation, samples: [EmbeddedValue], isStateful: Bool, sources: Set<String>)

  /// - Parameters:
  ///   - shape: names and types of the columns.
  ///   - author: the session whose functions and variables the expressions name.
  /// - Throws: `ScriptError` when a module cannot be taken along.
  package convenience init(_ shape: TableSnapshot, author: SessionContext) throws {
    try self.init(JoinedColumns(shape), for: .reactiveState, author: author)
  }

  package init(_ source: JoinedColumns, for purpose: Purpose, author: SessionContext) throws {
    home = try ProgramSession(author: author)
    self.purpose = purpose
    columnCount = source.names.count
    slotNames = QueryColumns(names: source.names, qualifiers: source.qualifiers)
    sources = source.names.map { [$0] }
    samples = try source.columns.map {
      EmbeddedValue(.vector(try $0.type == .void ? Vector.empty(.double) : $0.slice(0, 0)))
    }
    unknownSlots = Set(source.columns.indices.filter { source.columns[$0].type == .void })
    isStateful = source.names.map { _ in false }
  }

  /// Adds the expressions of metacode, whose names are columns, then variables that it holds, then those of the
  /// session.
  /// - Returns: for each a vector of the type that its values have; VOID where only real rows can tell.
  /// - Throws: `ScriptError` for what cannot be computed row by row.
  package func add(_ code: CodeObject) throws -> [Vector] {
    try code.items.flatMap { item in
      let written = try MetacodeNames(home: home, columns: binder().columns)
        .resolved(item.expression, code.variables, keepsOperands: true)
      let expression = try plain(written, ProgramNames(variables: code.variables))
      return try values(of: expression).map { value in
        let slot = try slot(of: value)
        results.append(slot)
        resultSamples.append(try sample(slot))
        return try unknownSlots.contains(slot) ? Vector.empty(.void) : sample(slot)
      }
    }
  }

  /// The values for each row of an expression that has several; nil for any other.
  func severalValues(_ expression: Expression) -> [Expression]? {
    guard case .tuple(let parts) = expression.kind else { return nil }
    let values = parts.compactMap { part in part.flatMap { binder().column($0) == nil ? nil : $0 } }
    return values.count == parts.count && !values.isEmpty ? values : nil
  }

  /// The values for each row: several for a tuple of columns, and for a function that gives one.
  func values(of expression: Expression) throws -> [Expression] {
    try severalValues(expression) ?? slots(of: expression).map { reference($0, at: expression.span) }
  }

  package func program() -> RowProgram {
    RowProgram(columnCount: columnCount, steps: steps, results: results, samples: resultSamples, layout, session)
  }

  /// The form of `program` for single rows, with the same states; nil where a step or a type has none.
  package func scalarForm(of program: RowProgram) throws -> ScalarProgram? {
    guard Shortcut.singleRows.isOn, unknownSlots.isEmpty,
      samples.allSatisfy({ $0.cell.isScalar || $0.cell.vector != nil })
    else { return nil }
    return try ScalarProgram(program, samples: samples.indices.map(sample))
  }

  /// Whether the program gives a row the same results and errors in any batch, provided that it calls only pure
  /// functions. A step that fails halfway would take the other rows of its batch along.
  package var ignoresBatches: Bool {
    !looksAtBatches && unknownSlots.isEmpty && steps.allSatisfy { $0.form != .eachRow && ($0.isPlain || $0.isAtomic) }
  }

  /// The columns that the program reads. The others may be of any length.
  package var columnsRead: Set<Int> { read.union(results.filter { $0 < columnCount }) }

  // MARK: Slots

  /// The slot of an expression in which no call runs along rows.
  /// - Throws: `.value` for one with several values per row.
  func slot(of expression: Expression) throws -> Int {
    let slots = try slots(of: expression)
    guard slots.count == 1 else {
      throw ScriptError(
        .value, "this has \(slots.count) values for each row, where one is expected", at: expression.span)
    }
    return slots.lowerBound
  }

  private func slots(of expression: Expression) throws -> Range<Int> {
    let binder = binder()
    if let column = binder.column(expression) { return column..<column + 1 }
    return try slots(of: expression, binder) {
      let bound = try binder.bind(expression)
      read.formUnion(bound.columns.filter { $0 < columnCount })
      let isStateful = bound.columns.contains { self.isStateful[$0] }
      let used = Set(bound.columns.flatMap { sources[$0] })
      let readsUnknown = !unknownSlots.isDisjoint(with: bound.columns)
      guard let value = try sample(of: bound, readsUnknown: readsUnknown)?.cell.copy() else {
        let count = declaredValueCount(of: expression)
        markNextUnknown(count)
        let assumed = try (0..<count).map { _ in EmbeddedValue(.vector(try .empty(.double))) }
        return (.value(bound.node, operands: bound.columns), assumed, isStateful, used)
      }
      if readsUnknown { markNextUnknown(value.tuple.flatMap(RowProgramBuilder.members)?.count ?? 1) }
      if value.isScalar || value.vector?.count == 0 {
        return (.value(bound.node, operands: bound.columns), [EmbeddedValue(value)], isStateful, used)
      }
      if bound.columns.isEmpty, let list = value.vector, list.storage != .any, list.storage != .array {
        return (.list(list), [EmbeddedValue(.vector(ArrayVector(offsets: [0], values: list.slice(0, 0))))], false, [])
      }
      guard let members = value.tuple.flatMap(RowProgramBuilder.members) else {
        throw ScriptError(.unsupported, "the expression has no value for each row", at: expression.span)
      }
      return (.value(bound.node, operands: bound.columns), members, isStateful, used)
    }
  }

  /// The samples of the columns in a tuple; nil for a tuple of something else.
  private static func members(_ tuple: AnyVector) -> [EmbeddedValue]? {
    let cells = (0..<tuple.count).map { EmbeddedValue(tuple.cell(at: $0)) }
    guard cells.contains(where: { !$0.cell.isScalar }) else { return nil }
    return cells.allSatisfy { $0.cell.isScalar || $0.cell.vector?.count == 0 } ? cells : nil
  }

  /// The value of an expression for an empty batch. Built-in functions that refuse empty columns, or give no type for
  /// them, are tried on some rows.
  /// - Returns: nil when only real rows can tell.
  private func sample(of bound: BoundExpression, readsUnknown: Bool) throws -> EmbeddedValue? {
    let empty = Result { EmbeddedValue(try evaluate(bound.node)) }
    if case .success(let value) = empty, value.cell.tuple?.count != 0 { return value }
    guard !bound.columns.isEmpty else { return try empty.get() }
    let trial = try session.withoutUserFunctions { trialSample(of: bound.node) }
    if let trial, let trial { return trial }
    guard trial == nil || readsUnknown else { return try empty.get() }
    if case .failure(let error) = empty,
      [.name, .arguments, .depth, .interrupted, .memory].contains(ScriptError(error, at: .none).kind)
    {
      throw error
    }
    return nil
  }

  private func trialSample(of node: Node) -> EmbeddedValue? {
    guard let value = try? evaluate(node, over: try trialRows()), let sample = RowProgramBuilder.withoutRows(value)
    else { return nil }
    return EmbeddedValue(sample)
  }

  /// The number of values in the last `return` of the function that an expression calls; 1 for other expressions.
  private func declaredValueCount(of expression: Expression, callers: Set<String> = []) -> Int {
    if case .tuple(let values) = expression.kind, !callers.isEmpty { return max(values.count, 1) }
    guard let name = PlainCall(expression)?.name, !callers.contains(name),
      let function = session.function(named: name) as? ScriptFunction,
      case .block(let statements) = function.definition.body,
      case .returnValues(let values)? = statements.last?.kind
    else { return 1 }
    return values.count == 1 ? declaredValueCount(of: values[0], callers: callers.union([name])) : max(values.count, 1)
  }

  /// Marks the slots that are about to be added.
  private func markNextUnknown(_ count: Int) { unknownSlots.formUnion(names.count..<names.count + count) }

  private func trialRows() throws -> [EmbeddedValue] {
    var columns = try TrialRows.columns(like: samples.compactMap { $0.cell.vector })[...]
    return samples.map { sample in
      guard sample.cell.vector != nil, let column = columns.popFirst() else { return sample }
      return EmbeddedValue(.vector(column))
    }
  }

  /// Nil for an expression without a value for each of the trial rows.
  private static func withoutRows(_ value: borrowing Cell) -> Cell? {
    if value.isScalar { return value.copy() }
    guard let vector = value.vector else { return nil }
    if vector.count == TrialRows.count { return .vector(vector.slice(0, 0)) }
    guard let tuple = value.tuple, (try? ValueWalk.check()) != nil else { return nil }
    let members = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count {
      guard let member = withoutRows(tuple.cell(at: index)) else { return nil }
      members.push(member)
    }
    return .vector(members)
  }

  /// The slots of the values of an expression, one behind the other.
  private func slots(
    of expression: Expression, _ binder: QueryBinder, _ make: () throws -> Draft
  ) throws -> Range<Int> {
    let key = StateKey(expression, binder, occurrence: results.count)
    if let slots = known[key] { return slots }
    let (operation, values, isStateful, used) = try make()
    let slots = names.count..<names.count + values.count
    slotNames = slotNames.adding(slots.map { "\u{1}\($0)" })
    samples += values
    sources += values.map { _ in used }
    self.isStateful += values.map { _ in isStateful }
    if case .value = operation, !binder.ignoresBatches(expression) { looksAtBatches = true }
    let isPlain =
      switch operation {
      case .running(let function, _): function.isPlain
      case .value: expression.isArithmetic && !values.contains { $0.cell.elementType.isDecimal }
      case .list: true
      }
    steps.append(
      RowProgram.Step(
        slots: slots, operation: operation, isStateful: isStateful, isPlain: isPlain,
        form: form(of: operation, expression, binder), span: expression.span))
    known[key] = slots
    return slots
  }

  private func form(of operation: RowProgram.Operation, _ code: Expression, _ binder: QueryBinder) -> RowProgram.Form {
    guard case .value(_, let operands) = operation else { return .columns }
    if !operands.isEmpty, code.hasPart(where: { singleRowCalls.contains($0.span) }) { return .eachRow }
    if code.takesScalars({ session.function(named: $0) }, scriptDepth: 4) { return .scalars }
    return ExpressionProperties(code, binder).hasOpenType ? .batch : .columns
  }

  /// How a slot is named in an expression.
  func reference(_ slot: Int, at span: SourceSpan) -> Expression { Expression(.quotedColumn(names[slot]), span: span) }

  /// An expression as the slots that it is computed in.
  func computed(_ expression: Expression) throws -> Expression {
    let values = try values(of: expression)
    return values.count == 1 ? values[0] : Expression(.tuple(values), span: expression.span)
  }

  func isList(_ slot: Int) -> Bool { samples[slot].cell.vector?.storage == .array }

  private func sample(_ slot: Int) throws -> Vector {
    try samples[slot].cell.vector ?? Vector.repeating(samples[slot].cell, count: 0)
  }

  func binder() -> QueryBinder {
    QueryBinder(session: session, scope: Scope(enclosing: nil, isTopLevel: true), columns: slotNames)
  }

  func evaluate(_ node: Node) throws -> Cell {
    for sample in samples[sampleCells.count...] { sampleCells.push(sample.cell.copy()) }
    return try session.withFrame { try $0.evaluate(node, over: sampleCells.raw.assumingMemoryBound(to: Cell.self)) }
  }

  private func evaluate(_ node: Node, over values: [EmbeddedValue]) throws -> Cell {
    let slots = ArgumentList(capacity: values.count)
    for value in values { slots.push(value.cell.copy()) }
    return try session.withFrame { try $0.evaluate(node, over: slots.base) }
  }

  /// The value of an expression that is the same for all rows; nil for one that reads a column.
  func constant(_ expression: Expression) throws -> Cell? {
    let bound = try binder().bind(expression)
    return bound.columns.isEmpty ? try evaluate(bound.node) : nil
  }

  // MARK: Running functions

  /// The value of a call for each row; a tuple where the function gives several.
  /// - Parameters:
  ///   - arguments: in the order of the parameters.
  ///   - chosenRows: whether the function gets a row; nil for all rows.
  func value(
    of function: BuiltinFunction, _ form: RunningForm, _ arguments: [Expression?], ofRows chosenRows: Expression?,
    at span: SourceSpan
  ) throws -> Expression {
    let call = Expression(
      .call(
        Expression(.name(Name(function.name))),
        (chosenRows.map { arguments + [$0] } ?? arguments).map { Argument(value: $0) }), span: span)
    let slots = try slots(of: call, binder()) {
      var columns: [Int] = []
      var parameters: [RunningArgument] = []
      var settings: [String] = []
      for (index, argument) in arguments.enumerated() {
        guard let argument else {
          parameters.append(.constant(EmbeddedValue(.missing)))
          continue
        }
        if form.columns.contains(index) {
          let members = argument.isEmptyList ? [] : severalValues(argument)
          let slots = try (members ?? [argument]).map { try slot(of: $0) }
          parameters.append(.columns(columns.count..<columns.count + slots.count, isTuple: members != nil))
          columns += slots
          for slot in slots where slot < columnCount { read.insert(slot) }
        } else if let value = try constant(argument) {
          // An initial value applies only to new groups, so it may differ from run to run.
          let isInitial = function.parameters.index(of: "init") == index
          if !isInitial { settings.append(StateLayout.text(of: value)) }
          parameters.append(.constant(EmbeddedValue(value)))
        } else {
          throw ScriptError(
            .value, "\(function.name): `\(function.parameters.list[index].name)` must be the same for all rows",
            at: argument.span)
        }
      }
      if let chosenRows { columns.append(try slot(of: chosenRows)) }
      let label = "\(function.name)(\(settings.joined(separator: ", ")))"
      return try step(label, over: columns, at: span) { [session, parameters] samples in
        let cells = ArgumentList(capacity: parameters.count)
        for parameter in parameters { cells.push(parameter.value(samples)) }
        // The warnings of the function get the location of its call in the metrics.
        let outerSpan: SourceSpan = exchange(&session.state.pointee.callSpan, with: span)
        defer { session.state.pointee.callSpan = outerSpan }
        guard let running = try function.running(cells, in: session) else {
          throw KernelError.unsupported("\(function.name) does not run along rows")
        }
        return chosenRows == nil ? running : running.ofChosenRows()
      }
    }
    let values = slots.map { reference($0, at: span) }
    return values.count == 1 ? values[0] : Expression(.tuple(values), span: span)
  }

  /// The step of a running function over some slots.
  /// - Parameter make: gets samples of these slots.
  private func step(
    _ label: String, over columns: [Int], hasKnownType: Bool = true, at span: SourceSpan,
    _ make: @escaping (_ samples: [Vector]) throws -> RunningFunction
  ) throws -> Draft {
    do {
      let (inputs, isUnknown) = (try columns.map { try sample($0) }, columns.map(unknownSlots.contains))
      let late = isUnknown.contains(true) ? try LateTypedFunction(inputs, isUnknown: isUnknown, make) : nil
      let function = try late?.running ?? make(inputs)
      let result = try late?.sample ?? function.step(inputs, BatchGroups([], groupCount: 0))
      let parts = function.partCount.map { RowProgram.parts(of: result, count: $0) } ?? [result]
      if late != nil || !hasKnownType { markNextUnknown(parts.count) }
      layout.add(label, over: inputs, from: columns.map { sources[$0] })
      let used = Set(columns.flatMap { sources[$0] } + [label])
      return (.running(function, arguments: columns), parts.map { EmbeddedValue(.vector($0)) }, true, used)
    } catch { throw ScriptError(error, at: span) }
  }
}

/// An argument of a running function.
private enum RunningArgument {
  case constant(EmbeddedValue)
  /// Indices among the columns that the function gets.
  case columns(Range<Int>, isTuple: Bool)

  func value(_ samples: [Vector]) -> Cell {
    switch self {
    case .constant(let value): value.cell.copy()
    case .columns(let range, isTuple: true): .vector(AnyVector(vectors: Array(samples[range])))
    case .columns(let range, isTuple: false): .vector(samples[range.lowerBound])
    }
  }
}

extension RowProgramBuilder {
  /// The values that a function gives along rows.
  /// - Parameters:
  ///   - call: tells it from others.
  ///   - make: gets samples of the columns.
  func running(
    _ call: Expression, over columns: [Expression], hasKnownType: Bool = true,
    _ make: @escaping (_ samples: [Vector]) throws -> RunningFunction
  ) throws -> Expression {
    let slots = try slots(of: call, binder()) {
      let slots = try columns.map { try slot(of: $0) }
      for slot in slots where slot < columnCount { read.insert(slot) }
      return try step(PlainCall(call)?.name ?? "object", over: slots, hasKnownType: hasKnownType, at: call.span, make)
    }
    return reference(slots.lowerBound, at: call.span)
  }

  /// Whether each value has been there in this row of the group or before.
  /// - Parameter chosenRows: as `value`.
  func started(_ values: [Expression], ofRows chosenRows: Expression?, at span: SourceSpan) throws -> Expression {
    let arguments = values + (chosenRows.map { [$0] } ?? [])
    // The name of a function with other arguments: it cannot be that of another slot.
    let call = Expression(.call(Expression(.name(Name("talib"))), arguments.map { Argument(value: $0) }), span: span)
    return try running(call, over: arguments) { _ in chosenRows == nil ? .started() : .started().ofChosenRows() }
  }
}

/// What the names in an expression mean.
struct ProgramNames {
  /// Values that the code holds.
  var variables: CapturedVariables = [:]
  /// The parameters and variables of a state function; nil outside of one, where names are columns.
  var locals: [String: Expression]?
  /// The state functions around the expression.
  var functions: [String] = []
  /// Whether functions of earlier rows get a row; nil for all rows.
  var chosenRows: Expression?

  func isLocal(_ name: String) -> Bool { locals?[name] != nil }
}

extension Expression {
  /// Whether it only computes with columns and constants, by operators that refuse no values of a type that they take.
  var isArithmetic: Bool {
    switch kind {
    case .constant, .name, .quotedColumn: return true
    case .unary(_, let operand): return operand.isArithmetic
    case .binary(let operation, let left, let right):
      switch operation.level {
      case .or, .and, .comparison, .additive: break
      case .multiplicative: guard [.multiply, .divide, .ratio, .modulo].contains(operation) else { return false }
      default: return false
      }
      return left.isArithmetic && right.isArithmetic
    default: return false
    }
  }

  /// `[]` or `()`.
  fileprivate var isEmptyList: Bool {
    switch kind {
    case .vector(let elements), .tuple(let elements): elements.isEmpty
    default: false
    }
  }
}
