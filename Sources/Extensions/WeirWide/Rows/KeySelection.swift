import CKernels
import WeirHost

/// The keys that a read needs: those that lie in one of some ranges, and between two cuts. The default has all keys.
struct KeySelection: Sendable {
  /// Prefixes of entries, ascending. The empty prefix includes all entries.
  var ranges: [(low: [UInt8], high: [UInt8])] = [([], [])]
  var start = SortedCells.Cut(prefix: [], isAfter: false)
  var end = SortedCells.Cut(prefix: [], isAfter: true)

  func contains(_ key: [UInt8]) -> Bool { overlaps(from: key, through: key) }

  /// Whether a selected key may lie between two keys, which are included.
  /// - Parameter high: nil for no limit.
  func overlaps(from low: [UInt8], through high: [UInt8]?) -> Bool {
    let index: Int = ranges.partitionPoint(where: { Self.precedes($0.high, low) })
    guard index < ranges.count, !end.precedes(low) else { return false }
    guard let high else { return true }
    return start.precedes(high) && !Self.precedes(high, ranges[index].low)
  }

  /// Whether all entries with one prefix sort before all with the other.
  static func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
    memcmp(left, right, min(left.count, right.count)) < 0
  }
}
