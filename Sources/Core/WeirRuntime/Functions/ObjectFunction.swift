import WeirTables

/// The code and the constants of a function that a built-in of another module makes, such as a parser of messages.
package protocol FunctionObject: Sendable {
  var name: String { get }
  func invoke(_ call: borrowing Call) throws -> Cell
}

/// A `FunctionObject` as a value. It takes one argument.
package final class ObjectFunction: Function, @unchecked Sendable {
  // Unchecked: all properties are constants.
  package let object: any FunctionObject

  package init(_ object: any FunctionObject, parameter: String) {
    self.object = object
    super.init(
      name: object.name, parameters: FunctionParameters([FunctionParameter(name: parameter)]), isAggregate: false)
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell { try object.invoke(call) }
}
