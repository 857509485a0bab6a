import WeirHost
import WeirTables

extension Node {
  /// The value of an expression of a query with so many rows. Its row-wise parts run in blocks if the rows are many.
  @inline(__always)
  package final func eval(_ frame: Frame, rowCount: Int) throws -> Cell {
    guard rowCount >= frame.state.pointee.blockedRowsMin else { return try eval(frame) }
    return try BlockEvaluator.value(of: self, rowCount: rowCount, frame)
  }
}

/// Evaluates an expression over many rows. Its row-wise parts run together on one block of rows after another, on all
/// threads.
///
/// It visits the nodes in the order in which they evaluate each other. A row-wise operation on columns is deferred as a
/// `RowTerm`. Everything else is evaluated at once, one time, on the thread of the session: variables, subqueries,
/// functions with side effects, and functions that look at other rows.
final class BlockEvaluator {
  let rowCount: Int
  let frame: Frame
  let threads: any Threads
  private var columns: [Int: RowTerm] = [:]
  /// By their nodes, which `between` evaluates twice.
  private var deferred: [ObjectIdentifier: RowTerm] = [:]

  /// The longest list that a function gets with each block. It may prepare the list in each call.
  private static let listCountMax = 64

  private init(rowCount: Int, _ frame: Frame) {
    self.rowCount = rowCount
    self.frame = frame
    threads = frame.session.host.threads
  }

  @inline(never)
  fileprivate static func value(of node: Node, rowCount: Int, _ frame: Frame) throws -> Cell {
    let evaluator = BlockEvaluator(rowCount: rowCount, frame)
    do { return try evaluator.value(of: try evaluator.term(node)) } catch {
      // The nodes leave out the rows that a choice does not use.
      guard ErrorCause.of(error) == Node.cutString else { throw node.placed(error) }
      return try node.eval(frame)
    }
  }

  @inline(never)
  private func term(_ node: Node) throws -> RowTerm {
    if let index = (node as? ColumnNode)?.index {
      let column = try columns[index] ?? computed(try node.eval(frame))
      columns[index] = column
      return column
    }
    if let known = deferred[ObjectIdentifier(node)] {
      known.isShared = true
      return known
    }
    guard !NestingLimit.isNearStackEnd, let operation = try node.asOperation(frame) else {
      return try computed(try node.eval(frame))
    }
    var operands: [RowTerm] = []
    for operand in operation.operands {
      do { operands.append(try term(operand)) } catch {
        // An error of an earlier operand comes first.
        for earlier in operands { _ = try value(of: earlier) }
        throw error
      }
      if operands.count == 1, !operands[0].hasRows, operation.shortCircuits(operands[0].value) {
        let first = ConstantNode(operands[0].value.copy(), span: operand.span)
        return try computed(try operation.make([first] + operation.operands.dropFirst()).eval(frame))
      }
    }
    if let step = try step(operation, operands) ?? .inlining(operation, operands, rowCount: rowCount, frame) {
      deferred[ObjectIdentifier(node)] = step
      return step
    }
    let kernel = operation.kernel(feedsChain: node.feedsChain)
    return try computed(try RowTerm.apply(kernel, operands, frame, value: value(of:)))
  }

  func computed(_ value: consuming Cell) throws -> RowTerm { try RowTerm(value, rowCount: rowCount) }

  /// The operation as a deferred step; nil when it has to run on all rows at once.
  private func step(_ operation: NodeOperation, _ operands: [RowTerm]) throws -> RowTerm? {
    if operands.contains(where: \.hasLists) { return try stepOnLists(operation, operands) }
    guard let rows = try operation.rowOperands(operands), operands[rows].contains(where: \.hasRows),
      operands.indices.allSatisfy({ index in
        let term = operands[index]
        return term.isPlainScalar || (rows.contains(index) ? term.hasRows : !term.hasRows && Self.size(of: term) != nil)
      }),
      !operation.isChained(operands)
    else { return nil }
    if let step = try onValues(operation, operands) ?? choiceOfStrings(operation, operands) { return step }
    if let step = try membership(operation, operands) { return step }
    guard operands.allSatisfy({ $0.hasRows || Self.size(of: $0) ?? 1 <= Self.listCountMax }) else { return nil }
    // A kernel would look at the whole dictionary of symbols for each block.
    let plain = try operands.compactMap { $0.hasRows && $0.type == .symbol ? try strings(of: $0, for: operation) : $0 }
    guard plain.count == operands.count,
      let step = try RowTerm(plain, rowCount: rowCount, frame, operation.kernel()), step.type != .symbol
    else { return nil }
    return step
  }

  /// An operation on array vectors as a deferred step, so that only a block of its values is in memory at a time.
  private func stepOnLists(_ operation: NodeOperation, _ operands: [RowTerm]) throws -> RowTerm? {
    let fits: Bool
    if case .index = operation.kind {
      fits = !operands[1].hasRows && (operands[1].isPlainScalar || operands[1].value.pair != nil)
    } else if operation.declaration?.takesRows == true {
      // A short vector stands beside each row, as the weights of `rowWavg` do.
      fits = operands.allSatisfy {
        $0.hasRows ? $0.hasLists : $0.isPlainScalar || Self.size(of: $0) ?? .max <= Self.listCountMax
      }
    } else {
      guard let rows = try operation.rowOperands(operands) else { return nil }
      fits = operands.indices.allSatisfy { operands[$0].isPlainScalar || rows.contains($0) && operands[$0].hasRows }
    }
    guard fits, operands.allSatisfy({ $0.sample?.type.isLiteral != true }) else { return nil }
    return try RowTerm(operands, rowCount: rowCount, frame, operation.kernel())
  }

  /// The number of elements of a list of scalars; nil for other values.
  private static func size(of term: RowTerm) -> Int? {
    guard !term.value.isChain, let list = term.value.vector ?? term.value.pair?.elements ?? term.value.set?.elements
    else { return nil }
    guard let tuple = list as? AnyVector else { return list.storage.isNested ? nil : list.count }
    let isPlain = (0..<tuple.count).allSatisfy { tuple.withCell($0) { !$0.isHeap || $0.heapKind == .string } }
    return isPlain ? tuple.count : nil
  }

  /// `in` with a list that is prepared once for all blocks.
  private func membership(_ operation: NodeOperation, _ operands: [RowTerm]) throws -> RowTerm? {
    guard let isIn = operation.membership, let count = Self.size(of: operands[1]), count <= rowCount,
      // The parts of a statement share the index of a long list.
      frame.session.memberIndexes == nil || count < MemberIndexes.listCountMin,
      let members = try MemberSet(operands[1].value, for: operands[0].type)
    else { return nil }
    let general = operation.kernel()
    return try RowTerm(operands, rowCount: rowCount, frame) { arguments, frame in
      guard let answers = try arguments[0].vector.flatMap(members.contains) else {
        return try general(arguments, frame)
      }
      return isIn ? .vector(answers) : try OperatorKernel.not(.vector(answers))
    }
  }

  /// The value of a term for all rows.
  private func value(of term: RowTerm) throws -> Cell {
    guard term.isDeferred else { return term.value.copy() }
    let term = try withTextDictionary(term) ?? term
    let session = frame.session
    let blockRows = ExecutionMode.size(frame.state.pointee.blockRows, eager: max(1, rowCount / 8))
    let blocks = RowBlocks(rowCount: rowCount, blockRows: blockRows, threads)
    let column = try term.sample.flatMap { sample in
      try blocks.column(like: sample, sharesTexts: term.encoding != nil) {
        let worker = BlockWorker(for: session)
        return { try worker.values(of: term, $0) }
      }
    }
    try session.checkCancellation()
    guard let column else { return try term.whole(frame) }
    return .vector(column)
  }
}
