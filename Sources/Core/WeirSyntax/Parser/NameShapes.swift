/// The kind that the parser assumes for a name.
enum NameShape: Sendable {
  case variable
  case function
  /// A variable that the text has given a function. It is called like one.
  case functionInVariable
}

/// Which names the text so far made variables or functions; see `ParserOptions.isFunction`.
///
/// This is a first guess, which knows neither members nor the session's scopes. `Ambiguity` corrects it.
struct NameShapes {
  struct Definition {
    let shape: NameShape
    /// The `mark` before the definition; -1 for a name from outside of the text.
    let mark: Int
  }

  private var definitions: [String: Definition]
  /// An undo log: a copy of the names for each function would take quadratic time.
  private var changes: [(name: String, before: Definition?)] = []
  /// The number of functions around the current token.
  private(set) var functionDepth: Int

  init(_ shapes: [String: NameShape] = [:], functionDepth: Int = 0) {
    definitions = shapes.mapValues { Definition(shape: $0, mark: -1) }
    self.functionDepth = functionDepth
  }

  /// A function within another one is a variable of that.
  mutating func defineFunction(_ name: String) { define(name, functionDepth > 0 ? .functionInVariable : .function) }

  mutating func defineVariable(_ name: String) {
    if definitions[name]?.shape != .variable { define(name, .variable) }
  }

  mutating func define(_ name: String, _ shape: NameShape) {
    let before = definitions.updateValue(Definition(shape: shape, mark: mark), forKey: name)
    changes.append((name, before))
  }

  /// The present state.
  var mark: Int { changes.count }

  /// - Returns: the mark for `leaveFunction`.
  mutating func enterFunction(_ parameters: [Parameter]) -> Int {
    let outer = mark
    functionDepth += 1
    for parameter in parameters { define(parameter.name.text, .variable) }
    return outer
  }

  mutating func leaveFunction(_ mark: Int) {
    functionDepth -= 1
    while changes.count > mark, let change = changes.popLast() { definitions[change.name] = change.before }
  }

  func defined(since mark: Int) -> Set<String> { Set(changes.dropFirst(mark).map(\.name)) }

  /// Nil for a name of which the text said nothing.
  subscript(name: String) -> Definition? { definitions[name] }
}

/// The answers of `isKnownFunction`. A class, because the parser also asks while it only looks ahead.
final class NameLookups {
  struct Entry {
    let name: String
    let shape: NameShape
    let definitionMark: Int
    let mayBeColumn: Bool
    /// Whether the lowerer has to check it, and no statement has taken it yet.
    var isOpen: Bool
  }

  var entries: [Entry] = []
}

extension Parser {
  /// Whether a name is taken for a function here.
  /// - Parameter isFinal: the answer decides where a statement ends, so the lowerer does not correct it.
  func isKnownFunction(_ name: Name, isFinal: Bool = false) -> Bool {
    guard name.modulePath.isEmpty else { return true }
    if name.isRoot || name.isFunction { return true }
    let definition = names[name.text]
    let shape = definition?.shape ?? (options.isFunction?(name.text) == true ? .function : .variable)
    lookups.entries.append(
      NameLookups.Entry(
        name: name.text, shape: shape, definitionMark: definition?.mark ?? -1, mayBeColumn: mode.equalsCompares,
        isOpen: !isFinal && shape != .functionInVariable))
    return shape != .variable
  }

  /// Neither the text nor the session says anything of the name.
  func isUnknown(_ name: String) -> Bool { names[name] == nil && options.isFunction?(name) != true }

  func isKnownFunction(_ expression: Expression, isFinal: Bool = false) -> Bool {
    guard case .name(let name) = expression.kind else { return false }
    return isKnownFunction(name, isFinal: isFinal)
  }
}
