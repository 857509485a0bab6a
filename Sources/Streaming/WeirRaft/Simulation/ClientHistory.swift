/// Compares the answers that clients got with the one list that all servers should have.
///
/// The list only grows, so its length identifies a state, and linearizability is cheap to check.
struct ClientHistory {
  private(set) var appends = 0
  /// The greatest length that an answer has shown to a client.
  private(set) var seenLength = 0
  /// By index: the state after the entry, as the first server had it.
  private var marks = [StateMark()]
  /// By number: where it stands in the list; -1 while it is not there.
  private var offsets: [Int] = []

  // MARK: Servers

  /// - Returns: the violation, if there is one.
  mutating func apply(_ entry: LogEntry, at index: LogIndex, _ mark: StateMark) -> String? {
    guard index == marks.count else { return compare(mark, at: index) }
    if mark.length > marks[index - 1].length, case .command(_, _, let bytes) = entry.content {
      let number = ListMachine.number(in: bytes)
      if number >= offsets.count { offsets += [Int](repeating: -1, count: number + 1 - offsets.count) }
      if offsets[number] >= 0 {
        return "append \(number) took effect twice, at \(offsets[number]) and \(mark.length - 1)"
      }
      offsets[number] = mark.length - 1
    }
    marks.append(mark)
    return nil
  }

  func compare(_ mark: StateMark, at index: LogIndex) -> String? {
    guard index < marks.count else { return "entry \(index) is in a snapshot, but nobody has applied it" }
    return marks[index] == mark ? nil : "its state behind entry \(index) differs from that of another server"
  }

  // MARK: Clients

  /// - Returns: the violation, if there is one.
  mutating func finish(_ call: SimulatedCall, _ outcome: SimulatedReply.Outcome) -> String? {
    switch (call.operation, outcome) {
    case (.append(let number), .appended(let offset)):
      appends += 1
      guard number < offsets.count, offsets[number] == offset else {
        return "append \(number) is not at \(offset) as acknowledged"
      }
      guard offset >= call.lengthBefore else {
        return "append \(number) came before others that had been answered when it was made"
      }
      seenLength = max(seenLength, offset + 1)
    case (.read, .read(let length)):
      guard length >= call.lengthBefore else {
        return "a stale read: \(length) numbers, but \(call.lengthBefore) had been seen when it began"
      }
      seenLength = max(seenLength, length)
    default: break
    }
    return nil
  }
}

/// A state machine with its sessions, as far as copies are compared.
struct StateMark: Equatable {
  var length = 0
  private var digest: UInt64 = 0
  private var sessionCount = 0

  init() {}

  init(_ state: ReplicatedState<ListMachine>) {
    (length, digest, sessionCount) = (state.machine.count, state.machine.digest, state.sessions.count)
  }
}
