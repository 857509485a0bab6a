import WeirHost
import WeirTables

extension VectorExpression {
  /// A function of two operands of the form `.unsigned`; null where one is null.
  static func wholes(
    _ left: Self, _ right: Self, _ body: @escaping (Int128, Int128) throws -> Int128
  ) -> VectorExpression {
    VectorExpression(.bigintUnsigned, of: [left, right]) { try combining(left, right, $0, to: .decimal128, body) }
  }

  /// A comparison of two operands of the form `.unsigned`.
  static func comparingWholes(_ operation: BinaryOperation, _ left: Self, _ right: Self) -> VectorExpression {
    func flag(_ order: Int) -> Int8 { operation.holds(order) ? 1 : 0 }
    let (less, equal, greater) = (flag(-1), flag(0), flag(1))
    return .condition(of: [left, right]) { batch in
      try combining(left, right, batch, to: .bool) { $0 < $1 ? less : $0 == $1 ? equal : greater }
    }
  }

  @inline(__always)
  private static func combining<Element: VectorElement>(
    _ left: Self, _ right: Self, _ batch: RowBatch, to type: ElementType, _ body: (Int128, Int128) throws -> Element
  ) throws -> Vector {
    let (first, second) = (try left.compact(batch), try right.compact(batch))
    let result = try FixedVector(type, count: batch.count)
    let (lefts, rights) = (first.pointer(Int128.self), second.pointer(Int128.self))
    let steps = (first.count == batch.count ? 1 : 0, second.count == batch.count ? 1 : 0)
    let target = result.raw.assumingMemoryBound(to: Element.self)
    for row in 0..<batch.count {
      let (one, other) = (lefts[row &* steps.0], rights[row &* steps.1])
      target[row] = one.isNull || other.isNull ? .null : try body(one, other)
    }
    return withExtendedLifetime((first, second)) { result }
  }

  /// Values of the form `.unsigned` as those of a type that is computed in 64 bits. Computing one beyond BIGINT fails.
  func narrowed(to type: DataType) -> VectorExpression { mapped(to: type) { try $0.requiringBigints() } }
}

extension Vector {
  /// The integers as LONG. In the work of a stream, one beyond BIGINT becomes null, so that other rows are not lost.
  /// - Throws: `.range` for one beyond BIGINT.
  func requiringBigints() throws -> Vector {
    let longs = try packed(as: .long)
    guard longs.type != .long else { return longs }
    let fault = "a result from BIGINT UNSIGNED values is out of the range of BIGINT"
    guard let target = StreamTerms.targetOfTask.value as? any ReportingTarget else {
      throw KernelError(.range, fault, hint: "cast the values to DECIMAL(20, 0) or DOUBLE")
    }
    target.report("\(fault): it was computed as null")
    return try transformed(to: .long) { (value: Int128) -> Int64 in Int64(exactly: value) ?? .null }
  }
}
