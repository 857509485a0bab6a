import WeirHost
import WeirRuntime
import WeirTables
import WeirWire

// Logins, and the requests that a session may make before a required one.
extension NativeConversation {
  static let loginRequired = "Login is required."
  private static let openFunctions: Set = ["getRequiredAPIVersion", "isNodeInitialized", "version", "isClientAuth"]
  /// The forms of login that are not offered. This error makes clients try the next form.
  private static let missingFunctions: Set = ["getAuthenticatedUserTicket", "authenticateByTicket"]

  /// - Returns: nil for a request that is no login, and that the session may make.
  func answerLogin(_ request: WireRequest) throws -> WireAnswer? {
    let isPlain =
      request.refusal == nil
      && request.arguments.allSatisfy { $0.cell.stringValue != nil || $0.cell.moment(.bool) != nil }
    switch request.command {
    case .connect: return .done
    case .login(let user, let password): return try logIn(user, password)
    case .function("login") where isPlain:
      let texts = try strings(2, of: request, "login(userId, password)")
      let isEncrypted = request.arguments.count > 2 && request.arguments[2].cell.moment(.bool) == 1
      guard isEncrypted else { return try logIn(texts[0], texts[1]) }
      let key = try port.loginKey()
      return try logIn(key.decrypted(texts[0]), key.decrypted(texts[1]))
    case .function("getDynamicPublicKey") where isPlain:
      return .value(EmbeddedValue(.string(try port.loginKey().publicText)))
    case .function("scramClientFirst") where isPlain:
      return try beginScram(try strings(2, of: request, "scramClientFirst(user, nonce)"))
    case .function("scramClientFinal") where isPlain:
      return try endScram(try strings(3, of: request, "scramClientFinal(user, nonce, proof)"))
    // The Java client makes these two requests without a login, before it subscribes anew. The second one names no
    // subscriber, so it must end no subscription. The lost one has ended with its connection.
    case .script("1", _) where session.needsLogin && !request.flags.contains(.cppClient):
      return .value(EmbeddedValue(.int(1)))
    case .function("activeClosePublishConnection") where isPlain: return .done
    case .function(let name) where Self.missingFunctions.contains(name): throw Self.unknownFunction(name)
    case .function(let name) where isPlain && session.needsLogin && Self.openFunctions.contains(name):
      // The built-in, whatever the session has defined before a `logout`.
      guard let function = session.context.catalog.function(name) else { throw Self.unknownFunction(name) }
      return .value(EmbeddedValue(try session.perform { try call(function, request, in: $0) }))
    default: return session.needsLogin ? .error(Self.loginRequired) : nil
    }
  }

  private func strings(_ count: Int, of request: WireRequest, _ usage: String) throws -> [String] {
    let texts = request.arguments.prefix(count).compactMap { $0.cell.stringValue }
    guard texts.count == count else { throw KernelError.arguments("Usage: \(usage)") }
    return texts
  }

  private func logIn(_ user: String, _ password: String) throws -> WireAnswer {
    try completeLogin(as: user, isVerified: session.context.site.logins.verifies(user, password: password))
    return .value(EmbeddedValue(.bool(true)))
  }

  /// The delay of a failure ends with the connection, and the session with it. Otherwise clients that fail and leave
  /// would hold any number of threads.
  private func completeLogin(as user: String, isVerified: Bool) throws {
    try session.perform(timeLimit: nil) { context in
      if isVerified { return try context.completeLogin(as: user, isVerified: true) }
      defer { if transport.isGone { session.close() } }
      try transport.stopping(onClose: session.close) { try context.completeLogin(as: user, isVerified: false) }
    }
  }

  private func beginScram(_ texts: [String]) throws -> WireAnswer {
    let logins = session.context.site.logins
    let exchange = try ScramExchange(
      user: texts[0], clientNonce: texts[1], salt: logins.keys(of: texts[0])?.salt, rounds: logins.rounds(of: texts[0]),
      secret: port.secret, entropy: session.context.host.entropy)
    scram = exchange
    let answer = AnyVector(capacity: 3)
    answer.push(.string(try exchange.saltText))
    answer.push(.int(exchange.rounds))
    answer.push(.string(exchange.nonce))
    return .value(EmbeddedValue(.vector(answer)))
  }

  private func endScram(_ texts: [String]) throws -> WireAnswer {
    let exchange = scram.take().flatMap { $0.user == texts[0] && $0.nonce == texts[1] ? $0 : nil }
    return try session.perform(timeLimit: nil) { context in
      let (keys, password) = (context.site.logins.keys(of: texts[0]), context.site.logins.password(of: texts[0]))
      // An unknown user takes as long as a known one, so keys are derived also where they are stored.
      let derived = try ScramHashing().keys(
        of: password ?? "", salt: exchange?.salt ?? [], rounds: SaltedKeys.leastRounds)
      let signature = try exchange?.signature(forProof: texts[2], keys: keys ?? derived)
      try completeLogin(as: texts[0], isVerified: (keys != nil || password != nil) && signature != nil)
      return .value(EmbeddedValue(.string(signature ?? "")))
    }
  }
}
