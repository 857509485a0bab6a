import WeirHost
import WeirRuntime
import WeirTables

/// The memory that one step of a query in parts may work with. Its estimates are generous, because they decide only the
/// size of parts and buckets.
package struct PartBudget {
  let session: SessionContext
  private(set) var bytes: Int
  /// The folder of spill files when `spillDir` is not set; nil for the system's.
  var folder: (path: String, disk: any Disk)?

  /// A step holds rows while the next one works, and caches take some memory too.
  private static let sharePercent = 40
  private static let bytesRange = 1 << 20...1 << 33
  /// Row numbers, group ids and sort codes of one row.
  private static let bytesOfRow = 48

  /// A share of the memory that is free once the caches are emptied.
  package init(_ session: SessionContext) {
    if !Self.isSet(in: session) { MemoryPressure.relieve { MemoryPressure.headroomBytes >= 0 } }
    self.init(session, bytesMax: Self.bytesRange.upperBound)
  }

  /// A share of the memory that is free now, or `spillThreshold`.
  package init(_ session: SessionContext, bytesMax: Int) {
    self.session = session
    let share = max(
      (MemoryPressure.freeBytes + BufferPool.memory.idle) / 100 * Self.sharePercent, Self.bytesRange.lowerBound)
    bytes = min(session.site.settings.configuration.spillThreshold ?? share, bytesMax)
  }

  /// The budget of each of several steps that hold rows at the same time.
  func shared(by count: Int) -> PartBudget {
    var own = self
    own.bytes /= max(count, 1)
    return own
  }

  /// Whether an operator can run on so many rows, whose columns take `bytes`.
  package func holds(rows: Int, bytes: Int) -> Bool { rows <= 1 || Self.need(rows: rows, bytes: bytes) <= self.bytes }

  static func need(rows: Int, bytes: Int) -> Int { 2 * bytes + bytesOfRow * rows }

  /// The most rows of a part that a source hands on.
  var partRowsMax: Int { max(min(bytes / 128, 1 << 21), 1) }
  /// The rows up to which partitions, buckets and blocks go together: enough for several threads.
  package var partRowsMin: Int { min(partRowsMax, 1 << 18) }

  var threads: any Threads { session.host.threads }

  package var isSet: Bool { Self.isSet(in: session) }

  /// Whether `spillThreshold` decides what runs in parts.
  package static func isSet(in session: SessionContext) -> Bool {
    session.site.settings.configuration.spillThreshold != nil
  }
}
