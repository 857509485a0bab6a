import WeirHost
import WeirTables

/// Shifts vectors, and compares them with shifted copies: `move`, `deltas`, `ratios`, `prevState`.
package enum Shifting {
  /// Shifts the elements by `steps` rows, down when positive; free positions are null.
  package static func moved(_ values: Vector, by steps: Int) throws -> Vector {
    let count = values.count
    if steps == 0 { return values.sharingHeader() }
    if let fixed = values as? FixedVector, steps.magnitude <= UInt(count) { return try movedBytes(fixed, by: steps) }
    guard steps.magnitude < UInt(count) else { return try values.gather(Array(repeating: -1, count: count)) }
    return try values.gather((0..<count).mapRows { $0 - steps })
  }

  private static func movedBytes(_ values: FixedVector, by steps: Int) throws -> Vector {
    let width = values.storage.width
    let kept = values.count - Int(steps.magnitude)
    let result = try FixedVector(values.type, count: values.count, scale: values.scale)
    let nulls = try Vector.nulls(values.type, count: Int(steps.magnitude), scale: values.scale)
    let from = values.raw + max(-steps, 0) * width
    (result.raw + max(steps, 0) * width).copyMemory(from: from, byteCount: kept * width)
    (result.raw + (steps > 0 ? 0 : kept * width)).copyMemory(from: nulls.raw, byteCount: nulls.count * width)
    return result
  }

  /// Each element less the one `steps` rows before; null when either is null. Temporal values give integers.
  /// - Throws: `.type` when elements cannot be subtracted.
  package static func differences(
    _ values: Vector, _ steps: Int, threads: any Threads = SerialThreads()
  ) throws -> Vector {
    switch values.storage {
    case .int8 where values.type == .bool || values.type == .void:
      return try differences(values.cast(to: .int), steps, threads: threads)
    case .int8: return try difference(values, steps, Int8.self, threads)
    case .int16: return try difference(values, steps, Int16.self, threads)
    case .int32: return try difference(values, steps, Int32.self, threads)
    case .int64 where values.type != .duration: return try difference(values, steps, Int64.self, threads)
    case .float: return try difference(values, steps, Float.self, threads)
    case .double: return try difference(values, steps, Double.self, threads)
    case .wide where values.type == .decimal128:
      let result = try OperatorKernel.apply(.subtract, .vector(values), .vector(try moved(values, by: steps)))
      guard let differences = result.vector else { preconditionFailure("two vectors give a vector") }
      return differences
    default: throw KernelError.type("numbers or temporal values are expected, got a vector of \(values.type.name)")
    }
  }

  private static func differenceType(_ type: ElementType) -> ElementType {
    guard type.isTemporal else { return type }
    return type.storage == .int32 ? .int : .long
  }

  @inline(__always)
  private static func difference<Element: SubtractedElement>(
    _ values: Vector, _ steps: Int, _ element: Element.Type, _ threads: any Threads
  ) throws -> Vector {
    let count = values.count
    let result = try FixedVector(differenceType(values.type), count: count, scale: values.scale)
    let input = values.pointer(Element.self)
    let output = result.pointer(Element.self)
    guard steps.magnitude < UInt(count) else {
      output.update(repeating: .null, count: count)
      return result
    }
    let first = max(steps, 0)
    let last = count + min(steps, 0)
    output.update(repeating: .null, count: first)
    try RowPieces.forEachChunk(rows: last - first, threads) { _, rows in
      var row = rows.lowerBound + first
      let end = rows.upperBound + first
      while row < end {
        let left = input[row]
        let right = input[row &- steps]
        output[row] = left.isNull || right.isNull ? .null : left.less(right)
        row &+= 1
      }
    }
    if last < count { (output + last).update(repeating: .null, count: count - last) }
    return withExtendedLifetime(values) { result }
  }

  /// Each element divided by the one `steps` rows before, less `offset`; null when either is null or the divisor is
  /// zero.
  package static func ratios(_ values: Vector, _ steps: Int, minus offset: Double) throws -> Vector {
    let numbers = try values.doubles()
    let count = numbers.count
    let result = try FixedVector(.double, count: count)
    let input = numbers.pointer(Double.self)
    let output = result.pointer(Double.self)
    guard steps.magnitude < UInt(count) else {
      output.update(repeating: .null, count: count)
      return result
    }
    // The rows from here to before `last` have one that is so many rows before or behind.
    let first = max(steps, 0)
    let last = count + min(steps, 0)
    output.update(repeating: .null, count: first)
    (output + last).update(repeating: .null, count: count - last)
    try Interruption.inChunks(last - first) { start, end in
      var row = first &+ start
      while row < first &+ end {
        let before = input[row &- steps]
        let ratio = (input[row] / before - offset).orNull
        output[row] = input[row].hasValue && before.hasValue && before != 0 ? ratio : .null
        row &+= 1
      }
    }
    return withExtendedLifetime(numbers) { result }
  }

  /// For each row the value of the previous run of equal values (`backwards`: the next run). Nulls end a run and belong
  /// to none.
  package static func neighbouringState(_ values: Vector, backwards: Bool) throws -> Vector {
    let count = values.count
    var rows = [Int](repeating: -1, count: count)
    // The last row with a value, the row that the run before it has its value in, and whether a null ended the run.
    var current = -1
    var before = -1
    var isEnded = true
    for place in 0..<count {
      try Interruption.check(atRow: place)
      let row = backwards ? count - 1 - place : place
      if values.isNull(at: row) {
        rows[row] = current
        isEnded = true
        continue
      }
      if isEnded || !VectorEquality.areEqual(values, row, current) { before = current }
      isEnded = false
      current = row
      rows[row] = before
    }
    return try values.gather(rows)
  }

  /// The rows that `neighbouringState` needs to go on behind `values`: one of the run before the last, one of the last,
  /// and a null that ended it.
  static func rowsOfLastStates(_ values: Vector) -> [Int] {
    guard let last = (0..<values.count).last(where: { !values.isNull(at: $0) }) else { return [] }
    var before = last
    while before >= 0, !values.isNull(at: before), VectorEquality.areEqual(values, before, last) { before -= 1 }
    let end = last < values.count - 1 ? [last, last + 1] : [last]
    // A run of the same value before a null is another run.
    let state = (0...max(before, 0)).last { !values.isNull(at: $0) && $0 <= before }
    guard let state else { return end }
    return (before > state && VectorEquality.areEqual(values, state, last) ? [state, state + 1] : [state]) + end
  }
}

/// Elements that can be subtracted; integers wrap. A protocol and not a closure: the loop is made for each type, on
/// whatever thread it runs.
protocol SubtractedElement: VectorElement {
  func less(_ other: Self) -> Self
}

extension SubtractedElement where Self: FixedWidthInteger {
  @inline(__always) func less(_ other: Self) -> Self { self &- other }
}

extension SubtractedElement where Self: FloatingPoint {
  @inline(__always) func less(_ other: Self) -> Self { self - other }
}

extension Int8: SubtractedElement {}
extension Int16: SubtractedElement {}
extension Int32: SubtractedElement {}
extension Int64: SubtractedElement {}
extension Float: SubtractedElement {}
extension Double: SubtractedElement {}

/// Equality of elements of one vector; null equals null.
package enum VectorEquality {
  package static func areEqual(_ values: Vector, _ left: Int, _ right: Int) -> Bool {
    switch values.storage {
    case .int8: return values.pointer(Int8.self)[left] == values.pointer(Int8.self)[right]
    case .int16: return values.pointer(Int16.self)[left] == values.pointer(Int16.self)[right]
    case .int32, .symbol: return values.pointer(Int32.self)[left] == values.pointer(Int32.self)[right]
    case .int64: return values.pointer(Int64.self)[left] == values.pointer(Int64.self)[right]
    case .float:
      let numbers = values.pointer(Float.self)
      return numbers[left] == numbers[right] || (numbers[left].isNull && numbers[right].isNull)
    case .double:
      let numbers = values.pointer(Double.self)
      return numbers[left] == numbers[right] || (numbers[left].isNull && numbers[right].isNull)
    case .wide: return values.pointer(Wide.self)[left] == values.pointer(Wide.self)[right]
    case .string: return KeyHash.equals(values, left, values, right)
    case .any, .array:
      return values.isNull(at: left) && values.isNull(at: right) || KeyHash.equals(values, left, values, right)
    }
  }
}
