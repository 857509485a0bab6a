import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The built-in functions of the module `Backtest`, for stocks and futures on bars.
///
/// - Source: DolphinDB documentation, the plug-in Backtest.
package enum BacktestCatalog {
  package static var `extension`: LanguageExtension {
    let advice: String = "backtests run on bars of stocks and futures, with `Backtest::createBacktester`"
    return Extension(
      topics: [FunctionTopic("Backtests", declarations.callable(by: .jobOwners))],
      hooks: [.plugIns([PlugIn("Backtest", advice: advice), PlugIn("MatchingEngineSimulator", advice: advice)])])
  }

  package static let declarations: [Builtin] = runs + orders + results

  /// A function whose first argument is a backtest, which `body` gets under its lock.
  static func function(
    _ signature: String, body: @escaping @Sendable (Backtester, borrowing Call) throws -> Cell
  ) -> Builtin {
    Builtin("Backtest::" + signature) { call in
      let backtest = try call.backtest()
      if backtest.lock.isHeldByThisTask { return try body(backtest, call) }
      return try backtest.lock.value { try body(backtest, call) }
    }
  }
}

extension Call {
  /// The backtest of the first argument: its handle or its name.
  /// - Throws: `.name` for an unknown one; for one of another user, the error of functions for administrators.
  func backtest() throws -> Backtester {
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

  /// The string of an optional argument; nil where it is left out or empty.
  func optionalText(_ index: Int) throws -> String? { has(index) && !self[index].isNull ? try string(index) : nil }
}
