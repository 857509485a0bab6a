import Synchronization
import WeirHost
import WeirLog
import WeirStorage
import WeirSyntax
import WeirTables

/// A function view: a function, or the functions of a module, stored for all sessions.
package struct FunctionView: Sendable {
  /// The name of the function or module.
  package let name: String
  package let isModule: Bool
  /// The functions of the module that are views; nil for all.
  fileprivate var chosen: Set<String>?
  package let owner: String
  /// Wall-clock time in nanoseconds.
  package let created: Int64
  /// The source text: the function and the session's functions that it may call, or the file of a module.
  package let text: String
  /// Whether a remote session wrote it. Its file then has `RemoteCode.mark` before the text.
  fileprivate let isRemote: Bool
  /// `unmarkedFunctions` when its file lacks `StoredCode.mark` as its last line.
  fileprivate var legacy = LegacyRules.current
}

/// The function views of a process. Each is a text file in the home directory, so that they survive the process.
package final class FunctionViews: Sendable {
  private let directory: String
  private let isReadOnly: Bool
  /// Views by name, or the errors of their files; nil until they are first read.
  private let known = Mutex<[String: Result<FunctionView, KernelError>]?>(nil)

  init(_ settings: SiteSettings) {
    directory = FilePath.join(FilePath.normalized(settings.home ?? HomeDirectory.path), "functionViews")
    isReadOnly = settings.isReadOnly
  }

  /// All views in alphabetical order.
  /// - Throws: `.io` when a file cannot be read.
  package func all(on disk: any Disk) throws -> [FunctionView] {
    try views(on: disk).sorted { $0.key < $1.key }.map { try $0.value.get() }
  }

  func view(_ name: String, on disk: any Disk) throws -> FunctionView? { try views(on: disk)[name]?.get() }

  private func views(on disk: any Disk) throws -> [String: Result<FunctionView, KernelError>] {
    try known.withLock { known in
      if let known { return known }
      var views: [String: Result<FunctionView, KernelError>] = [:]
      for path in try Self.files(in: directory, on: disk) {
        do {
          let view = try Self.read(path, inventory(disk))
          views[view.name] = .success(view)
        } catch let error as KernelError where error.cause == .corruption {
          views[Self.name(ofFile: path)] = .failure(error)
        }
      }
      known = views
      return views
    }
  }

  private func inventory(_ disk: any Disk) -> Inventory { Inventory(of: FilePath.parent(of: directory), on: disk) }

  static func files(in directory: String, on disk: any Disk) throws -> [String] {
    try disk.paths(in: directory, of: .file).filter { $0.hasSuffix(FunctionView.fileEnding) }
  }

  static func read(_ path: String, _ inventory: Inventory) throws -> FunctionView {
    let bytes = try inventory.checkedContents(of: path)
    guard try FunctionView.mark.matches(bytes, in: path),
      let view = FunctionView(fileText: String(decoding: bytes, as: UTF8.self))
    else { throw KernelError.corruption("'\(path)' is no function view") }
    return view
  }

  private static func name(ofFile path: String) -> String {
    FilePath.name(of: path).split(separator: ".").dropLast().joined(separator: "::")
  }

  static func owner(ofFile path: String) -> String { "the function view \(name(ofFile: path))" }

  /// Stores a view; replaces an older one with its name.
  /// - Throws: `.io`; then nothing has changed, unless the error says that the outcome is unknown.
  package func add(_ view: FunctionView, on disk: any Disk) throws {
    try requireWritable()
    _ = try views(on: disk)
    try known.withLock { known in
      // After an error the files are read again.
      var views = known.take()
      try disk.makeDurableDirectories(directory)
      let path = path(of: view.name)
      try inventory(disk).remove(path)
      try disk.commit(Array(view.fileText.utf8), to: path)
      inventory(disk).add(path, of: Self.owner(ofFile: path), as: .text)
      views?[view.name] = .success(view)
      known = views
    }
  }

  /// - Throws: `.name` when there is no such view, `.io`.
  package func remove(_ name: String, on disk: any Disk) throws {
    try requireWritable()
    _ = try views(on: disk)
    try known.withLock { known in
      guard
        try known?[name] != nil
          || !name.contains("/") && inventory(disk).entry(of: path(of: name)) != nil && !disk.exists(path(of: name))
      else {
        throw KernelError(.name, "there is no function view `\(name)`")
      }
      try inventory(disk).remove(path(of: name))
      guard known?[name] != nil else { return }
      try disk.removeTree(path(of: name))
      known?[name] = nil
      try disk.syncCommit(in: directory)
    }
  }

  private func requireWritable() throws {
    if isReadOnly {
      throw KernelError(.io, "function views cannot be changed: this process only reads its home directory")
    }
  }

  private func path(of name: String) -> String {
    FilePath.join(directory, name.split(separator: ":").joined(separator: ".") + FunctionView.fileEnding)
  }
}

extension FunctionView {
  fileprivate static let fileEnding = ".dos"
  fileprivate static let mark: FormatMark = "// function view"
  /// The name of the text in errors.
  fileprivate var sourceName: String { Self.sourcePrefix + name }
  fileprivate static let sourcePrefix = "function view "

  /// A script: the first line is a comment that says the rest, such as `module:f1,f2` for two functions of a module.
  fileprivate var fileText: String {
    let kind = isModule ? "module" + (chosen.map { ":" + $0.sorted().joined(separator: ",") } ?? "") : "function"
    let mark = String(decoding: FunctionView.mark.bytes, as: UTF8.self)
    return "\(mark) \(name) \(kind) \(created) \(owner)\n\(isRemote ? RemoteCode.mark : "")\(text)\n"
      + (legacy == .unmarkedFunctions ? "" : StoredCode.mark(legacy))
  }

  fileprivate init?(fileText: String) {
    let rules = StoredCode.rules { fileText.hasSuffix($0) }
    let parts = fileText.dropLast(rules.map { StoredCode.mark($0).count } ?? 0).split(separator: "\n", maxSplits: 1)
    guard parts.count == 2 else { return nil }
    let words = parts[0].dropFirst(FunctionView.mark.bytes.count).split(separator: " ", maxSplits: 3)
    guard words.count == 4, let created = Int64(words[2]) else { return nil }
    let kind = words[1].split(separator: ":")
    let isRemote = RemoteCode.isMarked(String(parts[1]))
    self.init(
      name: String(words[0]), isModule: kind.first == "module",
      chosen: kind.count > 1 ? Set(kind[1].split(separator: ",").map(String.init)) : nil, owner: String(words[3]),
      created: created,
      text: String(decoding: parts[1].utf8.dropFirst(isRemote ? RemoteCode.mark.utf8.count : 0), as: UTF8.self),
      isRemote: isRemote, legacy: rules ?? .unmarkedFunctions)
  }
}

extension SessionContext {
  /// Stores a script function for all sessions, with the functions that it calls; one of a module with the module's
  /// text.
  /// - Throws: `.type` for an anonymous function, and for one that no script defined; `.io`.
  package func addFunctionView(_ function: Function) throws {
    if let script = function as? ScriptFunction, let module = script.code.module, let name = script.definition.name {
      return try addFunctionView(ofModule: module, only: name.text)
    }
    guard let script = function as? ScriptFunction, let name = script.definition.name?.text, functions[name] === script
    else {
      throw KernelError.type("only a function that a script defines under a name can be kept, got `\(function.name)`")
    }
    try requireControl(ofView: name, by: "addFunctionView")
    var texts: [String] = []
    var seen: Set<String> = []
    collect(script.definition, &texts, &seen)
    let view = view(name, isModule: false, texts.joined(separator: "\n"))
    try site.functionViews.add(view, on: site.host.disk)
    script.lendRights(of: view.owner, asView: name)
  }

  /// The same for all functions of a module, or for one of them.
  package func addFunctionView(ofModule name: String, only function: String? = nil) throws {
    try requireControl(ofView: name, by: "addFunctionView")
    try modules.load(name, from: nil, self)
    guard let module = modules.module(name), let text = text(of: module) else {
      throw KernelError(.name, "the text of the module `\(name)` is not known")
    }
    var view = view(name, isModule: true, text)
    if let function {
      let older = keptView(name)
      view.chosen = older == nil ? [function] : older?.chosen?.union([function])
    }
    try site.functionViews.add(view, on: site.host.disk)
    lendRights(to: module)
  }

  private func source(of module: Module) -> SourceText? { module.text.statements.first.flatMap { sources[$0.span] } }

  private func text(of module: Module) -> String? {
    source(of: module).map { String(decoding: $0.bytes, as: UTF8.self) }
  }

  /// Lets the functions of a module that are views run with the rights of the view's owner, if the module has the same
  /// text. A module that has no other source than the view has no other functions.
  func lendRights(to module: Module) {
    guard let view = keptView(module.name), view.isModule, view.text == text(of: module) else { return }
    if let chosen = view.chosen, source(of: module)?.name == view.sourceName {
      module.functions = module.functions.filter { chosen.contains($0.key) }
    }
    for (name, function) in module.functions where view.chosen?.contains(name) ?? true {
      (function as? ScriptFunction)?.lendRights(of: view.owner, asView: module.qualified(name))
    }
  }

  /// Removes a function view, one function of a module, `a::f`, or with its name a whole module.
  /// - Throws: `.name` when there is no such view, `.io`.
  package func dropFunctionView(_ name: String) throws {
    try requireControl(ofView: name, by: "dropFunctionView")
    let words = name.split(separator: ":")
    if var view = keptView(words.dropLast().joined(separator: "::")), view.isModule,
      case let known = functions(of: view), known.contains(where: { $0.name == name })
    {
      let left = known.filter { $0.name != name }
      guard !left.isEmpty else { return try site.functionViews.remove(view.name, on: site.host.disk) }
      view.chosen = Set(left.compactMap { $0.name.split(separator: ":").last.map(String.init) })
      return try site.functionViews.add(view, on: site.host.disk)
    }
    try site.functionViews.remove(name, on: site.host.disk)
    if arrivals.removeValue(forKey: name) != nil { functions[name] = nil }
  }

  /// The functions that can be called because of a view, with their texts.
  package func functions(of view: FunctionView) -> [(name: String, text: String)] {
    guard view.isModule else { return [(view.name, view.text)] }
    return definitions(in: view).map { (view.name + "::" + ($0.name?.text ?? ""), $0.source.text($0.span)) }
  }

  private func view(_ name: String, isModule: Bool, _ text: String) -> FunctionView {
    FunctionView(
      name: name, isModule: isModule, owner: principal.identity.name, created: host.clock.wallNanoseconds(),
      text: text, isRemote: isRemote)
  }

  /// The functions in the text of a view; of a module those that are views.
  private func definitions(in view: FunctionView) -> [FunctionDefinition] {
    parseUnit(source(of: view), options: parserOptions()).unit.statements.compactMap { statement in
      guard case .function(let definition) = statement.kind, let name = definition.name?.text else { return nil }
      return view.chosen?.contains(name) ?? true ? definition : nil
    }
  }

  /// Adds the text of a function behind those of the session's functions whose names occur in it.
  private func collect(_ definition: FunctionDefinition, _ texts: inout [String], _ seen: inout Set<String>) {
    guard let name = definition.name?.text, seen.insert(name).inserted else { return }
    let text = definition.source.text(definition.span)
    for word in text.split(whereSeparator: { !($0.isLetter || $0.isNumber || $0 == "_") }) {
      guard let called = functions[String(word)] as? ScriptFunction else { continue }
      // A view of an earlier format is read by its own rules, so it is found by its name.
      if called.definition.source.legacy != .current, keptView(String(word)) != nil { continue }
      collect(called.definition, &texts, &seen)
    }
    texts.append(definition.annotatedText)
  }

  /// The function that was kept for all sessions under `name`.
  func functionView(named name: String) -> Function? {
    guard let view = keptView(name), !view.isModule else { return nil }
    for definition in definitions(in: view) {
      if let own = definition.name?.text, functions[own] == nil { received[own] = definition }
    }
    let function = receivedFunction(named: name)
    (function as? ScriptFunction)?.lendRights(of: view.owner, asView: name)
    return function
  }

  /// The hint for the name of a function view whose text an earlier release accepted, and this one rejects; nil for any
  /// other name.
  func hint(forRejectedView name: String) -> String? {
    guard let view = keptView(name), !view.isModule else { return nil }
    let text = source(of: view)
    guard let error = parseUnit(text, options: parserOptions()).diagnostics.first else { return nil }
    return "the function view has an error in line \(text.position(of: error.span.start).line): \(error.message); "
      + "`getFunctionViews()` has its text"
  }

  /// The text of a module that was kept for all sessions.
  func moduleView(named name: String) -> SourceText? {
    guard let view = keptView(name), view.isModule else { return nil }
    return source(of: view)
  }

  private func source(of view: FunctionView) -> SourceText {
    sources.add(view.text, name: view.sourceName, isRemote: view.isRemote, legacy: view.legacy)
  }

  /// Nil also where the home directory cannot be read: a name that is not known is then the error to tell.
  private func keptView(_ name: String) -> FunctionView? {
    do { return try site.functionViews.view(name, on: site.host.disk) } catch { return nil }
  }

  /// The reason why the function views or catalogs of the home directory cannot be read, as the hint for a name that
  /// may be one of them; nil when they can.
  var unreadableNamesHint: String? {
    do {
      _ = try site.functionViews.all(on: site.host.disk)
      _ = try databases.schemas.names()
      return nil
    } catch let error as HostError where error.code == HostError.notAllowed {
      // A session that may not read the home directory has no stored names.
      return nil
    } catch { return "it may be a stored name, but \(error)" }
  }

  /// The module called `name`, if it is loaded or kept for all sessions.
  func knownModule(_ name: String) -> Module? {
    if let module = modules.module(name) { return module }
    guard let view = keptView(name), view.isModule else { return nil }
    do { return try modules.load(name.split(separator: ":").map(String.init), self, at: .none) } catch { return nil }
  }
}

/// The body of a function view.
/// - Source: documentation, addFunctionView.md: a user may run it without rights to the data that it reads.
private final class ViewAction: Action, GuardingAction {
  private let name: String
  fileprivate var owner: String
  let body: Action

  init(_ name: String, owner: String, _ body: Action) {
    (self.name, self.owner, self.body) = (name, owner, body)
    super.init(span: body.span)
  }

  override func run(_ frame: Frame) throws -> Completion { try run(body, frame) }

  func run(_ body: Action, _ frame: Frame) throws -> Completion {
    let session = frame.session
    let caller = session.principal.identity
    guard AccessGate.isActive, caller.name != owner else { return try body.run(frame) }
    if session.site.users.hasRight("VIEW_EXEC", to: name, for: caller) {
      return try session.withViewOwner(owner) { try body.run(frame) }
    }
    // The caller's own rights apply, so the code must be that of a user who has them all.
    guard !session.isLimited(viewOwner: owner) else {
      throw KernelError.noPrivilege("Not granted to execute view \(name)")
    }
    return try body.run(frame)
  }
}

extension SessionContext {
  /// The function view whose stored text has a definition; nil for other functions.
  func functionView(defining definition: FunctionDefinition) -> FunctionView? {
    let source = definition.source
    guard source.name.hasPrefix(FunctionView.sourcePrefix),
      let view = keptView(String(source.name.dropFirst(FunctionView.sourcePrefix.count)))
    else { return nil }
    return source.bytes.elementsEqual(view.text.utf8) ? view : nil
  }

  /// Keeps each function in the text of a view within the rights of the owner, also in jobs and in `peach`.
  func limited(_ body: Action, of definition: FunctionDefinition, in view: FunctionView) -> Action {
    guard isLimited(viewOwner: view.owner) else { return body }
    let name = view.isModule ? view.name + "::" + (definition.name?.text ?? "") : view.name
    return ViewAction(name, owner: view.owner, body)
  }

  fileprivate func isLimited(viewOwner: String) -> Bool {
    var identity = principal.identity
    identity.viewOwner = viewOwner
    return site.users.isLimited(identity)
  }

  /// An administrator may change all function views, and a user with `VIEW_OWNER` those that are new or the user's.
  fileprivate func requireControl(ofView name: String, by function: String) throws {
    guard !isAdministrator else { return }
    let identity = principal.identity
    guard site.users.hasRight("VIEW_OWNER", to: name, for: identity) else {
      throw KernelError.noPrivilege("Only administrators and users with VIEW_OWNER execute function \(function)")
    }
    let module = name.split(separator: ":").dropLast().joined(separator: "::")
    // The owner of a damaged view is not known.
    let (views, disk) = (site.functionViews, site.host.disk)
    if let view = try views.view(name, on: disk) ?? views.view(module, on: disk), view.owner != identity.name {
      throw KernelError.noPrivilege("The function view \(view.name) is that of another user")
    }
  }
}

extension ScriptFunction {
  /// Runs the function with the rights of `owner` from now on, for users with the right `VIEW_EXEC`.
  fileprivate func lendRights(of owner: String, asView name: String) {
    if let view = code.body as? ViewAction {
      view.owner = owner
    } else if let body = code.body {
      code.body = ViewAction(name, owner: owner, body)
    }
  }
}
