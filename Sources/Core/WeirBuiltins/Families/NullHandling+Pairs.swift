import WeirRuntime
import WeirTables

// Nulls that depend on a second value.
extension StandardCatalog {
  static let nullPairs: [Builtin] = [
    Builtin("coalesce(X1, X2, args...)", rowwiseFrom: 2) { call in
      var result = call[call.count - 1].copy()
      for index in (0..<call.count - 1).reversed() {
        result = try Conditional.select(NullTests.test(call[index], inverted: true), call[index], result)
      }
      return result
    }.usingScalars(.firstValid).onScalars { ScalarForms.firstValid($0) },
    Builtin("nullIf(X, Y)", rowwiseFrom: 1, body: nullIf).onScalars { ScalarForms.nullIfEqual($0) },
    Builtin(
      "talibNull(args...)", running: RunningForm(columns: 0..<64) { .nullsBeforeFirstWholeRow(columnCount: $0.count) }
    ) { call in
      let vectors = try (0..<call.count).map { try call.vector($0) }
      guard vectors.count >= 2, let rows = vectors.first?.count, vectors.allSatisfy({ $0.count == rows }) else {
        throw KernelError.shape("talibNull: two or more vectors of equal length are expected")
      }
      let first = (0..<rows).first { row in !vectors.contains { $0.isNull(at: row) } } ?? rows
      let places = try (0..<rows).mapRows { $0 < first ? -1 : $0 }
      return .vector(AnyVector(vectors: try vectors.map { try $0.gather(places) }))
    },
  ]

  private static func nullIf(_ call: borrowing Call) throws -> Cell {
    let (left, right) = (try call.vectorOrScalar(0), try call.vectorOrScalar(1))
    guard left.storage != .any, right.storage != .any, left.storage != .array, right.storage != .array else {
      throw call.expected(left.storage == .any || left.storage == .array ? 0 : 1, "a scalar or a vector of one type")
    }
    let isList = call[0].vector != nil || call[1].vector != nil
    let rows = call[0].vector == nil ? right.count : left.count
    guard call[0].vector == nil || call[1].vector == nil || left.count == right.count else {
      throw KernelError.shape("nullIf: `X` and `Y` must be of equal length, got \(left.count) and \(right.count)")
    }
    let types: [ElementType] = [left.type, right.type]
    let isComparable =
      left.type == right.type || types.allSatisfy { $0.isLiteral || $0 == .char }
      || types.allSatisfy { $0.isNumeric || $0.isDecimal }
    let equal = isComparable ? try OperatorKernel.apply(.equal, call[0], call[1]) : .bool(false)
    let flags = try equal.vector ?? Vector.repeating(equal, count: rows)
    let (isEqual, step) = (flags.pointer(Int8.self), call[0].vector == nil ? 0 : 1)
    let places = try withExtendedLifetime(flags) { try (0..<rows).mapRows { isEqual[$0] == 1 ? -1 : $0 * step } }
    let result = try left.gather(places)
    return isList ? .vector(result) : result.cell(at: 0)
  }
}
