import WeirTables

/// The calls of a batch, divided by a condition.
///
///     let value = try split.join { isTaken, calls in try (isTaken ? first : second).selecting(calls) }
final class BatchSplit {
  /// The calls for which the condition holds, and the others.
  let taken: [Int]
  let rest: [Int]
  /// The index of each call in `taken + rest`.
  private(set) lazy var positions = [Int](unsafeUninitializedCapacity: taken.count + rest.count) { positions, count in
    for index in taken.indices { positions[taken[index]] = index }
    for index in rest.indices { positions[rest[index]] = taken.count &+ index }
    count = taken.count + rest.count
  }

  init(_ truths: UnsafePointer<Int8>, count: Int, taking wanted: Int8) {
    func calls(_ isTaken: Bool) -> [Int] {
      [Int](unsafeUninitializedCapacity: count) { calls, length in
        var kept = 0
        for call in 0..<count {
          calls[kept] = call
          kept &+= (truths[call] == wanted) == isTaken ? 1 : 0
        }
        length = kept
      }
    }
    taken = calls(true)
    rest = calls(false)
  }

  /// - Precondition: `truths` is a BOOL vector.
  static func make(_ truths: Vector, taking wanted: Bool = true) -> BatchSplit {
    withExtendedLifetime(truths) { BatchSplit(truths.pointer(Int8.self), count: truths.count, taking: wanted ? 1 : 0) }
  }

  /// The values of all calls.
  /// - Parameter side: gives the values of the calls on one side. It is not called for a side without calls.
  func join(_ side: (_ isTaken: Bool, _ calls: [Int]) throws -> BatchValue) throws -> BatchValue {
    var values: [BatchValue] = []
    for (isTaken, calls) in [(true, taken), (false, rest)] where !calls.isEmpty {
      values.append(try side(isTaken, calls))
    }
    return try values.count == 1 ? values[0] : merge(values[0], values[1])
  }

  /// - Precondition: both sides have calls.
  @inline(never)
  func merge(_ first: BatchValue, _ second: BatchValue) throws -> BatchValue {
    if let tag = first.scalarTag, tag == second.scalarTag {
      return .scalars(try interleave(first.column(count: taken.count), second.column(count: rest.count)))
    }
    guard let one = first.lists, let other = second.lists, one.values.isLike(other.values, count: one.values.count)
    else { return .branches(self, taken: first, rest: second) }
    let offsets = one.segments.offsets + other.segments.offsets.dropFirst().map { $0 + one.values.count }
    return try BatchValue.lists(Vector.concatenated([one.values, other.values]), Segments(offsets)).selecting(positions)
  }

  /// Puts the elements of the two sides into the order of the calls.
  /// - Precondition: the vectors have the same type and scale, and one element for each call of their side.
  func interleave(_ first: Vector, _ second: Vector) throws -> Vector {
    guard first is FixedVector, first.storage.width == 8 else {
      return try Vector.concatenated([first, second]).gather(positions)
    }
    let result: FixedVector = try FixedVector(first.type, count: taken.count + rest.count, scale: first.scale)
    for (side, calls) in [(first, taken), (second, rest)] {
      precondition(side.count == calls.count && side.scalarTag == result.scalarTag, "the sides do not fit")
      let (source, target) = (side.pointer(Int64.self), result.pointer(Int64.self))
      for index in calls.indices { target[calls[index]] = source[index] }
    }
    return result
  }
}
