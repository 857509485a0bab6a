import WeirTables

/// A handler that has to get each row of a persisted table, in this process and in later ones. Its subscription stores
/// its first offset at once.
package protocol SourceFollower: RowTarget {}

/// Reads the change log of a wide table as numbered lines. The numbers ascend, and are the same in each process.
package protocol NumberedChanges: AnyObject, Sendable {
  /// The number after which the lines of later writes come.
  func lastNumber() throws -> Int

  /// The next lines after a number, in a batch of bounded size; nil if there are none. Their writes are on the disk.
  func lines(after number: Int) throws -> (numbers: [Int], columns: [Vector])?
}

/// The number of a line in `NumberedChanges` has the time of its write, and ten bits that count the lines of that time.
package enum LineNumber {
  /// All numbers lie above the keys that release 0.9.0 has given to the rows of mirror tables.
  package static let least: Int = 1 << 62

  package static func first(atMicrosecond time: Int64) -> Int {
    let latest: Int64 = 1 << 52 - 1 << 40
    let bounded: Int = Int(min(max(0, time), latest))
    return least + bounded << 10
  }
  package static func microsecond(of number: Int) -> Int64 { Int64((number - least) >> 10) }
}
