import WeirTables

/// The users who may call a built-in function. A family declares them, and a member may declare its own:
///
///     static let logging = [writeLog, setLogLevel.callable(by: .operators)].callable(by: .everyone)
///
/// `BuiltinFunction` enforces the declaration. A restricting `SessionPolicy` admits only the functions for `everyone`,
/// and with `jobs` those for `jobOwners`. Access to a table, a file or another user's job is checked where that
/// object is reached.
package struct Callers: Sendable {
  package enum Group: Sendable { case everyone, jobOwners, unrestricted, operators, administrators }
  package typealias Condition = @Sendable (borrowing Call) throws -> Bool

  package let group: Group
  /// Selects the restricted calls; nil for all.
  private let condition: Condition?

  package static var everyone: Callers { Callers(group: .everyone, condition: nil) }
  /// For functions of jobs, subscriptions and engines: all users, unless their policy has no `jobs`.
  package static var jobOwners: Callers { Callers(group: .jobOwners, condition: nil) }
  /// For functions that store code, or change accounts or settings: all users without a restricting policy.
  package static var unrestricted: Callers { Callers(group: .unrestricted, condition: nil) }
  /// Administrators, and all users if the setting `openFunctions` lists the function.
  package static var operators: Callers { Callers(group: .operators, condition: nil) }
  package static var administrators: Callers { Callers(group: .administrators, condition: nil) }

  /// Restricts only the calls that meet a condition.
  package func when(_ condition: @escaping Condition) -> Callers { Callers(group: group, condition: condition) }

  /// Returns the body of a function, preceded by the check of its caller.
  /// - Precondition: a restricted function has no axis rule or fast path, which would bypass the check.
  static func guardedBody(of builtin: Builtin) -> Builtin.Body {
    guard let callers = builtin.callers, callers.group != .everyone else { return builtin.body }
    precondition(builtin.axis == .whole && builtin.scalar == nil && builtin.scalarForm == nil)
    precondition(builtin.operation == nil)
    return { call in
      try callers.check(call, of: builtin.name)
      return try builtin.body(call)
    }
  }

  private func check(_ call: borrowing Call, of name: String) throws {
    let session: SessionContext = call.session
    guard group != .jobOwners else { return try session.requireJobs(to: "call \(name)") }
    try session.requireUnrestricted(to: "call \(name)")
    guard group != .unrestricted, !session.isAdministrator, try condition?(call) != false else { return }
    guard group == .operators else { return try session.requireAdministrator(name) }
    guard !session.site.settings.configuration.openFunctions.contains(name) else { return }
    try session.requireAdministrator(name, hint: "the setting `openFunctions=\(name)` allows it for all users")
  }
}

extension [Builtin] {
  /// Declares the callers of the members that have no declaration of their own.
  @inline(never)
  package func callable(by callers: Callers) -> [Builtin] {
    for builtin in self { _ = builtin.callable(by: callers) }
    return self
  }
}

extension FunctionTopic {
  /// Declares that everyone may call its families, except for members with a declaration of their own.
  package var forEveryone: FunctionTopic {
    _ = functions.callable(by: .everyone)
    return self
  }
}
