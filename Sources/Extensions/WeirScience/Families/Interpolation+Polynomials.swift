import WeirAnalytics
import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

// Polynomials by their coefficients, the lowest power first.
extension ScienceCatalog {
  static let polynomials: [Builtin] = [
    Builtin("polynomial(X, coeffs)") { call in try polynomialValues(call, at: 0, coefficients: 1) }.takingRowByRow(0),
    Builtin("polyPredict(model, X)", aliases: ["poly1d"]) { call in
      guard call[0].dictionary != nil else { return try polynomialValues(call, at: 1, coefficients: 0) }
      let coefficients = try modelNumbers(call, "z")
      return try horner(coefficients, call, at: 1)
    }.takingRowByRow(1),
    Builtin("polyFit(X, Y, n, [mode=0])", body: polynomialFit),
  ]

  private static let degreeMax = 1000

  private static func horner(_ coefficients: [Double], _ call: borrowing Call, at index: Int) throws -> Cell {
    let isLong = coefficients.count > 256
    let values = try evaluated(call, index) { place in
      isLong && StopFlag.isRaised ? .nan : coefficients.reversed().reduce(0) { $0 * place + $1 }
    }
    try Interruption.check()
    return values
  }

  private static func polynomialValues(_ call: borrowing Call, at place: Int, coefficients index: Int) throws -> Cell {
    let coefficients = try numbers(call, index)
    guard !coefficients.contains(where: \.isNull) else { throw call.invalid(index, "must not contain a null") }
    let result = try horner(coefficients, call, at: place)
    // Whole numbers stay whole.
    let isWhole = call[0].elementType.category == .integral && call[1].elementType.category == .integral
    return isWhole ? try result.cast(to: .long) : result
  }

  private static func polynomialFit(_ call: borrowing Call) throws -> Cell {
    let (places, values) = (try numbers(call, 0), try numbers(call, 1))
    guard !places.contains(where: \.isNull) else { throw call.invalid(0, "must not contain a null") }
    guard values.count == places.count, !values.contains(where: \.isNull) else {
      throw call.invalid(1, "must be as long as `X` and without nulls")
    }
    let degree = try call.int(2)
    guard (0...degreeMax).contains(degree) else { throw call.invalid(2, "must be 0 to \(degreeMax), got \(degree)") }
    guard places.count > degree else { throw call.invalid(0, "must have more elements than the degree") }
    let fitted = try PolynomialFit.coefficients(places, values, degree: degree)
    guard fitted.allSatisfy(\.isFinite) else { throw call.invalid(2, "is too large for these places") }
    let coefficients = try FixedVector.ofDoubles(fitted)
    guard try call.bool(3, default: false) else { return .vector(coefficients) }
    guard let predict = call.session.catalog.function("polyPredict") else {
      throw KernelError(.name, "there is no function `polyPredict`")
    }
    let model = try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true)
    try model.set(.string("modelName"), .string("polyFit"))
    try model.set(.string("z"), .vector(coefficients))
    try model.set(.string("predict"), .function(predict))
    return .dictionary(model)
  }
}
