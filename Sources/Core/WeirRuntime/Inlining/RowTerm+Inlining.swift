import WeirTables

extension RowTerm {
  /// The call of a script function as a deferred step; nil unless its body goes row by row for these operands.
  static func inlining(
    _ operation: NodeOperation, _ operands: [RowTerm], rowCount: Int, _ frame: Frame
  ) throws -> RowTerm? {
    guard case .call(let function) = operation.kind, function is ScriptFunction, operands.contains(where: \.hasRows),
      InlinedCalls.pay(count: rowCount, frame.session)
    else { return nil }
    let inliner = Inliner(frame)
    var reason: String? = "it needs all rows at once"
    defer { if let note = inliner.note(obstacle: reason) { frame.session.profile?.remark(note) } }
    let columns = operands.indices.map { ColumnNode(index: $0, name: "", span: operation.operands[$0].span) }
    let translated = try frame.tolerating {
      do { return try inliner.call(function, columns) } catch let obstacle as InliningObstacle {
        reason = obstacle.reason
        throw KernelError.unsupported(obstacle.reason)
      }
    }
    // A kernel would look at the whole dictionary of symbols for each block.
    guard let term = translated, inliner.isConcurrent,
      operands.allSatisfy({ $0.isPlainScalar || $0.hasRows && $0.type != .symbol })
    else { return nil }
    let general = operation.kernel()
    var isSampled = false
    let step = try RowTerm(operands, rowCount: rowCount, frame) { [count = operands.count] arguments, frame in
      // After a block has failed, the session calls the function with all rows, and reports its error.
      guard frame.state.pointee.isHelper || !isSampled else { return try general(arguments, frame) }
      let variables = (0..<count).map { index -> BatchValue? in
        arguments[index].vector.map { .lists($0, Segments([0, $0.count])) } ?? .same(HeldValue(arguments[index].copy()))
      }
      let result = try BatchScope(variables, count: 1, frame, isBlock: true).value(term)
      return result.lists.map { .vector($0.values) } ?? .void
    }
    isSampled = true
    guard let step, step.type != .symbol else { return nil }
    reason = nil
    return step
  }
}
