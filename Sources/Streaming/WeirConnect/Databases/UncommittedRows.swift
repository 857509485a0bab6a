import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The rows that one connection has appended inside a script's transaction. Its end discards them, which is an error.
final class UncommittedRows: Sendable {
  /// The connections of a site with such rows. The process may end without closing them.
  private final class Register: SiteService {
    let entries: Mutex<[UncommittedRows]> = Mutex([])

    func checkRemoval(of name: String) {}
    func settle() {}
    func finish(isWanted: Bool) -> [ScriptError] { [] }

    func close() -> [ScriptError] {
      entries.withLock { $0 }.compactMap { rows in
        do {
          try rows.closeIfInDoubt()
          try rows.reportLoss()
        } catch { return ScriptError(error, at: .none) }
        return nil
      }
    }
  }

  /// The number of rows.
  private let state: Mutex<Int?> = Mutex(nil)

  /// The question whether a statement has committed the rows, and the connection that can answer it.
  private struct Doubt {
    var isRaised: Bool = false
    weak var connection: ForeignConnection?
    /// The site, if a client of a server has appended the rows.
    weak var server: Site?
  }

  private let pending: Mutex<Doubt> = Mutex(Doubt())

  var isEmpty: Bool { state.withLock { $0 == nil } }

  func add(_ count: Int, by call: borrowing Call) {
    state.withLock { $0 = count + ($0 ?? 0) }
    pending.withLock { [site = call.session.peer == nil ? nil : call.session.site] in $0.server = site }
    pending.withLock { [connection = call.foreignConnection] in $0.connection = connection }
    let register: Register = call.session.site.services.service { Register() }
    register.entries.withLock { $0 = $0.filter { $0 !== self && !$0.isEmpty } + [self] }
  }

  /// Forgets the rows, because the script has ended their transaction.
  func settle() { state.withLock { $0 = nil } }

  /// Notes that a statement may have committed the rows.
  func doubt() { pending.withLock { $0.isRaised = true } }

  /// Whether the database has to be asked about the rows. The caller does that.
  func takeDoubt() -> Bool { pending.withLock { exchange(&$0.isRaised, with: false) } && !isEmpty }

  /// A link asks the database before it closes.
  private func closeIfInDoubt() throws {
    guard let connection = pending.withLock({ $0.isRaised ? $0.connection : nil }), !isEmpty, connection.isOpen else {
      return
    }
    try connection.exclusively { connection.close() }
  }

  /// Called when nobody could catch an error. The site reports it at its end, but a server does not end soon.
  func reportRelease() {
    guard let site = pending.withLock({ $0.server }) else { return }
    do { try reportLoss() } catch { site.notifyOnce([ScriptError(error, at: .none).text]) }
  }

  func reportLoss() throws {
    guard let count = state.withLock({ $0.take() }) else { return }
    throw KernelError(
      refusing: .openTransaction,
      "a connection has ended inside a transaction, which discards \(count) appended \(count == 1 ? "row" : "rows")",
      spelling: "end the transaction with `odbc::execute(conn, \"commit\")`, or with \"rollback\"")
  }
}
