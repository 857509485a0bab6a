import WeirSyntax
import WeirTables

extension Call {
  /// A check of longer vectors of numbers or times would slow their casts, so it needs `warningsAsErrors`.
  private static var checkedNumbersMax: Int { 1024 }

  /// Reports the values of the first argument that a cast has not kept.
  package func checkCast(to type: ElementType, scale: Int, result: borrowing Cell) throws {
    guard type.storage.isFixedWidth else { return }
    if let values = self[0].vector ?? self[0].matrix?.values, values.type.storage.isFixedWidth,
      values.count > Self.checkedNumbersMax, !state.pointee.failsOnWarnings
    {
      return
    }
    var count: LossCount = LossCount(to: type, scale: scale, isCast: true)
    if self[0].isScalar, !result.isNull, count.keepsPlainly(self[0]) { return }
    try count.add(self[0], result: result.vector)
    try report(count, in: nil)
  }

  /// Reports a scalar in the second argument that changes when it replaces the nulls of the first.
  package func checkFill() throws {
    guard let values = self[0].vector, self[1].isScalar, self[1].elementType.isFloating,
      values.type.category == .integral
    else { return }
    var count: LossCount = LossCount(to: values.type, scale: 0, isCast: false)
    try count.add(self[1])
    if !count.isEmpty, values.hasNull { try report(count, in: "vector") }
  }

  private func report(_ count: LossCount, in place: String?) throws {
    let isTrial: Bool = state.pointee.isTrial
    guard !count.isEmpty, isTrial || state.isLossDue() else { return }
    for loss in count.losses(in: place) {
      guard isTrial else {
        try report(loss)
        continue
      }
      // The evaluator then computes all rows at once, which gives the exact count and the first example.
      if session.wants(loss, at: span) { throw KernelError(.value, "a value is lost", cause: .warning) }
    }
  }
}

extension Frame {
  /// Like `tolerating`, for a computation on a sample or on distinct values. A loss makes it fail.
  func trying<Value>(_ body: () throws -> Value) throws -> Value? {
    let outer: Bool = exchange(&state.pointee.isTrial, with: true)
    defer { state.pointee.isTrial = outer }
    return try tolerating(body)
  }

  /// Makes `span` the location of the losses of the next store.
  @inline(__always)
  package func willStore(at span: SourceSpan) { state.pointee.callSpan = span }
}
