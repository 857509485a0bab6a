/// The unwritten changes of a server, and the messages that must wait for them.
struct PendingWrites: Sendable {
  private struct Write {
    /// The last entry in it that is still in the log.
    var lastIndex: LogIndex
    let hasHardState: Bool
  }

  /// Entries up to here are on the disk.
  private(set) var durableIndex: LogIndex
  /// Entries from here on were not handed to the disk yet.
  private(set) var firstIndex: LogIndex
  var hasHardState = false
  var hasSnapshot = false
  private(set) var resetsLog = false
  /// The write that is under way, and the messages that wait for it.
  private var current: Write?
  private var heldByCurrent: [RaftMessage] = []
  /// Messages that wait for the next write.
  private var heldByNext: [RaftMessage] = []

  /// - Parameter durableIndex: the last entry of the log that was read from the disk.
  init(durableIndex: LogIndex) {
    self.durableIndex = durableIndex
    firstIndex = durableIndex + 1
  }

  var isWriting: Bool { current != nil }
  func isEmpty(lastIndex: LogIndex) -> Bool { !hasHardState && !hasSnapshot && firstIndex > lastIndex }

  mutating func begin(lastIndex: LogIndex) {
    current = Write(lastIndex: lastIndex, hasHardState: hasHardState)
    heldByCurrent.isEmpty ? swap(&heldByCurrent, &heldByNext) : heldByCurrent.append(contentsOf: heldByNext)
    heldByNext.removeAll(keepingCapacity: true)
    firstIndex = lastIndex + 1
    (hasHardState, hasSnapshot, resetsLog) = (false, false, false)
  }

  /// - Returns: the messages that waited for this write.
  mutating func finish() -> [RaftMessage] {
    guard let write = current else { return [] }
    current = nil
    durableIndex = max(durableIndex, write.lastIndex)
    defer { heldByCurrent = [] }
    return heldByCurrent
  }

  /// Entries from `index` on were replaced.
  mutating func truncate(from index: LogIndex) {
    durableIndex = min(durableIndex, index - 1)
    firstIndex = min(firstIndex, index)
    if let write = current { current?.lastIndex = min(write.lastIndex, index - 1) }
  }

  /// A snapshot has replaced the log.
  mutating func reset(behind index: LogIndex) {
    truncate(from: 1)
    firstIndex = index + 1
    (hasSnapshot, resetsLog) = (true, true)
  }

  /// Whether the disk has the term, the vote, and the entries up to `index`.
  func covers(_ index: LogIndex) -> Bool {
    index <= durableIndex && !hasHardState && !(current?.hasHardState ?? false)
  }

  /// Keeps a message until all changes so far are on the disk.
  mutating func hold(_ message: RaftMessage, lastIndex: LogIndex) {
    if isEmpty(lastIndex: lastIndex) { heldByCurrent.append(message) } else { heldByNext.append(message) }
  }

  /// Messages of an earlier term are useless: their receivers would ignore them.
  mutating func dropHeldMessages() {
    heldByCurrent = []
    heldByNext = []
  }
}
