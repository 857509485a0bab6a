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

  /// Reports the numbers of the second argument that change when they replace null integers of the first.
  package func checkFill() throws {
    let (own, given): (ElementType, ElementType) = (self[0].elementType, self[1].elementType)
    guard given.isNumeric else { return }
    var targets: [(Vector, String)] = []
    if let rows = self[0].table?.memorySnapshot {
      targets = zip(rows.columns, rows.names).map { ($0, "column `\($1)`") }
    } else if own.category == .integral, given.isFloating || given.storage.width > own.storage.width {
      if let values = self[0].vector ?? self[0].matrix?.values { targets = [(values, "vector")] }
      if self[0].isScalar, self[0].isNull { targets = [(try Vector.repeating(self[0], count: 1), "scalar")] }
    }
    for (values, place) in targets where values.type.category == .integral {
      let empty: LossCount = LossCount(to: values.type, scale: 0, isCast: false)
      var count: LossCount = empty
      try count.add(self[1])
      guard !count.isEmpty, values.hasNull else { continue }
      if let replacements = self[1].vector ?? self[1].matrix?.values, replacements.count == values.count {
        count = empty
        try count.add(try replacements.gather(try values.nullRows()))
      }
      try report(count, in: place)
    }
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
