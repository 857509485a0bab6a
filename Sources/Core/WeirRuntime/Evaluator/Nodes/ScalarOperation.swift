import CKernels
import WeirTables

extension RawCell {
  @inline(__always) static func int(_ value: Int32) -> RawCell {
    RawCell(tag: Cell.intTag, bits: UInt64(bitPattern: Int64(value)))
  }
  @inline(__always) static func long(_ value: Int64) -> RawCell {
    RawCell(tag: Cell.longTag, bits: UInt64(bitPattern: value))
  }
  @inline(__always) static func double(_ value: Double) -> RawCell {
    RawCell(tag: Cell.doubleTag, bits: value.bitPattern)
  }
  @inline(__always) static func bool(_ value: Bool) -> RawCell { RawCell(tag: Cell.boolTag, bits: value ? 1 : 0) }
  /// The answer of a fast path that does not apply.
  @inline(__always) static var declined: RawCell { RawCell(tag: noFastPath, bits: 0) }
  @inline(__always) var integer: Int64 { Int64(bitPattern: bits) }
  @inline(__always) var double: Double { Double(bitPattern: bits) }

  /// Whether this is an INT or LONG.
  @inline(__always) var isInteger: Bool { tag == Cell.intTag || tag == Cell.longTag }
  /// Whether this is a FLOAT or DOUBLE. A cell holds both as a double, with the same null.
  @inline(__always) var isFloating: Bool { tag &- Cell.floatTag < 2 }
  /// An INT or LONG as a LONG, null as null.
  @inline(__always) var widened: Int64 { tag == Cell.intTag && integer == Int64(Int32.min) ? .min : integer }
  /// An INT or LONG as a DOUBLE, null as null.
  @inline(__always) var floated: Double { widened == .min ? nullDouble : Double(integer) }
}

// The nulls, again: those of `VectorElement` are witnesses in another module, which are called and not inlined.
extension FixedWidthInteger {
  @inline(__always) fileprivate var isSentinel: Bool { self == .min }
}

extension Double {
  /// By the bits, of which there is one pattern: floats are compared with three instructions more.
  @inline(__always) fileprivate var isSentinel: Bool { bitPattern == 0xFFEF_FFFF_FFFF_FFFF }
}

/// Whether either operand is null: seldom, so that the processor guesses and goes on.
@inline(__always)
private func isNull<Number: FixedWidthInteger>(_ left: Number, _ right: Number) -> Bool {
  _slowPath(left.isSentinel || right.isSentinel)
}
@inline(__always)
private func isNull(_ left: Double, _ right: Double) -> Bool { _slowPath(left.isSentinel || right.isSentinel) }

@inline(__always) private var nullDouble: Double { -.greatestFiniteMagnitude }

/// An operator with its fast paths for two scalars. Each path treats null as the sentinel it is; every other
/// combination goes to `OperatorKernel`.
protocol ScalarOperation {
  static func ints(_ left: Int32, _ right: Int32) -> RawCell
  static func longs(_ left: Int64, _ right: Int64) -> RawCell
  static func doubles(_ left: Double, _ right: Double) -> RawCell
}

/// A comparison answers a `Bool` too, so that a condition makes no cell.
protocol ScalarComparison: ScalarOperation {
  static func compare<Value: Comparable>(_ left: Value, _ right: Value) -> Bool
}

extension ScalarComparison {
  @inline(__always) static func ints(_ left: Int32, _ right: Int32) -> RawCell { .bool(compare(left, right)) }
  @inline(__always) static func longs(_ left: Int64, _ right: Int64) -> RawCell { .bool(compare(left, right)) }
  @inline(__always) static func doubles(_ left: Double, _ right: Double) -> RawCell {
    .bool(compare(left.comparable, right.comparable))
  }
}

/// The first test only makes the compiler branch. Conditional moves would double the latency of a chain of operations.
@inline(__always)
private func unlessNull(_ left: Double, _ right: Double, _ result: () -> Double) -> RawCell {
  let null: Double = -.greatestFiniteMagnitude
  return .double(_fastPath(left > null && right > null) ? result() : left == null || right == null ? null : result())
}

enum AddOperation: ScalarOperation {
  @inline(__always) static func ints(_ left: Int32, _ right: Int32) -> RawCell {
    isNull(left, right) ? .int(.min) : .int(left &+ right)
  }
  @inline(__always) static func longs(_ left: Int64, _ right: Int64) -> RawCell {
    isNull(left, right) ? .long(.min) : .long(left &+ right)
  }
  @inline(__always) static func doubles(_ left: Double, _ right: Double) -> RawCell {
    unlessNull(left, right) { left + right }
  }
}

enum SubtractOperation: ScalarOperation {
  @inline(__always) static func ints(_ left: Int32, _ right: Int32) -> RawCell {
    isNull(left, right) ? .int(.min) : .int(left &- right)
  }
  @inline(__always) static func longs(_ left: Int64, _ right: Int64) -> RawCell {
    isNull(left, right) ? .long(.min) : .long(left &- right)
  }
  @inline(__always) static func doubles(_ left: Double, _ right: Double) -> RawCell {
    unlessNull(left, right) { left - right }
  }
}

enum MultiplyOperation: ScalarOperation {
  @inline(__always) static func ints(_ left: Int32, _ right: Int32) -> RawCell {
    isNull(left, right) ? .int(.min) : .int(left &* right)
  }
  @inline(__always) static func longs(_ left: Int64, _ right: Int64) -> RawCell {
    isNull(left, right) ? .long(.min) : .long(left &* right)
  }
  @inline(__always) static func doubles(_ left: Double, _ right: Double) -> RawCell {
    unlessNull(left, right) { left * right }
  }
}

/// `/`: rounds towards minus infinity on integers; by zero is null.
enum DivideOperation: ScalarOperation {
  @inline(__always)
  static func floored<Number: FixedWidthInteger>(_ left: Number, _ right: Number) -> Number {
    if isNull(left, right) || right == 0 { return .min }
    let quotient = left / right
    return left % right != 0 && (left < 0) != (right < 0) ? quotient - 1 : quotient
  }

  @inline(__always) static func ints(_ left: Int32, _ right: Int32) -> RawCell { .int(floored(left, right)) }
  @inline(__always) static func longs(_ left: Int64, _ right: Int64) -> RawCell { .long(floored(left, right)) }
  @inline(__always) static func doubles(_ left: Double, _ right: Double) -> RawCell {
    RatioOperation.doubles(left, right)
  }
}

/// `\`: a DOUBLE always; by zero is null.
enum RatioOperation: ScalarOperation {
  @inline(__always)
  static func ints(_ left: Int32, _ right: Int32) -> RawCell {
    .double(isNull(left, right) || right == 0 ? nullDouble : Double(left) / Double(right))
  }
  @inline(__always)
  static func longs(_ left: Int64, _ right: Int64) -> RawCell {
    .double(isNull(left, right) || right == 0 ? nullDouble : Double(left) / Double(right))
  }
  @inline(__always)
  static func doubles(_ left: Double, _ right: Double) -> RawCell {
    .double(isNull(left, right) || right == 0 ? nullDouble : left / right)
  }
}

/// `%`: the sign of the divisor; by zero is null.
enum ModuloOperation: ScalarOperation {
  @inline(__always)
  static func modulo<Number: FixedWidthInteger>(_ left: Number, _ right: Number) -> Number {
    if isNull(left, right) || right == 0 { return .min }
    let remainder = left % right
    return remainder != 0 && (remainder < 0) != (right < 0) ? remainder + right : remainder
  }

  @inline(__always) static func ints(_ left: Int32, _ right: Int32) -> RawCell { .int(modulo(left, right)) }
  @inline(__always) static func longs(_ left: Int64, _ right: Int64) -> RawCell { .long(modulo(left, right)) }
  @inline(__always)
  static func doubles(_ left: Double, _ right: Double) -> RawCell {
    if isNull(left, right) || right == 0 { return .double(nullDouble) }
    let rest: Double = exactRest(left, right)
    if rest == 0 { return .double(Double(signOf: left, magnitudeOf: 0)) }
    return .double((rest < 0) != (right < 0) ? rest + right : rest)
  }

  /// `left` less a multiple of `right`, without rounding, and smaller than `right` in magnitude. C's `fmod` takes a
  /// step for each bit of the quotient, and the fused multiply-add is a call, so small quotients use neither.
  @inline(__always)
  private static func exactRest(_ left: Double, _ right: Double) -> Double {
    let quotient: Double = left / right
    guard quotient.magnitude < 0x1p52, right.isFinite else { return left.truncatingRemainder(dividingBy: right) }
    let times: Double = Double(Int64(quotient))
    guard _fastPath(quotient.magnitude < 0x1p26) else { return left.addingProduct(-times, right) }
    // The products of 26 bits with both halves of the divisor are exact.
    let high: Double = Double(bitPattern: right.bitPattern & ~0x7FF_FFFF)
    return left - times * high - times * (right - high)
  }
}

/// `-x`, which is `0 - x` as for vectors, so that it makes no negative zero.
enum NegateOperation {
  static func apply(_ value: RawCell) -> RawCell {
    guard value.isFloating else { return ScalarDispatch<SubtractOperation>.apply(.int(0), value) }
    let result: RawCell = SubtractOperation.doubles(0, value.double)
    return value.tag == Cell.floatTag ? .float(rounding: result.double) : result
  }
}

/// `min` and `max` of two numbers. Nulls and NaN, where the functions differ, go to the kernel.
protocol ScalarChoice: ScalarOperation {
  static func choose<Value: Comparable>(_ left: Value, _ right: Value) -> Value
}

extension ScalarChoice {
  @inline(__always) static func ints(_ left: Int32, _ right: Int32) -> RawCell {
    isNull(left, right) ? .declined : .int(choose(left, right))
  }
  @inline(__always) static func longs(_ left: Int64, _ right: Int64) -> RawCell {
    isNull(left, right) ? .declined : .long(choose(left, right))
  }
  @inline(__always) static func doubles(_ left: Double, _ right: Double) -> RawCell {
    isNull(left, right) || left.isNaN || right.isNaN ? .declined : .double(choose(left, right))
  }
}

enum MinimumOperation: ScalarChoice {
  @inline(__always)
  static func choose<Value: Comparable>(_ left: Value, _ right: Value) -> Value { left < right ? left : right }
}

enum MaximumOperation: ScalarChoice {
  @inline(__always)
  static func choose<Value: Comparable>(_ left: Value, _ right: Value) -> Value { left > right ? left : right }
}

/// `pow`: a DOUBLE always; null where there is no real result.
enum PowerOperation: ScalarOperation {
  static func ints(_ left: Int32, _ right: Int32) -> RawCell {
    doubles(RawCell.int(left).floated, RawCell.int(right).floated)
  }
  static func longs(_ left: Int64, _ right: Int64) -> RawCell {
    doubles(RawCell.long(left).floated, RawCell.long(right).floated)
  }
  static func doubles(_ left: Double, _ right: Double) -> RawCell {
    let power = weir_power(left, right)
    return .double(isNull(left, right) || power.isNaN ? nullDouble : power)
  }
}

enum LessOperation: ScalarComparison {
  @inline(__always) static func compare<Value: Comparable>(_ left: Value, _ right: Value) -> Bool { left < right }
}

enum LessOrEqualOperation: ScalarComparison {
  @inline(__always) static func compare<Value: Comparable>(_ left: Value, _ right: Value) -> Bool { left <= right }
}

enum EqualOperation: ScalarComparison {
  @inline(__always) static func compare<Value: Comparable>(_ left: Value, _ right: Value) -> Bool { left == right }
}

enum NotEqualOperation: ScalarComparison {
  @inline(__always) static func compare<Value: Comparable>(_ left: Value, _ right: Value) -> Bool { left != right }
}

enum GreaterOperation: ScalarComparison {
  @inline(__always) static func compare<Value: Comparable>(_ left: Value, _ right: Value) -> Bool { left > right }
}

enum GreaterOrEqualOperation: ScalarComparison {
  @inline(__always) static func compare<Value: Comparable>(_ left: Value, _ right: Value) -> Bool { left >= right }
}

extension BinaryOperation {
  /// The fast path of an operator that is chosen at run time; `.declined` when there is none. The types of the
  /// operands alone decide the type of a result.
  @inline(never)
  func apply(scalars left: RawCell, _ right: RawCell) -> RawCell {
    let result: RawCell = apply(usual: left, right)
    guard _slowPath(result.tag == noFastPath), left.isPlain, right.isPlain else { return result }
    return apply(rare: left, right)
  }

  @inline(__always)
  private func apply(usual left: RawCell, _ right: RawCell) -> RawCell {
    switch self {
    case .add: arithmetic(AddOperation.self, left, right)
    case .subtract: arithmetic(SubtractOperation.self, left, right)
    case .multiply: arithmetic(MultiplyOperation.self, left, right)
    case .divide: arithmetic(DivideOperation.self, left, right)
    case .ratio: arithmetic(RatioOperation.self, left, right)
    case .modulo: arithmetic(ModuloOperation.self, left, right)
    case .less: comparison(LessOperation.self, left, right)
    case .lessOrEqual: comparison(LessOrEqualOperation.self, left, right)
    case .equal: comparison(EqualOperation.self, left, right)
    case .greater: comparison(GreaterOperation.self, left, right)
    case .greaterOrEqual: comparison(GreaterOrEqualOperation.self, left, right)
    case .notEqual: comparison(NotEqualOperation.self, left, right)
    case .lessOrNull, .lessOrEqualOrNull, .greaterOrNull, .greaterOrEqualOrNull: comparisonOrNull(left, right)
    case .minimum, .minimumOrNull: ScalarDispatch<MinimumOperation>.apply(left, right)
    case .maximum, .maximumOrNull: ScalarDispatch<MaximumOperation>.apply(left, right)
    case .power: ScalarDispatch<PowerOperation>.apply(left, right)
    case .bitAnd, .bitOr, .bitXor, .shiftLeft, .shiftRight: bitwise(left, right)
    case .and where left.isTrueOrFalse && right.isTrueOrFalse: .bool(left.bits & right.bits == 1)
    case .or where left.isTrueOrFalse && right.isTrueOrFalse, .orSign where left.isTrueOrFalse && right.isTrueOrFalse:
      .bool(left.bits | right.bits == 1)
    case .xor where left.isTrueOrFalse && right.isTrueOrFalse: .bool(left.bits != right.bits)
    default: .declined
    }
  }

  /// A BOOL, CHAR or SHORT beside a wider number counts as an INT.
  @inline(__always)
  private func arithmetic<Operation: ScalarOperation>(_: Operation.Type, _ left: RawCell, _ right: RawCell) -> RawCell {
    let first = left.narrowAsInt
    return ScalarDispatch<Operation>.apply(first, first.tag == left.tag ? right.narrowAsInt : right)
  }

  /// Integers and times of one type compare as their bits do.
  @inline(__always)
  private func comparison<Operation: ScalarComparison>(
    _: Operation.Type, _ left: RawCell, _ right: RawCell
  ) -> RawCell {
    guard left.tag == right.tag else { return arithmetic(Operation.self, left, right) }
    if left.kindByte == HeapKind.string.byte { return Operation.longs(order(strings: left, right), 0) }
    return left.isCounted ? Operation.longs(left.integer, right.integer) : arithmetic(Operation.self, left, right)
  }

  @inline(never)
  private func comparisonOrNull(_ left: RawCell, _ right: RawCell) -> RawCell {
    let result = base.apply(scalars: left, right)
    guard result.tag != noFastPath, left.isNullOperand || right.isNullOperand else { return result }
    return Cell.null(.bool).raw
  }

  /// -1, 0 or 1; strings compare byte by byte.
  @inline(never)
  private func order(strings left: RawCell, _ right: RawCell) -> Int64 {
    let first = left.withObject(as: StringObject.self) { $0.value }
    let second = right.withObject(as: StringObject.self) { $0.value }
    if first.hasSameBytes(as: second) { return 0 }
    return first.bytesPrecede(second) ? -1 : 1
  }

  @inline(__always)
  private func bitwise(_ left: RawCell, _ right: RawCell) -> RawCell {
    if left.tag == Cell.intTag, right.tag == Cell.intTag {
      return .int(bits(Int32(truncatingIfNeeded: left.bits), Int32(truncatingIfNeeded: right.bits)))
    }
    guard left.isInteger, right.isInteger else { return .declined }
    switch self {
    // A shift keeps the type of its left operand.
    case .shiftLeft where left.tag == Cell.intTag, .shiftRight where left.tag == Cell.intTag:
      return .declined
    default: return .long(bits(left.widened, right.widened))
    }
  }

  /// Shifts fill with zeros.
  @inline(__always)
  private func bits<Number: FixedWidthInteger>(_ left: Number, _ right: Number) -> Number {
    if isNull(left, right) { return .min }
    switch self {
    case .bitAnd: return left & right
    case .bitOr: return left | right
    case .bitXor: return left ^ right
    case .shiftLeft: return right < 0 ? 0 : left << right
    default: return right < 0 ? 0 : Number(truncatingIfNeeded: Number.Magnitude(truncatingIfNeeded: left) >> right)
    }
  }
}

extension RawCell {
  /// Whether this is a BOOL that is not null.
  @inline(__always) var isTrueOrFalse: Bool { tag == Cell.boolTag && bits <= 1 }

  /// Whether the type is one from BOOL to NANOTIMESTAMP: an integer whose null is the lowest value.
  @inline(__always) var isCounted: Bool { tag &- Cell.boolTag < 14 }

  /// Whether a number, time or string is null.
  fileprivate var isNullOperand: Bool {
    guard kindByte == HeapKind.string.byte else { return Cell(owning: self).isNull }
    return withObject(as: StringObject.self) { $0.value.isEmpty }
  }

  /// A BOOL, CHAR or SHORT as an INT, null as null; any other value unchanged.
  @inline(__always)
  var narrowAsInt: RawCell {
    guard tag &- Cell.boolTag < 3 else { return self }
    let null = tag == 3 ? Int64(Int16.min) : Int64(Int8.min)
    return .int(integer == null ? .min : Int32(truncatingIfNeeded: bits))
  }
}
