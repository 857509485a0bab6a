import WeirHost

/// The rows that the writes of a handler, a graph or a connector's job have left out. Nobody would repeat such a write,
/// so it stores the rows that fit instead of failing as a whole.
///
///     let misfits = Misfits()
///     try misfits.collecting { try table.append(columns) }
///     if let (count, error) = misfits.take() { countAsFailed(count, error) }
package final class Misfits {
  /// Rows that one check has refused.
  package struct Group {
    package let count: Int
    /// The rows, or no columns if they are not in memory.
    package let columns: [Vector]
    /// The error of the first row.
    package let error: KernelError
  }

  private static let ofTask: TaskLocal<Misfits> = TaskLocal()

  package private(set) var groups: [Group] = []

  package init() {}

  package static var areCollected: Bool { ofTask.value != nil }

  @inline(__always)
  package func collecting<Value>(_ body: () throws -> Value) rethrows -> Value { try Self.ofTask.withValue(self, body) }

  /// Runs writes that fail as a whole, because the caller repeats them in parts.
  package static func refusing(_ body: () throws -> Void) rethrows {
    let outer: Misfits? = ofTask.value
    ofTask.value = nil
    defer { ofTask.value = outer }
    try body()
  }

  /// Returns the number of rows and the last error, and forgets them; nil without any rows.
  package func take() -> (count: Int, error: KernelError)? {
    guard let last = groups.last else { return nil }
    return (exchange(&groups, with: []).reduce(0) { $0 + $1.count }, last.error)
  }

  /// Hands the rows to the collector of the task.
  /// - Throws: their error if there is none.
  package func passOn() throws {
    for group in exchange(&groups, with: []) { try Self.leaveOut(group.count, group.columns, group.error) }
  }

  /// Records rows that the caller then leaves out.
  /// - Throws: `error` if the task has no collector.
  package static func leaveOut(_ count: Int, _ columns: @autoclosure () throws -> [Vector], _ error: KernelError) throws
  {
    guard let misfits = ofTask.value else { throw error }
    misfits.groups.append(Group(count: count, columns: try columns(), error: error))
  }

  /// Whether an error is that of some values, so that other rows of the same write may fit.
  package static func isOfValues(_ error: KernelError) -> Bool {
    switch error.cause {
    case .refused(let kind): kind != Warning.columnOrder.rawValue
    case .unfitValue, .overflowingValue, .violated(.valueLength), .violated(.timeRange): true
    default: error.kind == .overflow
    }
  }

  /// Converts rows. With a collector, it leaves out those that `convert` refuses.
  /// - Parameter convert: changes nothing.
  @inline(__always)
  package static func converting<Value>(_ columns: [Vector], _ convert: ([Vector]) throws -> Value) throws -> Value {
    do { return try convert(columns) } catch let error as KernelError where isOfValues(error) && areCollected {
      return try convert(try withoutMisfits(columns, error) { _ = try convert($0) })
    }
  }

  /// Finds the refused rows by bisection.
  @inline(never)
  private static func withoutMisfits(
    _ columns: [Vector], _ error: KernelError, _ convert: ([Vector]) throws -> Void
  ) throws -> [Vector] {
    guard let count = columns.first?.count, columns.allSatisfy({ $0.count == count }) else { throw error }
    let receiver: LossReceiver? = LossReceiver.suspend()
    defer { LossReceiver.ofTask.value = receiver }
    var (kept, refused, pending): ([Int], [Int], [Range<Int>]) = ([], [], [0..<count])
    while let rows = pending.popLast() {
      try Interruption.check()
      do {
        try convert(columns.map { $0.slice(rows.lowerBound, rows.count) })
        kept += rows
      } catch let error as KernelError where isOfValues(error) {
        let middle: Int = rows.lowerBound + rows.count / 2
        if rows.count > 1 { pending += [middle..<rows.upperBound, rows.lowerBound..<middle] } else { refused += rows }
      }
    }
    guard !refused.isEmpty else { throw error }
    try leaveOut(refused.count, try columns.map { try $0.gather(refused) }, error)
    return try columns.map { try $0.gather(kept) }
  }
}

extension Loss {
  /// Reports rows that a write cannot store. The caller leaves them out unless this throws.
  package func reportRows(_ columns: @autoclosure () throws -> [Vector]) throws {
    do { try report() } catch let error as KernelError where isRefused {
      try Misfits.leaveOut(count, try columns(), error)
    }
  }
}
