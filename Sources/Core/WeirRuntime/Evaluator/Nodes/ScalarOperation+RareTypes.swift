import WeirTables

// The fast paths for scalars of FLOAT, temporal and decimal types. Each returns the result of `OperatorKernel`, and
// declines the operands for which that fails or `OperandCheck` warns.
extension BinaryOperation {
  /// - Precondition: both operands are inline scalars.
  @inline(never)
  func apply(rare left: RawCell, _ right: RawCell) -> RawCell {
    if left.isFloating || right.isFloating { return apply(floating: left.narrowAsInt, right.narrowAsInt) }
    guard let first = ElementType(rawValue: left.kindByte), let second = ElementType(rawValue: right.kindByte) else {
      return .declined
    }
    switch (first.isTemporal, second.isTemporal) {
    case (true, true): return apply(times: left, first, right, second)
    case (true, false) where right.isInteger: return apply(time: left, first, number: right)
    case (true, false) where second == .duration && (self == .add || self == .subtract):
      return TemporalShift.moved(left, by: right, sign: self == .add ? 1 : -1) ?? .declined
    case (false, true) where self == .add && left.isInteger: return apply(time: right, second, number: left)
    default: return left.tag == right.tag && first.isDecimal ? apply(decimals: left, right, first) : .declined
    }
  }

  /// A sum, product or quotient of floats is the rounded one of doubles, since a double has twice their digits.
  private func apply(floating left: RawCell, _ right: RawCell) -> RawCell {
    guard left.isFloating || left.isInteger, right.isFloating || right.isInteger, !isLogical, !isBitwise else {
      return .declined
    }
    let isSingle: Bool = max(left.tag, right.tag) == Cell.floatTag && self != .ratio && self != .power
    let first: RawCell = left.asDouble(isSingle: isSingle)
    let second: RawCell = right.asDouble(isSingle: isSingle)
    // The fast path of two doubles has declined already.
    guard left.tag == Cell.floatTag || right.tag == Cell.floatTag else { return .declined }
    let result: RawCell = apply(scalars: first, second)
    return isSingle && result.tag == Cell.doubleTag ? .float(rounding: result.double) : result
  }

  private func apply(times left: RawCell, _ first: ElementType, _ right: RawCell, _ second: ElementType) -> RawCell {
    if first == second {
      let result: RawCell
      switch base {
      case .subtract: return apply(scalars: left.count(first), right.count(first))
      case .minimum, .maximum: result = apply(scalars: left.count(first), right.count(first))
      default: return isComparison ? apply(scalars: .long(left.integer), .long(right.integer)) : .declined
      }
      return result.tag == noFastPath ? result : RawCell(tag: left.tag, bits: result.bits)
    }
    guard isComparison, first != .month, second != .month, first.isTimeOfDay == second.isTimeOfDay else {
      return .declined
    }
    let finer: ElementType = first.nanosecondsPerUnit <= second.nanosecondsPerUnit ? first : second
    guard let one = left.time(first, in: finer), let other = right.time(second, in: finer) else { return .declined }
    return apply(scalars: .long(one), .long(other))
  }

  /// `+` and `-` move a time by its unit, and a division sees the stored number.
  private func apply(time: RawCell, _ type: ElementType, number: RawCell) -> RawCell {
    if self == .divide || self == .modulo || self == .ratio { return apply(scalars: time.count(type), number) }
    guard self == .add || self == .subtract else { return .declined }
    var moved: Int64 = apply(scalars: .long(time.count(type).widened), number).integer
    guard moved != .min else { return Cell.null(type).raw }
    guard moved.fits(type) else { return .declined }
    if type.isTimeOfDay {
      moved = TemporalConversion.floorModulo(moved, TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit)
    }
    return RawCell(tag: time.tag, bits: UInt64(bitPattern: moved))
  }

  /// - Precondition: both have the same type and scale.
  private func apply(decimals left: RawCell, _ right: RawCell, _ type: ElementType) -> RawCell {
    if isComparison { return apply(scalars: .long(left.integer), .long(right.integer)) }
    guard self == .add || self == .subtract else { return .declined }
    let null: Int64 = Cell.nullBits(type)
    guard left.integer != null else { return left }
    guard right.integer != null else { return right }
    let (sum, overflow) = left.integer.addingReportingOverflow(self == .add ? right.integer : 0 - right.integer)
    return !overflow && sum.fits(type) ? RawCell(tag: left.tag, bits: UInt64(bitPattern: sum)) : .declined
  }
}

extension Int64 {
  /// Whether a type that is stored as an integer holds the value, and not as its null.
  fileprivate func fits(_ type: ElementType) -> Bool { magnitude < Cell.nullBits(type).magnitude }
}

extension RawCell {
  /// The nearest FLOAT; null for null.
  @inline(__always)
  package static func float(rounding value: Double) -> RawCell {
    let single: Float = Float(value)
    let isNull: Bool = value == -.greatestFiniteMagnitude || single == -.greatestFiniteMagnitude
    return RawCell(tag: Cell.floatTag, bits: (isNull ? -.greatestFiniteMagnitude : Double(single)).bitPattern)
  }

  /// Converts a number for an element of a vector.
  /// - Returns: nil for a null integer, and where the conversion loses more than the last digits of a DOUBLE.
  /// - Precondition: the value is a DOUBLE and `type` is FLOAT, or the value is an INT or LONG and `type` is a number.
  func stored(as type: UInt64) -> RawCell? {
    guard isInteger else {
      let single: RawCell = .float(rounding: double)
      return double == .null || Float(double).magnitude < .greatestFiniteMagnitude ? single : nil
    }
    guard widened != .min else { return nil }
    if RawCell(tag: type, bits: 0).isFloating {
      let isExact: Bool = integer.magnitude <= (type == Cell.floatTag ? 1 << 24 : 1 << 53)
      return isExact ? RawCell(tag: type, bits: Double(integer).bitPattern) : nil
    }
    guard let target = ElementType(rawValue: UInt8(truncatingIfNeeded: type)), integer.fits(target) else { return nil }
    return RawCell(tag: type, bits: bits)
  }

  /// A number as a DOUBLE. With `isSingle`, an integer is rounded to a FLOAT first.
  fileprivate func asDouble(isSingle: Bool) -> RawCell {
    guard isInteger else { return .double(double) }
    return .double(isSingle && widened != .min ? Double(Float(integer)) : floated)
  }

  /// The stored number of a temporal value, as INT or LONG.
  fileprivate func count(_ type: ElementType) -> RawCell {
    RawCell(tag: type.storage == .int32 ? Cell.intTag : Cell.longTag, bits: bits)
  }

  /// A temporal value in the units of a finer type, as a LONG. Nil where that type does not hold it.
  fileprivate func time(_ type: ElementType, in finer: ElementType) -> Int64? {
    guard integer != Cell.nullBits(type) else { return .min }
    let (units, overflow) = integer.multipliedReportingOverflow(by: type.nanosecondsPerUnit / finer.nanosecondsPerUnit)
    return !overflow && units.fits(finer) ? units : nil
  }
}
