import WeirSyntax

/// The parsed text of a module. Each session lowers it for itself.
package struct ModuleText: Sendable {
  /// The words of its name, outermost first; also its place among the files.
  package let path: [String]
  /// Those of the file, the declaration included.
  package let statements: [Statement]
  /// The syntax errors; only an analysis goes on with such a text.
  var errors: [ScriptError] = []
  /// Whether it stands for built-ins such as `mqtt::connect`, and has no statements.
  var isBuiltIn = false
  /// The stored code that it was read from.
  var unit: StoredUnit?
  /// Keeps the text in the `SourceLibrary`, even if it defines no function.
  var source: SourceText?

  /// A module without statements.
  package static func empty(_ name: String) -> ModuleText { ModuleText(path: [name], statements: []) }

  var name: String { path.joined(separator: "::") }
}

/// A loaded module, `module a::b`: the functions and classes of its file, and the modules that it uses.
package final class Module {
  let text: ModuleText
  package var path: [String] { text.path }
  /// Functions and classes by name, without the module's name.
  package internal(set) var functions: [String: Function] = [:]
  /// The modules whose functions are found here without their module's name.
  var imports: [Module] = []
  /// The modules that were stored with it, by name. They hide those of the session.
  var linked: [String: Module] = [:]
  /// The errors of a module that an analysis has loaded, which each `use` reports, or those of stored functions.
  var errors: [ScriptError] = []

  /// The file that this session has read the module from; nil for a module from anywhere else.
  var file: ModuleFile?

  package init(_ text: ModuleText) { self.text = text }

  package var name: String { text.name }

  /// The name that a function of this module has everywhere.
  func qualified(_ function: String) -> String { isScript ? function : name + "::" + function }

  /// Whether it has the stored functions of a script. It has no name then.
  var isScript: Bool { path.isEmpty }

  /// Whether it uses another module, at any depth.
  func uses(_ other: Module) -> Bool {
    var seen: Set<String> = []
    var waiting: [Module] = imports
    while let next = waiting.popLast() { if seen.insert(next.name).inserted { waiting += next.imports } }
    return seen.contains(other.name)
  }
}
