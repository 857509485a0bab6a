import WeirAnalytics
import WeirRuntime
import WeirTables

// Membership, ranges, equality of whole values, and choice.
extension StandardCatalog {
  static let comparisons: [Builtin] = [
    Builtin("in(X, Y)", tests: .isMember) { call in try call.session.contains(call[0], in: call[1]) }
      .onScalars { ScalarForms.membership($0, true) },
    Builtin("notIn(X, Y)", tests: .other) { call in
      try OperatorKernel.not(try call.session.contains(call[0], in: call[1]))
    }.onScalars { ScalarForms.membership($0, false) },
    Builtin("between(X, Y)", rowwiseFrom: 1, tests: .isInRange) { call in try isBetween(call) },
    Builtin("notBetween(X, Y)", rowwiseFrom: 1, tests: .other) { call in try OperatorKernel.not(try isBetween(call)) },
    Builtin("notLike(X, pattern)", rowwiseFrom: 1, tests: .other) { call in
      try OperatorKernel.not(try matches(call, ignoresCase: false))
    },
    Builtin("eqObj(obj1, obj2, [precision])") { call in
      .bool(
        try ObjectEquality.equals(call[0], call[1], tolerance: call.has(2) ? try tolerance(call, 2, default: 9) : 0))
    },
    Builtin("eqFloat(X, Y, [precision=9])") { call in
      let difference = try OperatorKernel.apply(.subtract, call[0], call[1])
      // Half a unit of the last digit: what rounds to the same number is equal.
      let near = try OperatorKernel.apply(
        .less, try ElementMath.absolute(difference), .double(try tolerance(call, 2, default: 9) / 2))
      // Two nulls are equal; a null and a number are not, though their difference is null.
      let areSame = try OperatorKernel.apply(.equal, call[0], call[1])
      let isKnown = try OperatorKernel.apply(.notEqual, difference, .null(.double))
      return try OperatorKernel.apply(.or, areSame, try OperatorKernel.apply(.and, near, isKnown))
    }.takingRowByRow(0...1),
    Builtin("eqPercent(X, Y, [toleranceLevel=0.0001])") { call in
      let level = try call.double(2, default: 0.0001)
      guard level > 0, level < 100 else { throw call.invalid(2, "must lie between 0 and 100") }
      return .bool(try RelativeEquality.equals(call[0], call[1], percent: level))
    },
  ]

  static let choices: [Builtin] = [
    Builtin("iif(cond, trueResult, falseResult)", rowwiseFrom: 1) { call in
      let chosen: Cell = try Conditional.select(call[0], call[1], call[2])
      guard chosen.isVoid, !call.session.legacy.choosesUntypedNull else { return chosen }
      return null(like: call[call[1].isVoid ? 2 : 1])
    }.fusing.usingScalars(.condition)
  ]

  /// The null of the elements of a scalar, vector or matrix; `NULL` for other values.
  private static func null(like value: borrowing Cell) -> Cell {
    if let elements = value.vector ?? value.matrix?.values {
      guard !elements.storage.isNested, elements.type != .void, elements.type.category != .other else { return .void }
      return .null(elements.type == .symbol ? .string : elements.type, scale: elements.scale)
    }
    let isElement: Bool = value.heapKind == nil || value.heapKind == .wide || value.textValue != nil
    return isElement ? .null(value.elementType, scale: value.scale) : .void
  }

  private static func isBetween(_ call: borrowing Call) throws -> Cell {
    guard let ends = call[1].pair?.elements else { throw call.expected(1, "a pair") }
    let isAbove = try OperatorKernel.apply(call.session.configured(.greaterOrEqual), call[0], ends.cell(at: 0))
    let isBelow = try OperatorKernel.apply(call.session.configured(.lessOrEqual), call[0], ends.cell(at: 1))
    return try OperatorKernel.apply(.and, isAbove, isBelow)
  }

  /// Ten to the power of minus the digits that argument `index` asks for.
  private static func tolerance(_ call: borrowing Call, _ index: Int, default digits: Int) throws -> Double {
    let digits = try call.int(index, default: digits)
    guard digits >= 0, digits <= 300 else { throw call.invalid(index, "must not be negative") }
    return (0..<digits).reduce(1.0) { power, _ in power / 10 }
  }
}
