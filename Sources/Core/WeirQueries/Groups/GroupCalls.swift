import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The calls of a built-in function for all groups, without the interpreter.
///
/// Threads take batches of groups, where the function is safe for that. A batch of small groups is one step of the
/// function's incremental form, if it has one.
final class GroupCalls: @unchecked Sendable {
  // Unchecked: threads only read the constants, and write their own rows of the result.
  private let function: BuiltinFunction
  /// The arguments that are the same for all groups; `.missing` for the others.
  private let constants: ArgumentList
  /// For each operand its index among the arguments.
  private var indices: [Int]
  private let frame: Frame
  private var isConcurrent: Bool
  private let callsEachGroup = Atomic(false)

  /// The rows of a batch. They stay in the cache.
  private static let batchRowsMin = 1 << 13

  /// Nil for an operation that is no call of a built-in function.
  init?(_ operation: GroupOperation, _ query: QueryExecution) throws {
    guard let (function, arguments) = operation.call else { return nil }
    self.function = function
    frame = query.frame
    constants = ArgumentList(capacity: arguments.count)
    indices = operation.operands.map { _ in 0 }
    // A function that differs from group to group is an operand, and is called through the session.
    isConcurrent = function.declaration.isConcurrentOnColumns && !function.declaration.callsArguments
    for (index, argument) in arguments.enumerated() {
      if let operand = argument as? ColumnNode {
        indices[operand.index] = index
        constants.push(.missing)
        continue
      }
      let value = try frame.evaluate(argument, over: query.rows.cells).withoutChain(query.session.host.threads)
      if ExpressionProperties.mayHoldFunction(value) { isConcurrent = false }
      constants.push(value)
    }
    frame.state.pointee.callSpan = operation.node.span
  }

  /// Whether `values` has called the function for single groups.
  var hasCalledEachGroup: Bool { callsEachGroup.load(ordering: .relaxed) }

  private func arguments(_ operands: [Vector]) throws -> ArgumentList {
    let list = ArgumentList(capacity: constants.count)
    for index in 0..<constants.count { list.push(constants.base[index].copy()) }
    for (index, operand) in zip(indices, operands) { list.base[index] = .vector(operand) }
    try frame.session.checkArgumentCount(function, list.base, list.count)
    return list
  }

  // MARK: Kernels

  var hasKernel: Bool {
    let declaration = function.declaration
    return declaration.groupedCall != nil
      || declaration.grouped != nil && declaration.groupList == nil && indices.count == constants.count
  }

  /// One value for each group, by the numbers of the groups; nil when the kernel does not take these columns.
  /// - Precondition: `hasKernel`.
  func kernelValues(_ columns: [Vector], _ grouping: RowGrouping) throws -> Vector? {
    guard columns.allSatisfy(\.hasScalarType) else { return nil }
    let list = try arguments(columns)
    defer { withExtendedLifetime(list) {} }
    guard let kernel = function.declaration.groupedCall else {
      return try function.declaration.grouped?((0..<list.count).compactMap { list.base[$0].vector }, grouping)
    }
    return try kernel(Call(list.base, count: list.count, state: frame.state, function: function), grouping)
  }

  /// A row for each group from `Builtin.groupedLists`.
  func lists(_ columns: [Vector], offsets: [Int]) throws -> ArrayVector? {
    let list = try arguments(columns)
    defer { withExtendedLifetime(list) {} }
    guard let kernel = function.declaration.groupedLists else { return nil }
    return try kernel(Call(list.base, count: list.count, state: frame.state, function: function), offsets)
  }

  /// The values of `x[i]` for such rows and a constant index; nil for any other call.
  private func element(of operands: [ValuesByGroup]) throws -> ValuesByGroup? {
    guard function.name == "at", indices == [0], constants.count == 2, case .cells(let tuple) = operands[0],
      let rows = tuple.packedRows, constants.base[1].isScalar, constants.base[1].elementType.category == .integral
    else { return nil }
    return try ValuesByGroup(elementsOf: rows.column(Int(constants.base[1].rawInteger)))
  }

  // MARK: Calls

  /// - Parameter offsets: the first row of each group, and the number of rows.
  func values(_ operands: [ValuesByGroup], offsets: [Int]) throws -> ValuesByGroup {
    if let values = try element(of: operands) { return values }
    let groupCount = offsets.count - 1
    let batchRowsMin = ExecutionMode.size(Self.batchRowsMin, eager: max(1, offsets[groupCount] / 8))
    var batches: [Range<Int>] = []
    var first = 0
    for end in 1...groupCount where end == groupCount || offsets[end] - offsets[first] >= batchRowsMin {
      batches.append(first..<end)
      first = end
    }
    let isParallel =
      isConcurrent && offsets[groupCount] >= 4 * batchRowsMin
      && operands.allSatisfy { !$0.isSame || $0.isColumnOrScalar }
    let threads = isParallel ? frame.session.host.threads : SerialThreads()
    let joined = Mutex<FixedVector?>(nil)
    let parts = try threads.mapParallel(batches.count) { index -> ValuesByGroup in
      let rows = offsets[batches[index].lowerBound]..<offsets[batches[index].upperBound]
      let values = try values(
        try operands.map { try $0.part(batches[index], rows: rows) },
        ofBatch: offsets[batches[index].lowerBound...batches[index].upperBound].map { $0 - rows.lowerBound })
      // Columns of a fixed width are joined while they are in the cache.
      guard batches.count > 1, values.isRows, let own = values.vector as? FixedVector else { return values }
      let all = try joined.withLock { all in
        let made = try all ?? FixedVector(own.type, count: offsets[groupCount], scale: own.scale)
        all = made
        return made
      }
      guard own.hasType(of: all) else { return values }
      let target = all.slice(rows.lowerBound, rows.count)
      withExtendedLifetime(own) { target.raw.copyMemory(from: own.raw, byteCount: own.count * own.storage.width) }
      return .rows(target)
    }
    if parts.count == 1 { return parts[0] }
    let model = parts[0]
    if model.isRows || model.isScalars,
      parts.allSatisfy({ $0.isRows == model.isRows && $0.vector.hasType(of: model.vector) })
    {
      let all = try joined.withLock { $0 } ?? Vector.concatenated(parts.map(\.vector))
      return model.isRows ? .rows(all) : .scalars(all)
    }
    try BufferPool.checkRoom(elements: groupCount)
    let cells = AnyVector(capacity: groupCount)
    for (batch, part) in zip(batches, parts) {
      try frame.session.checkCancellation()
      let start = offsets[batch.lowerBound]
      for group in batch {
        cells.push(part.cell(of: group - batch.lowerBound, rows: offsets[group] - start..<offsets[group + 1] - start))
      }
    }
    return .cells(cells)
  }

  private func values(_ operands: [ValuesByGroup], ofBatch offsets: [Int]) throws -> ValuesByGroup {
    let list = try arguments(operands.map(\.vector))
    defer { withExtendedLifetime(list) {} }
    let groupCount = offsets.count - 1
    let call = Call(list.base, count: list.count, state: frame.state, function: function)
    // The calls report an argument that the incremental form does not take.
    if Shortcut.groupedEvaluation.pays(groupCount, from: 9, eager: 1),
      operands.allSatisfy(\.isRows),
      let column = try frame.tolerating({ try function.declaration.runningValues(call, columnsAt: indices, offsets) })
        ?? nil
    {
      return .rows(column)
    }
    callsEachGroup.store(true, ordering: .relaxed)
    // An own array, whose references no other thread counts.
    let (values, cells) = (AnyVector(capacity: groupCount), indices.map { list.base + $0 })
    for group in 0..<groupCount {
      let rows = offsets[group]..<offsets[group + 1]
      for operand in operands.indices { cells[operand].pointee = operands[operand].cell(of: group, rows: rows) }
      try Self.keep(try function.invoke(call), of: rows, in: values)
    }
    return try ValuesByGroup(values) { offsets[$0 + 1] - offsets[$0] }
  }

  /// Adds the value of a group to those of the others.
  /// - Throws: `.unsupported` for a value that may need far more memory than the rows of its group.
  static func keep(_ value: consuming Cell, of rows: Range<Int>, in values: AnyVector) throws {
    if value.isHeap, !value.isScalar, value.pair == nil, value.vector?.count ?? .max > 4 * rows.count + 64 {
      throw KernelError.unsupported("the value of a group is too large to be kept")
    }
    values.push(value)
  }
}
