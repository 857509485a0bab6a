import WeirRuntime
import WeirTables

extension Session {
  /// Defines a function of scalars. For vectors and the columns of a query it is applied element by element.
  ///
  /// ```swift
  /// try session.register("fee(amount, [rate])") { (amount: Double, rate: Double?) in amount * (rate ?? 0.001) }
  /// ```
  ///
  /// - Parameters:
  ///   - signature: as for a function of `Value`s, or the name alone.
  ///   - body: an optional parameter gets nil for a null or an omitted argument. Where another parameter would get a
  ///     null, the result is null without a call. Scalars are repeated beside vectors, which must have one length.
  /// - Throws: `WeirError` of kind `syntax` for an invalid signature, `arguments` when `body` has other parameters,
  ///   and `type` for a result whose `fieldType` is nil.
  @_disfavoredOverload
  public func register<each Argument: FieldConvertible, Result: FieldConvertible>(
    _ signature: String, _ body: @escaping @Sendable (repeat each Argument) throws -> Result
  ) throws {
    var types: [ValueType?] = []
    for type in repeat (each Argument).self { types.append(type.fieldType) }
    guard let resultType = Result.fieldType else {
      throw WeirError(kind: "type", message: "\(Result.self) has no fixed type for a column of results")
    }
    try register(signature, types, giving: resultType.elementType) { row in
      do {
        try row.add(try body(repeat try row.next((each Argument).self)).field)
      } catch is TypedRow.NullArgument {
        try row.add(.null)
      }
    }
  }

  private func register(
    _ signature: String, _ types: [ValueType?], giving resultType: ElementType,
    _ body: @escaping @Sendable (TypedRow) throws -> Void
  ) throws {
    let parameters = types.indices.map { "x\($0 + 1)" }.joined(separator: ", ")
    let complete = signature.contains("(") ? signature : "\(signature)(\(parameters))"
    let name = String(complete.prefix { $0 != "(" })
    let function = try HostFunction.make(complete) { arguments in
      try TypedRow(of: name, arguments, types, giving: resultType).results(body)
    }
    guard function.parameters.most == types.count else {
      throw WeirError(kind: "arguments", message: "`\(complete)` does not fit a closure of \(types.count) parameters")
    }
    context.register(function, as: function.name)
  }
}
