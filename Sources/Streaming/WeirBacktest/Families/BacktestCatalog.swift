import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The built-in functions of the modules `Backtest` and `MatchingEngineSimulator`, for stocks and futures.
///
/// - Source: DolphinDB documentation, the plug-ins of these names.
package enum BacktestCatalog {
  package static var `extension`: LanguageExtension {
    let advice: String = "backtests and simulators run on stocks and futures, without ticks, and are not saved"
    return Extension(
      topics: [FunctionTopic("Backtests", declarations.callable(by: .jobOwners))],
      hooks: [.plugIns([PlugIn("Backtest", advice: advice), PlugIn("MatchingEngineSimulator", advice: advice)])])
  }

  package static let declarations: [Builtin] = runs + orders + results + simulator

  /// A function whose first argument is a backtest, which `body` gets under its lock.
  /// - Parameter account: the index of the argument that names the kind of account.
  @inline(never)
  static func function(
    _ signature: String, account: Int? = nil, body: @escaping @Sendable (Backtester, borrowing Call) throws -> Cell
  ) -> Builtin {
    Builtin("Backtest::" + signature) { call in
      let backtest = try call.backtest()
      if let account { try call.requireAccount(account, of: backtest) }
      if backtest.lock.isHeldByThisTask { return try body(backtest, call) }
      return try backtest.lock.value { try body(backtest, call) }
    }
  }
}

extension Call {
  /// The backtest of the first argument: its handle or its name.
  /// - Throws: `.name` for an unknown one; for one of another user, the error of functions for administrators.
  func backtest() throws -> Backtester {
    // Callbacks ask for their own backtest at each quote.
    if let own = Backtester.ofTask.value, !self[0].isHeap, self[0].elementType == .long, self[0].rawInteger == own.id,
      own.binding?.session === session
    {
      return own
    }
    let board = BacktestBoard.of(session)
    let found: Backtester?
    if let name = self[0].stringValue {
      found = board.backtest(named: name)
    } else if !self[0].isHeap, self[0].elementType.category == .integral {
      found = board.backtest(id: self[0].rawInteger)
    } else {
      throw expected(0, "a backtest or its name")
    }
    guard let found else { throw KernelError(.name, "\(name): there is no backtest '\(self[0].text)'") }
    if found.user != session.user { try session.requireAdministrator(name) }
    return found
  }

  /// - Throws: `.value` if an optional argument names another kind of account than that of the backtest.
  func requireAccount(_ index: Int, of backtest: Backtester) throws {
    guard let kind = try optionalText(index) else { return }
    let kinds: [String] = backtest.settings.rules.isFutures ? ["futures", "future"] : ["stock", "stocks"]
    guard kinds.contains(kind) else { throw invalid(index, "must be \"\(kinds[0])\", the only account") }
  }

  /// The string of an optional argument; nil where it is left out or empty.
  func optionalText(_ index: Int) throws -> String? { has(index) && !self[index].isNull ? try string(index) : nil }
}
