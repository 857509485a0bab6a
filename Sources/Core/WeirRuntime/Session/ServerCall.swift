import WeirHost
import WeirSyntax
import WeirTables

/// The requests that call a function on a server: scripts with definitions, then one `function` request.
///
/// The protocol carries data and the names of built-ins. A call with other functions or with metacode becomes the body
/// of the function `weirCall`, whose parameters take the data. So no value is ever written into script text.
struct ServerCall {
  private(set) var function = ""
  private(set) var arguments: [EmbeddedValue] = []
  private var sources: DefinitionSources
  /// The statements of `weirCall` that give names to anonymous functions.
  private var assignments: [String] = []
  /// The value being translated, for errors.
  private var subject = "the function"

  var scripts: [String] { sources.scripts }

  /// - Parameter target: a function, or the name of one on the server.
  /// - Throws: `.type` for a value that cannot be sent.
  init(_ target: borrowing Cell, arguments values: [EmbeddedValue], in session: SessionContext) throws {
    sources = DefinitionSources(session)
    // A server that requires a login accepts no definition before it, so `login{user, password}` is a plain request.
    if let partial = target.function as? PartialFunction, partial.target is BuiltinFunction,
      partial.target.name == "login"
    {
      let credentials: [EmbeddedValue] = partial.boundValues() + values
      if credentials.count == 2, credentials.allSatisfy({ $0.cell.stringValue != nil }) {
        (function, arguments) = ("login", credentials)
        return
      }
    }
    guard let name = try target.stringValue ?? target.function.map({ try text($0) }) else {
      throw KernelError.type("a connection runs a function or a script, got \(ValueDescription.short(target))")
    }
    let isNamed = target.function == nil || assignments.isEmpty && !name.contains(where: "{(".contains)
    if isNamed, !(target.function is TemplateFunction), try values.allSatisfy({ try isData($0.cell) }) {
      (function, arguments) = (name, values)
      return
    }
    let texts = try values.enumerated().map { index, value in
      subject = "argument \(index + 1)"
      return try text(value.cell)
    }
    let parameters = arguments.indices.map { "mutable weirArgument\($0)" }.joined(separator: ", ")
    let body = assignments + ["return \(name)(\(texts.joined(separator: ", ")))"]
    function = "weirCall"
    sources.add(text: "def \(function)(\(parameters)) {\n\(body.joined(separator: "\n"))\n}")
  }

  /// Whether the wire has a type for the value and for all its parts.
  private func isData(_ value: borrowing Cell) throws -> Bool {
    try ValueWalk.check()
    switch value.heapKind {
    case .function: return value.function.map { $0 is BuiltinFunction && !sources.isOfHost($0) } == true
    case .code, .instance, .resource: return false
    case .vector: return try isData(value.unsafeObject(as: Vector.self))
    case .dictionary: return try isData(try value.unsafeObject(as: DictionaryObject.self).values)
    case .table: return try value.unsafeObject(as: Table.self).memorySnapshot.columns.allSatisfy { try isData($0) }
    default: return true
    }
  }

  private func isData(_ vector: Vector) throws -> Bool {
    try vector.storage != .any || (0..<vector.count).allSatisfy { try isData(vector.cell(at: $0)) }
  }

  /// An expression of `weirCall` for the value.
  private mutating func text(_ value: borrowing Cell) throws -> String {
    if value.isMissing { return "" }
    if value.isUseDefault { return "DFLT" }
    if let function = value.function { return try text(function) }
    if let code = value.code { return try text(code) }
    if value.heapKind == .resource, let packed = value.object as? any CompressedValue {
      return "compress(\(try text(try packed.value())))"
    }
    if try isData(value) {
      arguments.append(EmbeddedValue(value.copy()))
      return "weirArgument\(arguments.count - 1)"
    }
    if let tuple = value.vector {
      return "[" + (try (0..<tuple.count).map { try text(tuple.cell(at: $0)) }).joined(separator: ", ") + "]"
    }
    if let dictionary = value.dictionary {
      let (keys, values) = (try text(.vector(try dictionary.keys)), try text(.vector(try dictionary.values)))
      return "dict(\(keys), \(values), \(dictionary.isOrdered))"
    }
    let isEngine = value.heapKind == .resource && value.rowTarget != nil && value.segmentedTable == nil
    let kind = isEngine ? "an engine" : value.table != nil ? "a table of objects" : ValueDescription.short(value)
    throw KernelError(
      .type, "\(subject) cannot be sent to a server: \(kind) has no wire type",
      hint: "make it there, or name it in a script")
  }

  private mutating func text(_ function: Function) throws -> String {
    try ValueWalk.check()
    switch function {
    case let partial as PartialFunction:
      let target = try text(partial.target)
      return target + "{" + (try partial.boundValues().map { try text($0.cell) }).joined(separator: ", ") + "}"
    case let template as TemplateFunction:
      let assembly = template.template.assembly.map { String($0.rawValue) } ?? ""
      return try text(template.base) + ":\(template.template.kind.rawValue)\(assembly)"
    case let composed as ComposedFunction: return "compose(\(try text(composed.first)), \(try text(composed.second)))"
    case let script as ScriptFunction where script.definition.name == nil:
      try sources.addCallees(of: script)
      assignments.append("weirFunction\(assignments.count) = \(script.definition.source.text(script.definition.span))")
      return "weirFunction\(assignments.count - 1)"
    default:
      try sources.add(function)
      return function.name
    }
  }

  private mutating func text(_ code: CodeObject) throws -> String {
    var call = self
    let rewriter = TreeRewriter { expression in
      guard case .embedded(let object) = expression.kind, let value = object as? EmbeddedValue else { return nil }
      // A value that has a name prints as that name.
      return Expression(.embedded(EmbeddedValue(.void, name: try call.text(value.cell))))
    }
    let printed = TreePrinter.metacode(.exact).text(try rewriter.rewrite(code.content))
    self = call
    try sources.addFunctions(namedIn: printed)
    let captured = code.variables.sorted { $0.key < $1.key }
    guard !captured.isEmpty else { return printed }
    // Metacode captures the parameters of the function that makes it.
    let values = try captured.map { try text($0.value.cell) }.joined(separator: ", ")
    let names = captured.map(\.key).joined(separator: ", ")
    assignments.append("weirFunction\(assignments.count) = def(\(names)) { return \(printed) }")
    return "weirFunction\(assignments.count - 1)(\(values))"
  }
}

/// A result of `compress`. Its bytes are Weir's own, so a server gets the plain value and compresses it again.
package protocol CompressedValue: HeapObject {
  func value() throws -> Cell
}
