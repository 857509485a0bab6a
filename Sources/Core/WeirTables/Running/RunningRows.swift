/// Cumulative sums, products and extremes within each row of an array vector. A null repeats the previous result, and
/// the results have the type of the values.
///
///     let sums: Vector = try RunningRows.values(of: lists, .add)
package enum RunningRows {
  private static func hasLoop(_ values: Vector, _ operation: BinaryOperation) -> Bool {
    let type: ElementType = values.rowType
    if type == .bool { return operation != .add }
    if type.isTemporal { return operation == .minimum || operation == .maximum }
    return type.isNumeric || type.isDecimal && operation != .multiply
  }

  /// Returns the results of all rows, row after row.
  /// - Parameter operation: `add`, `multiply`, `minimum` or `maximum`.
  /// - Throws: `.overflow` for decimals, and `.type` as the operator does. Integers wrap around.
  package static func values(of lists: ArrayVector, _ operation: BinaryOperation) throws -> Vector {
    guard hasLoop(lists.values, operation) else { return try inSteps(lists.values, lists.offsets, operation) }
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

  /// Applies the operator to vectors: step `k` combines the `k`th present value of each row with the result before it.
  /// The states of one step have one type, which may be wider than that of the values.
  private static func inSteps(_ values: Vector, _ offsets: [Int], _ operation: BinaryOperation) throws -> Vector {
    func isSkipped(_ position: Int) -> Bool { values.storage != .array && values.isNull(at: position) }
    let results: Vector = try values.emptyLike(capacity: values.count)
    // The index in `results` for each value; -1 before the first present value of a row.
    var sources = [Int](repeating: -1, count: values.count)
    // The remaining values of each unfinished row, and its state.
    var rests: [Range<Int>] = try (0..<offsets.count - 1).mapRows { offsets[$0]..<offsets[$0 + 1] }
    var states: Vector?
    while true {
      var kept: [Int] = []
      var positions: [Int] = []
      for (index, rest) in rests.enumerated() {
        try Interruption.check(atRow: index)
        var position: Int = rest.lowerBound
        while position < rest.upperBound, isSkipped(position) {
          if states != nil { sources[position] = sources[position - 1] }
          position += 1
        }
        guard position < rest.upperBound else { continue }
        sources[position] = results.count + kept.count
        kept.append(index)
        positions.append(position)
      }
      guard !kept.isEmpty else { return try results.gather(sources) }
      rests = zip(positions, kept).map { $0 + 1..<rests[$1].upperBound }
      var next: Vector = try values.gather(positions)
      if let states {
        guard let combined = try OperatorKernel.apply(operation, .vector(states.gather(kept)), .vector(next)).vector
        else { preconditionFailure("an operator of two vectors gives a vector") }
        next = combined
      }
      try results.append(contentsOf: next)
      states = next
    }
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
