import Synchronization
import WeirHost
import WeirRuntime

/// The backtests of a site. A handle is a LONG, so it can go to jobs and clients; no number is used twice.
final class BacktestBoard: SiteService {
  private let backtests = Mutex<[Int64: Backtester]>([:])
  private let madeCount = Atomic<Int64>(0)

  static func of(_ session: SessionContext) -> BacktestBoard { session.site.services.service { BacktestBoard() } }

  func nextID() -> Int64 { madeCount.add(1, ordering: .relaxed).newValue }

  /// - Throws: `.name` for a name that is taken.
  func add(_ backtest: Backtester) throws {
    try backtests.withLock { backtests in
      guard !backtests.values.contains(where: { $0.name == backtest.name }) else {
        throw KernelError(
          .name, "there is a backtest '\(backtest.name)' already", hint: "drop it with `Backtest::dropBacktestEngine`")
      }
      backtests[backtest.id] = backtest
    }
  }

  func remove(_ backtest: Backtester) { backtests.withLock { $0[backtest.id] = nil } }
  func backtest(id: Int64) -> Backtester? { backtests.withLock { $0[id] } }
  func backtest(named name: String) -> Backtester? { backtests.withLock { $0.values.first { $0.name == name } } }

  /// Oldest first.
  var all: [Backtester] { backtests.withLock { Array($0.values) }.sorted { $0.id < $1.id } }

  func checkRemoval(of name: String) {}
  func settle() {}
  func finish(isWanted: Bool) -> [ScriptError] { [] }

  func close() -> [ScriptError] {
    for backtest in all { remove(backtest) }
    return []
  }
}
