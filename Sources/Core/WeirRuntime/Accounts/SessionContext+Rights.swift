import WeirHost
import WeirSyntax
import WeirTables

// Rights to accounts, jobs and stored code. Those to tables are checked by `AccessGate`.
extension SessionContext {
  /// The user who is logged in. Users that no script has made have all rights.
  package var user: String {
    get { principal.identity.user }
    set { changeIdentity { $0.user = newValue } }
  }

  package func changeIdentity(_ change: (inout Identity) -> Void) {
    change(&principal.identity)
    // A shared table that was looked up for one user must be looked up again for the next.
    leases.end()
    checkedShareCount = -1
  }

  /// Runs `body` with the rights of the owner of a function view; nil for those of the session's user.
  func withViewOwner<Value>(_ owner: String?, _ body: () throws -> Value) rethrows -> Value {
    let outer = principal.identity.viewOwner
    changeIdentity { $0.viewOwner = owner }
    defer { changeIdentity { $0.viewOwner = outer } }
    return try body()
  }

  /// The identity under which code runs that this session stores, such as a view.
  package var identityOfStoredCode: Identity {
    let present = principal.identity
    var stored = Identity()
    stored.isRemote = present.isRemote
    stored.author = site.users.isLimited(present) ? present.name : nil
    // The code of a guest with all rights keeps them when a user is created, as it does after a restart.
    if stored.author != nil || present.name != RemoteLogins.guest { stored.user = present.name }
    return stored
  }

  package var isAdministrator: Bool { site.users.isAdministrator(principal.identity) }

  /// - Throws: `.value` unless the user of this session is an administrator.
  package func requireAdministrator(_ function: String, hint: String? = nil) throws {
    guard !isAdministrator else { return }
    throw UserDirectory.refusal("Only administrators execute function \(function)", hint: hint, for: principal.identity)
  }

  /// The body of a function that a user with limited rights wrote. It gets no more rights than that user has: neither
  /// as a function view that an administrator calls, nor as a function that the view of another user calls.
  func limited(_ body: Action, of definition: FunctionDefinition, isOfModule: Bool) -> Action {
    guard AccessGate.isActive else { return body }
    if let header = definition.source.storedUnit?.header, !header.owner.isEmpty {
      return limited(body, of: definition, in: header)
    }
    var writer = principal.identity
    writer.viewOwner = nil
    // The files of modules are the operator's.
    guard site.users.isLimited(writer), !isOfModule || sources.isRemote(definition.span) else { return body }
    return OwnCodeAction(body, writer: writer.name)
  }
}

/// The body of a function that a session has defined. A function view that calls it does not lend it its rights.
private final class OwnCodeAction: Action, GuardingAction {
  let body: Action
  private let writer: String

  init(_ body: Action, writer: String) {
    self.body = body
    self.writer = writer
    super.init(span: body.span)
  }

  override func run(_ frame: Frame) throws -> Completion { try run(body, frame) }

  func run(_ body: Action, _ frame: Frame) throws -> Completion {
    let session = frame.session
    guard let owner = session.principal.identity.viewOwner, owner != writer else { return try body.run(frame) }
    return try session.withViewOwner(nil) { try body.run(frame) }
  }
}

/// The line that names the author of stored script text, where the author has limited rights. It follows the
/// `RemoteCode.mark`, and is a comment for versions that do not know it.
enum AuthorMark {
  private static let prefix = "// stored by "

  static func line(for author: String) -> String { prefix + author + "\n" }

  /// The author that the comments at the start of a text name.
  static func author(in text: String) -> String? {
    let comments = text.split(separator: "\n", maxSplits: 2).prefix { $0.hasPrefix("//") }
    return comments.first { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
  }
}

extension Principal {
  package var isAdministrator: Bool { (policy as? UserDirectory)?.isAdministrator(identity) != false }
}

extension SourceText {
  /// Whether the text was stored with another user's function view, and the user of the task is no administrator.
  var isHiddenFromCaller: Bool {
    guard let owner = (origin as? StoredUnit)?.header.owner, !owner.isEmpty, let caller = Principal.current else {
      return false
    }
    return caller.identity.name != owner && !caller.isAdministrator
  }
}

extension JobRequest {
  /// Whether the user of the calling task may see and stop this job: its author, or an administrator.
  package var isOfCaller: Bool {
    guard AccessGate.isActive, let caller = Principal.current else { return true }
    return caller.identity.name == call.factory.identity.name || caller.isAdministrator
  }

  /// - Throws: `.value` for the job of another user.
  func requireCaller(id: String) throws {
    guard isOfCaller else { throw KernelError.noPrivilege("The job [\(id)] is that of another user") }
  }
}
