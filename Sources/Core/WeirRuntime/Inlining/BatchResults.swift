import WeirHost
import WeirTables

/// The results of `InlinedCalls`, in the order of the calls.
package final class BatchResults {
  struct Part: @unchecked Sendable {
    // Unchecked: one thread makes the values, and others read them after it has ended.
    let calls: Range<Int>
    let values: BatchValue

    var lists: (values: Vector, segments: Segments)? {
      guard calls.count == 1, let vector = values.held?.cell.vector, vector.isFlat else { return values.lists }
      return (vector, Segments([0, vector.count]))
    }
  }

  private let parts: [Part]
  private let threads: any Threads

  init(_ parts: [Part], _ threads: any Threads) {
    self.parts = parts
    self.threads = threads
  }

  /// A scalar for each call; nil unless they have one type.
  /// - Parameter widens: whether NULL, INT, LONG and DOUBLE take the widest of their types.
  package func scalars(widens: Bool) throws -> Vector? {
    if let tag = parts[0].values.scalarTag, parts.allSatisfy({ $0.values.scalarTag == tag }) {
      return try joined(parts.map { try $0.values.column(count: $0.calls.count) })
    }
    let types = parts.flatMap(\.values.scalarTypes)
    let numbers: [ElementType] = [.double, .long, .int]
    guard widens, types.allSatisfy({ $0 == .void || numbers.contains($0) }),
      let type = numbers.first(where: types.contains)
    else { return nil }
    return try joined(
      threads.mapParallel(parts.count) { try parts[$0].values.widened(to: type, count: parts[$0].calls.count) })
  }

  /// The elements of all results; nil unless they are vectors of one type that begin at these offsets.
  package func rows(at offsets: [Int]) throws -> Vector? {
    var columns: [Vector] = []
    for part in parts {
      let first = part.calls.lowerBound
      guard let (values, segments) = part.lists, values.isLike(columns.first ?? values, count: values.count),
        segments.offsets.indices.allSatisfy({ segments.offsets[$0] == offsets[first + $0] - offsets[first] })
      else { return nil }
      columns.append(values)
    }
    return try joined(columns)
  }

  /// Calls `body` with the index and the result of each call.
  package func visit(_ body: (Int, consuming Cell) throws -> Void) throws {
    for part in parts {
      try Interruption.check()
      for call in part.calls { try body(call, part.values.cell(at: call - part.calls.lowerBound)) }
    }
  }

  /// The results as a `VectorBuilder` joins them.
  func built() throws -> Vector {
    if let column = try scalars(widens: true) { return column }
    var results = VectorBuilder()
    try visit { try results.add($1) }
    return try results.finishColumn()
  }

  private func joined(_ columns: [Vector]) throws -> Vector {
    guard columns.count > 1 else { return columns[0].sharingHeader() }
    return try Vector.concatenated(like: columns[0], counts: columns.map(\.count), threads) { columns[$0] }
  }
}
