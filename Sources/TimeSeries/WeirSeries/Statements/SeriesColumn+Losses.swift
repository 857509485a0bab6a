import WeirHost
import WeirTables

// A time-series table rejects a value that is out of range, and so only loses digits.
extension SeriesColumn {
  /// Reports the values of which `fitting` drops digits.
  func checkLosses(_ values: Vector, _ precision: TimePrecision) throws {
    let (element, scale): (ElementType, Int)
    switch type.form {
    case .integer, .unsigned: (element, scale) = (.long, 0)
    case .decimal(let digits): (element, scale) = (.decimal128, digits)
    case .real: (element, scale) = (type.storage(precision).element, 0)
    case .time where values.type == .nanotimestamp: return try checkTimes(values, precision)
    default: return
    }
    guard values.type != element || values.scale != scale else { return }
    var count: LossCount = LossCount(to: element, scale: scale, isCast: false)
    try count.add(values)
    for loss in count.losses(in: nil) where loss.kind == .lostFraction {
      try report(.lostFraction, count: loss.count, example: loss.example)
    }
  }

  /// `fitting` for a value of a statement, with a report if it drops digits.
  func fittingChecked(_ value: Scalar, _ clock: SeriesClock, takesNested: Bool) throws -> Scalar {
    let result: Scalar = try fitting(value, clock, takesNested: takesNested)
    if case .integer = value { return result }
    guard type.form.isInteger || type.form.isDecimal, let kept = result.number,
      let given = value.letters.map({ Double($0) }) ?? value.number, abs(given - kept) > abs(given) * 1e-14
    else { return result }
    try report(.lostFraction, count: 1, example: "\(given)")
    return result
  }

  private func checkTimes(_ values: Vector, _ precision: TimePrecision) throws {
    let step: Int64 = 1_000_000 / precision.ticks(ofNanoseconds: 1_000_000)
    guard step > 1, !values.storage.isNested else { return }
    let times: UnsafeMutablePointer<Int64> = values.pointer(Int64.self)
    let cut = (0..<values.count).lazy.filter { !times[$0].isNull && times[$0] % step != 0 }
    if let first = cut.first { try report(.lostTime, count: cut.count, example: values.text(at: first)) }
  }

  private func report(_ kind: Warning, count: Int, example: String?) throws {
    let hint: String = kind == .lostTime ? "give the database a finer `precision`" : "use a type that keeps all digits"
    try Loss(
      kind, count: count, target: "the \(type.name) column `\(name)`", example: example,
      hint: hint + ", or convert the values first"
    ).report()
  }
}
