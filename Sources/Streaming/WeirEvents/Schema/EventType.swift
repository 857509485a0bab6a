import WeirHost
import WeirRuntime
import WeirTables

/// The name and the fields of one kind of event.
struct EventType: Sendable {
  struct Field: Sendable {
    let name: String
    let type: AttributeType
  }

  let name: String
  /// Nil for a type from a table.
  let classObject: ClassObject?
  let fields: [Field]

  init(_ classObject: ClassObject) {
    name = classObject.ownName
    self.classObject = classObject
    fields = classObject.attributes.map { Field(name: $0.name, type: $0.type) }
  }

  init(name: String, fields: [Field]) {
    self.name = name
    classObject = nil
    self.fields = fields
  }

  func index(of field: String) -> Int? { fields.firstIndex { $0.name == field } }

  /// A field of an instance or dictionary, in its declared type.
  /// - Throws: `.name` for a missing field, `.type` for a value that does not convert.
  func value(_ index: Int, of event: borrowing Cell) throws -> Cell {
    let instance = event.instance
    if let instance, instance.classObject === classObject, instance.proxy == nil { return instance.field(at: index) }
    let field = fields[index]
    if let instance {
      let attributes = instance.classObject.attributes
      let isInPlace = index < attributes.count && attributes[index].name == field.name && instance.proxy == nil
      let value = isInPlace ? instance.field(at: index) : try instance.attribute(field.name)
      return try field.type.converted(value, attribute: field.name)
    }
    guard let value = try event.dictionary?.value(.string(field.name)) else {
      throw KernelError(.name, "the event of the type \(name) has no field `\(field.name)`")
    }
    return try field.type.converted(value, attribute: field.name)
  }
}

extension AttributeType {
  /// Added to the id of the elements of an array vector.
  static let arrayTypeBase = 64

  /// The ids of the type and of the form, as tables of schemas have them.
  var ids: (type: Int, form: Int) {
    switch kind {
    case .scalar(let type, _): (Int(type.rawValue), 0)
    case .vector(let type, _, let isArray): (Int(type.rawValue) + (isArray ? AttributeType.arrayTypeBase : 0), 1)
    case .any, .form, .instance: (Int(ElementType.any.rawValue), 0)
    }
  }

  /// The name of the type without its form: `DECIMAL32(2)`, `INT[]`.
  var elementName: String {
    let name = { (type: ElementType, scale: Int) in type.name + (type.isDecimal ? "(\(scale))" : "") }
    return switch kind {
    case .scalar(let type, let scale): name(type, scale)
    case .vector(let type, let scale, let isArray): name(type, scale) + (isArray ? "[]" : "")
    case .any, .form, .instance: "ANY"
    }
  }

  /// The type of a scalar attribute; nil for other forms.
  /// Inlined into `allSatisfy`, it crashes the optimiser of Swift 6.3.
  @inline(never) var scalarType: ElementType? { if case .scalar(let type, _) = kind { type } else { nil } }
}
