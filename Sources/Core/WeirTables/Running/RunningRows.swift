/// Cumulative sums, products and extremes within each row of an array vector. A null repeats the previous result, and
/// the results have the type of the values.
///
///     if RunningRows.takes(lists.values, .add) { return try RunningRows.values(of: lists, .add) }
package enum RunningRows {
  /// - Parameter operation: `add`, `multiply`, `minimum` or `maximum`.
  package static func takes(_ values: Vector, _ operation: BinaryOperation) -> Bool {
    let type: ElementType = values.rowType
    if type == .bool { return operation != .add }
    return type.isNumeric || type.isDecimal && operation != .multiply
  }

  /// Returns the results of all rows, row after row.
  /// - Throws: `.overflow` for decimals. Integers wrap around.
  package static func values(of lists: ArrayVector, _ operation: BinaryOperation) throws -> Vector {
    precondition(takes(lists.values, operation), "no kernel for this type")
    let type: ElementType = lists.type
    let result: Vector
    if type.isDecimal {
      let wide = try DecimalScale.rescaled(lists.values, to: .decimal128, scale: lists.scale)
      result = try scan(wide, lists.offsets, operation) { (state: Int128, value: Int128) in
        let (sum, overflow) = state.addingReportingOverflow(value)
        guard !overflow else { throw DecimalScale.overflow }
        return sum
      }
    } else if type.isFloating {
      result = try scan(try lists.values.doubles(), lists.offsets, operation) { (state: Double, value: Double) in
        let next: Double = operation == .add ? state + value : state * value
        return type == .float ? Double(Float(next)) : next
      }
    } else {
      let storage: Storage = type.storage
      let null: Int64 = Cell.nullBits(type)
      result = try scan(try lists.values.longs(), lists.offsets, operation) { (state: Int64, value: Int64) in
        let next: Int64 = Cell.wrapped(operation == .add ? state &+ value : state &* value, to: storage)
        return next == null ? .null : next
      }
    }
    return try result.cast(to: type, scale: lists.scale)
  }

  @inline(__always)
  private static func scan<Element: VectorElement & Comparable>(
    _ values: FixedVector, _ offsets: [Int], _ operation: BinaryOperation,
    arithmetic: (Element, Element) throws -> Element
  ) throws -> Vector {
    let result = try FixedVector(values.type, count: values.count, scale: values.scale)
    let source = values.pointer(Element.self)
    let target = result.pointer(Element.self)
    for row in 0..<offsets.count - 1 {
      try Interruption.check(atRow: row)
      var state = Element.null
      for position in offsets[row]..<offsets[row + 1] {
        let value: Element = source[position]
        if state.isNull {
          state = value
        } else if !value.isNull {
          switch operation {
          case .maximum: state = state > value ? state : value
          case .minimum: state = state < value ? state : value
          default: state = try arithmetic(state, value)
          }
        }
        target[position] = state
      }
    }
    return withExtendedLifetime(values) { result }
  }
}
