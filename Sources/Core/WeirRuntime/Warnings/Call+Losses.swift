import WeirHost
import WeirSyntax
import WeirTables

extension Call {
  /// Reports the values of the first argument that a cast has not kept.
  package func checkCast(to type: ElementType, scale: Int, result: borrowing Cell) throws {
    guard type.storage.isFixedWidth else { return }
    var count: LossCount = LossCount(to: type, scale: scale, isCast: true)
    if self[0].isScalar {
      guard try !count.keeps(self[0], result: result) else { return }
      try count.add(self[0])
    } else if let values = self[0].vector {
      try count.add(values, result: result.vector, on: session.host.threads)
    } else {
      try count.add(self[0])
    }
    if !count.isEmpty { try report(count, in: nil) }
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
    for loss in count.losses(in: place) {
      // The rows of a trial run are made up.
      if !TrialRun.isUnderWay { try loss.throwIfRefused() }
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
