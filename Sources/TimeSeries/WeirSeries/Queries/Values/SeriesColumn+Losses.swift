import WeirAnalytics
import WeirHost
import WeirTables

// A time-series table rejects a value that is out of range, and so only loses digits.
extension SeriesColumn {
  /// Reports the values of which `fitting` drops digits.
  func checkLosses(_ values: Vector, _ precision: TimePrecision) throws {
    if values.type.isLiteral { return try checkTexts(values, precision) }
    let (element, scale): (ElementType, Int)
    switch type.form {
    case .integer, .unsigned: (element, scale) = (.long, 0)
    case .decimal(let digits): (element, scale) = (.decimal128, digits)
    case .real: (element, scale) = (type.storage(precision).element, 0)
    case .time where values.type == .nanotimestamp: return try checkTimes(values, precision)
    case .time where !values.type.isTemporal: (element, scale) = (.long, 0)
    default: return
    }
    guard values.type != element || values.scale != scale else { return }
    var count: LossCount = LossCount(to: element, scale: scale, isCast: false)
    try count.add(values)
    for loss in count.losses(in: nil) where loss.kind == .lostFraction {
      try report(count: loss.count, example: loss.example)
    }
  }

  /// `fitting` for a value of a statement, with a report if it drops digits.
  func fittingChecked(_ value: Scalar, _ clock: SeriesClock, takesNested: Bool) throws -> Scalar {
    let result: Scalar = try fitting(value, clock, takesNested: takesNested)
    switch value {
    case .real(let number) where type.form.isInteger || type.form.isDecimal || type.form == .time:
      if let kept = result.number, abs(number - kept) > abs(number) * 1e-14 {
        try report(count: 1, example: "\(number)")
      }
    case .decimal(let number) where type.form.isInteger || type.form.isDecimal || type.form == .time:
      if result.exactNumber?.rescaled(to: number.scale) != number { try report(count: 1, example: number.text) }
    case .text(let text):
      if text.withBytes({ dropsDigits(of: $0, clock.precision) }) { try report(count: 1, example: text) }
    default: break
    }
    return result
  }

  /// Whether a written number or time has a digit other than 0 after those that the column keeps.
  /// - Precondition: `fitting` accepts the string.
  private func dropsDigits(of text: TextBytes, _ precision: TimePrecision) -> Bool {
    let scale: Int
    switch type.form {
    case .integer, .unsigned: scale = 0
    case .decimal(let digits): scale = digits
    case .time: return precision.dropsDigits(of: text)
    default: return false
    }
    let mantissa: Slice<TextBytes> = text.prefix { $0 <= UInt8(ascii: "9") }
    guard let last = mantissa.lastIndex(where: { $0 &- 49 <= 8 }) else { return false }
    let point: Int = mantissa.firstIndex(of: UInt8(ascii: ".")) ?? mantissa.endIndex
    let exponent: Int = Int(Int16(String(decoding: text[mantissa.endIndex...].dropFirst(), as: UTF8.self)) ?? 0)
    return last - point + (last < point ? 1 : 0) - exponent > scale
  }

  private func checkTexts(_ values: Vector, _ precision: TimePrecision) throws {
    guard type.form != .text, let texts = try values.cast(to: .string) as? StringVector else { return }
    let cut: [Int] = (0..<texts.count).filter { dropsDigits(of: texts.bytes(at: $0), precision) }
    if let first = cut.first { try report(count: cut.count, example: texts.text(at: first)) }
  }

  private func checkTimes(_ values: Vector, _ precision: TimePrecision) throws {
    let step: Int64 = 1_000_000 / precision.ticks(ofNanoseconds: 1_000_000)
    guard step > 1, !values.storage.isNested else { return }
    let times: UnsafeMutablePointer<Int64> = values.pointer(Int64.self)
    let cut = (0..<values.count).lazy.filter { !times[$0].isNull && times[$0] % step != 0 }
    if let first = cut.first { try report(count: cut.count, example: values.text(at: first)) }
  }

  func report(count: Int, example: String?) throws {
    let kind: Warning = type.form == .time ? .lostTime : .lostFraction
    let hint: String = kind == .lostTime ? "give the database a finer `precision`" : "use a type that keeps all digits"
    try Loss(
      kind, count: count, target: "the \(type.name) column `\(name)`", example: example,
      hint: hint + ", or convert the values first", isRefused: type.form.isInteger && UpdateScope.ofTask.value != nil
    ).report()
  }
}

/// Marks the task of an `update`, in which a column of integers refuses a fraction.
final class UpdateScope {
  static let ofTask: TaskLocal<UpdateScope> = TaskLocal()
}
