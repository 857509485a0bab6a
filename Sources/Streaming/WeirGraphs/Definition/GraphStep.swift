import WeirAdmin
import WeirRuntime
import WeirSyntax
import WeirTables

/// A value of a graph's definition, in the forms for other sessions and for later processes.
struct GraphArgument {
  let name: String
  let parcel: Parcel
  /// The value in its author's session, until `store` has been called.
  private(set) var original: EmbeddedValue?
  /// Empty before `store`, and for a value that ends with the process.
  private(set) var stored: [UInt8] = []

  init(_ name: String, _ value: borrowing Cell, in session: SessionContext) throws {
    self.name = name
    if let function = value.function {
      parcel = try Parcel(sharing: function, of: session)
    } else {
      parcel = try Parcel(value)
    }
    original = EmbeddedValue(value.copiedForAssignment(unlessShared: session))
  }

  init(_ name: String, stored: [UInt8], in path: String) {
    self.name = name
    self.stored = stored
    parcel = .counterpart(of: JobValue(stored, in: path, isJob: false))
  }

  /// - Throws: `.unsupported` for a value that ends with the process.
  mutating func store(in session: SessionContext) throws {
    guard let value = original.take() else { return }
    stored = try JobValue.encode(value.cell, in: session)
  }

  func isCopy(of other: GraphArgument) -> Bool {
    name == other.name && !stored.isEmpty && JobValue.isSame(stored, as: other.stored)
  }

  func value(in session: SessionContext) throws -> EmbeddedValue {
    EmbeddedValue(try parcel.copy().unpack(in: session))
  }

  /// This argument in its stored form. Its metacode takes along the variables and functions that it names.
  /// - Parameter input: the columns that hide variables.
  func closed(over input: TableSnapshot, in session: SessionContext) throws -> GraphArgument {
    var globals: CapturedVariables = [:]
    for name in try names() where input.columnIndex(name) == nil {
      if let value = session.globals.value(name) { globals[name] = EmbeddedValue(value) }
    }
    func closed(_ value: EmbeddedValue) -> EmbeddedValue {
      guard let code = value.cell.code else { return value }
      return EmbeddedValue(
        .code(CodeObject(code.content, variables: code.variables.merging(globals) { own, _ in own })))
    }
    var value: EmbeddedValue = closed(try self.value(in: session))
    if let rules = value.cell.tuple {
      value = .tuple((0..<rules.count).map { closed(EmbeddedValue(rules.cell(at: $0))) })
    }
    return GraphArgument(name, stored: try JobValue.encode(value.cell, in: session), in: name)
  }

  /// The names in its metacode, which may be variables of the session.
  func names() throws -> Set<String> {
    var words: NameCollector = NameCollector()
    if let original { try Self.collect(original.cell, into: &words) }
    return words.allNames
  }

  @inline(never)
  private static func collect(_ value: borrowing Cell, into words: inout NameCollector) throws {
    try ValueWalk.check()
    for item in value.code?.items ?? [] { words.visit(item.expression) }
    let parts: [Vector?] = [value.vector, try value.dictionary?.values] + (value.table?.memorySnapshot.columns ?? [])
    for case let part? in parts where part.storage == .any {
      for index in 0..<part.count { try collect(part.cell(at: index), into: &words) }
    }
  }
}

extension Cell {
  /// A copy that later changes of a variable do not reach. A table or a shared object stays itself.
  fileprivate func copiedForAssignment(unlessShared session: SessionContext) -> Cell {
    heapKind == .table || session.shared.name(of: self) != nil ? copy() : copiedForAssignment()
  }
}

/// One call of a `StepMethod`.
struct GraphStep {
  let method: StepMethod
  /// The indices of the steps before it: none, one, or the left and the right one of a join.
  var inputs: [Int] = []
  /// The full name of its table or engine, or the name of its variable; empty for none.
  var name: String = ""
  /// Its position among the steps that are nodes.
  var number: Int = 0
  var arguments: [GraphArgument] = []

  /// The full name of the stream table that it reads or writes.
  var table: String? { [.source, .sourceByName, .buffer, .sink].contains(method.role) && !name.isEmpty ? name : nil }
  /// As `table`, and also a dead-letter table.
  var declaredTable: String? { method.role == .deadLetters ? name : table }
  var isKeyed: Bool { arguments.contains { $0.name == "keyColumn" } }
  /// Whether the steps after it get their rows from a subscription.
  var isSubscribed: Bool { [.source, .sourceByName, .buffer].contains(method.role) }

  /// Whether its results may depend on earlier rows.
  var hasState: Bool {
    guard method.role != .udf else { return arguments.contains { $0.name == "variableNames" } }
    return method.isVariable || method.isBuiltinEngine && method.name != "ruleEngine"
  }

  /// Whether the system clock decides the windows of an engine, or gives its rows their times.
  func followsClock(_ values: StepValues) throws -> Bool {
    try values.integer("useSystemTime").map { $0 != 0 } ?? false || values.strings("triggeringPattern") == ["interval"]
  }

  var label: String {
    guard name.isEmpty else { return name }
    return "\(method.isEngine && method.role != .map ? "engine" : method.name)_\(number)"
  }

  func values(in session: SessionContext) throws -> StepValues {
    StepValues(list: try arguments.map { ($0.name, try $0.value(in: session)) })
  }

  /// The step in a message, such as `step 2, sink bars`.
  var title: String {
    let subject: String = name.isEmpty ? "" : " " + GraphSchema.ownPart(of: name)
    return (method.isNode ? "step \(number), " : "") + method.name + subject
  }

  /// Whether both steps have the same method, and have stored the same arguments.
  func isCopy(of other: GraphStep) -> Bool {
    guard method === other.method else { return false }
    return arguments.elementsEqual(other.arguments) { $0.isCopy(of: $1) }
  }

  /// Runs `body`, and names this step in its error.
  func explaining(of graph: String, _ body: () throws -> Void) throws {
    do { try body() } catch {
      var failure: ScriptError = ScriptError(error, at: .none)
      failure.text = "\(graph), \(title): \(failure.text)"
      throw failure
    }
  }
}

/// The arguments of a step in one session.
struct StepValues {
  var list: [(name: String, value: EmbeddedValue)]

  subscript(name: String) -> EmbeddedValue? {
    get { list.first { $0.name == name }?.value }
    set {
      list.removeAll { $0.name == name }
      if let newValue { list.append((name, newValue)) }
    }
  }

  /// The string or strings of an argument; none if it is left out.
  func strings(_ name: String) throws -> [String] { try self[name]?.strings() ?? [] }

  func integer(_ name: String) throws -> Int? { try self[name].map { Int(try $0.cell.asInt64()) } }
}

extension EmbeddedValue {
  static func text(_ text: String) -> EmbeddedValue { EmbeddedValue(.string(text)) }

  /// A new table with these columns, and without rows.
  static func table(like shape: TableSnapshot) throws -> EmbeddedValue {
    EmbeddedValue(.table(try Table(names: shape.names, columns: shape.columns.map { try $0.emptyLike(capacity: 0) })))
  }

  static func tuple(_ members: [EmbeddedValue]) -> EmbeddedValue {
    let tuple: AnyVector = AnyVector(capacity: members.count)
    for member in members { tuple.push(member.cell.copy()) }
    return EmbeddedValue(.vector(tuple))
  }

  func strings() throws -> [String] { try cell.vector?.literals() ?? cell.textValue.map { [$0] } ?? [] }

  /// The columns of a table of any kind, without rows.
  func shape() throws -> TableSnapshot {
    guard let shape = try cell.rowTarget?.columnShape() else { throw KernelError.type("a table was expected") }
    return try TableSnapshot(names: shape.names, columns: shape.columns.map { try $0.emptyLike(capacity: 0) })
  }
}

extension SessionContext {
  @discardableResult
  func apply(_ function: Function, _ arguments: [EmbeddedValue]) throws -> EmbeddedValue {
    let slab: ArgumentSlab = ArgumentSlab(count: arguments.count)
    for (index, argument) in arguments.enumerated() { slab[index] = argument.cell.copy() }
    return EmbeddedValue(try call(function, slab.cells, count: slab.count))
  }

  /// Calls a built-in with the arguments of a method after its receiver and its first one, and with their names.
  func forward(restOf call: borrowing Call, to name: String) throws -> EmbeddedValue {
    let function: Function = try builtin(name)
    var texts: [String?] = []
    for index in 2..<call.count { texts.append(call.argumentName(index)) }
    let names: ArgumentNames = ArgumentNames(texts, elements: [], aliased: [])
    defer { withExtendedLifetime(names) {} }
    return EmbeddedValue(
      try function.invoke(
        Call(call.arguments + 2, count: texts.count, state: state, function: function, argumentNames: names)))
  }

  @discardableResult
  func apply(_ name: String, _ arguments: [EmbeddedValue]) throws -> EmbeddedValue {
    try apply(try builtin(name), arguments)
  }

  /// Calls a built-in with those of the values for which it has parameters.
  /// - Parameter tableNames: the names by which metrics qualify columns, by the parameters of their tables.
  @discardableResult
  func forward(_ values: StepValues, to name: String, tableNames: [String: String] = [:]) throws -> EmbeddedValue {
    let function: Function = try builtin(name)
    let parameters: FunctionParameters = function.parameters
    let spellings: [String: String] = ["keyPurgeFreqInSecond": "keyPurgeFreqInSec", "asyncWrite": "asynWrite"]
    let slab: ArgumentSlab = ArgumentSlab(count: parameters.list.count)
    for (name, value) in values.list {
      guard let index = parameters.index(of: name) ?? spellings[name].flatMap(parameters.index(of:)) else { continue }
      slab[index] = value.cell.copy()
    }
    let names: ArgumentNames = ArgumentNames(parameters.list.map { tableNames[$0.name] }, elements: [], aliased: [])
    defer { withExtendedLifetime(names) {} }
    return EmbeddedValue(
      try function.invoke(Call(slab.cells, count: slab.count, state: state, function: function, argumentNames: names)))
  }

  private func builtin(_ name: String) throws -> Function {
    guard let function = catalog.function(name) else { throw KernelError.unsupported("there is no `\(name)`") }
    return function
  }
}
