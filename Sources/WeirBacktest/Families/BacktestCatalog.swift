import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The built-in functions of the module `Backtest`, for stocks and futures on bars.
///
/// - Source: DolphinDB documentation, the plug-in Backtest.
package enum BacktestCatalog {
  package static let declarations: [Builtin] = runs + orders + results

  private static let exampleStart = """
    config = {startDate: 2024.03.04, endDate: 2024.03.05, strategyGroup: "stock", cash: 10000.0, dataType: 4}
    bars = table(`A`A as symbol, timestamp(2024.03.04 2024.03.05) as tradeTime, 10.0 12 as open, 10.0 12 as low,
      10.0 12 as high, 10.0 12 as close, 1000 1000 as volume)
    def buy(mutable context, msg, indicator) {
      context["seen"] = indicator
      Backtest::submitOrder(context.engine, ("A", context.tradeTime, 5, 10.0, 100, 1))
    }
    config["matchingMode"] = 3

    """

  /// An example with the backtest `engine`, which buys 100 shares for 10 on each of two days; they close at 12.
  /// - Parameters:
  ///   - setup: runs before the bars.
  ///   - value: the last expression.
  static func example(
    _ value: String, after setup: String = "", making: String = "createBacktester(`sample, config, {onBar: buy})",
    gives result: String
  ) -> Example {
    Example(
      exampleStart + """
        engine = Backtest::\(making)
        \(setup)
        Backtest::appendQuotationMsg(engine, bars); Backtest::appendEndMarker(engine)
        result = \(value)
        Backtest::dropBacktestEngine(engine); result
        """, gives: result)
  }

  /// A function whose first argument is a backtest, which `body` gets under its lock.
  static func function(
    _ signature: String, summary: String, example: Example,
    body: @escaping @Sendable (Backtester, borrowing Call) throws -> Cell
  ) -> Builtin {
    Builtin("Backtest::" + signature, summary: summary, example: example) { call in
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
