/// Which names the text so far made variables or functions; see `ParserOptions.isFunction`.
struct NameShapes {
  private var isFunctionHere: [String: Bool] = [:]
  /// An undo log: a copy of the names for each function would take quadratic time.
  private var changes: [(name: String, before: Bool?)] = []

  mutating func defineFunction(_ name: String) {
    changes.append((name, isFunctionHere.updateValue(true, forKey: name)))
  }

  mutating func defineVariable(_ name: String) {
    let before = isFunctionHere.updateValue(false, forKey: name)
    if before != false { changes.append((name, before)) }
  }

  /// The present state, for `restore`.
  var mark: Int { changes.count }

  mutating func restore(to mark: Int) {
    while changes.count > mark, let change = changes.popLast() { isFunctionHere[change.name] = change.before }
  }

  /// Nil for a name of which the text said nothing.
  func isFunction(_ name: String) -> Bool? { isFunctionHere[name] }
}

extension Parser {
  /// Whether a name is known to be a function here.
  func isKnownFunction(_ name: Name) -> Bool {
    guard name.modulePath.isEmpty else { return true }
    if name.isRoot || name.isFunction { return true }
    return names.isFunction(name.text) ?? options.isFunction?(name.text) ?? false
  }

  /// Neither the text nor the session says anything of the name.
  func isUnknown(_ name: String) -> Bool { names.isFunction(name) == nil && options.isFunction?(name) != true }

  func isKnownFunction(_ expression: Expression) -> Bool {
    guard case .name(let name) = expression.kind else { return false }
    return isKnownFunction(name)
  }
}
