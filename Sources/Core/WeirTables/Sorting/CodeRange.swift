import CKernels

/// The order codes of the extremes of some rows, found by SIMD kernels.
struct CodeRange {
  /// The least code of a value other than null; nil when a null hides it.
  let least: UInt64?
  /// 0 when all rows are null.
  let greatest: UInt64
  let hasNull: Bool

  /// Whether there is a kernel for a column.
  static func takes(_ vector: Vector) -> Bool { [.int32, .int64, .double].contains(vector.storage) }

  /// - Precondition: `takes(vector)`, and there is a row.
  init(_ vector: Vector, _ rows: Range<Int>) {
    switch vector.storage {
    case .int32:
      var (low, high): (Int32, Int32) = (0, 0)
      weir_extremes_i32(vector.pointer(Int32.self) + rows.lowerBound, rows.count, &low, &high)
      hasNull = low.isNull
      least = hasNull ? nil : low.orderCode
      greatest = high.orderCode
    case .int64:
      let range = weir_range_of_integers(vector.pointer(Int64.self) + rows.lowerBound, rows.count)
      hasNull = range.missing > 0
      least = range.missing < rows.count ? range.least.orderCode : nil
      greatest = range.greatest.orderCode
    case .double:
      let range = weir_range_of_doubles(vector.pointer(Double.self) + rows.lowerBound, rows.count)
      hasNull = range.missing > 0
      least = range.missing < rows.count ? range.least.orderCode : nil
      greatest = range.missing < rows.count ? range.greatest.orderCode : 0
    default: preconditionFailure("no kernel finds the range of \(vector.type)")
    }
  }
}
