import WeirTables

/// A sequence in which each number is the inner product of those before it with coefficients, and an input added.
private struct LinearRecurrence: WholeState {
  private let coefficients: [Double]
  /// As many of the last numbers as there are coefficients.
  private var last: [Double]

  init(_ start: [Double], _ coefficients: [Double]) {
    last = start
    self.coefficients = coefficients
  }

  mutating func step(_ input: Double) -> Double {
    var next = input
    for index in last.indices {
      next += last[index] * coefficients[index]
      last[index] = index + 1 < last.count ? last[index + 1] : next
    }
    return next
  }

  func encode(into encoder: inout StateEncoder) { encoder.add(contentsOf: last) }

  mutating func decode(from decoder: inout StateDecoder) throws {
    last = try decoder.elements()
    guard last.count == coefficients.count else { throw RunningFunction.damaged }
  }
}

extension RunningFunction {
  /// - Parameters:
  ///   - start: the numbers before the first one, as many as there are coefficients.
  ///   - column: a vector of the type that the inputs will have.
  package static func recurrence(
    _ start: [Double], _ coefficients: [Double], like column: Vector
  ) throws
    -> RunningFunction
  { try .column(LinearRecurrence(start, coefficients), like: [column]) }
}
