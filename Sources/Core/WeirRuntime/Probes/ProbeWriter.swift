import Synchronization
import WeirSyntax

/// The last step of lowering when a tool is on: copies the control flow of statements, and adds the probes.
///
/// The copy shares its expressions with the original. So a function that was lowered before the debugger was switched
/// on gets its probes at the next call, and its names keep their meanings.
struct ProbeWriter {
  let probes: ScriptProbes
  let source: SourceText
  /// Nil at the top level of a script.
  let function: String?

  /// - Parameters:
  ///   - lineStart: the offset of the line of the statement before or around; nil if the block begins a line anyway.
  ///   - entryLine: for the body of a function, the line of its definition.
  func block(_ action: Action, after lineStart: Int?, entryLine: Int? = nil) -> ProbeBlock {
    if let guarding = action as? any GuardingAction {
      let body = block(guarding.body, after: lineStart, entryLine: entryLine)
      // The change of rights is no statement, so the tools do not get its point.
      let point = ProbePoint(
        body.members.first?.point.number ?? 0, line: 0, in: source, function: function, entryLine: nil)
      let member = ProbeBlock.Member(action: GuardedCopy(body, in: guarding), point: point, beginsLine: false)
      return ProbeBlock([member], in: source, for: probes, span: action.span)
    }
    var members: [ProbeBlock.Member] = []
    var previous = lineStart
    var pending = [action]
    while let statement = pending.popLast() {
      if let block = statement as? BlockAction {
        pending += block.members.reversed()
      } else if !(statement is EmptyAction) {
        let offset = statement.location.start
        let start = source.startOfLine(at: offset)
        let point = probes.point(
          at: offset, in: source, function: function, entryLine: members.isEmpty ? entryLine : nil)
        members.append(.init(action: copy(statement, lineStart: start), point: point, beginsLine: start != previous))
        previous = start
      }
    }
    return ProbeBlock(members, in: source, for: probes, span: action.span)
  }

  /// The statement with probes in the blocks that it contains.
  @inline(never)
  private func copy(_ statement: Action, lineStart: Int) -> Action {
    func inner(_ body: Action, isRepeated: Bool = false) -> Action {
      let block = block(body, after: isRepeated && !probes.isSampling ? nil : lineStart)
      // The profiler has the line already.
      return probes.isSampling && !block.members.contains { $0.beginsLine || $0.action.spansLines(source) }
        ? body : block
    }
    let span = statement.span
    let copy: Action
    switch statement {
    case let choice as IfAction:
      copy = IfAction(
        choice.condition, then: inner(choice.then), otherwise: choice.otherwise.map { inner($0) }, span: span)
    case let choice as BranchesAction:
      copy = BranchesAction(
        choice.branches.map { ($0.condition, inner($0.body)) }, otherwise: choice.otherwise.map { inner($0) },
        span: span)
    case let loop as ForAction:
      copy = ForAction(
        variables: loop.others + [loop.variable], source: loop.source, body: inner(loop.body, isRepeated: true),
        isTopLevel: function == nil, span: span)
    case let loop as DoWhileAction:
      copy = DoWhileAction(
        body: inner(loop.body, isRepeated: true), condition: loop.condition, isTopLevel: function == nil, span: span)
    case let attempt as TryAction:
      copy = TryAction(
        body: inner(attempt.body), exception: attempt.exception, handler: inner(attempt.handler), span: span)
    case let timer as TimerAction:
      copy = TimerAction(count: timer.count, body: inner(timer.body, isRepeated: true), span: span)
    case let transaction as TransactionAction:
      copy = TransactionAction(inner(transaction.body), isCommitted: transaction.isCommitted, span: span)
    default: return statement
    }
    return copy.locating(at: statement.location)
  }
}

extension Action {
  fileprivate func spansLines(_ source: SourceText) -> Bool {
    source.startOfLine(at: location.start) != source.startOfLine(at: location.end)
  }
}

extension FunctionCode {
  /// The body with probes, which is made at the first request; nil for a function that is only declared.
  @inline(never)
  func addProbes(_ probes: ScriptProbes) -> Unmanaged<ProbeBlock>? {
    guard let body else { return nil }
    probes.writing.withLock { _ in
      guard probedReference.load(ordering: .acquiring) == nil else { return }
      let source = definition.source
      let line = source.position(of: UInt32(source.startOfLine(at: (definition.name?.span ?? definition.span).start)))
      let block = ProbeWriter(probes: probes, source: source, function: title)
        .block(body, after: nil, entryLine: line.line)
      probedBodies.append(block)
      probedReference.store(.passUnretained(block), ordering: .releasing)
    }
    return probedReference.load(ordering: .acquiring)
  }

  /// The name of the function for the tools, with its module or class.
  var title: String { definition.name.map { (owner.map { $0 + "::" } ?? "") + $0.text } ?? ProbePoint.anonymous }
}

extension SessionContext {
  /// Makes the session follow `ScriptProbes.isOn`, on the calling task.
  @inline(never)
  func attach(_ probes: ScriptProbes) {
    let isProbed = probes.isOn.load(ordering: .relaxed) && !isRemote
    if isProbed, probes.isSampling { state.pointee.samples = probes.samples.current }
    guard isProbed != state.pointee.isProbed else { return }
    state.pointee.isProbed = isProbed
    // A typed loop has no probes, and runs functions in line.
    if !probes.isSampling { typedLoopThreshold = isProbed ? .max : TypedLoop.defaultThreshold }
  }

  /// The statements of the top level, with probes if a tool is on.
  func probed(_ actions: [Action]) -> [Action] {
    guard state.pointee.isProbed, let probes else { return actions }
    var previous: (source: SourceText, lineStart: Int)?
    return actions.map { action in
      guard !(action is EmptyAction), let source = sources[action.location] else { return action }
      let lineStart = previous?.source === source ? previous?.lineStart : nil
      previous = (source, source.startOfLine(at: action.location.start))
      return TopLevelProbe(ProbeWriter(probes: probes, source: source, function: nil).block(action, after: lineStart))
    }
  }
}
