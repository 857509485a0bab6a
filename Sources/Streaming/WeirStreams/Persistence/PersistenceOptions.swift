/// How a stream table is kept on disk.
struct PersistenceOptions: Sendable {
  /// A worker writes the rows later; else an append returns when its rows are written.
  var isAsynchronous = true
  var isCompressed = true
  /// How long a full file is kept after its last row came.
  var retentionMinutes = 1440
  /// Written rows have reached the disk; else they are with the operating system, and outlive the process only.
  var syncsWrites = false
  /// Whether an acknowledgement waits for the rows. A given `asynWrite=true` turns it off.
  var delaysAnswers = true
  /// Whether rows are synced soon after their write, and before an answer. A given `flushMode` turns it off.
  var syncsSoon = true
  /// Whether rows stay in the table when they leave the memory.
  var showsRetainedRows = false
  /// The most rows of earlier runs that the table begins with; nil for all.
  var preCachedRows: Int?

  /// A hundred years.
  static let retentionMinutesMax = 52_560_000

  var retentionNanoseconds: Int64 { Int64(retentionMinutes) * 60_000_000_000 }
}
