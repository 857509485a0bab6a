import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The condition of a listener, lowered once for all listeners that one `< … >` of a script makes.
final class ConditionTemplate {
  /// A part `Type.field = value` that all matching events fulfil.
  struct Equality {
    let field: String
    let type: ElementType
    /// The name of a captured variable, or else a constant.
    let variable: String?
    let constant: EmbeddedValue?
  }

  /// Takes the event once for each of its names, then the variables.
  let function: Function
  let eventNameCount: Int
  let variableNames: [String]
  /// The type that the condition is for; nil for any.
  let type: String?
  let text: String
  let equalities: [Equality]
  /// Whether the condition has no other part than its only equality.
  let isOneEquality: Bool

  /// - Parameter type: nil for events of any type. A condition that names one class is then for that class.
  /// - Throws: `ScriptError` for an unknown name.
  init(_ code: CodeObject, type: String?, in session: SessionContext) throws {
    guard let expression = code.expression else { throw KernelError.type("a condition must be an expression") }
    let free = expression.plainNames().filter { code.variables[$0] == nil }
    let classNames = free.filter { session.function(named: $0) is ClassObject }
    let type = type ?? (classNames.count == 1 ? classNames[0] : nil)
    let eventNames = free.filter { $0 == type || $0 == "event" }
    self.type = type
    eventNameCount = eventNames.count
    variableNames = code.variables.keys.sorted()
    function = try session.makeFunction(of: expression, parameters: eventNames + variableNames)
    text = code.plainText
    let parts = ConditionTemplate.conjuncts(expression)
    let classObject = type.flatMap { session.function(named: $0) as? ClassObject }
    equalities = try parts.compactMap { part in
      guard let classObject, case .binary(.equal, let left, let right) = part.kind else { return nil }
      return try ConditionTemplate.equality(left, right, eventNames, classObject, code, session)
        ?? ConditionTemplate.equality(right, left, eventNames, classObject, code, session)
    }
    isOneEquality = parts.count == 1 && equalities.count == 1
  }

  private static func conjuncts(_ expression: Expression) -> [Expression] {
    guard case .binary(.and, let left, let right) = expression.kind else { return [expression] }
    return conjuncts(left) + conjuncts(right)
  }

  private static func equality(
    _ member: Expression, _ value: Expression, _ eventNames: [String], _ classObject: ClassObject, _ code: CodeObject,
    _ session: SessionContext
  ) throws -> Equality? {
    guard case .member(let target, .name(let field)) = member.kind, case .name(let name) = target.kind,
      eventNames.contains(name.text), let index = classObject.index(ofAttribute: field.text),
      let type = classObject.attributes[index].type.scalarType
    else { return nil }
    switch value.kind {
    case .name(let name) where code.variables[name.text] != nil:
      guard code.literal?.attributeNames.contains(name.text) != true else { return nil }
      return Equality(field: field.text, type: type, variable: name.text, constant: nil)
    case .constant, .embedded:
      let constant = EmbeddedValue(try session.evaluate(CodeObject(.expression(value))))
      return Equality(field: field.text, type: type, variable: nil, constant: constant)
    default: return nil
    }
  }

  /// The field and the value by which a listener with this code can be found; nil when there is none.
  func key(of code: CodeObject) -> (field: String, value: FieldKey)? {
    // Variables first: they tell listeners of one template apart, and constants do not.
    for equality in equalities.filter({ $0.variable != nil }) + equalities.filter({ $0.variable == nil }) {
      guard let value = equality.constant ?? equality.variable.flatMap({ code.variables[$0] }), !value.cell.isNull,
        let key = FieldKey(value.cell)
      else { continue }
      let type = value.cell.elementType
      if type == equality.type || type.category == equality.type.category && !type.isTemporal {
        return (equality.field, key)
      }
    }
    return nil
  }
}

/// The templates of an engine, by the `< … >` that they come from.
final class ConditionCache {
  private struct Key: Hashable {
    let literal: ObjectIdentifier
    let type: String?
  }

  /// Each entry keeps its literal, so that no other gets the same address.
  private var templates: [Key: (literal: CodeLiteral, template: ConditionTemplate)] = [:]

  func template(of code: CodeObject, type: String?, in session: SessionContext) throws -> ConditionTemplate {
    guard let literal = code.literal else { return try ConditionTemplate(code, type: type, in: session) }
    let key = Key(literal: ObjectIdentifier(literal), type: type)
    if let known = templates[key]?.template, known.variableNames.count == code.variables.count,
      known.variableNames.allSatisfy({ code.variables[$0] != nil })
    {
      return known
    }
    let template = try ConditionTemplate(code, type: type, in: session)
    templates[key] = (literal, template)
    return template
  }
}

/// A template with the values of its variables. Local variables are copies; attributes are read at each test.
final class EventCondition {
  private let template: ConditionTemplate
  private let arguments: ArgumentSlab
  private let owner: InstanceObject?
  /// The arguments that are attributes of `owner`.
  private let attributes: [(argument: Int, field: Int)]

  /// - Parameter owner: the monitor that adds the listener.
  init(_ template: ConditionTemplate, _ code: CodeObject, owner: InstanceObject?) {
    self.template = template
    self.owner = owner
    arguments = ArgumentSlab(count: template.eventNameCount + template.variableNames.count)
    attributes = template.variableNames.enumerated().compactMap { index, name in
      // Code from a method of another class has that class's attributes, whose values differ from the monitor's.
      guard code.literal?.attributeNames.contains(name) == true, let owner,
        let field = owner.classObject.index(ofAttribute: name),
        owner.field(at: field).bits == code.variables[name]?.cell.bits
      else { return nil }
      return (template.eventNameCount + index, field)
    }
    for (index, name) in template.variableNames.enumerated() {
      guard let value = code.variables[name] else { continue }
      arguments[template.eventNameCount + index] = value.cell.copiedForAssignment()
    }
  }

  /// Null counts as false.
  /// - Throws: the errors of the code, and `.type` when it gives no BOOL.
  func holds(for event: InstanceObject, in session: SessionContext) throws -> Bool {
    for index in 0..<template.eventNameCount { arguments[index] = event.cell }
    if let owner { for (argument, field) in attributes { arguments[argument] = owner.field(at: field) } }
    defer {
      for index in 0..<template.eventNameCount { arguments[index] = .void }
      for (argument, _) in attributes { arguments[argument] = .void }
    }
    let result = try session.call(template.function, arguments.cells, count: arguments.count)
    if result.tag == Cell.boolTag || result.isNull { return result.isTrue }
    throw KernelError.type("the condition <\(template.text)> must give a BOOL, got \(ValueDescription.short(result))")
  }
}
