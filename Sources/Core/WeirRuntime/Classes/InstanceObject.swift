import WeirSyntax
import WeirTables

/// An instance of a class. An assignment shares it: methods change the one object that all variables refer to.
package final class InstanceObject: HeapObject, InstanceRepresentable, @unchecked Sendable {
  // Unchecked: an instance belongs to the session that made it.
  package let classObject: ClassObject
  /// One cell for each attribute of the class. Their place does not change while the instance lives.
  package let fields: UnsafeMutablePointer<Cell>
  /// The text that the class's method gave, during the display of the instance.
  private var ownText: String?
  /// Set when this object only stands for an instance of another session.
  package private(set) var proxy: (any InstanceProxy)?

  /// - Throws: errors of default values.
  package init(_ classObject: ClassObject, _ session: SessionContext) throws {
    self.classObject = classObject
    let attributes = classObject.attributes
    fields = .allocate(capacity: max(attributes.count, 1))
    for index in attributes.indices { (fields + index).initialize(to: .missing) }
    for (index, attribute) in attributes.enumerated() {
      let value = try attribute.initial.map { $0.value.copiedForAssignment() } ?? attribute.type.initial()
      fields[index] = try attribute.type.converted(value, attribute: attribute.name)
    }
  }

  /// An instance whose constructor does not run.
  /// - Parameter value: gives the attribute at an index, already in its declared type.
  package init(_ classObject: ClassObject, fields value: (Int) throws -> Cell) rethrows {
    self.classObject = classObject
    let count = classObject.attributes.count
    fields = .allocate(capacity: max(count, 1))
    for index in 0..<count { (fields + index).initialize(to: .missing) }
    for index in 0..<count { fields[index] = try value(index) }
  }

  /// An object whose members `proxy` reads and writes. No method of the class runs on it.
  package static func standing(for proxy: any InstanceProxy, of classObject: ClassObject) -> InstanceObject {
    let instance = InstanceObject(classObject) { _ in .void }
    instance.proxy = proxy
    return instance
  }

  /// Another instance with the same values.
  package convenience init(copying other: InstanceObject, _ session: SessionContext) throws {
    try self.init(other.classObject, session)
    for index in classObject.attributes.indices { fields[index] = other.fields[index].copiedForAssignment() }
  }

  deinit {
    fields.deinitialize(count: classObject.attributes.count)
    fields.deallocate()
  }

  package var cell: Cell { Cell(object: self, kind: .instance) }

  package func copiedForAssignment() -> Cell { cell }

  package func method(_ name: String) -> ScriptFunction? { proxy == nil ? classObject.methods[name] : nil }

  /// The method as a function bound to this instance.
  package func bound(_ name: String) -> Function? { method(name).map { BoundMethod($0, self) } }

  /// Assigns an attribute.
  /// - Throws: `.type` when the value does not go into it.
  package func assign(_ index: Int, _ value: consuming Cell) throws {
    let attribute = classObject.attributes[index]
    fields[index] = try attribute.type.converted(value, attribute: attribute.name)
  }

  /// - Throws: `.name` when there is no such attribute.
  package func attribute(_ name: String) throws -> Cell {
    guard let index = classObject.index(ofAttribute: name) else {
      throw unknown(name, "attribute", classObject.attributes.map(\.name))
    }
    return try proxy?.member(name) ?? fields[index].copy()
  }

  /// Assigns an attribute from outside of the class.
  /// - Throws: `.name` when there is no such attribute, `.type` when it does not accept the value.
  package func assign(_ name: String, _ value: borrowing Cell) throws {
    guard let index = classObject.index(ofAttribute: name) else {
      throw unknown(name, "attribute", classObject.attributes.map(\.name))
    }
    if let proxy { return try proxy.assign(name, value) }
    try assign(index, value.copiedForAssignment())
  }

  /// `a.name`: the value of an attribute, or a method bound to the instance.
  package func member(_ name: String) throws -> Cell {
    if let proxy { return try proxy.member(name) }
    if let index = classObject.index(ofAttribute: name) { return fields[index].copy() }
    if let method = classObject.methods[name] { return .function(BoundMethod(method, self)) }
    throw unknown(name, "attribute or method", classObject.memberNames)
  }

  package func unknown(_ name: String, _ what: String, _ known: [String]) -> KernelError {
    let hint = Suggestion.nearest(to: name, among: known).map { "; did you mean `\($0)`?" } ?? ""
    return KernelError(.name, "the class `\(classObject.name)` has no \(what) `\(name)`\(hint)")
  }

  /// Runs `show`; meanwhile the method `name` gives the text of the instance: `str` for `print`, `repr` for the
  /// console. A class may have neither.
  package static func show(
    _ value: borrowing Cell, by name: String, in session: SessionContext, _ show: () throws -> Void
  ) throws {
    guard let instance = value.instance, let method = instance.method(name), method.parameters.list.count == 1 else {
      return try show()
    }
    let receiver = ArgumentSlab(count: 1)
    receiver[0] = instance.cell
    let text = try method.invoke(Call(receiver.cells, count: 1, state: session.state, function: method))
    instance.ownText = text.isScalar && text.instance == nil ? text.text : try ConsoleDisplay.text(text)
    defer { instance.ownText = nil }
    try show()
  }

  // MARK: InstanceRepresentable

  package var displayText: String { ownText ?? "<Instance of Class '\(className)'>" }
  package var className: String { classObject.name.contains("::") ? classObject.name : "::" + classObject.name }
  package var fieldNames: [String] { classObject.attributes.map(\.name) }
  package func field(at index: Int) -> Cell { fields[index].copy() }
}

/// Access to an instance that another session owns, such as a monitor of an event engine. Values are copied.
package protocol InstanceProxy: AnyObject {
  /// An attribute, or a function that calls the method in the owner's session.
  func member(_ name: String) throws -> Cell
  func assign(_ name: String, _ value: borrowing Cell) throws
}

extension Cell {
  package var instance: InstanceObject? { heapKind == .instance ? object as? InstanceObject : nil }
}
