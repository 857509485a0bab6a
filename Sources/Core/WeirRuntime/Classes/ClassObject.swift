import WeirSyntax
import WeirTables

/// A class of a script. A call of it makes an instance.
///
/// Single inheritance. Methods are looked up in the class of the instance, so that a method of a base class calls the
/// overriding method.
package final class ClassObject: Function, @unchecked Sendable {
  // Unchecked: complete once its unit is lowered.
  package final class Attribute {
    package let name: String
    package let type: AttributeType
    let initial: ConstantNode?

    init(name: String, type: AttributeType, initial: ConstantNode?) {
      self.name = name
      self.type = type
      self.initial = initial
    }
  }

  let definition: ClassDefinition
  package let base: ClassObject?
  /// Attributes, those of the base class first.
  package let attributes: [Attribute]
  /// By name, the inherited ones included. The instance is their first parameter.
  package private(set) var methods: [String: ScriptFunction]
  /// Stands for the class in the nodes of its methods, where the class itself would make a cycle of references.
  final class Identity: Sendable {}
  let identity: Identity = Identity()
  private(set) var constructor: ScriptFunction?

  init(
    _ definition: ClassDefinition, name: String, base: ClassObject?, attributes: [Attribute],
    constructorParameters: FunctionParameters
  ) {
    self.definition = definition
    ownName = definition.name.text
    self.base = base
    self.attributes = (base?.attributes ?? []) + attributes
    methods = base?.methods ?? [:]
    super.init(name: name, parameters: constructorParameters, isAggregate: false)
  }

  func add(_ method: ScriptFunction, as name: String) { methods[name] = method }
  func setConstructor(_ function: ScriptFunction) { constructor = function }

  /// The name without its module.
  package let ownName: String

  /// `CEPMonitor`, the base class of monitors. It has no members, so all sessions share it.
  static let monitorBase = ClassObject(
    ClassDefinition(name: Identifier("CEPMonitor", span: .none), base: nil, attributes: [], methods: []),
    name: "CEPMonitor", base: nil, attributes: [], constructorParameters: FunctionParameters([]))

  package func index(ofAttribute name: String) -> Int? { attributes.firstIndex { $0.name == name } }

  /// The names that can stand behind the dot of an instance.
  var memberNames: [String] { attributes.map(\.name) + methodNames }
  package var methodNames: [String] { methods.keys.sorted() }

  package func isOrDerives(from other: ClassObject) -> Bool {
    var current: ClassObject? = self
    while let present = current {
      if present === other { return true }
      current = present.base
    }
    return false
  }

  func isOrDerives(from name: String) -> Bool {
    var current: ClassObject? = self
    while let present = current {
      if present.name == name || present.ownName == name { return true }
      current = present.base
    }
    return false
  }

  /// Makes an instance and runs the constructor.
  package override func invoke(_ call: borrowing Call) throws -> Cell {
    let instance = try InstanceObject(self, call.session)
    if let constructor { _ = try ReceiverCall.invoke(constructor, on: instance, call) }
    return instance.cell
  }
}

/// Calls a method with the arguments of a call that does not name the instance.
enum ReceiverCall {
  static func invoke(_ method: ScriptFunction, on instance: InstanceObject, _ call: borrowing Call) throws -> Cell {
    let slab = ArgumentSlab(count: call.count + 1)
    slab[0] = instance.cell
    for index in 0..<call.count { slab[index + 1] = exchange(call.arguments + index, .missing) }
    defer {
      for index in 0..<call.count { call.arguments[index] = exchange(slab.cells + index + 1, .missing) }
    }
    return try method.invoke(Call(slab.cells, count: slab.count, state: call.state, function: method))
  }
}

/// A method bound to its instance: `a.m` without parentheses, `a.m{…}`.
package final class BoundMethod: Function, @unchecked Sendable {
  // Unchecked: as `Function`.
  package let method: ScriptFunction
  package let instance: InstanceObject

  /// This method, bound to another instance of the class.
  package func bound(to other: InstanceObject) -> BoundMethod {
    precondition(other.classObject === instance.classObject, "a method is bound to an instance of another class")
    return BoundMethod(method, other)
  }

  package init(_ method: ScriptFunction, _ instance: InstanceObject) {
    self.method = method
    self.instance = instance
    super.init(name: method.name, parameters: method.parameters.withoutImplicit, isAggregate: method.isAggregate)
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    try ReceiverCall.invoke(method, on: instance, call)
  }
}
