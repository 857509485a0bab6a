import WeirHost
import WeirRuntime
import WeirTables

/// The callbacks of a backtest. They run in the session that made it; for any other session they are lowered again.
/// Another user, who is an administrator, runs them with the rights of their author.
final class Strategy {
  /// The raw values are indices of functions. The functions of timers come after them.
  enum Callback: Int, CaseIterable {
    case initialize, beforeTrading, onBar, onSnapshot, onOrder, onTrade, afterTrading, finalize

    static let names: [String] = [
      "initialize", "beforeTrading", "onBar", "onSnapshot", "onOrder", "onTrade", "afterTrading", "finalize",
    ]

    /// The most arguments that it gets. A function may take fewer.
    var argumentCount: Int { self == .onBar || self == .onSnapshot ? 3 : self == .onOrder || self == .onTrade ? 2 : 1 }
  }

  /// The callbacks as one session can call them.
  final class Binding {
    let session: SessionContext
    private let functions: [Function?]

    fileprivate init(session: SessionContext, functions: [Function?]) {
      self.session = session
      self.functions = functions
    }

    /// - Parameter arguments: the context first.
    func call(_ index: Int, _ arguments: borrowing ArgumentSlab) throws {
      guard let function = functions[index] else { return }
      let count: Int = min(arguments.count, function.parameters.most ?? .max)
      try session.withinLimits { _ = try session.call(function, arguments.cells, count: count) }
    }
  }

  private let functions: [Function?]
  /// The keys of `msg` that `onSnapshot` reads; nil if it needs the whole dictionary.
  let snapshotKeys: [String]?
  /// The number of the creator's session.
  private let creator: Int
  private let author: Identity
  private let authorSessions: SessionFactory
  /// A failure counts only when another session runs the backtest.
  private let portable: Result<[PortableCall?], any Error>
  /// The binding of the last other session, which may append many times.
  private var guest: (caller: Int, isAuthor: Bool, binding: Binding)?

  /// - Parameter functions: one for each `Callback`, and then those of the timers.
  /// - Throws: `.arguments` for a function that needs more arguments than its callback gets.
  init(_ functions: [Function?], of session: SessionContext) throws {
    for (index, function) in functions.enumerated() {
      let callback = Callback(rawValue: index)
      guard let needed = function?.parameters.required, needed > callback?.argumentCount ?? 3 else { continue }
      throw KernelError.arguments(
        "`\(callback == nil ? "onTimer" : Callback.names[index])` gets \(callback?.argumentCount ?? 3) argument(s), "
          + "and its function needs \(needed)")
    }
    self.functions = functions
    snapshotKeys = NarrowMessage.keys(readBy: functions[Callback.onSnapshot.rawValue])
    creator = session.number
    author = session.principal.identity
    authorSessions = SessionFactory(inheriting: session)
    portable = Result { try functions.map { try $0.map { try PortableCall($0, from: session) } } }
  }

  func has(_ callback: Callback) -> Bool { functions[callback.rawValue] != nil }

  /// Whether a function has a third parameter, `indicator`.
  func takesIndicators(_ index: Int) -> Bool { functions[index]?.parameters.most != 2 }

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
    let lowered = try helper.enterFromOutside { try portable.get().map { try $0?.makeFunction(in: helper) } }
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
