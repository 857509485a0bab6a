import WeirSyntax
import WeirTables

/// The names of a function, or of the script around all functions, and their slots.
package final class Scope {
  /// The function whose text stands around this one's; nil for the script itself and for functions defined at its top.
  package let enclosing: Scope?
  /// The script itself: its variables are the session's.
  let isTopLevel: Bool
  /// The module whose text this is part of; nil for a script.
  package let module: Module?
  private(set) var slots: [String: Int] = [:]
  /// For each parameter, the span from the first to the last place at which the function names it.
  private var parameterUses: [String: SourceSpan] = [:]
  /// Parameters that the function may not change, and captured variables.
  private(set) var readOnly: Set<String> = []
  /// Variables of the scopes around, in the order of their capture: the name, the slot here, and the node that reads
  /// the value there.
  private(set) var captures: [(name: String, slot: Int, node: Node)] = []
  /// Slot 0 is the returned value.
  package private(set) var frameSize = 1
  /// Local variables that `const` gave their values.
  var constants: Set<String> = []
  var tableParameters = TableParameters()
  /// Loops around what is being lowered.
  var loops = 0
  var assignedValues: [String: AssignedValue] = [:]
  /// Whether several returned scalars stay a tuple, as they do in a function with `@jit`.
  var returnsTuples = false
  /// For the scope of a method: its class.
  var classContext: ClassContext?
  /// Functions that were defined inside this one.
  package var functions: [String: Node] = [:]
  /// The functions that the text of this function has named, also within its lambdas.
  private(set) var namedFunctions: [String: Function] = [:]
  /// The columns of the query whose expressions are being lowered.
  package var columns: QueryColumns?
  /// The tables of `with` around the query that is being lowered or run.
  package var commonTables: [String: Node] = [:]
  /// For each subquery, the columns of the query around it that variables hide.
  package var hiddenColumns: [SourceSpan: Set<String>] = [:]
  /// While the expressions of a query are bound, long after the function around it was lowered: its frame has its size.
  package var isSealed = false
  /// The parameters and variables, while a text is analysed.
  var symbols: [String: ScriptSymbol] = [:]
  /// Whether the function has the annotation `@jit`.
  var hasJIT: Bool = false

  package init(enclosing: Scope?, isTopLevel: Bool, module: Module? = nil) {
    self.enclosing = enclosing
    self.isTopLevel = isTopLevel
    self.module = module ?? enclosing?.module
  }

  func addParameter(_ name: String, isMutable: Bool) {
    _ = makeSlot(name)
    parameterUses[name] = SourceSpan.none
    if !isMutable { readOnly.insert(name) }
  }

  /// Records that a parameter is named. Other names are ignored.
  func noteUse(of name: String, at span: SourceSpan) {
    guard !isSealed, span != .none, let uses = parameterUses[name] else { return }
    parameterUses[name] = uses == .none ? span : uses.through(span)
  }

  func noteUse(of function: Function, named name: String) {
    guard !isTopLevel, !isSealed else { return }
    namedFunctions[name] = function
    enclosing?.noteUse(of: function, named: name)
  }

  /// Whether the name is a parameter that the function names only within a span.
  package func isParameter(_ name: String, namedOnlyAt span: SourceSpan) -> Bool {
    guard !isTopLevel, let uses = parameterUses[name], uses != .none else { return false }
    return span.start <= uses.start && uses.end <= span.end
  }

  package func slot(of name: String) -> Int? { slots[name] }

  /// The slot of a local variable, made at its first assignment. A parameter that is assigned as a whole becomes a
  /// variable of its own.
  package func makeSlot(_ name: String) -> Int {
    readOnly.remove(name)
    if let slot = slots[name] { return slot }
    let slot = frameSize
    frameSize += 1
    slots[name] = slot
    return slot
  }

  func capture(_ name: String, _ node: Node) -> Int {
    let slot = makeSlot(name)
    captures.append((name, slot, node))
    readOnly.insert(name)
    return slot
  }

  package func isCaptured(_ name: String) -> Bool { captures.contains { $0.name == name } }

  /// Whether the name is a variable of the session that this function has captured, also through those around it.
  func capturesFromSession(_ name: String) -> Bool {
    guard let enclosing, readOnly.contains(name), let node = captures.first(where: { $0.name == name })?.node else {
      return false
    }
    return node is GlobalNode || enclosing.capturesFromSession(name)
  }

  /// The names that are visible here, for suggestions.
  var visibleNames: [String] { slots.keys + (enclosing?.visibleNames ?? []) }
}

extension Scope {
  /// The table of `with` called `name` around this scope.
  package func commonTableNode(_ name: String) -> Node? { commonTables[name] ?? enclosing?.commonTableNode(name) }
}
