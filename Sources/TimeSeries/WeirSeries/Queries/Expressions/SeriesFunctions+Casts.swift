import WeirAnalytics
import WeirTables

extension SeriesFunctions {
  /// `cast(x as type)`: too long texts are cut, and integers lose what is beyond their type.
  /// - Parameter keepsOverflow: false where numbers that the type cannot hold become null.
  static func cast(
    _ operand: VectorExpression, to type: DataType, _ clock: SeriesClock, keepsOverflow: Bool = true
  ) -> VectorExpression {
    if !keepsOverflow, type.form.isInteger || type.form == .real { return fitted(operand, to: type, clock) }
    if case .integer = type.kind { return wrapped(operand, to: type, clock) }
    let converted = operand.converted(to: type, clock)
    if type.hasNormalForm {
      // A value that the type cannot hold becomes null.
      return .scalars([converted], type) { values in (try? type.normalized(values[0])) ?? .null }
    }
    switch type.form {
    case .text:
      let texts: VectorExpression =
        operand.type.form == .boolean ? .texts([operand]) { $1 += ($0[0] == 0 ? "false" : "true").utf8 } : converted
      guard type.length < DataType.lengthMax else { return texts }
      return .texts([texts], type) { $1 += type.cut($0.text(0)) }
    case .time where operand.type.form == .text:
      // A text that is neither a time nor a number counts as 0.
      return .integers([operand], type) { row in
        clock.ticks(ofMoment: row.text(0)) ?? TextNumber.whole(NumberScan.slowDouble(row.text(0)) ?? 0)
      }
    default: return converted
    }
  }

  /// The lowest bits of an integer, as many as the type has.
  private static func wrapped(
    _ operand: VectorExpression, to type: DataType, _ clock: SeriesClock
  ) -> VectorExpression {
    let (bits, isSigned) = (8 * type.size, type.integers?.lowerBound != 0)
    guard operand.type.form != .unsigned, type.form != .unsigned else {
      let mask = VectorExpression.constant(Scalar(whole: 1 << Int128(bits) - 1), .bigintUnsigned)
      let low = VectorExpression.wholes(operand.converted(to: .bigintUnsigned, clock), mask) { number, mask in
        isSigned && number & mask > mask >> 1 ? number | ~mask : number & mask
      }
      return low.converted(to: type, clock)
    }
    let converted = operand.converted(to: type, clock)
    guard bits < 64 else { return converted }
    let (unused, mask) = (Int64(64 - bits), isSigned ? -1 : Int64(1) << bits - 1)
    return .integers([converted], type) { (($0[0] &<< unused) &>> unused) & mask }
  }

  /// Numbers that a column of the type can hold; null for the others.
  private static func fitted(_ operand: VectorExpression, to type: DataType, _ clock: SeriesClock) -> VectorExpression {
    let converted = operand.converted(to: type, clock)
    guard let range = type.integers else {
      return type.kind == .float ? converted.mappedReals { Float($0).isFinite ? $0 : .null } : converted
    }
    guard type.form == .integer, operand.type.form.stored.element == .long else {
      return .scalars([operand], type) { $0[0].whole.flatMap { range.contains($0) ? Scalar(whole: $0) : nil } ?? .null }
    }
    return .integers([converted], type) { range.contains(Int128($0[0])) ? $0[0] : .null }
  }
}

extension DataType {
  /// As much of a text as the type holds: bytes of a VARCHAR, letters of an NCHAR.
  func cut(_ text: String) -> String { text.withBytes { cut($0).string } }

  fileprivate func cut(_ text: TextBytes) -> TextBytes {
    var end = kind == .nchar ? text.offset(afterLetters: length) : min(length, text.count)
    while end > 0, end < text.count, text[end] & 0xC0 == 0x80 { end -= 1 }
    return text.bytes(0..<end)
  }

  /// The value itself; null for a number that the type cannot hold.
  func fitted(_ value: Scalar) -> Scalar {
    switch value {
    case .integer(let number): holds(Int128(number)) ? value : .null
    case .decimal(let number): holds(number.units) ? value : .null
    case .real(let number): kind != .float || Float(number).isFinite ? value : .null
    default: value
    }
  }

  /// Whether the type holds the whole text.
  func holds(_ text: String) -> Bool { kind == .json || text.withBytes { cut($0).count == $0.count } }
}
