import WeirRuntime
import WeirSyntax
import WeirTables

/// The owners of the engines and shared tables that a handler names. Another node resolves these names anew, and must
/// not give the rows to another user.
///
///     let targets = NamedTargets(of: handler, in: session)
///     try targets.requireSameOwners(in: sessionOnNextLeader)
package struct NamedTargets: Sendable {
  /// The ids of their `StreamNode`s.
  package let ids: [String]
  /// The names of their owners, by these ids.
  private var owners: [String: String] = [:]

  package init(of handler: borrowing Cell, in session: SessionContext) {
    var found: Set<String> = Set(StreamNode.ids(fedBy: handler, in: session))
    for word in Self.words(of: handler.function, in: session) {
      if session.shared.value(word)?.table != nil { found.insert(StreamNode.Kind.table.id(word)) }
      if EngineBoard.of(session).contains(word) { found.insert(StreamNode.Kind.engine.id(word)) }
    }
    ids = found.sorted()
    for id in ids { owners[id] = Self.owner(of: id, in: session) }
  }

  /// - Throws: `<NoPrivilege>` if a name has another owner here, who is neither the user nor an administrator.
  package func requireSameOwners(in session: SessionContext) throws {
    for id in ids {
      guard let other = Self.owner(of: id, in: session), other != owners[id], other != session.principal.identity.name
      else { continue }
      var identity: Identity = Identity()
      identity.user = other
      if session.site.users.isAdministrator(identity) { continue }
      throw KernelError.noPrivilege("`\(Self.name(in: id))` on \(session.site.alias) belongs to another user")
    }
  }

  /// The words in a function, in its fixed arguments, and in the functions that these name.
  private static func words(of handler: Function?, in session: SessionContext) -> Set<String> {
    var words: Set<String> = []
    var pending: [Function] = handler.map { [$0] } ?? []
    while let function = pending.popLast() {
      if let partial = function as? PartialFunction {
        pending.append(partial.target)
        for value in partial.boundValues() {
          if let text = value.cell.stringValue { words.insert(text) }
          if let bound = value.cell.function { pending.append(bound) }
        }
      }
      guard let script = function as? ScriptFunction else { continue }
      let text: String = script.definition.source.text(script.definition.span)
      for word in text.split(whereSeparator: { !($0.isLetter || $0.isNumber || $0 == "_" || $0 == "!") }) {
        guard words.insert(String(word)).inserted, let called = session.function(named: String(word)) else { continue }
        pending.append(called)
      }
    }
    return words
  }

  private static func name(in id: String) -> String { String(id.drop { $0 != ":" }.dropFirst()) }

  /// Nil for a missing object, and for a replicated table, which is the same on all members.
  private static func owner(of id: String, in session: SessionContext) -> String? {
    let name: String = name(in: id)
    if id == StreamNode.Kind.engine.id(name) { return EngineBoard.of(session).own(name)?.user }
    guard id == StreamNode.Kind.table.id(name), session.shared.value(name)?.table?.isReplicated == false else {
      return nil
    }
    return session.shared.secured(name).sharer
  }
}
