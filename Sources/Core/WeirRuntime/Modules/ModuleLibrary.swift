import WeirHost
import WeirStorage
import WeirSyntax
import WeirTables

/// The modules of a session: search directories, loaded modules, and those in use.
///
/// A loaded module stays loaded until `clear` or `reload`: `use` does not read its file again.
package final class ModuleLibrary {
  /// The search directories for module files, in order.
  package var directories = ["modules"]
  /// The modules in use, in the order of their first `use`.
  package internal(set) var imported: [Module] = [] {
    didSet { if !imported.elementsEqual(oldValue, by: ===) { importChanges &+= 1 } }
  }
  /// How often there were other modules in use.
  private(set) var importChanges = 0
  private var loaded: [String: Module] = [:]
  /// Modules that another session had read, until they are lowered here.
  private var received: [String: ModuleText] = [:]
  /// Texts of modules that came without a file.
  private(set) var texts: [String: String] = [:]
  /// The text that was last read for each module, also if it has errors.
  private var lastSources: [String: SourceText] = [:]
  /// The names of the modules that are being read, outermost first.
  private var loading: [String] = []
  /// Set in a session that analyses texts and runs none: modules are then loaded in spite of their errors.
  var analysis: AnalysisOptions?
  /// The time-series databases that a text creates before it uses the module that is being loaded, in small letters.
  /// Modules are loaded before that text runs.
  var expectedDatabases: Set<String> = []
  /// The lowered `StoredUnit`s.
  var opened: [ObjectIdentifier: Module] = [:]
  /// The functions and modules of those units, with keys as in `StoredUnit.links`. They are the last choice for a name,
  /// and serve the strings and the metacode that stored code evaluates.
  var carried: [String: StoredUnit] = [:]

  package init() {}

  /// The queries of a function refer back to its unit.
  deinit { for module in opened.values where module.isScript { module.functions = [:] } }

  package func module(_ name: String) -> Module? { loaded[name] }

  /// The loaded modules in alphabetical order.
  package var all: [Module] { loaded.values.sorted { $0.name < $1.name } }

  /// Removes the loaded modules, so that the next `use` reads the files again. Functions in use stay valid.
  package func clear() {
    loaded.removeAll()
    received.removeAll()
    texts.removeAll()
  }

  /// Keeps a module that is complete, in place of an older one of its name.
  func register(_ module: Module) {
    loaded[module.name] = module
    if let place = imported.firstIndex(where: { $0.name == module.name }) { imported[place] = module }
  }

  /// Defines a module without a file.
  package func provide(_ text: String, as name: String) {
    texts[name] = text
    loaded[name] = nil
  }

  /// The module called by the words of `path`, read from its file when it is not loaded yet.
  ///
  /// - Throws: `.name` when there is no such file, or modules use each other in a ring; `UnitErrors` with what is wrong
  ///   in the file.
  func load(_ path: [String], _ session: SessionContext, at span: SourceSpan) throws -> Module {
    let name = path.joined(separator: "::")
    if let module = loaded[name] { return module }
    if let start = loading.firstIndex(of: name) {
      let ring = (loading[start...] + [name]).map { "`\($0)`" }.joined(separator: " uses ")
      throw ScriptError(.name, "modules cannot use each other in a ring: \(ring)", at: span)
    }
    loading.append(name)
    defer { loading.removeLast() }
    var text = received.removeValue(forKey: name)
    var file: ModuleFile?
    if text == nil, let source = try source(name, path, &file, session, at: span) {
      text = try source.storedUnit.map { try session.open($0).text } ?? read(source, path, session)
    }
    if let text, let unit = text.unit {
      let module = Module(text)
      module.functions = try session.open(unit).functions.filter { session.isCallable($0.key, ofView: name) }
      register(module)
      return module
    }
    let module = try lower(text ?? ModuleText(path: path, statements: [], isBuiltIn: true), session)
    module.file = file
    session.lendRights(to: module)
    return module
  }

  /// Lowers a stored module. The session keeps its own modules of the same names.
  func lower(_ unit: StoredUnit, with linked: [String: Module], _ session: SessionContext) throws -> Module {
    let before = (loaded: loaded, imported: imported)
    defer {
      for name in linked.keys + [unit.header.module] { loaded[name] = before.loaded[name] }
      imported = before.imported
    }
    for (name, module) in linked { loaded[name] = module }
    let path = unit.header.module.split(separator: ":").map(String.init)
    var text = ModuleText(path: path, statements: [], isBuiltIn: true)
    if !unit.text.isEmpty { text = try read(session.source(of: unit), path, session) }
    text.unit = unit
    let module: Module
    do { module = try lower(text, session) } catch is UnitErrors {
      // A function that is never called may name a table that is not shared any more.
      module = try lower(text, session, allowsLateNames: true)
    }
    module.linked = linked
    return module
  }

  /// Loads the modules of another session, and uses those in use there.
  /// - Throws: `ScriptError` when one cannot be lowered here.
  func receive(_ texts: [ModuleText], inUse imports: [String], _ session: SessionContext) throws {
    for text in texts where loaded[text.name]?.text.statements.first?.span != text.statements.first?.span {
      received[text.name] = text
      loaded[text.name] = nil
    }
    for text in texts {
      let module = try load(text.path, session, at: .none)
      if imports.contains(text.name), !imported.contains(where: { $0 === module }) { imported.append(module) }
    }
  }

  /// Loads the module `name`, such as `a::b`, for a built-in.
  /// - Parameter directory: the first search directory.
  package func load(_ name: String, from directory: String?, _ session: SessionContext) throws {
    _ = try searching(directory) { try load(name.split(separator: ":").map(String.init), session, at: .none) }
  }

  /// Gives a notice for each loaded module whose file has been edited, once for each edit.
  package func reportEdits(to session: SessionContext) {
    for module in all where module.file?.checkForEdit(on: session.moduleDisk) == true {
      session.notify(
        "weir: the module `\(module.name)` has been edited, and the old code is still in use; "
          + "type `.reload` at the prompt, or call `clearCachedModules()` before `use`")
    }
  }

  /// Whether a loaded module was read from the file with this canonical path.
  package func hasFile(_ path: String) -> Bool { loaded.values.contains { $0.file?.path == path } }

  /// Loads the edited modules again. All modules from files are read again with them, because they may call each other.
  /// - Returns: the new versions of the edited modules.
  /// - Throws: the errors of `load`. All modules then keep their old code.
  package func reload(_ session: SessionContext) throws -> [Module] {
    let fromFiles = all.filter { $0.file != nil }
    for module in fromFiles { _ = module.file?.checkForEdit(on: session.moduleDisk) }
    guard fromFiles.contains(where: { $0.file?.isEdited == true }) else { return [] }
    let before = (loaded, imported)
    for module in fromFiles { loaded[module.name] = nil }
    var edited: [Module] = []
    do {
      for old in fromFiles {
        // `loadModule` may have named a directory that is not searched otherwise.
        let directory = old.path.reduce(old.file?.path ?? "") { path, _ in FilePath.parent(of: path) }
        let module = try searching(directory) { try load(old.path, session, at: .none) }
        if old.file?.isEdited == true { edited.append(module) }
      }
    } catch {
      (loaded, imported) = before
      throw error
    }
    return edited
  }

  /// - Parameter origin: is set for a module that is read from a file.
  /// - Returns: nil for a module of built-ins.
  private func source(
    _ name: String, _ path: [String], _ origin: inout ModuleFile?, _ session: SessionContext, at span: SourceSpan
  ) throws -> SourceText? {
    if let text = texts[name] { return session.addSource(text, name: name) }
    let file = path.joined(separator: "/") + ModuleLibrary.textEnding
    do {
      for candidate in analysis == nil ? [] : try candidates(path, [ModuleLibrary.textEnding], session.moduleDisk) {
        if let text = try analysis?.textOfFile(candidate) { return session.addSource(text, name: candidate) }
        if try session.moduleDisk.exists(candidate) { break }
      }
      if let found = try self.file(path, [ModuleLibrary.textEnding, ModuleLibrary.packedEnding], session.moduleDisk) {
        let opened = try ModuleFile(found, on: session.moduleDisk)
        origin = opened
        let bytes = opened.bytes
        let isPacked = found.hasSuffix(ModuleLibrary.packedEnding)
        let text = try DecodedText.string(isPacked ? try PackedModule.decode(bytes, in: found) : bytes, path: found)
        return session.addSource(text, name: found)
      }
    } catch {
      let error = ScriptError(error, at: span)
      throw ScriptError(.io, "the module `\(name)` cannot be read: \(error.text)", at: span, cause: error.cause)
    }
    if let kept = session.moduleView(named: name) { return kept }
    if session.catalog.names.contains(where: { $0.hasPrefix(name + "::") }) { return nil }
    // `use d` names a module or a time-series database.
    let missing = path.count == 1 ? "neither a module nor a database" : "no module"
    throw ScriptError(
      .name,
      "there is \(missing) `\(name)`: no file `\(file)` in \(directories.map { "`\($0)`" }.joined(separator: ", "))",
      at: span, hint: VendorModules.advice(for: name, session.catalog))
  }

  /// Whether a word is the name of a plug-in, or of an entry of the search directories. Case does not count.
  func mayHave(_ word: String, in session: SessionContext) -> Bool {
    // `use` reports a directory that cannot be read.
    let entries: [String] = directories.flatMap { (try? session.moduleDisk.list($0)) ?? [] }
    let names: [String] = entries + session.catalog.plugIns.map(\.name) + Array(texts.keys)
    return names.contains { $0.prefix { $0 != "." && $0 != ":" }.lowercased() == word.lowercased() }
  }

  /// Modules that use each other would multiply their errors without a limit.
  private static let errorsMax = 100
  private static let textEnding = ".dos"
  /// Of the files that `saveModule` writes.
  private static let packedEnding = ".dom"

  /// The first file of a module in the search directories; in one directory the first of these endings counts.
  private func file(_ path: [String], _ endings: [String], _ disk: any Disk) throws -> String? {
    try candidates(path, endings, disk).first { try disk.exists($0) }
  }

  /// The paths that a module's file may have: `ta.dos` in all directories, and then its places in a clone of
  /// DolphinDB's repository of modules.
  private func candidates(_ path: [String], _ endings: [String], _ disk: any Disk) throws -> [String] {
    let plain: [String] = directories.map { FilePath.join($0, path.joined(separator: "/")) }
    let cloned: [String] = try directories.flatMap { try VendorModules.stems(of: path, inClone: $0, on: disk) }
    return (plain + cloned).flatMap { stem in endings.map { stem + $0 } }
  }

  /// Writes a module's file as a `.dom` file beside it.
  /// - Parameter directory: the first search directory.
  /// - Throws: `.name` when there is no such module, `.io`.
  package func save(_ name: String, from directory: String?, overwriting: Bool, on disk: any Disk) throws {
    let path = name.split(separator: ":").map(String.init)
    guard let file = try searching(directory, { try self.file(path, [ModuleLibrary.textEnding], disk) }) else {
      throw KernelError(.name, "there is no file of a module `\(name)`")
    }
    let target = String(file.dropLast(ModuleLibrary.textEnding.count)) + ModuleLibrary.packedEnding
    guard try overwriting || !disk.exists(target) else {
      throw KernelError(.io, "'\(target)' is there already; `overwrite` replaces it")
    }
    try disk.replace(target, with: PackedModule.encode(try disk.contents(of: file)))
  }

  /// Writes a module's text into the first search directory, under the name that the text declares.
  /// - Returns: the path of the file.
  /// - Throws: `UnitErrors` for syntax errors, `.value` for a text that is no module, `.io`.
  package func upload(_ text: String, overwriting: Bool, _ session: SessionContext) throws -> String {
    let statements = try read(session.addSource(text, name: "module"), [], session).statements
    guard case .module(let words)? = statements.first?.kind, let directory = directories.first else {
      throw KernelError.value("the text must begin with `module NAME`")
    }
    let path = words.map(\.text)
    guard path.allSatisfy(SessionContext.isIdentifier) else { throw KernelError.value("the name is invalid") }
    let (folder, disk) = (path.dropLast().reduce(directory) { FilePath.join($0, $1) }, session.host.disk)
    let target = FilePath.join(directory, path.joined(separator: "/") + ModuleLibrary.textEnding)
    guard try overwriting || !disk.exists(target) else {
      throw KernelError(.io, "'\(target)' is there already; `overwrite` replaces it")
    }
    try disk.makeDirectories(folder)
    try disk.replace(target, with: ForeignBytes.bytes(of: text))
    loaded[path.joined(separator: "::")] = nil
    return target
  }

  /// Runs `body` with another first search directory.
  private func searching<Result>(_ directory: String?, _ body: () throws -> Result) rethrows -> Result {
    let known = directories
    if let directory { directories.insert(directory, at: 0) }
    defer { directories = known }
    return try body()
  }

  /// - Throws: `UnitErrors`.
  private func read(_ source: SourceText, _ path: [String], _ session: SessionContext) throws -> ModuleText {
    let (statements, errors) = UnitReader(session, isModule: true).readSound(source)
    lastSources[path.joined(separator: "::")] = source
    guard errors.isEmpty || analysis != nil else { throw UnitErrors(errors) }
    return ModuleText(path: path, statements: statements, errors: errors, source: source)
  }

  /// The words after `def`, `defg` and `class` in the text of a module, which need not parse.
  func definedNames(inModule name: String) -> [String] {
    guard let source = lastSources[name] else { return [] }
    let text = String(decoding: source.bytes, as: UTF8.self)
    let words = text.split { !$0.isLetter && !$0.isNumber && !"_!".contains($0) }
    return zip(words, words.dropFirst()).filter { ["def", "defg", "class"].contains($0.0) }.map { String($0.1) }
  }

  /// - Throws: `UnitErrors`.
  private func lower(_ text: ModuleText, _ session: SessionContext, allowsLateNames: Bool = false) throws -> Module {
    let module = Module(text)
    guard !text.isBuiltIn else {
      let prefix = module.qualified("")
      for name in session.catalog.names where name.hasPrefix(prefix) {
        module.functions[String(name.dropFirst(prefix.count))] = session.catalog.function(name)
      }
      register(module)
      return module
    }
    let lowerer = Lowerer(session: session, module: module, isReceived: text.unit != nil)
    lowerer.allowsLateNames = allowsLateNames
    lowerer.unitDatabases = expectedDatabases
    if !text.errors.isEmpty { lowerer.noteFailure(ofModule: text.name) }
    lowerer.lowerModule(text.statements)
    guard lowerer.errors.isEmpty || analysis != nil else { throw UnitErrors(lowerer.errors) }
    module.errors = Array((text.errors + lowerer.errors).prefix(ModuleLibrary.errorsMax))
    lowerer.publish()
    return module
  }
}
