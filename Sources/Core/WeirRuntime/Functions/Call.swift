import WeirSyntax
import WeirTables

/// The source text of the arguments of a call: variable names, and aliases given by `as`.
package final class ArgumentNames: Sendable {
  private let names: [String?]
  /// For an argument that is a list of names, `(x1, x2)`, these.
  private let elementNames: [[String]?]
  /// Which names are aliases, `x as name`, and not those of variables.
  private let aliased: Set<Int>
  /// Which names are those of columns that are taken as `t[name]`.
  fileprivate let indexed: Set<Int>

  package init(_ names: [String?], elements: [[String]?], aliased: Set<Int>, indexed: Set<Int> = []) {
    self.indexed = indexed
    self.names = names
    self.aliased = aliased
    elementNames = elements
  }

  func replacingNames(with names: [String?]) -> ArgumentNames {
    let indexed = names.indices.filter { names[$0] != nil && name($0) == nil }
    return ArgumentNames(names, elements: elementNames, aliased: aliased, indexed: Set(indexed))
  }

  package func elements(_ index: Int) -> [String]? { index < elementNames.count ? elementNames[index] : nil }

  package func name(_ index: Int) -> String? { index < names.count ? names[index] : nil }
  package func isAlias(_ index: Int) -> Bool { aliased.contains(index) }
}

/// A call, as the body of a function gets it: the arguments in the order of the parameters, and the session.
///
/// The caller keeps the function and the session alive. A `Call` counts no references, because one is made at each
/// iteration of a loop.
package struct Call: ~Copyable {
  package let arguments: UnsafeMutablePointer<Cell>
  package let count: Int
  package let state: UnsafeMutablePointer<ExecutionState>
  private let function: Unmanaged<Function>
  private let argumentNames: Unmanaged<ArgumentNames>?

  /// - Parameter argumentNames: the source text of the arguments, for functions that need it.
  package init(
    _ arguments: UnsafeMutablePointer<Cell>, count: Int, state: UnsafeMutablePointer<ExecutionState>,
    function: Function, argumentNames: ArgumentNames? = nil
  ) {
    self.arguments = arguments
    self.count = count
    self.state = state
    self.function = .passUnretained(function)
    self.argumentNames = argumentNames.map { .passUnretained($0) }
  }

  /// The same call with other arguments.
  package init(_ call: borrowing Call, arguments: UnsafeMutablePointer<Cell>) {
    self.arguments = arguments
    count = call.count
    state = call.state
    function = call.function
    argumentNames = nil
  }

  package var session: SessionContext { state.pointee.session.takeUnretainedValue() }

  /// The name of the function, for errors.
  package var name: String { function._withUnsafeGuaranteedRef { $0.name } }

  /// The variable name or alias of an argument; only for a built-in with `wantsArgumentNames`.
  package func argumentName(_ index: Int) -> String? { argumentNames?._withUnsafeGuaranteedRef { $0.name(index) } }

  /// Whether the name of an argument is an alias.
  package func hasAlias(_ index: Int) -> Bool { argumentNames?._withUnsafeGuaranteedRef { $0.isAlias(index) } ?? false }

  /// Whether an argument has its name from `t[name]`.
  package func hasIndexedName(_ index: Int) -> Bool {
    argumentNames?._withUnsafeGuaranteedRef { $0.indexed.contains(index) } ?? false
  }

  /// The names in an argument that is a list of names, `(x1, x2)`; otherwise as `argumentName`.
  package func elementNames(_ index: Int) -> [String]? {
    argumentNames?._withUnsafeGuaranteedRef { $0.elements(index) }
  }

  /// Whether an argument was given.
  package func has(_ index: Int) -> Bool { index < count && !arguments[index].isMissing }

  /// Whether no argument before the last one was omitted.
  package var hasAll: Bool {
    for index in 0..<count where arguments[index].isMissing { return false }
    return true
  }

  /// An argument, borrowed from the caller; `.missing` after the last one.
  package subscript(index: Int) -> Cell {
    unsafeAddress { index < count ? UnsafePointer(arguments + index) : Self.missingArgument }
  }

  private nonisolated(unsafe) static let missingArgument: UnsafePointer<Cell> = {
    let cell = UnsafeMutablePointer<Cell>.allocate(capacity: 1)
    cell.initialize(to: .missing)
    return UnsafePointer(cell)
  }()
}

extension Call {
  /// Whether the call needs a `RetainedRowScope`, because an argument is or may hold a table with rows on disk.
  /// - Parameter changingFirst: whether the call changes its first argument. It then reads only further tables.
  @inline(__always)
  func mayReadRetainedRows(changingFirst: Bool = false) -> Bool {
    guard RetainedRowScope.isInUse else { return false }
    for index in 0..<count where arguments[index].isHeap && (index > 0 || !changingFirst) {
      if arguments[index].table?.retainsRows == true { return true }
      guard !changingFirst else { continue }
      if arguments[index].tuple != nil || arguments[index].dictionary?.valueType == .any { return true }
    }
    return false
  }
}

// MARK: Typed arguments

extension Call {
  /// - Throws: `.arguments` when it is omitted, `.type` when it is not a number or null.
  package func int(_ index: Int) throws -> Int {
    try require(index)
    let value = try typed(index, "an integer") { try $0.asInt64() }
    guard !value.isNull else { throw invalid(index, "must not be null") }
    return Int(value)
  }

  package func int(_ index: Int, default fallback: Int) throws -> Int {
    guard has(index), !arguments[index].isVoid else { return fallback }
    return try int(index)
  }

  package func double(_ index: Int) throws -> Double {
    try require(index)
    return try typed(index, "a number") { try $0.asDouble() }
  }

  package func double(_ index: Int, default fallback: Double) throws -> Double {
    guard has(index), !arguments[index].isVoid else { return fallback }
    return try double(index)
  }

  package func bool(_ index: Int, default fallback: Bool) throws -> Bool {
    guard has(index), !arguments[index].isVoid else { return fallback }
    return try typed(index, "a BOOL") { try $0.asInt64() } != 0
  }

  /// The string of a STRING, SYMBOL, BLOB or CHAR scalar.
  package func string(_ index: Int) throws -> String {
    try require(index)
    if let text = arguments[index].textValue { return text }
    guard arguments[index].isVoid else { throw expected(index, "a string") }
    return ""
  }

  package func string(_ index: Int, default fallback: String) throws -> String {
    guard has(index), !arguments[index].isVoid else { return fallback }
    return try string(index)
  }

  /// A string, or the elements of a vector of strings.
  package func strings(_ index: Int) throws -> [String] {
    try require(index)
    if let vector = arguments[index].vector {
      guard let texts = try vector.literals() else { throw expected(index, "strings") }
      return texts
    }
    return [try string(index)]
  }

  /// - Throws: `.type` unless it is a vector.
  package func vector(_ index: Int) throws -> Vector {
    try require(index)
    guard let vector = arguments[index].vector else { throw expected(index, "a vector") }
    return vector
  }

  /// A vector; a scalar is converted to a vector of one element.
  package func vectorOrScalar(_ index: Int) throws -> Vector {
    try require(index)
    if let vector = arguments[index].vector { return vector }
    guard arguments[index].isScalar else { throw expected(index, "a scalar or vector") }
    return try Vector.repeating(arguments[index], count: 1)
  }

  package func table(_ index: Int) throws -> Table {
    try require(index)
    guard let table = arguments[index].table else {
      if arguments[index].segmentedTable != nil { throw KernelError.segmentedAccess }
      if let table = try arguments[index].readableTable() { return table }
      throw expected(index, "a table")
    }
    return table
  }

  package func dictionary(_ index: Int) throws -> DictionaryObject {
    try require(index)
    guard let dictionary = arguments[index].dictionary else { throw expected(index, "a dictionary") }
    return dictionary
  }

  package func function(_ index: Int) throws -> Function {
    try require(index)
    guard let function = session.function(meantBy: arguments[index]) else {
      let isTurned = index == 0 && self[1].function != nil && parameterName(0) == "func"
      throw expected(index, "a function", hint: isTurned ? "the function comes first: `\(name)(func, X)`" : nil)
    }
    return function
  }

  /// A type given by its constant (`INT`), its name (`"INT"`) or its function (`int`). DECIMAL constants include the
  /// scale.
  package func elementType(_ index: Int) throws -> (type: ElementType, scale: Int) {
    try require(index)
    guard let type = TypeDesignator.read(arguments[index]) else { throw expected(index, "a data type such as INT") }
    return type
  }

  private func typed<Result>(_ index: Int, _ what: String, _ read: (borrowing Cell) throws -> Result) throws -> Result {
    do {
      return try read(arguments[index])
    } catch let error as KernelError where error.kind == .type {
      throw expected(index, what)
    }
  }

  private func require(_ index: Int) throws {
    guard has(index) else { throw KernelError.arguments("\(name): the argument `\(parameterName(index))` is missing") }
  }

  package func hasParameter(_ name: String) -> Bool {
    function._withUnsafeGuaranteedRef { $0.parameters.index(of: name) != nil }
  }

  /// The index of a parameter.
  /// - Precondition: the function has it.
  package func index(of name: String) -> Int {
    guard let index = function._withUnsafeGuaranteedRef({ $0.parameters.index(of: name) }) else {
      preconditionFailure("\(self.name) has no parameter \(name)")
    }
    return index
  }

  package func parameterName(_ index: Int) -> String {
    let parameters = function._withUnsafeGuaranteedRef { $0.parameters.list }
    return parameters.isEmpty ? "\(index + 1)" : parameters[min(index, parameters.count - 1)].name
  }

  /// The error for an argument of a wrong type. Its text has the function, the parameter and the value.
  package func expected(_ index: Int, _ what: String, hint: String? = nil) -> KernelError {
    let value = Secrets.isSecretName(parameterName(index)) ? "" : ", got \(ValueDescription.short(self[index]))"
    return KernelError(.type, "\(name): `\(parameterName(index))` must be \(what)\(value)", hint: hint)
  }

  /// The error for an argument with an invalid value. The hint shows a number, but no string, which may be a secret.
  @inline(never)
  package func invalid(_ index: Int, _ why: String) -> KernelError {
    let error: KernelError = .value("\(name): `\(parameterName(index))` \(why)")
    guard has(index), self[index].isScalar, [.int, .long, .double].contains(self[index].elementType),
      !self[index].isNull, why.hasPrefix("must"), !why.split(separator: " ").contains("got")
    else { return error }
    return error.hinting("got \(self[index].text)")
  }
}
