import WeirStorage
import WeirSyntax
import WeirTables

/// A copy of the control flow of a function, in which each statement that may change a stored table has a
/// `ScriptPlace`. Only pipelines run it, and it shares all other statements with the original.
///
/// A statement is numbered by the most writes that can follow it. The last writes of two branches thus share a place,
/// and a replay that finds its own row does not update it in place of the append.
final class PlacedBody: @unchecked Sendable {
  // Unchecked: actions do not change after they are made.
  /// Nil for a function without such statements.
  private(set) var action: Action?
  /// Changes with each edit that could move a place.
  let signature: UInt64
  private let writes: [SourceSpan]
  private let mentions: [SourceSpan]

  init(_ code: FunctionCode) {
    let finder: WriteFinder = WriteFinder(code)
    writes = finder.writes
    mentions = finder.mentions
    signature = WriteMark.key(finder.texts)
    guard let body = code.body, !writes.isEmpty, !finder.hasUnknownCalls else { return }
    var count: Int = 0
    action = copy(body, &count, afterExit: 0)
  }

  /// - Parameters:
  ///   - count: the most writes after the statement. Its own ones are added.
  ///   - afterExit: the most writes after a `return`, `break` or `continue`, which is not 0 before a `catch`.
  @inline(never)
  private func copy(_ action: Action, _ count: inout Int, afterExit: Int) -> Action {
    guard !NestingLimit.isNearStackEnd else { return action }
    let later: Int = count
    func branch(_ body: Action) -> Action {
      var own: Int = later
      defer { count = max(count, own) }
      return copy(body, &own, afterExit: afterExit)
    }
    let result: Action
    switch action {
    case let guarding as any GuardingAction:
      result = GuardedCopy(copy(guarding.body, &count, afterExit: afterExit), in: guarding)
    case let block as BlockAction:
      let members: [Action] = block.members.reversed().map { copy($0, &count, afterExit: afterExit) }
      result = BlockAction(members.reversed(), span: block.span)
    case let choice as IfAction:
      result = IfAction(
        choice.condition, then: branch(choice.then), otherwise: choice.otherwise.map(branch), span: choice.span)
    case let choice as BranchesAction:
      result = BranchesAction(
        choice.branches.map { ($0.condition, branch($0.body)) }, otherwise: choice.otherwise.map(branch),
        span: choice.span)
    case let attempt as TryAction:
      let handler: Action = branch(attempt.handler)
      let afterBody: Int = count
      let body: Action = copy(attempt.body, &count, afterExit: max(afterExit, afterBody))
      result = TryAction(body: body, exception: attempt.exception, handler: handler, span: attempt.span)
    case let transaction as TransactionAction:
      let body: Action = copy(transaction.body, &count, afterExit: afterExit)
      result = TransactionAction(body, isCommitted: transaction.isCommitted, span: transaction.span)
    // The number of their turns is not known.
    case is DoWhileAction, is TimerAction: return action
    default:
      if action is ReturnAction || action is BreakAction || action is ContinueAction { count = afterExit }
      guard contains(writes, action) else { return action }
      if let loop = action as? ForAction {
        var inner: Int = 0
        result = PlacedLoop(loop, body: copy(loop.body, &inner, afterExit: 0), before: count)
      } else {
        guard !contains(mentions, action) else { return action }
        result = PlacedAction(action, before: count)
      }
      count += 1
    }
    return result.locating(at: action.location)
  }

  private func contains(_ spans: [SourceSpan], _ action: Action) -> Bool {
    let outer: SourceSpan = action.location
    return spans.contains { $0.file == outer.file && $0.start < outer.end && outer.start < $0.end }
  }
}

extension FunctionCode {
  /// It is made at the first request.
  var placedBody: PlacedBody {
    placed.withLock { known in
      let body: PlacedBody = known ?? PlacedBody(self)
      known = body
      return body
    }
  }
}
