import WeirHost

/// The change log that a job exports, with the status table of its instance. An initializer only checks.
protocol ChangeSource: AnyObject {
  var schema: WideSchema { get }
  /// Completes the notice "reading …".
  var origin: String { get }

  /// Finds the place at which the job begins. Nothing is written yet.
  /// - Parameter now: microseconds since 1970 UTC.
  func open(now: Int64) throws -> ChangeStart
  /// Makes the status table if it is missing.
  func prepare() throws
  /// Gives the records of the job's range in the shards of one channel to `export`.
  func read(channel: Int, of channelCount: Int, into export: ChangeExport) throws
  /// Stores the positions that were reached.
  func commit(sentCount: Int) throws
  /// Called after `open` has succeeded, also after an error.
  func close(hasSucceeded: Bool) throws
}

/// The state of a change log when a job begins.
struct ChangeStart {
  /// The hours for which records are kept.
  let hours: Int
  /// Whether an earlier job has stored positions for this one.
  let isResumed: Bool
  /// The shards in which records after the stored position have expired.
  let expiredShards: [String]
}

/// Passes records through the transformers to the writer, and counts them.
final class ChangeExport {
  let lines: ChangeLines
  var outcome: DataxOutcome
  /// The shards in which records have expired while the job read them.
  var expiredShards: [String] = []
  private let chain: TransformerChain
  private let writer: any JobWriter
  private let kept: LineColumns?

  init(
    _ lines: ChangeLines, _ chain: TransformerChain, _ writer: any JobWriter, kept: LineColumns?,
    _ outcome: DataxOutcome
  ) {
    self.lines = lines
    self.chain = chain
    self.writer = writer
    self.kept = kept
    self.outcome = outcome
  }

  /// - Parameter shard: as for `ChangeLines.lines`.
  func add(_ record: WriteRecord, shard: Int?) throws {
    outcome.sentCount += 1
    try lines.lines(of: record, shard: shard) { line in
      try chain.apply(to: line) { line in
        try writer.add(line)
        try kept?.add(line)
        outcome.count(line)
      }
    }
  }
}
