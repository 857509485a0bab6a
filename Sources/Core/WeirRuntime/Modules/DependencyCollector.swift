import WeirHost
import WeirSyntax
import WeirTables

/// Makes a `StoredUnit` of the functions, classes and modules that a text needs, at any depth.
///
/// Every word of a text counts, in any case and also in strings, because queries, `funcByName` and `parseExpr` look up
/// names only when they run. Modules are taken whole.
final class DependencyCollector {
  private let session: SessionContext
  private var header: StoredUnit.Header = StoredUnit.Header()
  private var visited: Set<String> = []
  private var classes: [ClassObject] = []
  private var functionTexts: [String] = []
  private var links: [String: StoredUnit] = [:]
  /// The value is nil while the dependencies of a module are being collected.
  private var moduleUnits: [ObjectIdentifier: StoredUnit?] = [:]
  /// The names of the session's functions, by their lowercase forms.
  private var spellings: [String: [String]] = [:]

  /// - Parameter owner: the owner of the function view that is stored; empty for other code.
  init(_ session: SessionContext, owner: String = "") {
    self.session = session
    header.owner = owner
    header.isRemote = session.isRemote
    var names: [String] = Array(session.functions.keys) + session.received.keys
    names += session.receivedClasses.keys
    names += session.modules.carried.keys
    for module in session.modules.imported { names += module.functions.keys }
    for name in names.sorted() { spellings[name.lowercased(), default: []].append(name) }
  }

  /// The unit of all that has been added.
  func unit() -> StoredUnit {
    // A class is defined after the classes that it names.
    let spans: [SourceSpan] = classes.map(\.definition.span).sorted { ($0.file, $0.start) < ($1.file, $1.start) }
    return StoredUnit(
      header, text: (spans.map(session.text(of:)) + functionTexts).joined(separator: "\n"), links: links)
  }

  /// - Parameter code: the function that has the text.
  func addNames(in text: String, of code: FunctionCode? = nil) throws {
    try ValueWalk.check()
    for word in Self.words(in: text) {
      if let module = module(qualifying: word, around: nil) {
        links[module.name + "::"] = try unit(of: module)
      } else if let bound = code?.functions[word] {
        // A `use` after the definition does not change its meaning, but a new definition of a callee does.
        let isOfSession: Bool = try !(bound is BuiltinFunction) && session.home(of: bound) == nil
        try add(isOfSession ? session.functions[word] ?? bound : bound, as: word)
      } else if let names = spellings[word.lowercased()] {
        for name in names.contains(word) ? [word] : names {
          if let function = session.function(named: name) { try add(function, as: name) }
        }
      }
    }
  }

  func add(_ function: Function, as name: String) throws {
    guard !visited.contains(name), session.catalog.function(name) !== function else { return }
    visited.insert(name)
    if let home = try session.home(of: function) {
      // A new view calls a view of a release before 0.6.0 by name, so creating that one again corrects both.
      if !header.owner.isEmpty, let other = home.text.unit?.header, other.view == name,
        other.legacy.usesModulesOfCaller
      {
        return
      }
      links[name] = try unit(of: home)
    } else if let script = function as? ScriptFunction {
      if session.sources.isRemote(script.definition.span) { header.isRemote = true }
      try addNames(in: script.definition.annotatedText, of: script.code)
      functionTexts.append(script.definition.annotatedText)
    } else if let type = function as? ClassObject {
      try addNames(in: session.text(of: type.definition.span))
      classes.append(type)
    }
  }

  /// Returns nil where the queries of modules name each other. Such a name is found when its query runs.
  func unit(of module: Module) throws -> StoredUnit? {
    if let stored = module.text.unit { return stored }
    if let known = moduleUnits[ObjectIdentifier(module)] { return known }
    try ValueWalk.check()
    moduleUnits[ObjectIdentifier(module)] = .some(nil)
    let text: String = session.text(of: module)
    var needed: [String: StoredUnit] = [:]
    for other in Self.words(in: text).compactMap({ self.module(qualifying: $0, around: module) }) + module.imports
    where other.name != module.name && !other.uses(module) {
      needed[other.name + "::"] = try unit(of: other)
    }
    var own: StoredUnit.Header = header
    own.module = module.name
    let made: StoredUnit = StoredUnit(own, text: text, links: needed)
    moduleUnits[ObjectIdentifier(module)] = made
    return made
  }

  private func module(qualifying word: String, around: Module?) -> Module? {
    guard word.utf8.contains(UInt8(ascii: ":")) else { return nil }
    let name: String = Name(qualified: word).modulePath.joined(separator: "::")
    return (around?.imports ?? session.modules.imported).first { $0.name == name } ?? session.knownModule(name)
  }

  /// The names in a text, with their modules, each once. `f!` also counts as `f`.
  private static func words(in text: String) -> [String] {
    var words: [String] = []
    for run in text.split(whereSeparator: { !($0.isLetter || $0.isNumber || "_:!".contains($0)) }) {
      var qualifier: String = ""
      var previous: String = ""
      for part in run.split(separator: ":", omittingEmptySubsequences: false) {
        if part.isEmpty {
          qualifier = previous.isEmpty ? "" : previous + "::"
          continue
        }
        previous = qualifier + part.drop { $0 == "!" }
        words += [previous, String(previous.prefix { $0 != "!" })]
        // In a class, `::` also stands before the type of an attribute.
        if !qualifier.isEmpty { words.append(String(part)) }
        qualifier = ""
      }
    }
    var seen: Set<String> = []
    return words.filter { seen.insert($0).inserted }
  }
}

extension SessionContext {
  /// The unit that gives the names of a text their present meaning.
  package func storedUnit(for text: String) throws -> StoredUnit {
    let collector: DependencyCollector = DependencyCollector(self)
    try collector.addNames(in: text)
    return collector.unit()
  }

  /// The unit in which the text of a function has its present meaning.
  /// - Returns: also the name of the function in that unit; nil for an anonymous or inner function.
  package func storedUnit(around function: ScriptFunction) throws -> (unit: StoredUnit, name: String?) {
    let collector: DependencyCollector = DependencyCollector(self)
    let name: String = function.definition.name?.text ?? ""
    let module: Module? = try home(of: function)
    let isNamed: Bool = (module?.functions ?? functions)[name] === function
    if let module, let unit = try collector.unit(of: module) { return (unit, isNamed ? name : nil) }
    if isNamed {
      try collector.add(function, as: name)
    } else {
      try collector.addNames(in: function.definition.annotatedText, of: function.code)
    }
    return (collector.unit(), isNamed ? name : nil)
  }

  /// The module or the opened unit that defines a function or class; nil for those of the session.
  func home(of function: Function) throws -> Module? {
    let script: ScriptFunction? = function as? ScriptFunction
    let source: SourceText? =
      script?.definition.source ?? (function as? ClassObject).flatMap { sources[$0.definition.span] }
    if let unit = source?.storedUnit { return try open(unit) }
    let name: String =
      script.map { $0.code.module ?? "" } ?? Name(qualified: function.name).modulePath.joined(separator: "::")
    return name.isEmpty ? nil : modules.module(name) ?? modules.imported.first { $0.name == name }
  }

  /// The text of a module, with the files that it includes; empty for a module of built-in functions.
  func text(of module: Module) -> String {
    let statements: [Statement] = module.text.statements
    guard let first = statements.first else { return "" }
    if statements.allSatisfy({ $0.span.file == first.span.file }), let source = sources[first.span] {
      let whole: String = String(decoding: source.bytes, as: UTF8.self)
      // A module within a script ends at `go`.
      if module.file != nil || !StoredUnit.lines(of: whole).contains("go") { return whole }
    }
    var lines: [String] = ["module " + module.name]
    for used in module.imports where used.name != module.name { lines.append("use " + used.name) }
    for statement in statements {
      if case .function(let definition) = statement.kind { lines.append(definition.annotatedText) }
      if case .classDefinition(let definition) = statement.kind { lines.append(text(of: definition.span)) }
    }
    return lines.joined(separator: "\n")
  }
}
