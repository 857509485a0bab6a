import WeirHost
import WeirRuntime
import WeirTables

extension Session {
  /// Defines a function that scripts can call, also in jobs, subscription handlers and stream engines.
  ///
  /// ```swift
  /// try session.register("spread(bid, ask, [scale=1])") { arguments in
  ///   let scale = arguments[2].isNull ? 1 : arguments[2].number ?? 1
  ///   return Value(scale * ((arguments[1].number ?? 0) - (arguments[0].number ?? 0)))
  /// }
  /// ```
  ///
  /// - Parameters:
  ///   - signature: the name and the parameters. Brackets mark optional parameters, which come last, and `args...` any
  ///     number of arguments. A default, as in `[scale=1]`, is for readers only.
  ///   - body: gets one value per parameter, null for an omitted argument. From queries and stream engines that is a
  ///     whole column, for which it gives one of the same length. Its errors become errors of the script at the call,
  ///     with the original as ``WeirError/underlyingError``; a `WeirError` keeps its kind, and its place in a script of
  ///     this workspace. When a script asks for it, several threads call it at once.
  /// - Throws: `WeirError` of kind `syntax` for an invalid signature.
  public func register(_ signature: String, _ body: @escaping @Sendable ([Value]) throws -> Value) throws {
    let parameterCount = HostSignature(signature)?.parameterCount ?? 0
    let function = try HostFunction.make(signature) { arguments in
      let leftOut = Array(repeating: Value.null, count: max(0, parameterCount - arguments.count))
      return try body(arguments.map { $0 ?? .null } + leftOut)
    }
    context.register(function, as: function.name)
  }

  /// Calls a function: a built-in, or one defined by a script or by `register`.
  ///
  /// - Throws: `WeirError`: of kind `name` when there is no such function, `arguments` for too few or too many
  ///   arguments, and what the function throws.
  public func call(_ function: String, _ arguments: Value...) throws -> Value {
    try call(function, arguments: arguments)
  }

  /// The same with an array of arguments.
  public func call(_ function: String, arguments: [Value]) throws -> Value {
    try run {
      guard let found = context.function(named: function) else {
        throw KernelError(.name, "there is no function `\(function)`")
      }
      return try call(found, arguments)
    }
  }

  /// - Precondition: called within `run`.
  package func call(_ function: Function, _ arguments: [Value]) throws -> Value {
    let slab = ArgumentSlab(count: arguments.count)
    for (index, argument) in arguments.enumerated() { slab[index] = try argument.local(in: context).argument() }
    let result: Cell = function.answer(try context.callFromOutside(function, slab.cells, count: slab.count))
    return try RetainedRowScope.run { Value(try result.deepCopy(), from: context) }
  }
}

/// Makes functions that call the host program.
package enum HostFunction {
  /// - Parameter body: gets nil for an argument that is omitted before the last one.
  /// - Throws: `WeirError` of kind `syntax` for an invalid signature.
  package static func make(
    _ signature: String, _ body: @escaping @Sendable ([Value?]) throws -> Value
  ) throws -> BuiltinFunction {
    guard HostSignature(signature) != nil else {
      throw WeirError(kind: "syntax", message: "`\(signature)` is not a signature, as in `name(x, [y])`")
    }
    return .ofHost(signature, []) { call in
      try call.session.checkUserFunction()
      let arguments = try (0..<call.count).map { index -> Value? in
        call.has(index) ? Value(try call[index].deepCopy(), from: call.session) : nil
      }
      do {
        return try body(arguments).local(in: call.session).argument()
      } catch let error as ScriptError {
        throw error
      } catch let error as WeirError {
        throw error.asScriptError(in: call.session)
      } catch let error as KernelError {
        throw error
      } catch {
        throw KernelError(.user, "\(error)", cause: .hostFunction(0, ThrownError(error)))
      }
    }
  }
}

/// The signature of a function of the host program, such as `f(x, [y=1])` or `f(x, rest...)`.
private struct HostSignature {
  let parameterCount: Int

  /// Nil for a text that is none.
  init?(_ text: String) {
    guard text.last == ")", let open = text.firstIndex(of: "("), HostSignature.isName(text[..<open]) else { return nil }
    let inside = text[text.index(after: open)...].dropLast()
    let isEmpty = inside.allSatisfy { $0 == " " }
    let parameters = isEmpty ? [] : inside.split(separator: ",", omittingEmptySubsequences: false)
    var known: Set<Substring> = []
    var isBehindOptional = false
    for (place, parameter) in parameters.enumerated() {
      var name = HostSignature.trimmed(parameter)
      let isInBrackets = name.first == "[" && name.last == "]"
      if isInBrackets || name.contains("=") {
        name = HostSignature.trimmed((isInBrackets ? name.dropFirst().dropLast() : name).prefix { $0 != "=" })
        isBehindOptional = true
      } else if name.hasSuffix("..."), place == parameters.count - 1 {
        name = name.dropLast(3)
      } else if isBehindOptional {
        return nil
      }
      guard HostSignature.isName(name), known.insert(name).inserted else { return nil }
    }
    parameterCount = parameters.count
  }

  private static func isName(_ text: Substring) -> Bool {
    guard let first = text.first, !first.isNumber else { return false }
    return text.allSatisfy { $0 == "_" || $0.isLetter || $0.isNumber }
  }

  private static func trimmed(_ text: Substring) -> Substring {
    var text = text.drop { $0 == " " }
    while text.last == " " { text.removeLast() }
    return text
  }
}
