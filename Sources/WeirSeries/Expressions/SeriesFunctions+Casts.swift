import WeirAnalytics
import WeirTables

extension SeriesFunctions {
  /// `cast(x as type)`: too long texts are cut, and integers lose what is beyond their type.
  /// - Parameter keepsOverflow: false where numbers that the type cannot hold become null.
  static func cast(
    _ operand: VectorExpression, to type: DataType, _ clock: SeriesClock, keepsOverflow: Bool = true
  ) -> VectorExpression {
    if !keepsOverflow, [.integer, .real].contains(type.form) { return fitted(operand, to: type, clock) }
    let converted = operand.converted(to: type, clock)
    if type.hasNormalForm {
      // A value that the type cannot hold becomes null.
      return .scalars([converted], type) { values in (try? type.normalized(values[0])) ?? .null }
    }
    switch type.form {
    case .integer:
      guard case .integer(let bytes, let isSigned) = type.kind, bytes < 8 else { return converted }
      let (unused, mask) = (Int64(64 - 8 * bytes), isSigned ? -1 : Int64(1) << (8 * bytes) - 1)
      return .integers([converted], type) { (($0[0] &<< unused) &>> unused) & mask }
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

  /// Numbers that a column of the type can hold; null for the others.
  private static func fitted(_ operand: VectorExpression, to type: DataType, _ clock: SeriesClock) -> VectorExpression {
    // A number beyond all integers would become the largest of them.
    let isWide = type.form == .integer && operand.type.form.stored.element != .long
    let source: VectorExpression =
      isWide ? .scalars([operand], operand.type) { ($0[0].number ?? 0).magnitude < 0x1p63 ? $0[0] : .null } : operand
    let converted = source.converted(to: type, clock)
    if type.form == .integer { return .integers([converted], type) { type.holds($0[0]) ? $0[0] : .null } }
    return type.kind == .float ? converted.mappedReals { Float($0).isFinite ? $0 : .null } : converted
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

  /// Whether an integer is in the range of the type.
  func holds(_ number: Int64) -> Bool { integers?.contains(number) ?? true }

  /// The value itself; null for a number that the type cannot hold.
  func fitted(_ value: Scalar) -> Scalar {
    switch value {
    case .integer(let number): holds(number) ? value : .null
    case .real(let number): kind != .float || Float(number).isFinite ? value : .null
    default: value
    }
  }

  /// Whether the type holds the whole text.
  func holds(_ text: String) -> Bool { kind == .json || text.withBytes { cut($0).count == $0.count } }
}
