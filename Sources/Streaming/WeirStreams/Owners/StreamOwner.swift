import WeirLog
import WeirRuntime
import WeirTables

/// The user who has created a part of a pipeline.
///
///     guard stored.owner.admits(StreamOwner(of: session)) else { throw refusal }
package struct StreamOwner: Sendable, Equatable {
  package let name: String
  /// Tells the account from a later one of that name; 0 where accounts end with the process.
  private let accountCreated: Int64
  package let isAdministrator: Bool

  package init(of session: SessionContext) { self.init(session.principal.identity, session.site.users) }

  private init(_ identity: Identity, _ users: UserDirectory) {
    name = identity.name
    accountCreated = users.isDurable ? users.user(identity.name)?.created ?? 0 : 0
    isAdministrator = users.isAdministrator(identity)
  }

  /// The user of the calling task; nil for one who may have every part, and in the process's own work.
  package static var limitedCaller: StreamOwner? {
    guard AccessGate.isActive, let caller = Principal.current, let users = caller.policy as? UserDirectory else {
      return nil
    }
    let user: StreamOwner = StreamOwner(caller.identity, users)
    return user.isAdministrator ? nil : user
  }

  /// Whether a user may have the states, the rows and the names of this owner's parts.
  package func admits(_ user: StreamOwner) -> Bool {
    user.isAdministrator || user.name == name && (accountCreated == 0 || user.accountCreated == accountCreated)
  }

  /// The name of the owner, or that of the administrator once the owner's account is deleted.
  package func heir(at site: Site) -> String {
    accountCreated == 0 || site.users.user(name)?.created == accountCreated ? name : UserDirectory.administrator
  }

  /// The account in the header of a snapshot.
  var text: String { "\(accountCreated) \(name)" }

  init(text: Substring) {
    let number: Substring = text.prefix { $0 != " " }
    name = String(text[number.endIndex...].dropFirst())
    accountCreated = Int64(number) ?? 0
    isAdministrator = false
  }

  package func encode(into encoder: inout ByteEncoder) {
    encoder.add(name)
    encoder.add(accountCreated)
    encoder.add(UInt8(isAdministrator ? 1 : 0))
  }

  /// - Throws: `.io`
  package init(from decoder: inout ByteDecoder) throws {
    name = try decoder.text()
    accountCreated = try decoder.number(Int64.self)
    isAdministrator = try decoder.number(UInt8.self) != 0
  }
}

extension SessionContext {
  /// Checks that the user may remove the offset of a subscription to a table.
  /// - Parameter subscriber: the user who has subscribed; nil if the subscription has ended.
  /// - Throws: `<NoPrivilege>`
  package func requireAccess(toOffsetsOf table: String, subscriber: String?) throws {
    guard !isAdministrator, subscriber != principal.identity.name, shared.value(table) != nil else { return }
    try shared.require(.read, to: table)
  }
}
