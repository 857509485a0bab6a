import WeirHost

/// Counts the processes that ended while they brought the streams of a home up to date.
///
/// A stream that ends the process or never returns would do so at every opening. After two such ends in a row the
/// streams are held: the tables open, and each stream waits for `resume stream` or `drop stream`. One end is not
/// enough, because any process may be killed.
struct RecoveryAttempts {
  /// Each phase has a file of this name, whose size is the count.
  enum Phase: String, CaseIterable {
    case replay = "replay.attempts"
    /// The first output after replay.
    case output = "output.attempts"
  }

  private let directory: String
  private let disk: any Disk
  private let isReadOnly: Bool
  private var counts: [Phase: Int] = [:]
  private var begun: Set<Phase> = []

  private static let attemptsMax = 2

  init(in directory: String, on disk: any Disk, isReadOnly: Bool) throws(HostError) {
    (self.directory, self.disk, self.isReadOnly) = (directory, disk, isReadOnly)
    for phase in Phase.allCases { counts[phase] = try disk.status(of: path(phase))?.size }
  }

  private func path(_ phase: Phase) -> String { FilePath.join(directory, phase.rawValue) }

  var holdsStreams: Bool { counts.values.contains { $0 >= Self.attemptsMax } }

  mutating func begin(_ phase: Phase) {
    guard !isReadOnly, !holdsStreams, begun.insert(phase).inserted else { return }
    do { try disk.open(path(phase), .readWrite).truncate(to: (counts[phase] ?? 0) + 1) } catch {
      // A disk that takes no writes must not keep the home from being read. This attempt is not counted.
    }
  }

  mutating func end(_ phase: Phase) { if !holdsStreams { reset(phase) } }

  /// Called when no stream is held any more.
  mutating func release() { for phase in Phase.allCases { reset(phase) } }

  private mutating func reset(_ phase: Phase) {
    let exists = begun.remove(phase) != nil || counts[phase] != nil
    counts[phase] = nil
    guard exists, !isReadOnly else { return }
    do { try disk.remove(path(phase)) } catch {
      // The next opening counts one attempt too many, and removes the file.
    }
  }
}
