import WeirHost
import WeirRuntime
import WeirStreams
import WeirSyntax
import WeirTables

/// Runs the units of a user who edits code and runs it again, and reports the old code that is still in use.
final class EditingSession {
  /// A subscription. A new one with the same topic has another number.
  private struct HandlerKey: Hashable {
    let node: String
    let number: Int
  }

  /// The source texts of the functions that each handler calls, by name, as they were at the last check.
  private var handlerCode: [HandlerKey: [String: String]] = [:]

  private static let lastValueName = "_"

  func run(_ unit: SourceUnit, in session: SessionContext, lastValue: EmbeddedValue?) throws {
    session.modules.reportEdits(to: session)
    session.showsHints = true
    defer {
      session.showsHints = false
      reportStaleHandlers(in: session)
    }
    let body = { try session.run(unit.text, name: unit.name) }
    switch unit.origin {
    case .script: try body()
    case .typed: try Self.lend(lastValue, to: unit, in: session, body)
    case .read(let path): try ScriptReading.current.withValue(ScriptReading(path: path), body)
    }
  }

  /// Defines `_` while `body` runs, unless the user has a variable of that name.
  private static func lend(
    _ value: EmbeddedValue?, to unit: SourceUnit, in session: SessionContext, _ body: () throws -> Void
  ) throws {
    guard let value, !session.globals.isDefined(lastValueName),
      ScriptWords(unit.text).items.contains(where: { $0.text == lastValueName })
    else { return try body() }
    let lent = EmbeddedValue(value.cell.copiedForAssignment())
    session.globals.set(lastValueName, lent.cell.copy())
    defer {
      // An assignment has made it the user's variable.
      if let present = session.globals.value(lastValueName), present.raw.tag == lent.cell.raw.tag,
        present.raw.bits == lent.cell.raw.bits
      {
        session.globals.remove(lastValueName)
      }
    }
    try body()
  }

  /// - Returns: the answer to `.reload`.
  func reloadModules(in session: SessionContext) throws -> String {
    let modules: [Module]
    do { modules = try session.enterFromOutside { try session.modules.reload(session) } } catch {
      session.notify("weir: no module was reloaded, so the old code is still in use")
      throw error
    }
    guard !modules.isEmpty else { return "no module has been edited" }
    // Calls are bound when a function is defined, also those that reach an edited module through another one.
    var changed = Set(modules.flatMap(\.functions.keys))
    var waiting = session.modules.all.flatMap { $0.functions.map { (name: $0.key, function: $0.value, isOwn: false) } }
    waiting += session.functions.map { (name: $0.key, function: $0.value, isOwn: true) }
    var stale: [String] = []
    while let index = waiting.firstIndex(where: { Self.mentions(changed, in: Self.text(of: $0.function)) }) {
      let caller = waiting.remove(at: index)
      changed.insert(caller.name)
      if caller.isOwn { stale.append(caller.name) }
    }
    if !stale.isEmpty {
      session.notify("weir: define these functions again, because they still call the old code: \(Self.list(stale))")
    }
    for handler in StreamHub.existing(at: session.site)?.scriptHandlers ?? []
    where Self.mentions(changed, in: handler.text) {
      session.notify("weir: the subscription \(handler.topic) still runs the old code; \(Self.advice)")
    }
    recordHandlers(in: session)
    return "reloaded " + modules.map(\.name).joined(separator: ", ")
  }

  private static let advice = "unsubscribe and subscribe again"

  private func reportStaleHandlers(in session: SessionContext) {
    for (topic, names) in recordHandlers(in: session) {
      session.notify(
        "weir: the subscription \(topic) still runs the old definition of \(Self.list(names)); \(Self.advice)")
    }
  }

  /// - Returns: the subscriptions whose functions have been defined differently since the last call, with their names.
  @discardableResult
  private func recordHandlers(in session: SessionContext) -> [(topic: String, names: [String])] {
    let (earlier, node) = (handlerCode, session.site.alias)
    handlerCode = earlier.filter { $0.key.node != node }
    return (StreamHub.existing(at: session.site)?.scriptHandlers ?? []).compactMap { handler in
      let key = HandlerKey(node: node, number: handler.number)
      let present = Self.texts(ofFunctionsIn: handler.text, session)
      handlerCode[key] = present
      let names = (earlier[key] ?? [:]).filter { name, text in present[name].map { $0 != text } ?? false }.keys
      return names.isEmpty ? nil : (handler.topic, Array(names))
    }
  }

  /// The texts of the script functions that a text names, at any depth, by their names.
  private static func texts(ofFunctionsIn text: String, _ session: SessionContext) -> [String: String] {
    let known = session.modules.imported.reduce(session.functions) { $0.merging($1.functions) { $1 } }
    var found: [String: String] = [:]
    var waiting = [text]
    while let text = waiting.popLast() {
      let words = Set(text.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" })
      for (name, function) in known where found[name] == nil && words.contains(name.lowercased()[...]) {
        let methods: [Function]? = (function as? ClassObject)?.methods.sorted { $0.key < $1.key }.map(\.value)
        let own = (methods ?? [function]).map(Self.text(of:)).joined(separator: "\n")
        found[name] = own
        waiting.append(own)
      }
    }
    return found
  }

  private static func text(of function: Function) -> String {
    (function as? ScriptFunction).map { $0.definition.source.text($0.definition.span) } ?? ""
  }

  private static func mentions(_ names: Set<String>, in text: String) -> Bool {
    ScriptWords(text).items.contains { names.contains($0.text) }
  }

  private static func list(_ names: [String]) -> String { names.sorted().map { "`\($0)`" }.joined(separator: ", ") }
}
