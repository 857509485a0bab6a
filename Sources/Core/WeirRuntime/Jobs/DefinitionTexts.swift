import WeirSyntax
import WeirTables

// Functions and classes as texts, for what outlives the process.
extension SessionContext {
  /// The texts to store with a statement or partition function: `RemoteCode.mark` for remote code, an `AuthorMark` for
  /// a user with limited rights, and the archive of the code that `text` names.
  package func definitions(namedIn text: String) throws -> [(name: String, text: String)] {
    let unit = try storedUnit(for: text)
    var found: [(name: String, text: String)] = []
    if unit.header.isRemote || unit.links.values.contains(where: \.header.isRemote) {
      found.append(("remote session", RemoteCode.mark))
    }
    if let author = identityOfStoredCode.author { found.append(("stored by", AuthorMark.line(for: author))) }
    if !unit.text.isEmpty || !unit.links.isEmpty { found.append(("stored code", unit.archive)) }
    return found
  }

  /// Takes in the functions and classes that a text defines, in place of others with their names. Each is lowered when
  /// it is first named. A text with `RemoteCode.mark` makes the session a remote one, and one with an `AuthorMark`
  /// gives it the rights of the author. Releases before 0.6.0 stored a text for each function, and no archive.
  /// - Parameter names: those of the functions, which may call each other.
  package func receive(definitions text: String, of names: Set<String>, calledAs source: String) throws {
    if StoredUnit.isArchive(text) {
      guard let unit = StoredUnit(archive: text) else {
        throw KernelError(.io, "the functions of \(source) were stored by a newer Weir")
      }
      return try adopt(unit)
    }
    if RemoteCode.isMarked(text) { isRemote = true }
    if let author = AuthorMark.author(in: text) {
      AccessGate.activate()
      changeIdentity {
        $0.user = author
        $0.author = author
        $0.viewOwner = nil
      }
    }
    // A function without a mark has the rules of the stream, view or partition function that it is stored with.
    let source = addSource(text, name: source, legacy: StoredCode.rules { text.hasPrefix($0) } ?? legacy)
    for statement in parseUnit(source, options: parserOptions(knowing: names)).unit.statements {
      switch statement.kind {
      case .function(let definition):
        guard let name = definition.name?.text else { continue }
        functions[name] = nil
        received[name] = definition
      case .classDefinition(let definition):
        functions[definition.name.text] = nil
        receivedClasses[definition.name.text] = definition
      default: continue
      }
    }
  }
}
