import WeirSyntax
import WeirTables

// A script's function hides a built-in only for that script's code, also where the name is in a string.
extension SessionContext {
  /// Finds a function for the running built-in, such as `funcByName`. Modules and stored code do not get a function of
  /// the script that hides a built-in. Stored code keeps one that was stored with it.
  package func functionOfCaller(named name: String) throws -> Function? {
    guard isHidingBuiltin(name) || !modules.opened.isEmpty && catalog.reserves(name), let home = try callingModule()
    else { return function(named: name) }
    if isHidingBuiltin(name) { return home.functions[name] ?? builtinOrOlderView(named: name) }
    return (home.isScript ? home.functions[name] : nil) ?? function(named: name)
  }

  /// Completes the variables of code that the running built-in parses, with the functions that `functionOfCaller`
  /// finds in place of those of the session.
  package func keepingBuiltins(in variables: CapturedVariables) throws -> CapturedVariables {
    var names: [String] = Array(functions.keys) + received.keys
    for module in modules.opened.values where module.isScript { names += module.functions.keys }
    var variables: CapturedVariables = variables
    for name in names where catalog.reserves(name) && variables[name] == nil {
      guard let own = try functionOfCaller(named: name), own !== function(named: name) else { continue }
      variables[name] = EmbeddedValue(.function(own))
    }
    return variables
  }

  private func isHidingBuiltin(_ name: String) -> Bool {
    catalog.reserves(name) && (functions[name] is ScriptFunction || received[name] != nil)
  }

  /// The module or stored code that contains the call of the running built-in; nil for the script.
  private func callingModule() throws -> Module? {
    let call: SourceSpan = state.pointee.callSpan
    if let unit = sources[call]?.storedUnit { return try open(unit) }
    var seen: Set<ObjectIdentifier> = []
    var waiting: [Module] = modules.all + modules.imported
    while let module = waiting.popLast() {
      guard seen.insert(ObjectIdentifier(module)).inserted else { continue }
      // A module may share its text with the script, or include other files.
      for statement in module.text.statements where statement.span.file == call.file {
        if statement.span.start <= call.start, call.end <= statement.span.end { return module }
      }
      waiting += module.imports
    }
    return nil
  }
}
