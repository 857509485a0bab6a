import WeirHost
import WeirRuntime
import WeirTables

/// The callbacks of a backtest. They run in the session that made it; for any other session they are lowered again.
/// Another user, who is an administrator, runs them with the rights of their author.
final class Strategy {
  enum Callback: String, CaseIterable {
    case initialize, beforeTrading, onBar, onOrder, onTrade, afterTrading, finalize

    /// The most arguments that it gets. A function may take fewer.
    var argumentCount: Int { self == .onBar ? 3 : self == .onOrder || self == .onTrade ? 2 : 1 }
  }

  /// The callbacks as one session can call them.
  struct Binding {
    let session: SessionContext
    fileprivate let functions: [Callback: Function]
  }

  private let functions: [Callback: Function]
  /// The number of the creator's session.
  private let creator: Int
  private let author: Identity
  private let authorSessions: SessionFactory
  /// A failure counts only when another session runs the backtest.
  private let portable: Result<[Callback: PortableCall], any Error>
  /// The binding of the last other session, which may append many times.
  private var guest: (caller: Int, isAuthor: Bool, binding: Binding)?

  /// - Throws: `.arguments` for a function that needs more arguments than its callback gets.
  init(_ functions: [Callback: Function], of session: SessionContext) throws {
    for (callback, function) in functions where function.parameters.required > callback.argumentCount {
      throw KernelError.arguments(
        "`\(callback.rawValue)` gets \(callback.argumentCount) argument(s), and its function needs "
          + "\(function.parameters.required)")
    }
    self.functions = functions
    creator = session.number
    author = session.principal.identity
    authorSessions = SessionFactory(inheriting: session)
    portable = Result { try functions.mapValues { try PortableCall($0, from: session) } }
  }

  func has(_ callback: Callback) -> Bool { functions[callback] != nil }

  /// Whether `onBar` has the parameter `indicator`.
  var takesIndicators: Bool { functions[.onBar]?.parameters.most != 2 }

  /// Whether no other session than this one has run the callbacks.
  func belongsOnly(to session: SessionContext) -> Bool { session.number == creator && guest == nil }

  /// - Throws: `.type` for another session, when a callback cannot leave the creator's.
  func binding(for caller: SessionContext) throws -> Binding {
    let isAuthor = isAuthor(caller)
    if isAuthor, caller.number == creator { return Binding(session: caller, functions: functions) }
    if let guest, guest.caller == caller.number, guest.isAuthor == isAuthor { return guest.binding }
    let helper =
      isAuthor
      ? SessionFactory.helper(of: caller, output: caller.output)
      : authorSessions.makeSession(at: caller.site, output: caller.output, cancellation: caller.cancellation)
    let lowered = try helper.enterFromOutside { try portable.get().mapValues { try $0.makeFunction(in: helper) } }
    let binding = Binding(session: helper, functions: lowered)
    guest = (caller.number, isAuthor, binding)
    return binding
  }

  /// Whether the caller has no other rights than the author. Without accounts, only the rules for clients differ.
  private func isAuthor(_ caller: SessionContext) -> Bool {
    guard authorSessions.restriction === caller.restriction else { return false }
    let identity = caller.principal.identity
    return (identity.user == author.user || !AccessGate.isActive) && (identity.isRemote || !author.isRemote)
  }
}

extension Strategy.Binding {
  /// - Parameter arguments: the context first.
  func call(_ callback: Strategy.Callback, _ arguments: borrowing ArgumentSlab) throws {
    guard let function = functions[callback] else { return }
    let count: Int = min(arguments.count, function.parameters.most ?? .max)
    try session.withinLimits { _ = try session.call(function, arguments.cells, count: count) }
  }
}
