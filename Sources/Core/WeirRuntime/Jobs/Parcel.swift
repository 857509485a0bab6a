import WeirSyntax
import WeirTables

/// A thread-safe resource that needs no session. Other sessions get the object itself.
package protocol SessionlessObject: HeapObject, Sendable {}

/// A value in transfer between sessions. It shares no mutable state with the sender, except tables and shared
/// dictionaries, which are thread-safe. Functions are sent as definitions and lowered again by the receiver, because
/// nodes belong to one session.
package indirect enum Parcel: @unchecked Sendable {
  // Unchecked: the value is a copy, and only the receiver unpacks it.
  case value(EmbeddedValue)
  case tuple([Parcel], isColumnar: Bool)
  case dictionary(keys: Vector, values: [Parcel], isOrdered: Bool)
  /// A function that is the same in every session.
  case builtin(Function)
  /// - Parameter module: the module that contains the function's text.
  case script(name: String, FunctionDefinition, module: String?, captures: [(name: String, value: Parcel)])
  case partial(Parcel, [Parcel])
  case template(Parcel, FunctionTemplate)
  case composed(Parcel, Parcel)
  case dataSource(DataSource, steps: [Parcel])
  /// A vector that both sessions have.
  case exchanged(VectorExchange)
  /// What the receiver's site has under the name of an object.
  case counterpart(of: any NamedObject)

  /// - Throws: `.type` for values that belong to one session: classes, their instances, files.
  package init(_ value: borrowing Cell) throws {
    if value.isHeap { try ValueWalk.check() }
    switch value.heapKind {
    case .function: self = try Parcel(function: value.unsafeObject(as: Function.self))
    case .vector where value.elementType == .any && value.tuple != nil:
      let tuple = value.unsafeObject(as: AnyVector.self)
      self = .tuple(try (0..<tuple.count).map { try Parcel(tuple.cell(at: $0)) }, isColumnar: tuple.isColumnar)
    case .dictionary:
      let dictionary = value.unsafeObject(as: DictionaryObject.self)
      if dictionary.isSynchronized { dictionary.beginSharing() }
      guard !dictionary.isShared else {
        self = .value(EmbeddedValue(value.copy()))
        return
      }
      let values = try dictionary.values
      self = .dictionary(
        keys: try dictionary.keys, values: try (0..<values.count).map { try Parcel(values.cell(at: $0)) },
        isOrdered: dictionary.isOrdered)
    case .table: self = .value(EmbeddedValue(value.copy()))
    case .resource where value.rowTarget != nil || value.databaseHandle != nil || value.object is any SessionlessObject:
      self = .value(EmbeddedValue(value.copy()))
    case .resource where value.dataSource != nil:
      let source = value.unsafeObject(as: DataSource.self)
      self = .dataSource(source, steps: try source.steps.map { try Parcel(function: $0) })
    case .instance, .resource:
      throw KernelError.type(
        "\(ValueDescription.short(value)) belongs to its session and cannot be sent to another one")
    default: self = .value(EmbeddedValue(value.copiedForAssignment()))
    }
  }

  /// A copy for another receiver.
  package func copy() throws -> Parcel {
    try ValueWalk.check()
    return switch self {
    case .value(let value): try Parcel(value.cell)
    case .tuple(let members, let isColumnar): .tuple(try members.map { try $0.copy() }, isColumnar: isColumnar)
    case .dictionary(let keys, let values, let isOrdered):
      .dictionary(keys: keys.sharingHeader(), values: try values.map { try $0.copy() }, isOrdered: isOrdered)
    case .builtin, .exchanged, .counterpart: self
    case .script(let name, let definition, let module, let captures):
      .script(name: name, definition, module: module, captures: try captures.map { ($0.name, try $0.value.copy()) })
    case .partial(let target, let bound): .partial(try target.copy(), try bound.map { try $0.copy() })
    case .template(let base, let template): .template(try base.copy(), template)
    case .composed(let first, let second): .composed(try first.copy(), try second.copy())
    case .dataSource(let source, let steps): .dataSource(source, steps: try steps.map { try $0.copy() })
    }
  }

  private init(function: Function) throws {
    try ValueWalk.check()
    switch function {
    case is BuiltinFunction, is UnbuiltFunction, is ServerConnection, is ObjectFunction: self = .builtin(function)
    case let script as ScriptFunction:
      let captures = try script.capturedValues().map { ($0.name, try Parcel($0.value.cell)) }
      self = .script(name: script.name, script.definition, module: script.code.module, captures: captures)
    case let partial as PartialFunction:
      self = .partial(try Parcel(function: partial.target), try partial.boundValues().map { try Parcel($0.cell) })
    case let template as TemplateFunction: self = .template(try Parcel(function: template.base), template.template)
    case let composed as ComposedFunction:
      self = .composed(try Parcel(function: composed.first), try Parcel(function: composed.second))
    default:
      throw KernelError.type("the function `\(function.name)` belongs to its session and cannot be sent to another one")
    }
  }

  /// Makes the value in the receiving session.
  /// - Throws: `ScriptError` when a function cannot be lowered there.
  package func unpack(in session: SessionContext) throws -> Cell {
    try ValueWalk.check()
    switch self {
    case .value(let value): return value.cell.copy()
    case .exchanged(let exchange): return .vector(exchange.vector)
    case .counterpart(let object): return try object.counterpart(in: session)
    case .tuple(let members, let isColumnar):
      let tuple = AnyVector(capacity: members.count)
      for member in members { tuple.push(try member.unpack(in: session)) }
      tuple.isColumnar = isColumnar
      return .vector(tuple)
    case .dictionary(let keys, let values, let isOrdered):
      let members = AnyVector(capacity: values.count)
      for value in values { members.push(try value.unpack(in: session)) }
      return .dictionary(
        try DictionaryObject(keys: keys, values: try ResultAssembly.collapsed(members), isOrdered: isOrdered))
    case .dataSource(let source, let steps):
      return .dataSource(DataSource(source, steps: try steps.map { try $0.function(in: session) }))
    case .builtin, .script, .partial, .template, .composed: return .function(try function(in: session))
    }
  }

  private func function(in session: SessionContext) throws -> Function {
    switch self {
    case .builtin(let builtin): return builtin
    case .script(let name, let definition, let module, let captures):
      return try session.receive(
        definition, name: name, of: module,
        captures: try captures.map { ($0.name, EmbeddedValue(try $0.value.unpack(in: session))) })
    case .partial(let target, let bound):
      let slab = ArgumentSlab(count: bound.count)
      for (index, value) in bound.enumerated() { slab[index] = try value.unpack(in: session) }
      let partial = try PartialFunction(
        try target.function(in: session), UnsafePointer(slab.cells), count: slab.count)
      for (index, value) in bound.enumerated() {
        if case .exchanged(let exchange) = value { partial.exchange(exchange, at: index) }
      }
      return partial
    case .template(let base, let template):
      return try TemplateFunction.make(try base.function(in: session), template, session)
    case .composed(let first, let second):
      return ComposedFunction(try first.function(in: session), try second.function(in: session))
    case .value, .tuple, .dictionary, .dataSource, .exchanged, .counterpart:
      throw KernelError.type("a function was expected")
    }
  }
}

/// The functions, classes and modules that a session had defined, for functions that refer to them. The receiver lowers
/// a function or class when it is first named.
package struct Definitions: Sendable {
  fileprivate var functions: [String: FunctionDefinition] = [:]
  fileprivate var classes: [String: ClassDefinition] = [:]
  /// Functions of the host program.
  fileprivate var builtins: [String: BuiltinFunction] = [:]
  /// The modules that were loaded, and the names of those in use.
  fileprivate let modules: [ModuleText]
  fileprivate let imports: [String]
  fileprivate let moduleDirectories: [String]
  fileprivate let moduleTexts: [String: String]
  fileprivate let scriptName: String?
  /// The stored code whose names the session has.
  fileprivate let adopted: [StoredUnit]
  fileprivate let carried: [String: StoredUnit]
  /// See `SessionContext.keptBuiltins`.
  fileprivate var keptBuiltins: [SourceSpan: [String]]

  package init(of session: SessionContext) {
    keptBuiltins = session.keptBuiltins
    let hidden: [String] = session.functions.keys.filter(session.catalog.reserves)
    for (name, function) in session.functions {
      if let script = function as? ScriptFunction {
        functions[name] = script.definition
        let kept: [String] = hidden.filter { script.code.functions[$0] is BuiltinFunction }
        if !kept.isEmpty { keptBuiltins[script.definition.span] = kept }
      }
      if let classObject = function as? ClassObject { classes[name] = classObject.definition }
      if let builtin = function as? BuiltinFunction { builtins[name] = builtin }
    }
    // What that session received itself and has not used yet goes on.
    functions.merge(session.received) { own, _ in own }
    classes.merge(session.receivedClasses) { own, _ in own }
    modules = session.modules.all.map(\.text)
    imports = session.modules.imported.map(\.name)
    moduleDirectories = session.modules.directories
    moduleTexts = session.modules.texts
    scriptName = session.scriptName
    adopted = session.modules.imported.compactMap { $0.isScript ? $0.text.unit : nil }
    carried = session.modules.carried
  }
}

extension SessionContext {
  /// Adds definitions of another session that are missing here. Functions are lowered when they are first named,
  /// modules at once.
  /// - Throws: `ScriptError` when a module cannot be lowered.
  package func receive(_ definitions: Definitions) throws {
    scriptName = scriptName ?? definitions.scriptName
    modules.directories = definitions.moduleDirectories
    for (name, text) in definitions.moduleTexts where modules.texts[name] != text { modules.provide(text, as: name) }
    try modules.receive(definitions.modules, inUse: definitions.imports, self)
    for (name, builtin) in definitions.builtins where functions[name] !== builtin { functions[name] = builtin }
    for (name, definition) in definitions.functions {
      // Defined anew there since it came.
      if let arrived = arrivals[name], arrived != definition.span { functions[name] = nil }
      if functions[name] == nil { received[name] = definition }
    }
    for (name, definition) in definitions.classes {
      if let arrived = arrivals[name], arrived != definition.name.span { functions[name] = nil }
      if functions[name] == nil { receivedClasses[name] = definition }
    }
    keptBuiltins.merge(definitions.keptBuiltins) { $1 }
    for (name, unit) in definitions.carried { modules.carried[name] = unit }
    for unit in definitions.adopted { try adopt(unit) }
  }

  /// The function called `name` that came with others from another session, lowered when it is first asked for.
  func receivedFunction(named name: String) -> Function? {
    if let definition = receivedClasses.removeValue(forKey: name) { return receivedClass(definition) }
    guard let definition = received.removeValue(forKey: name) else { return nil }
    if let unit = definition.source.storedUnit { return define(name, from: unit, arrival: definition.span) }
    let lowerer = Lowerer(session: self, isReceived: true)
    lowerer.keptBuiltins = keptBuiltins[definition.span] ?? []
    let function = ScriptFunction(
      name: name, parameters: lowerer.parameters(definition), code: FunctionCode(definition, module: nil))
    // Known before its body is lowered, because it may call itself.
    functions[name] = function
    arrivals[name] = definition.span
    lowerer.lowerBody(definition, into: function.code, Scope(enclosing: nil, isTopLevel: false))
    if let error = lowerer.errors.first {
      function.code.body = FailAction(error)
      hasFailedDefinitions = true
    }
    return function
  }

  private func receivedClass(_ definition: ClassDefinition) -> Function? {
    let lowerer = Lowerer(session: self, isReceived: true)
    // Its methods may name tables that are shared later, and methods of classes that are not lowered yet.
    lowerer.allowsLateNames = true
    for other in receivedClasses.values { lowerer.announce(other) }
    lowerer.announce(definition)
    _ = lowerer.defineClass(definition, Scope(enclosing: nil, isTopLevel: true), at: definition.name.span)
    arrivals[definition.name.text] = definition.name.span
    // It was lowered in its own session already.
    guard lowerer.errors.isEmpty else { return nil }
    lowerer.publish()
    return functions[definition.name.text]
  }

  /// - Throws: `ScriptError` when the body cannot be lowered here.
  fileprivate func receive(
    _ definition: FunctionDefinition, name: String, of module: String?, captures: [(name: String, value: EmbeddedValue)]
  ) throws -> Function {
    let stored = try definition.source.storedUnit.map(open)
    // Each session parses stored code for itself.
    if let known = stored?.functions[definition.name?.text ?? ""] as? ScriptFunction, captures.isEmpty,
      known.definition.span.range == definition.span.range
    {
      return known
    }
    if captures.isEmpty, let known = function(named: name) as? ScriptFunction, known.definition.span == definition.span
    {
      return known
    }
    let home = stored ?? module.flatMap { modules.module($0) }
    let lowerer = Lowerer(session: self, module: home, isReceived: true)
    lowerer.allowsLateNames = true
    lowerer.keptBuiltins = keptBuiltins[definition.span] ?? []
    let code = FunctionCode(definition, module: module)
    // Replaces the surrounding function: it has the captured variables.
    let around = Scope(enclosing: nil, isTopLevel: false, module: home)
    for capture in captures { _ = around.makeSlot(capture.name) }
    let scope = Scope(enclosing: captures.isEmpty ? nil : around, isTopLevel: false, module: home)
    lowerer.lowerBody(definition, into: code, scope)
    if let error = lowerer.errors.first { throw error }
    guard !code.captureNames.isEmpty else {
      return ScriptFunction(name: name, parameters: lowerer.parameters(definition), code: code)
    }
    let values = AnyVector(capacity: captures.count)
    for captured in code.captureNames {
      values.push(captures.first { $0.name == captured }?.value.cell.copy() ?? .void)
    }
    return ScriptFunction(name: name, parameters: lowerer.parameters(definition), code: code, captures: values)
  }
}

/// The body of a function that cannot be lowered in the session it was sent to.
final class FailAction: Action {
  private let error: ScriptError

  init(_ error: ScriptError) {
    self.error = error
    super.init(span: error.span)
  }

  override func run(_ frame: Frame) throws -> Completion { throw error }
}
