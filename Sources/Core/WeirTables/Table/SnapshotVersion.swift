import Synchronization

/// A version of an MVCC table. Referenced by the table while it is current, and by each reader.
package final class SnapshotVersion: Sendable {
  /// The number of changes before this version.
  package let number: Int
  /// Column comments by column name.
  package let comments: [String: String]
  private let living: Living

  /// Of one table, how many versions are there.
  private final class Living: Sendable { let count = Atomic(0) }

  private init(_ number: Int, _ comments: [String: String], _ living: Living) {
    self.number = number
    self.comments = comments
    self.living = living
    living.count.add(1, ordering: .relaxed)
  }

  /// The first version of a table.
  convenience init(first number: Int) { self.init(number, [:], Living()) }

  deinit { living.count.subtract(1, ordering: .relaxed) }

  func next() -> SnapshotVersion { SnapshotVersion(number + 1, comments, living) }

  /// The same version with more comments, or others.
  func commented(_ more: [String: String]) -> SnapshotVersion {
    SnapshotVersion(number, comments.merging(more) { $1 }, living)
  }

  /// The number of versions that are still referenced.
  package var liveCount: Int { living.count.load(ordering: .relaxed) }
}
