/// A list of indices, such as those of the slices or tables of one partition.
///
/// Most of many partitions have only a few of these. Such a list needs no allocation.
struct ShortList: RandomAccessCollection {
  private static let inlineCapacity = 3

  /// The elements of a short list. The last lane has their number.
  private var inline = SIMD4<Int32>.zero
  /// The elements of a list that has outgrown `inline`, or has been edited.
  private var array: [Int] = []

  var startIndex: Int { 0 }
  var endIndex: Int { array.count &+ Int(inline.w) }

  subscript(index: Int) -> Int { index >= 0 && index < inline.w ? Int(inline[index]) : array[index] }

  mutating func append(_ element: Int) {
    guard array.isEmpty, inline.w < Self.inlineCapacity else { return edit { $0.append(element) } }
    // A store into a single lane would stall the next load of all lanes.
    inline = inline.replacing(with: Int32(element), where: SIMD4(0, 1, 2, 3) .== inline.w) &+ SIMD4(0, 0, 0, 1)
  }

  /// Changes the elements as an array.
  mutating func edit(_ body: (inout [Int]) -> Void) {
    if inline.w > 0 {
      array.reserveCapacity(2 * Self.inlineCapacity + 1)
      for index in 0..<Int(inline.w) { array.append(Int(inline[index])) }
      inline.w = 0
    }
    body(&array)
  }
}
