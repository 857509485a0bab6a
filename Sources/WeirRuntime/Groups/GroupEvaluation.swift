import WeirHost
import WeirSyntax
import WeirTables

/// One run of a `GroupedExpression`. It gives the values and types that the interpreter gives for each group by itself.
///
///     if case .scalars(let column)? = try GroupEvaluation(groups).values(of: item) { … }
///
/// An operation takes the first of these ways that fits its operands:
/// 1. An aggregate runs its grouped kernel.
/// 2. A row-wise operation runs once, on the columns of all groups.
/// 3. A function is called for each group by `GroupCalls`, and an operator by its node.
///
/// All branches are computed for all groups. After an error the caller interprets the expression, which reports the
/// error if a group reaches it.
final class GroupEvaluation {
  private typealias Step = GroupedExpression.Step
  private typealias Operation = GroupedExpression.Operation

  private let query: QueryExecution
  /// Nil when only merged aggregates are known.
  private let groups: QueryGroups?
  private let merged: MergedGroups?
  private let groupCount: Int
  private lazy var offsets = groups?.offsets ?? Array(0...groupCount)
  private var shared: [ObjectIdentifier: ValuesByGroup] = [:]
  /// The notes of the steps, for a profile.
  private var notes: [String] = []
  /// The step that has started last.
  private var current: Step?

  private static let unsuited = KernelError.unsupported("a step has no value for all groups")

  init(_ groups: QueryGroups) {
    query = groups.query
    self.groups = groups
    merged = nil
    groupCount = groups.rowCount > 0 ? groups.groupCount : 0
  }

  init(_ merged: MergedGroups, _ query: QueryExecution) {
    self.query = query
    groups = nil
    self.merged = merged
    groupCount = merged.groupCount
  }

  /// Nil when the expression has to be interpreted for each group.
  /// - Parameter widens: whether the caller converts scalars of several types as `ResultAssembly.collapsed` does, and
  ///   takes a vector of one element as a scalar.
  /// - Throws: the first error that binding finds.
  func values(of value: PlannedExpression, widens: Bool = true) throws -> ValuesByGroup? {
    guard groupCount > 0 else { return nil }
    _ = try value.bound(query)
    let plan = try value.grouped(query)
    var obstacle = plan.obstacle
    if let root = plan.root, try value.properties(query).isRepeatable(query) {
      do {
        if let values = try query.frame.tolerating({ try values(root, widens: widens) }) {
          let result = try widens && values.isSingles ? ValuesByGroup(elementsOf: values.vector) ?? values : values
          // Merged groups are interpreted unless they give scalars.
          if groups == nil, !result.isScalars { notes = [Self.note(value, because: "it gives no scalars of one type")] }
          for note in notes { query.noteGroups(note) }
          return result
        }
      } catch  where error.isOutOfMemory {
        // The interpreter holds the values of one group only.
      }
      obstacle = current.map { SplitObstacle($0.value.expression, "cannot be computed for all groups") }
    }
    query.noteGroups(Self.note(value, because: obstacle?.text ?? "it calls the function of a variable"))
    return nil
  }

  private static func note(_ value: PlannedExpression, because reason: String) -> String {
    "group by group: \(PlannedExpression.text([value])), because \(reason)"
  }

  private func note(_ text: @autoclosure () -> String) { if query.session.profile != nil { notes.append(text()) } }

  @inline(never)
  private func values(_ step: Step, widens: Bool = false) throws -> ValuesByGroup {
    try NestingLimit.checkStack()
    if let known = shared[ObjectIdentifier(step)] { return known }
    current = step
    guard let values = try computed(step, widens: widens) else { throw Self.unsuited }
    if step.isShared { shared[ObjectIdentifier(step)] = values }
    return values
  }

  private func computed(_ step: Step, widens: Bool) throws -> ValuesByGroup? {
    if let column = merged?.values(of: step.value.expression) { return try ValuesByGroup(elementsOf: column) }
    switch step.kind {
    case .rows(let check):
      guard let groups, check.passes(query.frame) else { return nil }
      return try groups.column(of: step.value).map { .rows($0) }
    case .constant:
      let bound = try step.value.bound(query)
      for subquery in bound.subqueries where try subquery.namesOuterTable || !subquery.outerColumns(query.frame).isEmpty
      {
        return nil
      }
      let value = try query.frame.evaluate(bound.node, over: query.rows.cells)
      guard value.isScalar, value.elementType != .symbol else { return nil }
      return try ValuesByGroup(elementsOf: Vector.repeating(value, count: groupCount))
    case .rowCount: return try groups.map { .scalars(try $0.sizes()) }
    case .operation(let operation):
      if let values = try kernelValuesOfSource(step, operation) { return values }
      let operands = try operation.operands.map { try values($0) }
      current = step
      return try values(step, operation, operands, widens: widens)
    }
  }

  private func values(
    _ step: Step, _ operation: Operation, _ operands: [ValuesByGroup], widens: Bool
  ) throws -> ValuesByGroup {
    let isRowwise = operation.check.passes(query.frame) || operation.takesRows && !operands.contains(where: \.isRows)
    if isRowwise, let values = try query.frame.tolerating({ try rowwise(operation, operands, widens) }) ?? nil {
      return values
    }
    guard let calls = try GroupCalls(operation, query) else {
      let reason = isRowwise ? "its type differs between groups" : "it is no call of a function"
      note(Self.note(step.value, because: reason))
      let cells = ArgumentSlab(count: operands.count)
      let (values, offsets) = (AnyVector(capacity: groupCount), offsets)
      for group in 0..<groupCount {
        try query.session.checkCancellation()
        let rows = offsets[group]..<offsets[group + 1]
        for (index, operand) in operands.enumerated() { cells[index] = operand.cell(of: group, rows: rows) }
        try GroupCalls.keep(try query.frame.evaluate(operation.node, over: cells.cells), of: rows, in: values)
      }
      return try ValuesByGroup(values) { offsets[$0 + 1] - offsets[$0] }
    }
    if let groups, calls.hasKernel, operands.allSatisfy(\.isRows),
      let column = try calls.kernelValues(operands.map(\.vector), try groups.groupingOfArranged()),
      let values = try ValuesByGroup(elementsOf: column)
    {
      return values
    }
    let values = try calls.values(operands, offsets: offsets)
    if calls.hasCalledEachGroup { note("a call for each group: \(PlannedExpression.text([step.value]))") }
    return values
  }

  /// The values of an aggregate whose kernel can read the rows in the order of the source.
  private func kernelValuesOfSource(_ step: Step, _ operation: Operation) throws -> ValuesByGroup? {
    guard let groups, groups.hasRowsOfSource else { return nil }
    var column = try step.aggregate.flatMap(groups.kernelValues)
    if column == nil {
      guard operation.call?.function.isAggregate == true, let calls = try GroupCalls(operation, query), calls.hasKernel
      else { return nil }
      for operand in operation.operands {
        guard case .rows(let check) = operand.kind, check.passes(query.frame) else { return nil }
      }
      let columns = try operation.operands.compactMap { try query.value(of: $0.value).vector }
      guard columns.count(where: { $0.count == groups.rowCount }) == operation.operands.count else { return nil }
      column = try calls.kernelValues(columns, groups.grouping)
    }
    return try column.flatMap { try ValuesByGroup(elementsOf: groups.inOrderOfGroups($0)) }
  }

  // MARK: Row-wise operations

  /// The result of one evaluation for all groups; nil when it differs from the results of single groups.
  ///
  /// A function may treat a scalar otherwise than a column: `iif(true, 1, 2.5)` is an INT. Such choices depend on
  /// which scalars are null or false, so one group of each combination is evaluated by itself, and compared.
  private func rowwise(_ operation: Operation, _ operands: [ValuesByGroup], _ widens: Bool) throws -> ValuesByGroup? {
    let hasRows = operands.contains(where: \.isRows)
    guard operands.allSatisfy({ $0.isRows || $0.isScalars || $0.isSingles && !hasRows }) else { return nil }
    let cells = ArgumentSlab(count: operands.count)
    for (index, operand) in operands.enumerated() {
      cells[index] = .vector(try hasRows && operand.isScalars ? operand.vector.repeatedRuns(offsets) : operand.vector)
    }
    let count = hasRows ? offsets[groupCount] : groupCount
    guard let column = try query.frame.evaluate(operation.node, over: cells.cells, rowCount: count).vector,
      column.hasScalarType, column.count == count,
      let all = hasRows ? .rows(column) : try ValuesByGroup(elementsOf: column)
    else { return nil }
    let samples = try Self.samples(of: operands.filter { !$0.isRows }.map(\.vector))
    let scalars = AnyVector(capacity: samples.count)
    for group in samples {
      let rows = hasRows ? offsets[group]..<min(offsets[group + 1], offsets[group] + 2) : 0..<0
      for (index, operand) in operands.enumerated() { cells[index] = operand.cell(of: group, rows: rows) }
      let value = try query.frame.evaluate(operation.node, over: cells.cells)
      if let own = value.vector {
        let part = hasRows ? column.slice(rows.lowerBound, rows.count) : column.slice(group, 1)
        guard try Self.areSame(own, part) else { return nil }
      } else {
        let type = (value.elementType, value.scale)
        guard !hasRows, widens || type == (all.vector.type, column.scale) else { return nil }
        scalars.push(value)
      }
    }
    if hasRows { return all }
    // `rowSum` adds many rows of eight or more values in pieces, which may round otherwise than a single row.
    if scalars.count == 0 { return operation.call?.arguments.count ?? 0 < 8 ? .singles(column) : nil }
    return try Self.areSame(ResultAssembly.collapsed(scalars), all.vector.gather(samples)) ? all : nil
  }

  private static func areSame(_ one: Vector, _ other: Vector) throws -> Bool {
    try one.hasType(of: other) && ObjectEquality.equals(.vector(one), .vector(other), tolerance: 0)
  }

  /// The first group with each combination of nulls, zeros and other values.
  private static func samples(of columns: [Vector]) throws -> [Int] {
    guard let count = columns.first?.count else { return [0] }
    let codes = try FixedVector(.short, count: count)
    let code = codes.pointer(UInt16.self)
    code.update(repeating: 0, count: count)
    var codeCount = 1
    for column in columns {
      let nulls = try column.nullFlags()
      let isNull = nulls.pointer(UInt8.self)
      @inline(__always) func add(isZero: (Int) -> Bool) {
        for row in 0..<count { code[row] = code[row] &* 3 &+ (isZero(row) ? 2 : UInt16(isNull[row])) }
      }
      let raw = column.raw
      withExtendedLifetime((column, nulls)) {
        switch column.storage {
        case .int8: add { raw.assumingMemoryBound(to: Int8.self)[$0] == 0 }
        case .int16: add { raw.assumingMemoryBound(to: Int16.self)[$0] == 0 }
        case .int32, .float: add { raw.assumingMemoryBound(to: Int32.self)[$0] == 0 }
        case .int64, .double: add { raw.assumingMemoryBound(to: Int64.self)[$0] == 0 }
        default: add { _ in false }
        }
      }
      codeCount = min(codeCount * 3, 1 << 16)
    }
    var isSeen = [Bool](repeating: false, count: codeCount)
    var samples: [Int] = []
    for group in 0..<count where !isSeen[Int(code[group])] {
      isSeen[Int(code[group])] = true
      samples.append(group)
    }
    return withExtendedLifetime(codes) { samples }
  }
}

extension QueryExecution {
  /// Adds to the profile how a value of the groups is computed.
  func noteGroups(_ text: @autoclosure () -> String) {
    guard session.profile != nil, case let note = text(), !groupNotes.contains(note) else { return }
    groupNotes.append(note)
  }
}
