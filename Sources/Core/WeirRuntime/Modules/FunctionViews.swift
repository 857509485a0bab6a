import Synchronization
import WeirHost
import WeirLog
import WeirStorage
import WeirSyntax
import WeirTables

/// A function view: a function, or the functions of a module, stored for all sessions.
package struct FunctionView: Sendable {
  /// The function with the session's functions and classes that it may call, or the text of a module.
  fileprivate let unit: StoredUnit
  /// The functions of the module that are views; nil for all.
  fileprivate var chosen: Set<String>?
  /// Wall-clock time in nanoseconds.
  package let created: Int64

  /// The name of the function or module.
  package var name: String { unit.header.view }
  package var isModule: Bool { !unit.header.module.isEmpty }
  package var owner: String { unit.header.owner }
  package var text: String { unit.text }
}

/// The function views of a process. Each is a text file in the home directory, so that they survive the process.
package final class FunctionViews: Sendable {
  private let directory: String
  private let isReadOnly: Bool
  private let notify: @Sendable (String) -> Void
  /// Views by name, or the errors of their files; nil until they are first read.
  private let known = Mutex<[String: Result<FunctionView, KernelError>]?>(nil)

  init(_ settings: SiteSettings) {
    directory = FilePath.join(settings.directory, "functionViews")
    isReadOnly = settings.isReadOnly
    notify = settings.notify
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
          let view = try Self.read(path, inventory(disk)) { notify("weir: \($0)") }
          views[view.name] = .success(view)
        } catch let error as KernelError where error.cause == .corruption {
          views[Self.name(ofFile: path)] = .failure(error)
        }
      }
      known = views
      return views
    }
  }

  /// Makes the next access read the files again, which another process may have written.
  func reload() { known.withLock { $0 = nil } }

  private func inventory(_ disk: any Disk) -> Inventory { Inventory(of: FilePath.parent(of: directory), on: disk) }

  static func files(in directory: String, on disk: any Disk) throws -> [String] {
    try disk.paths(in: directory, of: .file).filter { $0.hasSuffix(FunctionView.fileEnding) }
  }

  static func read(_ path: String, _ inventory: Inventory, notify: (String) -> Void) throws -> FunctionView {
    let bytes = try inventory.checkedContents(of: path, isValid: FunctionView.isValidEdit, notify: notify)
    guard try FunctionView.mark.matches(bytes, in: path),
      let view = FunctionView(fileText: String(decoding: bytes, as: UTF8.self))
    else { throw KernelError.corruption("'\(path)' is not a function view") }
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

  /// A script. The first line is a comment with the kind of view, such as `module:f1,f2` for two functions of a module.
  /// With `+9` after the kind, the nine lines after the text are an archive of its dependencies. `RemoteCode.mark`
  /// stands before the text, and `StoredCode.mark` at the end.
  fileprivate var fileText: String {
    var kind = isModule ? "module" + (chosen.map { ":" + $0.sorted().joined(separator: ",") } ?? "") : "function"
    var body = (unit.header.isRemote ? RemoteCode.mark : "") + text
    if !unit.links.isEmpty {
      let archive = StoredUnit(StoredUnit.Header(), text: "", links: unit.links).archive
      kind += "+\(StoredUnit.lines(of: archive).count)"
      body += "\n" + archive
    }
    let mark = String(decoding: FunctionView.mark.bytes, as: UTF8.self)
    return "\(mark) \(name) \(kind) \(created) \(owner)\n\(body)\n"
      + (unit.header.legacy == .unmarkedFunctions ? "" : StoredCode.mark(unit.header.legacy))
  }

  /// Whether a changed file still has the same view, and no new syntax error. One changed bit or a lost end is more
  /// likely a fault than an edit, and such code must not run.
  static func isValidEdit(_ bytes: [UInt8], of original: [UInt8]) -> Bool {
    let changedBits: Int = zip(bytes, original).reduce(0) { $0 + ($1.0 ^ $1.1).nonzeroBitCount }
    guard changedBits > 1, !bytes.contains(0), bytes.starts(with: original.prefix { $0 != UInt8(ascii: "\n") }),
      let new = FunctionView(fileText: String(decoding: bytes, as: UTF8.self)),
      let old = FunctionView(fileText: String(decoding: original, as: UTF8.self)),
      new.unit.header.legacy == old.unit.header.legacy, new.unit.header.isRemote == old.unit.header.isRemote
    else { return false }
    let errorCounts: [Int] = [new, old].map {
      parseUnit(SourceText(name: $0.name, text: $0.text), options: ParserOptions(.withoutSession)).diagnostics.count
    }
    return errorCounts[0] <= errorCounts[1]
  }

  fileprivate init?(fileText: String) {
    let rules = StoredCode.rules { fileText.hasSuffix($0) }
    var lines = StoredUnit.lines(of: String(fileText.dropLast(rules.map { StoredCode.mark($0).count } ?? 0)))
    let words = lines.removeFirst().dropFirst(FunctionView.mark.bytes.count).split(separator: " ", maxSplits: 3)
    if lines.last == "" { lines.removeLast() }
    guard words.count == 4, let created = Int64(words[2]), let first = lines.first else { return nil }
    let kind = words[1].prefix { $0 != "+" }.split(separator: ":")
    let header = StoredUnit.Header(
      module: kind.first == "module" ? String(words[0]) : "", view: String(words[0]), owner: String(words[3]),
      legacy: rules ?? .unmarkedFunctions, isRemote: RemoteCode.isMarked(first + "\n"))
    if header.isRemote { lines.removeFirst() }
    var links: [String: StoredUnit] = [:]
    if let count = Int(words[1].drop { $0 != "+" }) {
      guard count < lines.count, let archived = StoredUnit(archive: lines.suffix(count).joined(separator: "\n")) else {
        return nil
      }
      links = archived.links
      lines.removeLast(count)
    }
    self.init(
      unit: StoredUnit(header, text: lines.joined(separator: "\n"), links: links),
      chosen: kind.count > 1 ? Set(kind[1].split(separator: ",").map(String.init)) : nil, created: created)
  }
}

extension SessionContext {
  /// Stores a script function for all sessions, with the functions, classes and modules that it needs.
  /// - Throws: `.type` for an anonymous function, and for one that no script defined; `.io`.
  package func addFunctionView(_ function: Function) throws {
    if let script = function as? ScriptFunction, let module = script.code.module, let name = script.definition.name {
      return try addFunctionView(ofModule: module, only: name.text)
    }
    guard let script = function as? ScriptFunction, let name = script.definition.name?.text,
      try (home(of: script)?.functions ?? functions)[name] === script
    else {
      throw KernelError.type("only a function that a script defines under a name can be kept, got `\(function.name)`")
    }
    guard catalog.function(name) == nil else {
      throw KernelError(
        .name, "a function view cannot have the name of the built-in function `\(name)`", hint: "choose another name")
    }
    try requireControl(ofView: name, by: "addFunctionView")
    let collector = DependencyCollector(self, owner: principal.identity.name)
    try collector.add(script, as: name)
    let view = view(name, of: script.definition.source.storedUnit ?? collector.unit())
    try site.functionViews.add(view, on: site.host.disk)
    script.lendRights(of: view.owner, asView: name)
  }

  /// The same for all functions of a module, or for one of them.
  package func addFunctionView(ofModule name: String, only function: String? = nil) throws {
    try requireControl(ofView: name, by: "addFunctionView")
    try modules.load(name, from: nil, self)
    guard let module = modules.module(name), !module.text.isBuiltIn,
      let unit = try DependencyCollector(self, owner: principal.identity.name).unit(of: module)
    else { throw KernelError(.name, "the text of the module `\(name)` is not known") }
    var view = view(name, of: unit)
    if let function {
      let older = keptView(name)
      view.chosen = older == nil ? [function] : older?.chosen?.union([function])
    }
    try site.functionViews.add(view, on: site.host.disk)
    lendRights(to: module)
  }

  /// Lets the functions of a module or unit that are views run with the rights of the view's owner, if the view has
  /// the same text.
  func lendRights(to module: Module) {
    guard let view = keptView(module.text.unit?.header.view ?? module.name), view.isModule != module.isScript else {
      return
    }
    let isSame = module.text.unit.map { $0 === view.unit || $0.archive == view.unit.archive }
    guard isSame ?? (view.text == text(of: module)) else { return }
    for (name, function) in module.functions
    where view.isModule ? view.chosen?.contains(name) ?? true : name == view.name {
      (function as? ScriptFunction)?.lendRights(of: view.owner, asView: module.qualified(name))
    }
  }

  /// Whether scripts may call a function of a module that has no other source than a view.
  func isCallable(_ function: String, ofView module: String) -> Bool {
    keptView(module)?.chosen?.contains(function) ?? true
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
    modules.carried[name] = nil
    if arrivals.removeValue(forKey: name) != nil { functions[name] = nil }
  }

  /// The functions that can be called because of a view, with their texts.
  package func functions(of view: FunctionView) -> [(name: String, text: String)] {
    guard view.isModule else { return [(view.name, view.text)] }
    return definitions(in: view).map { (view.name + "::" + ($0.name?.text ?? ""), $0.source.text($0.span)) }
  }

  private func view(_ name: String, of unit: StoredUnit) -> FunctionView {
    var header = unit.header
    header.view = name
    header.owner = principal.identity.name
    header.isRemote = header.isRemote || isRemote
    return FunctionView(
      unit: StoredUnit(header, text: unit.text, links: unit.links), created: host.clock.wallNanoseconds())
  }

  /// The functions in the text of a view; of a module those that are views.
  private func definitions(in view: FunctionView) -> [FunctionDefinition] {
    parse(view.unit).unit.statements.compactMap { statement in
      guard case .function(let definition) = statement.kind, let name = definition.name?.text else { return nil }
      return view.chosen?.contains(name) ?? true ? definition : nil
    }
  }

  /// The built-in called `name`, or a function view of that name. No new view can have such a name.
  func builtinOrOlderView(named name: String) -> Function? {
    guard let builtin = catalog.function(name) else { return nil }
    guard let view = keptView(name), !view.isModule else { return builtin }
    return define(name, from: view.unit)
  }

  /// The function view called `name`, or else a function that stored code has brought along.
  func storedFunction(named name: String) -> Function? {
    guard answer(.isStoredFunction, name) else { return nil }
    guard let view = keptView(name), !view.isModule else { return carrier(of: name)?.functions[name] }
    return define(name, from: view.unit)
  }

  func hasStoredFunction(named name: String) -> Bool {
    keptView(name)?.isModule == false || modules.carried[name] != nil
  }

  /// The hint for the name of a function view whose text an earlier release accepted, and this one rejects; nil for any
  /// other name.
  func hint(forRejectedView name: String) -> String? {
    guard let view = keptView(name), !view.isModule else { return nil }
    let text = source(of: view.unit)
    guard let error = parseUnit(text, options: parserOptions()).diagnostics.first else { return nil }
    return "the function view has an error in line \(text.position(of: error.span.start).line): \(error.message); "
      + "`getFunctionViews()` has its text"
  }

  /// The text of a module that was kept for all sessions.
  func moduleView(named name: String) -> SourceText? {
    guard let view = keptView(name), view.isModule else { return nil }
    return source(of: view.unit)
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

  /// The module called `name`, if it is loaded, kept for all sessions, or a part of stored code.
  func knownModule(_ name: String) -> Module? {
    if let module = modules.module(name) { return module }
    for adopted in modules.imported { if let module = adopted.linked[name] { return module } }
    guard let view = keptView(name), view.isModule else { return carrier(of: name + "::") }
    do { return try modules.load(name.split(separator: ":").map(String.init), self, at: .none) } catch { return nil }
  }
}

/// The body of a function view.
/// - Source: documentation, addFunctionView.md: a user may run it without rights to the data that it reads.
private final class ViewAction: Action, GuardingAction {
  private let name: String
  fileprivate var owner: String
  /// Whether it belongs to a module that a view needs. `VIEW_EXEC` does not allow a direct call of it.
  private let isDependency: Bool
  let body: Action

  init(_ name: String, owner: String, isDependency: Bool = false, _ body: Action) {
    self.isDependency = isDependency
    (self.name, self.owner, self.body) = (name, owner, body)
    super.init(span: body.span)
  }

  override func run(_ frame: Frame) throws -> Completion { try run(body, frame) }

  func run(_ body: Action, _ frame: Frame) throws -> Completion {
    let session = frame.session
    let caller = session.principal.identity
    guard AccessGate.isActive, caller.name != owner else { return try body.run(frame) }
    let users = session.site.users
    if isDependency ? !users.isLimited(caller) : users.hasRight("VIEW_EXEC", to: name, for: caller) {
      let completion = try session.withViewOwner(owner) { try body.run(frame) }
      // A shared table that the caller may not use is returned as a copy, which needs no right.
      if case .returned = completion, let table = frame.locals[returnSlot].table, table.isShared,
        (try? table.require(.describe)) == nil
      {
        frame.locals[returnSlot] = .table(Table(table.snapshot))
      }
      return completion
    }
    // The caller's own rights apply, so the code must be that of a user who has them all.
    guard !session.isLimited(viewOwner: owner) else {
      throw KernelError.noPrivilege("Not granted to execute view \(name)")
    }
    return try body.run(frame)
  }
}

extension SessionContext {
  /// Keeps each function that was stored with a view within the rights of the owner, also in jobs and in `peach`.
  func limited(_ body: Action, of definition: FunctionDefinition, in header: StoredUnit.Header) -> Action {
    guard isLimited(viewOwner: header.owner) else { return body }
    let name = header.module.isEmpty ? header.view : header.module + "::" + (definition.name?.text ?? "")
    return ViewAction(name, owner: header.owner, isDependency: header.view.isEmpty, body)
  }

  fileprivate func isLimited(viewOwner: String) -> Bool {
    var identity = principal.identity
    identity.viewOwner = viewOwner
    return site.users.isLimited(identity)
  }

  /// An administrator may change all function views, and a user with `VIEW_OWNER` those that are new or the user's.
  /// It takes the lock of the data directory first, so that the change sees the views of other processes.
  fileprivate func requireControl(ofView name: String, by function: String) throws {
    try site.lockHome()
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
