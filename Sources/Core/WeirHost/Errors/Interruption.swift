/// Cooperative cancellation of kernels.
///
/// A loop over many rows runs in chunks and checks the stop flag between two of them. A check takes a few nanoseconds,
/// a chunk of 65,536 rows some tens of microseconds: Ctrl-C takes effect well within a tenth of a second.
public enum Interruption {
  @usableFromInline package static let chunkRows = 65_536

  /// - Throws: `.interrupted` when this task was asked to stop.
  @usableFromInline package static func check() throws {
    if StopFlag.isRaised { throw error }
  }

  /// Runs `wait`, which waits for other tasks, and converts its errors.
  /// - Throws: `.interrupted` when the task was asked to stop; `.value` for a deadlock in a simulation.
  package static func explaining<Value>(_ wait: () throws(WaitFailure) -> Value) throws -> Value {
    do throws(WaitFailure) { return try wait() } catch {
      switch error {
      case .stopped: throw Interruption.error
      case .deadlock(let text): throw KernelError.value(text)
      }
    }
  }

  /// For loops with expensive rows: checks at every 1,024th row.
  @inlinable @inline(__always)
  package static func check(atRow row: Int) throws {
    if row & 1023 == 0 { try check() }
  }

  /// For loops in which a row may cost much, as when it reads its whole window: checks at each costly row too.
  /// - Parameter steps: about how many elements the row reads.
  @inlinable @inline(__always)
  package static func check(atRow row: Int, steps: Int) throws {
    if row & 1023 == 0 || steps > 256 { try check() }
  }

  /// Calls `body` with the bounds of each chunk of `0..<count`.
  /// - Throws: `.interrupted`, and what `body` throws.
  @inlinable @inline(__always)
  package static func inChunks(
    _ count: Int, of chunkRows: Int = chunkRows, _ body: (_ start: Int, _ end: Int) throws -> Void
  ) throws {
    var start = 0
    while start < count {
      try check()
      let end = min(count, start &+ chunkRows)
      try body(start, end)
      start = end
    }
  }

  package static let error = KernelError(.interrupted, "interrupted")
}

extension Sequence {
  /// Sorts, and checks at every 1,024th comparison.
  /// - Throws: `.interrupted`, and what `precedes` throws.
  @inlinable @inline(__always)
  package func sortedRows(by precedes: (Element, Element) throws -> Bool) throws -> [Element] {
    var compared = 0
    return try sorted { left, right in
      compared &+= 1
      try Interruption.check(atRow: compared)
      return try precedes(left, right)
    }
  }
}

/// `map` and `filter` over rows, for bodies that cost some nanoseconds each.
extension Range<Int> {
  /// Maps row numbers, and checks at every 1,024th row.
  /// - Throws: `.interrupted`, and what `body` throws.
  @inlinable @inline(__always)
  package func mapRows<Value>(_ body: (Int) throws -> Value) throws -> [Value] {
    try map { row in
      try Interruption.check(atRow: row)
      return try body(row)
    }
  }

  /// The same for integers: a specialised version that other modules can call.
  @inlinable @inline(__always)
  package func mapRows(_ body: (Int) throws -> Int) throws -> [Int] {
    try map { row in
      try Interruption.check(atRow: row)
      return try body(row)
    }
  }

  /// Filters row numbers, and checks at every 1,024th row.
  /// - Throws: `.interrupted`, and what `isKept` throws.
  @inlinable @inline(__always)
  package func filterRows(_ isKept: (Int) throws -> Bool) throws -> [Int] {
    try filter { row in
      try Interruption.check(atRow: row)
      return try isKept(row)
    }
  }
}
