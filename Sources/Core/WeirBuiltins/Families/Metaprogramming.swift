import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// Code as a value.
extension StandardCatalog {
  static let metaprogramming: [Builtin] = metaprogrammingValues + metaprogrammingExpressions + metaprogrammingQueries

  private static let metaprogrammingValues: [Builtin] = [
    Builtin("eval(expr)") { call in
      if let code = call[0].code { return try call.session.evaluate(code) }
      if call[0].isVoid { return .void }
      guard let tuple = call[0].tuple else {
        let isText = call[0].stringValue != nil
        throw call.expected(0, "metacode", hint: isText ? "`parseExpr(text)` converts a string to metacode" : nil)
      }
      let values = AnyVector(capacity: tuple.count)
      for index in 0..<tuple.count {
        if tuple.isNull(at: index) {
          values.push(.void)
          continue
        }
        guard let code = tuple.withCell(index, { $0.code }) else { throw call.expected(0, "metacode") }
        values.push(try call.session.evaluate(code))
      }
      return .vector(try ResultAssembly.collapsed(values))
    },
    Builtin("parseExpr(X, [varDict], [modules], [overloadedOperators])") { call in
      let variables = try call.session.keepingBuiltins(in: try CodeVariables.read(call, 1))
      let operators = try CodeVariables.operators(call, 3)
      let codes = AnyVector(capacity: 1)
      for text in try call.strings(0) {
        var content = try call.session.parseMetacode(text, of: call.name, variables: variables)
        if !operators.isEmpty { content = try CodeOperators.overload(content, operators) }
        codes.push(.code(CodeObject(content, variables: variables)))
      }
      return call[0].vector == nil && codes.count == 1 ? codes.cell(at: 0) : .vector(codes)
    },
    Builtin("runSQL(X, [sqlStd='ddb'], [variables])") { call in
      let name = try call.string(1, default: "ddb")
      guard let dialect = QueryDialect(rawValue: name.lowercased()) else {
        throw call.invalid(1, "must be ddb, oracle or mysql")
      }
      let variables = try call.session.keepingBuiltins(in: try CodeVariables.read(call, 2))
      let text = try call.string(0)
      if dialect == .ddb, let result = try call.session.evaluatePlanned(text, of: call.name, variables: variables) {
        return result
      }
      let contents = try naming(call.name) {
        try dialect.parseEach(text, of: call.name, variables: variables, in: call.session)
      }
      var result = Cell.void
      for content in contents { result = try call.session.evaluate(CodeObject(content, variables: variables)) }
      return result
    },
    Builtin("funcByName(name)") { call in
      let name = try call.string(0)
      // `::f` is a function of no module.
      let function = try call.session.functionOfCaller(
        named: CodeOperators.functionName(name) ?? (name.hasPrefix("::") ? String(name.dropFirst(2)) : name))
      guard let function else { throw KernelError(.name, "funcByName: there is no function `\(name)`") }
      return .function(function)
    },
    Builtin("objByName(name, [sharedVar])", findsTableByName: true) { call in
      let name = try call.string(0)
      let isEither = !call.has(1) || call[1].isVoid
      let isShared = try call.bool(1, default: false)
      if isEither || !isShared, let value = call.session.globals.value(name) { return value }
      if isEither || isShared, let value = call.session.shared.value(name) { return value }
      throw KernelError(.name, "Can't find the object with name \(name)")
    },
    Builtin("objectType(obj)") { call in .string(CodeKind.name(call[0])) },
    Builtin("partial(func, args...)") { call in
      guard let function = call[0].function else { throw call.expected(0, "a function") }
      return .function(try PartialFunction(function, UnsafePointer(call.arguments + 1), count: call.count - 1))
    },
  ]

  /// A tuple that has a piece of metacode in it; nil for any other value.
  private static func codes(_ value: borrowing Cell) -> AnyVector? {
    guard let tuple = value.tuple, (0..<tuple.count).contains(where: { tuple.withCell($0) { $0.code != nil } }) else {
      return nil
    }
    return tuple
  }

  private static func binary(
    _ left: borrowing Cell, _ function: Function, _ right: borrowing Cell, _ session: SessionContext
  ) throws -> Cell {
    var assembly = CodeAssembly(session)
    let first = try assembly.expression(left)
    let second = try assembly.expression(right)
    return try assembly.finish(CodeOperators.combine(first, function, second, assembly))
  }

  private static let metaprogrammingExpressions: [Builtin] = [
    Builtin("expr(args...)") { call in
      guard call.count >= 2 else { throw KernelError.arguments("expr needs at least 2 arguments, got \(call.count)") }
      var assembly = CodeAssembly(call.session)
      var parts: [InfixAssembly.Part] = []
      for index in 0..<call.count {
        if let function = call[index].function {
          parts.append(.function(function))
        } else {
          parts.append(.operand(try assembly.expression(call[index])))
        }
      }
      try assembly.addLevels(max(parts.count { if case .function = $0 { true } else { false } } - 1, 0))
      var infix = InfixAssembly(parts, assembly)
      return try assembly.finish(try infix.assemble())
    },
    Builtin("binaryExpr(X, Y, optr)") { call in
      guard let function = call[2].function else {
        throw call.expected(2, "an operator or a function of two arguments")
      }
      let lefts = codes(call[0]) ?? call[0].tuple.flatMap { $0.count == codes(call[1])?.count ? $0 : nil }
      let rights = codes(call[1]) ?? call[1].tuple.flatMap { $0.count == lefts?.count ? $0 : nil }
      guard let count = lefts?.count ?? rights?.count else {
        return try binary(call[0], function, call[1], call.session)
      }
      guard lefts?.count ?? count == count, rights?.count ?? count == count else {
        throw KernelError.shape("binaryExpr: \(count) expressions and \(rights?.count ?? 0) make no pairs")
      }
      let results = AnyVector(capacity: count)
      for index in 0..<count {
        results.push(
          try binary(
            lefts?.cell(at: index) ?? call[0].copy(), function, rights?.cell(at: index) ?? call[1].copy(), call.session)
        )
      }
      return .vector(results)
    },
    Builtin("unifiedExpr(objs, optrs)") { call in try UnifiedExpression.make(call) },
    Builtin("makeCall(F, args...)") { call in
      var assembly = CodeAssembly(call.session)
      let callee = try assembly.callee(call, 0)
      var arguments: [Argument] = []
      for index in 1..<max(call.count, 1) {
        arguments.append(Argument(value: call.has(index) ? try assembly.expression(call[index]) : nil))
      }
      return try assembly.finish(Expression(.call(callee, arguments)))
    },
    Builtin("makeUnifiedCall(func, args)") { call in
      var assembly = CodeAssembly(call.session)
      let callee = try assembly.callee(call, 0)
      return try assembly.finish(Expression(.call(callee, try assembly.elements(call[1]).map { Argument(value: $0) })))
    },
    Builtin("sqlTuple(colNames)") { call in
      .code(CodeObject(.expression(Expression(.tuple(try call.strings(0).map { ColumnReference.make($0) })))))
    },
  ]
}

/// Names that code is given values for.
private enum CodeVariables {
  static func read(_ call: borrowing Call, _ index: Int) throws -> CapturedVariables {
    guard call.has(index), !call[index].isVoid else { return [:] }
    guard call[index].heapKind == .dictionary else { throw call.expected(index, "a dictionary from names to values") }
    let dictionary = call[index].unsafeObject(as: DictionaryObject.self)
    let keys = try dictionary.keys
    let values = try dictionary.values
    guard keys.rowType.isLiteral || keys.count == 0 else {
      throw call.expected(index, "a dictionary from names to values")
    }
    var variables: CapturedVariables = [:]
    for row in 0..<keys.count { variables[keys.text(at: row)] = EmbeddedValue(values.cell(at: row)) }
    return variables
  }

  static func operators(_ call: borrowing Call, _ index: Int) throws -> [String: Function] {
    var functions: [String: Function] = [:]
    for (sign, value) in try read(call, index) {
      guard let function = value.cell.function else {
        throw call.expected(index, "a dictionary from operators to functions")
      }
      functions[sign] = function
    }
    return functions
  }
}

extension CodeAssembly {
  /// The function at argument `index`, as the callee of a call.
  func callee(_ call: borrowing Call, _ index: Int) throws -> Expression {
    function(try call.function(index))
  }

  /// The elements of a tuple or vector, of the tuple that metacode is, or the one value that anything else is.
  mutating func elements(_ value: borrowing Cell) throws -> [Expression] {
    if let vector = value.vector {
      var elements: [Expression] = []
      for index in 0..<vector.count {
        try Interruption.check(atRow: index)
        elements.append(try expression(vector.cell(at: index)))
      }
      return elements
    }
    let only = try expression(value)
    guard value.code != nil, case .tuple(let elements) = only.kind else { return [only] }
    return elements.map { $0 ?? Expression(.constant(.null)) }
  }
}

private enum UnifiedExpression {
  static func make(_ call: borrowing Call) throws -> Cell {
    var assembly = CodeAssembly(call.session)
    let operands = try assembly.elements(call[0])
    guard (2...1024).contains(operands.count) else {
      throw KernelError.arguments("unifiedExpr: `objs` needs 2 to 1024 elements, got \(operands.count)")
    }
    let operators = try functions(call, 1)
    guard operators.count == operands.count - 1 else {
      throw KernelError.shape(
        "unifiedExpr: \(operands.count) elements need \(operands.count - 1) operators, got \(operators.count)")
    }
    try assembly.addLevels(operators.count - 1)
    var whole = operands[0]
    for (operand, function) in zip(operands.dropFirst(), operators) {
      whole = CodeOperators.combine(whole, function, operand, assembly)
    }
    return try assembly.finish(whole)
  }

  private static func functions(_ call: borrowing Call, _ index: Int) throws -> [Function] {
    if let function = call[index].function { return [function] }
    guard let tuple = call[index].tuple else { throw call.expected(index, "operators") }
    var functions: [Function] = []
    for position in 0..<tuple.count {
      guard let function = tuple.withCell(position, { $0.function }) else { throw call.expected(index, "operators") }
      functions.append(function)
    }
    return functions
  }
}
