import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Makes deep copies of values with instances in them. Tables and engines stay shared.
///
///     var copier = ValueCopier(into: session)
///     let own = try copier.copy(value)
struct ValueCopier {
  /// The session whose classes and functions the copies have; nil to keep those of the originals.
  private let target: SessionContext?
  /// The copies of instances by their originals, so that shared and cyclic references stay so.
  private var copies: [ObjectIdentifier: InstanceObject] = [:]
  /// Tells the instances that are referred to instead of copied.
  var isShared: ((InstanceObject) -> Bool)?

  init(into target: SessionContext? = nil) { self.target = target }

  /// - Throws: `.name` for a class that the target session does not have, `.type` for a value that cannot leave its
  ///   session.
  mutating func copy(_ value: borrowing Cell) throws -> Cell {
    switch value.heapKind {
    case nil, .string, .wide, .code, .resource: return value.copy()
    case .table:
      if target != nil { value.allowConcurrentUse() }
      return value.copy()
    case .instance: return try copy(value.unsafeObject(as: InstanceObject.self)).cell
    case .function: return .function(try copy(value.unsafeObject(as: Function.self)))
    case .vector: return try value.tuple.map { .vector(try copy($0)) } ?? value.copiedForAssignment()
    case .dictionary: return try copy(value.unsafeObject(as: DictionaryObject.self))
    default: return value.copiedForAssignment()
    }
  }

  mutating func copy(_ instance: InstanceObject) throws -> InstanceObject {
    if instance.proxy != nil || isShared?(instance) == true { return instance }
    if let known = copies[ObjectIdentifier(instance)] { return known }
    try ValueWalk.check()
    let classObject = try target?.classObject(named: instance.classObject.name) ?? instance.classObject
    let result = InstanceObject(classObject) { _ in .void }
    copies[ObjectIdentifier(instance)] = result
    for (index, attribute) in classObject.attributes.enumerated() {
      try result.assign(index, try copy(try instance.attribute(attribute.name)))
    }
    return result
  }

  /// Metacode with copies of its captured variables, and of the variables of `author` that it names.
  mutating func copy(_ code: CodeObject, of author: SessionContext?) throws -> CodeObject {
    guard let expression = code.expression else { throw KernelError.type("the metacode must be an expression") }
    var variables: CapturedVariables = [:]
    for (name, value) in code.variables { variables[name] = EmbeddedValue(try copy(value.cell)) }
    for name in expression.plainNames() where variables[name] == nil {
      if let value = author?.globals.value(name) { variables[name] = EmbeddedValue(try copy(value)) }
    }
    var inner = self
    let rewriter = TreeRewriter { part in
      guard case .embedded(let object) = part.kind, let value = object as? EmbeddedValue else { return nil }
      return Expression(.embedded(EmbeddedValue(try inner.copy(value.cell), name: value.name)), span: part.span)
    }
    return CodeObject(.expression(try rewriter.rewrite(expression)), variables: variables)
  }

  private mutating func copy(_ tuple: AnyVector) throws -> AnyVector {
    try ValueWalk.check()
    let result = AnyVector(capacity: tuple.count)
    for index in 0..<tuple.count { result.push(try copy(tuple.cell(at: index))) }
    result.isColumnar = tuple.isColumnar
    return result
  }

  private mutating func copy(_ dictionary: DictionaryObject) throws -> Cell {
    if dictionary.isSynchronized { dictionary.beginSharing() }
    if dictionary.isShared { return .dictionary(dictionary) }
    guard let values = try dictionary.values as? AnyVector else { return dictionary.copiedForAssignment() }
    return .dictionary(
      try DictionaryObject(keys: try dictionary.keys, values: try copy(values), isOrdered: dictionary.isOrdered))
  }

  private mutating func copy(_ function: Function) throws -> Function {
    if let method = function as? BoundMethod, target == nil {
      return copies[ObjectIdentifier(method.instance)].map { method.bound(to: $0) } ?? method
    }
    guard let target else { return function }
    if function is ClassObject { return try target.classObject(named: function.name) }
    return try Parcel(.function(function)).unpack(in: target).function ?? function
  }
}

extension SessionContext {
  /// - Throws: `.name` when the session has no such class.
  func classObject(named name: String) throws -> ClassObject {
    guard let classObject = function(named: name) as? ClassObject else {
      throw KernelError(.name, "the class `\(name)` is not defined where this value is needed")
    }
    return classObject
  }
}

extension Expression {
  /// The names without a module that occur in the expression, in alphabetical order.
  func plainNames() -> [String] {
    var names: Set<String> = []
    forEachPart { part in
      if case .name(let name) = part.kind, name.modulePath.isEmpty { names.insert(name.text) }
      return true
    }
    return names.sorted()
  }
}
