import WeirSyntax
import WeirTables

/// A function value: a built-in, a script function, a partial application or a composition.
package class Function: HeapObject, @unchecked Sendable {
  // Unchecked: functions do not change once made; a partial application that keeps state belongs to one session.
  /// The name that it was defined by, or its text; empty for a function that is made of others.
  private let givenName: String
  /// The text that prints: `sum`, `{def (x, k)->power(x, k)}{1}`.
  package var name: String { givenName }
  package let parameters: FunctionParameters
  /// Whether it is an aggregate, with one value per group in SQL.
  package let isAggregate: Bool

  package init(name: String, parameters: FunctionParameters, isAggregate: Bool) {
    givenName = name
    self.parameters = parameters
    self.isAggregate = isAggregate
  }

  /// Adds the name to a text that it is a part of.
  func write(to text: inout NestedText) { text.add(givenName) }

  /// Whether a script's code runs when it is called.
  package var runsScript: Bool { false }

  /// The code of a function that a script defined; nil for all others.
  final var scriptCode: Unmanaged<FunctionCode>? {
    type(of: self) == ScriptFunction.self ? .passUnretained(unsafeDowncast(self, to: ScriptFunction.self).code) : nil
  }

  /// Whether it changes an argument, one that is bound already included: then each call depends on the one before.
  package var changesArguments: Bool { parameters.list.contains(where: \.isMutable) }

  /// Calls the function. Arguments are in the order of `parameters`; an omitted one is `Cell.missing`.
  ///
  /// The caller owns the cells. For a mutable parameter the function may change the object or replace the cell.
  /// - Throws: `KernelError` or `ScriptError`.
  package func invoke(_ call: borrowing Call) throws -> Cell {
    preconditionFailure("invoke is not overridden in \(type(of: self))")
  }

  /// Whether it is a built-in that changes its first argument, which is then its result.
  var returnsChangedArgument: Bool { false }

  /// The result of a call for a client or a host program. `append!` returns its table, but not one with rows on disk,
  /// because each append would read them all.
  package func answer(_ result: consuming Cell) -> Cell {
    guard let table = result.table, table.retainsRows, returnsChangedArgument, table.hasRowsOnDisk else {
      return result
    }
    return .void
  }

  package func copiedForAssignment() -> Cell { .function(self) }
  package var textToJoin: String? { name }
}

extension Cell {
  package static func function(_ function: Function) -> Cell { Cell(object: function, kind: .function) }

  package var function: Function? { heapKind == .function ? unsafeObject(as: Function.self) : nil }
}

/// A parameter of a function.
package struct FunctionParameter: Sendable {
  package var name: String
  /// Other names that a call may give it.
  package var synonyms: [String]
  /// Whether the argument may be omitted.
  package var isOptional: Bool
  /// Whether it takes all remaining arguments.
  package var isVariadic: Bool
  package var isMutable: Bool

  package init(
    name: String, synonyms: [String] = [], isOptional: Bool = false, isVariadic: Bool = false, isMutable: Bool = false
  ) {
    self.name = name
    self.synonyms = synonyms
    self.isOptional = isOptional
    self.isVariadic = isVariadic
    self.isMutable = isMutable
  }
}

/// The parameters of a function, in order.
package struct FunctionParameters: Sendable {
  package let list: [FunctionParameter]
  /// The minimum number of arguments.
  package let required: Int
  /// The maximum number of arguments; nil when the last parameter is variadic.
  package let most: Int?
  /// How many of the first parameters must be given.
  private let requiredFirst: Int
  /// The number of leading parameters that calls do not write: 1 for a method, which gets its instance.
  package let implicit: Int
  /// Whether arguments may be given under names that no parameter has.
  let takesAnyName: Bool

  package init(_ list: [FunctionParameter], implicit: Int = 0, takesAnyName: Bool = false) {
    self.list = list
    self.implicit = implicit
    self.takesAnyName = takesAnyName
    required = list.count { !$0.isOptional && !$0.isVariadic }
    most = list.last?.isVariadic == true ? nil : list.count
    requiredFirst = list.prefix { !$0.isOptional && !$0.isVariadic }.count
  }

  /// Any number of arguments under any names.
  static let anything = FunctionParameters([FunctionParameter(name: "args", isVariadic: true)], takesAnyName: true)

  /// Whether there are not too many of the arguments, and none that must be given is left out.
  @inline(__always)
  func accept(_ arguments: UnsafeMutablePointer<Cell>, _ count: Int) -> Bool {
    guard count >= requiredFirst, count <= most ?? .max else { return false }
    var index = 0
    while index < requiredFirst {
      if arguments[index].isMissing { return false }
      index &+= 1
    }
    return requiredFirst == required || acceptLater(arguments, count)
  }

  /// The same for parameters that must be given and stand behind one that need not be.
  private func acceptLater(_ arguments: UnsafeMutablePointer<Cell>, _ count: Int) -> Bool {
    list.indices.allSatisfy { list[$0].isOptional || list[$0].isVariadic || $0 < count && !arguments[$0].isMissing }
  }

  /// The first parameter that must be given, stands behind one that need not be, and has no argument; nil for none.
  func missingLater(_ count: Int) -> String? {
    guard count >= required else { return nil }
    return list.dropFirst(count).first { !$0.isOptional && !$0.isVariadic }?.name
  }

  /// The parameters without the implicit ones.
  package var withoutImplicit: FunctionParameters { FunctionParameters(Array(list.dropFirst(implicit))) }

  /// The index of a parameter; an exact match, else one that ignores case.
  package func index(of name: String) -> Int? {
    if let exact = list.firstIndex(where: { $0.name == name }) { return exact }
    let lowered = name.lowercased()
    return list.firstIndex { $0.name.lowercased() == lowered || $0.synonyms.contains { $0.lowercased() == lowered } }
  }
}
